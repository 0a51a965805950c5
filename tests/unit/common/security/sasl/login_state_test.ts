/** The order of a login as Kafka's SaslServerAuthenticator has it (KIP-43, KIP-152, KIP-368). */

import assert from "node:assert/strict";
import { Prng } from "../../../../simulator/prng.ts";
import type { SaslStep } from "../../../../../src/common/security/sasl/exchange.ts";
import {
  FIRST_LOGIN,
  type LoginEvent,
  type LoginRules,
  type LoginState,
  stepLogin,
} from "../../../../../src/common/security/sasl/login_state.ts";

const token = new Uint8Array(0);
const rules = (maxSessionMs = 0): LoginRules => ({
  mechanisms: ["PLAIN", "SCRAM-SHA-256"],
  maxSessionMs: () => maxSessionMs,
});
const acceptedAs = (name: string, expiresAtMs: number | null = null): SaslStep => ({
  type: "accepted",
  token,
  login: { principal: { type: "User", name }, expiresAtMs },
});

const versions: LoginEvent = { type: "versions", isServed: true };
const metadata = (nowMs = 0): LoginEvent => ({ type: "request", api: "Metadata", nowMs });
const handshake = (mechanism = "PLAIN", nowMs = 0): LoginEvent => ({
  type: "handshake",
  mechanism,
  version: 1,
  nowMs,
});
const authenticate: LoginEvent = { type: "token", nowMs: 0 };
const decided = (step: SaslStep, nowMs = 0): LoginEvent => ({ type: "step", step, nowMs, wallMs: nowMs });

/** What was done about each event, and the state at the end. */
function walk(events: readonly LoginEvent[], listener = rules()): { effects: string[]; state: LoginState } {
  let state = FIRST_LOGIN;
  const effects = events.map((event) => {
    const outcome = stepLogin(state, event, listener);
    state = outcome.state;
    const { effect } = outcome;
    return effect.type === "respond" ? `respond ${effect.sessionMs}` : effect.type;
  });
  return { effects, state };
}

const cases: readonly [string, readonly LoginEvent[], readonly string[]][] = [
  [
    "a login opens the connection",
    [
      versions,
      handshake(),
      authenticate,
      decided({ type: "challenge", token }),
      authenticate,
      decided(acceptedAs("a")),
    ],
    ["serve", "begin", "evaluate", "respond 0", "evaluate", "respond 0"],
  ],
  ["ApiVersions may be left out", [handshake()], ["begin"]],
  [
    "ApiVersions may be asked again after an error",
    [{ type: "versions", isServed: false }, versions, handshake()],
    ["serve", "serve", "begin"],
  ],
  ["a second ApiVersions ends it", [versions, versions], ["serve", "close"]],
  ["other requests before the login end it", [metadata()], ["close"]],
  ["other requests during the login end it", [handshake(), metadata()], ["begin", "close"]],
  ["a token before the handshake ends it", [authenticate], ["close"]],
  ["a mechanism that is not offered ends it", [handshake("GSSAPI"), handshake()], ["mechanisms", "close"]],
  [
    "a refusal is final",
    [handshake(), authenticate, decided({ type: "refused", message: "no" }), authenticate],
    ["begin", "evaluate", "refuse", "close"],
  ],
  [
    "a token that has just expired lets nobody in",
    [handshake("PLAIN", 5_000), authenticate, decided(acceptedAs("a", 5_000), 5_000)],
    ["begin", "evaluate", "refuse"],
  ],
  [
    "a login that never ends is not repeated",
    [
      handshake(),
      authenticate,
      decided(acceptedAs("a")),
      handshake("PLAIN", 5_000),
      authenticate,
      metadata(),
    ],
    ["begin", "evaluate", "respond 0", "decline", "decline", "serve"],
  ],
];

for (const [name, events, effects] of cases) {
  Deno.test(`login: ${name}`, () => assert.deepEqual(walk(events).effects, effects));
}

Deno.test("a SASL session closes when its lifetime expires, unless the client re-authenticates as the same user", () => {
  const first = [handshake(), authenticate, decided(acceptedAs("a", 3_000))];
  const again = (name: string, mechanism = "PLAIN") => [
    ...first,
    handshake(mechanism, 2_000),
    authenticate,
    decided(acceptedAs(name), 2_500),
  ];
  const last = (events: readonly LoginEvent[]) => walk(events, rules(10_000)).effects.at(-1);
  assert.equal(last(first), "respond 3000");
  assert.equal(last([...first, metadata(3_000)]), "serve");
  assert.equal(last([...first, metadata(3_001)]), "close");
  assert.equal(last(again("a")), "respond 10000");
  assert.equal(last([...again("a"), metadata(12_500)]), "serve");
  assert.equal(last(again("b")), "refuse");
  // The exchange is refused at its first token.
  assert.equal(walk(again("a", "SCRAM-SHA-256"), rules(10_000)).effects.at(-2), "refuse");
});

Deno.test("no request is served before authentication has succeeded, or after it has failed", () => {
  const random = new Prng(0x5a51);
  const events: (() => LoginEvent)[] = [
    () => ({ type: "versions", isServed: random.below(2) === 0 }),
    () => metadata(random.below(9_000)),
    () => ({
      ...handshake(random.pick(["PLAIN", "SCRAM-SHA-256", "X"]), random.below(9_000)),
      version: 0,
    } as LoginEvent),
    () => handshake(random.pick(["PLAIN", "SCRAM-SHA-256"]), random.below(9_000)),
    () => authenticate,
    () => decided(random.pick([acceptedAs("a"), acceptedAs("b", 4_000), { type: "challenge", token }])),
    () => decided({ type: "refused", message: "no" }),
  ];
  let opened = 0;
  for (let run = 0; run < 3_000; run++) {
    let state = FIRST_LOGIN;
    let user: string | null = null;
    let isRefused = false;
    for (let length = random.below(14); length > 0; length--) {
      const event = random.pick(events)();
      // A mechanism speaks only when it was given a token.
      if (event.type === "step" && state.phase !== "exchange") continue;
      const outcome = stepLogin(state, event, rules(random.below(2) * 5_000));
      state = outcome.state;
      const { type } = outcome.effect;
      if (isRefused) assert.equal(type, "close");
      if (event.type === "request" && type === "serve") assert.notEqual(user, null);
      if (type === "respond" && state.phase === "open") {
        const { name } = state.login!.principal;
        assert.ok(user === null || user === name, "a connection stays with its user");
        user = name;
        opened++;
      }
      isRefused ||= ["close", "refuse", "mechanisms"].includes(type);
    }
  }
  assert.ok(opened > 100, `only ${opened} logins came so far`);
});
