/** The decisions of the liveness step function, for one broker in virtual time. */

import assert from "node:assert/strict";
import {
  failureOf,
  firstLiveness,
  type LivenessEvent,
  type LivenessFacts,
  stepLiveness,
} from "../../../../../src/engine/controller/brokers/liveness.ts";

/** Watches a broker from time 0 on, and steps it only at its own deadlines. */
function watch(given: Partial<LivenessFacts> = {}, { isFormerLeader = false } = {}) {
  const facts = {
    nowMs: 0,
    times: { sessionMs: 9_000, silenceMs: 750, observerWaitMs: 375 },
    isFenced: false,
    canProbe: false,
    needsPings: false,
    gossip: "unknown" as LivenessFacts["gossip"],
    isOverloaded: () => false,
    ...given,
  };
  let liveness = firstLiveness(0, { isFormerLeader });
  let dueMs = 0;
  const seen: string[] = [];
  const address = { result: "accepted" as "accepted" | "refused" };
  const step = (event: LivenessEvent): void => {
    const next = stepLiveness(liveness, event, facts);
    ({ liveness, dueMs } = next);
    assert.ok(dueMs > facts.nowMs);
    for (const effect of next.effects) {
      seen.push(`${effect === "fence" ? failureOf(liveness, facts) : effect} at ${facts.nowMs}`);
      if (effect === "probe") step({ type: "probed", result: address.result });
      if (effect !== "fence") continue;
      facts.isFenced = true;
      step({ type: "fenced" });
    }
  };
  const runTo = (ms: number) => {
    for (; dueMs <= ms; step({ type: "tick" })) facts.nowMs = dueMs;
    facts.nowMs = ms;
  };
  return { facts, address, seen, step, runTo };
}

Deno.test("liveness: only heartbeats renew a session, and a broker that stays away causes one warning", () => {
  const { seen, step, runTo } = watch();
  runTo(1_000);
  step({ type: "heartbeat" });
  runTo(9_500);
  step({ type: "fetch" });
  runTo(60_000);
  assert.deepEqual(seen, ["expired at 10000", "warn at 20000"]);
});

Deno.test("liveness: an unfenced broker is pinged once for each fetch that it misses", () => {
  const { facts, seen, step, runTo } = watch({ needsPings: true });
  runTo(100);
  step({ type: "fetch" });
  runTo(1_000);
  facts.isFenced = true;
  runTo(5_000);
  assert.deepEqual(seen, ["ping at 500", "ping at 900"]);
});

Deno.test("liveness: a refusal shows an exit at once if the address has accepted before", () => {
  const { address, seen, step, runTo } = watch({ canProbe: true, gossip: "alive" });
  step({ type: "heartbeat" });
  runTo(5_000);
  address.result = "refused";
  step({ type: "closed" });
  assert.deepEqual(seen, ["probe at 0", "probe at 5000", "exited at 5000"]);
});

for (
  const [gossip, isFormerLeader, expected] of [
    ["alive", false, "expired at 9000"],
    ["unknown", false, "vanished at 1500"],
    ["dead", false, "exited at 0"],
    ["alive", true, "exited at 0"],
  ] as const
) {
  const who = isFormerLeader ? "the former leader" : "a silent broker";
  Deno.test(`liveness: if ${who} refuses a new controller and is ${gossip} to gossip, it has ${expected} ms`, () => {
    const { address, seen, runTo } = watch({ canProbe: true, gossip }, { isFormerLeader });
    address.result = "refused";
    runTo(9_000);
    assert.equal(seen.find((one) => !one.startsWith("probe")), expected);
  });
}

Deno.test("liveness: a broker behind a rejecting firewall is not fenced while it sends heartbeats", () => {
  const { address, seen, step, runTo } = watch({ canProbe: true });
  address.result = "refused";
  for (let ms = 1_000; ms < 30_000; ms += 2_000) {
    runTo(ms);
    step({ type: "heartbeat" });
    step({ type: "closed" });
  }
  assert.deepEqual(seen.filter((one) => !one.startsWith("probe")), []);
});

Deno.test("liveness: a refusal no longer shows an exit once a heartbeat has contradicted one", () => {
  const { facts, address, seen, step, runTo } = watch({ canProbe: true });
  step({ type: "heartbeat" });
  address.result = "refused";
  for (const ms of [1_000, 2_000, 3_000]) {
    runTo(ms);
    step({ type: "closed" });
    step({ type: "heartbeat" });
    facts.isFenced = false;
  }
  assert.deepEqual(seen.filter((one) => !one.startsWith("probe")), ["exited at 1000"]);
});
