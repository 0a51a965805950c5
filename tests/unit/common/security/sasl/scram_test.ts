/** SCRAM (RFC 5802, RFC 7677): the example of the RFC, and both sides of ours against each other. */

import assert from "node:assert/strict";
import { Prng } from "../../../../simulator/prng.ts";
import { emptyImage, scramKey } from "../../../../../src/common/metadata/image.ts";
import { Accounts } from "../../../../../src/node/login/accounts.ts";
import { type ClientLogin, scramLogin } from "../../../../../src/common/security/sasl/client_login.ts";
import type { SaslExchange, SaslStep } from "../../../../../src/common/security/sasl/exchange.ts";
import {
  credentialOf,
  saltPassword,
  SCRAM_MECHANISMS,
  type ScramMechanism,
} from "../../../../../src/common/security/sasl/scram/scram_keys.ts";
import { decodeAttribute } from "../../../../../src/common/security/sasl/scram/scram_messages.ts";
import { scramExchange } from "../../../../../src/common/security/sasl/scram/scram_server.ts";
import { corruptBytes } from "../../../../harness/mutate.ts";

const random = new Prng(77);
const bytes = (length: number) => random.bytes(length);
const text = (token: Uint8Array | null) => new TextDecoder().decode(token!);
const token = (said: string) => new TextEncoder().encode(said);

Deno.test("scram: the client sends the messages of the RFC 7677 example and accepts the example's server signature", async () => {
  const login = scramLogin(
    "SCRAM-SHA-256",
    { user: "user", password: "pencil" },
    () => decodeAttribute("rOprNGfwEbeRWgbNEkqO"),
  );
  const exchange = login.begin();
  assert.equal(text(await exchange.step(null)), "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
  const final = await exchange.step(
    token("r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096"),
  );
  assert.equal(
    text(final),
    "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0," +
      "p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=",
  );
  assert.equal(await exchange.step(token("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=")), null);
});

/** Makes the server's side of as many logins as wanted, for one user. */
async function serverFor(
  mechanism: ScramMechanism,
  user: string,
  password: string,
): Promise<() => SaslExchange> {
  const salted = { salt: bytes(20), iterations: 4096 };
  const credential = credentialOf(mechanism, await saltPassword(mechanism, password, salted), salted);
  const find = (name: string) => ({
    principal: { type: "User", name },
    credential,
    expiresAtMs: null,
    isMadeUp: name !== user,
  });
  return () => scramExchange(mechanism, find, bytes);
}

async function meet(login: ClientLogin, server: SaslExchange): Promise<SaslStep> {
  const client = login.begin();
  let said: Uint8Array | null = null;
  for (;;) {
    const step = await server.step((await client.step(said))!);
    if (step.type === "refused" || step.type === "undecided") return step;
    said = step.token;
    if (step.type !== "accepted") continue;
    assert.equal(await client.step(said), null);
    return step;
  }
}

for (const mechanism of SCRAM_MECHANISMS) {
  Deno.test(`scram: ${mechanism.name} accepts user names and passwords with commas, equals signs or non-ASCII characters`, async () => {
    for (const user of ["alice", "a=b,c=2C", "Zoë 王 \u{1f511}", "a=3D"]) {
      const password = `${user},=\\"`;
      const server = await serverFor(mechanism, user, password);
      const step = await meet(scramLogin(mechanism.name, { user, password }, bytes), server());
      assert.equal(step.type === "accepted" && step.login.principal.name, user);
    }
    for (const [user, password] of [["alice", "other"], ["bob", "right"]] as const) {
      const server = await serverFor(mechanism, "alice", "right");
      const step = await meet(scramLogin(mechanism.name, { user, password }, bytes), server());
      assert.match(
        step.type === "refused" ? step.message : "",
        /invalid credentials with SASL mechanism SCRAM/,
      );
    }
  });
}

Deno.test("scram: a corrupt proof is refused", async () => {
  const mechanism = SCRAM_MECHANISMS[0]!;
  const login = scramLogin(mechanism.name, { user: "alice", password: "right" }, bytes);
  const begin = await serverFor(mechanism, "alice", "right");
  let decided = 0;
  for (let run = 0; run < 2_000; run++) {
    const client = login.begin();
    const server = begin();
    const first = (await client.step(null))!;
    const step = await server.step(run % 4 === 0 ? corruptBytes(first, random) : first);
    if (step.type !== "challenge") continue;
    const final = await Promise.resolve(client.step(step.token)).catch(() => null);
    if (final === null) continue;
    const corrupt = corruptBytes(final, random);
    if (text(corrupt) === text(final)) continue;
    const last = await server.step(corrupt);
    // Base64 has several ways to say the same proof.
    const meaning = (said: Uint8Array) =>
      text(said).replace(/p=(.*)$/, (_, proof) => `${decodeAttribute(proof)}`);
    const isSame = meaning(corrupt) === meaning(final);
    assert.equal(last.type, isSame ? last.type : "refused", text(corrupt));
    decided++;
  }
  assert.ok(decided > 1_000, `only ${decided} proofs came so far`);
});

Deno.test("scram: a controller accepts a peer's configured password even if no SCRAM user exists or the stored password differs", async () => {
  const [mechanism] = SCRAM_MECHANISMS as [ScramMechanism];
  let image = emptyImage("test");
  const accounts = new Accounts(() => image, random, () => null);
  const peer = { user: "node", password: "from the file" };
  const server = () => scramExchange(mechanism, () => accounts.findPeer(mechanism, peer), bytes);
  const logIn = async (password: string) => {
    return (await meet(scramLogin(mechanism.name, { user: "node", password }, bytes), server())).type;
  };
  assert.equal(await logIn("from the file"), "accepted", "there are no users yet");
  assert.equal(await logIn("changed"), "refused");
  const salted = { salt: bytes(20), iterations: 8192 };
  const credential = credentialOf(mechanism, await saltPassword(mechanism, "changed", salted), salted);
  const data = { name: "node", mechanism: mechanism.type, ...credential };
  const scramCredentials = image.scramCredentials.with(scramKey("node", mechanism.type), data);
  image = { ...image, scramCredentials };
  for (const password of ["from the file", "changed"]) assert.equal(await logIn(password), "accepted");
  assert.equal(await logIn("another"), "refused");
});
