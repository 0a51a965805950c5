/** Tokens of OAUTHBEARER: what is accepted, and everything that is not (KIP-768). */

import assert from "node:assert/strict";
import { exportJWK, generateKeyPair, SignJWT, UnsecuredJWT } from "jose";
import { silentLogger } from "../../../../../../src/common/core/logger.ts";
import type { Timers } from "../../../../../../src/common/platform/platform.ts";
import { signedTokens, unsecuredTokens } from "../../../../../../src/common/security/sasl/oauth/jwt.ts";
import { oauthBearerExchange } from "../../../../../../src/common/security/sasl/oauth/oauth_bearer.ts";
import {
  KeysUnavailable,
  ProviderKeys,
} from "../../../../../../src/common/security/sasl/oauth/provider_keys.ts";
import { NO_JITTER } from "../../../../../harness/no_jitter.ts";

const now = { wallMs: 1_800_000_000_000, monotonicMs: 0 };
const clock = { wallMs: () => now.wallMs, monotonicMs: () => now.monotonicMs };
const seconds = now.wallMs / 1000;
const claims = { sub: "alice", aud: "sluice", iss: "https://id.example", iat: seconds, exp: seconds + 60 };
const keys = await Promise.all(
  ["RS256", "ES256"].map(async (alg) => ({ alg, ...await generateKeyPair(alg) })),
);
const published = async (count: number) =>
  JSON.stringify({
    keys: await Promise.all(
      keys.slice(0, count).map(async ({ alg, publicKey }) => ({
        ...await exportJWK(publicKey),
        kid: alg,
        alg,
      })),
    ),
  });

function sign(changed: Record<string, unknown> = {}, key = keys[0]!): Promise<string> {
  const payload = Object.fromEntries(
    Object.entries({ ...claims, ...changed }).filter(([, value]) => value !== undefined),
  );
  return new SignJWT(payload).setProtectedHeader({ alg: key.alg, kid: key.alg }).sign(key.privateKey);
}

const rules = {
  audiences: ["other", "sluice"],
  issuer: "https://id.example",
  clockSkewSeconds: 30,
  subjectClaim: "sub",
};

/** The background refresh that is scheduled; the tests run it by hand. */
let scheduled: { readonly delayMs: number; readonly task: () => void } | null = null;

/** A sleep advances the clock. */
const timers: Timers = {
  after(delayMs, task) {
    scheduled = { delayMs, task };
    return { cancel: () => void (scheduled = null) };
  },
  sleep: (delayMs) => Promise.resolve(void (now.monotonicMs += delayMs)),
  yield: () => Promise.resolve(),
};

function checkWith(fetch: () => Promise<string>) {
  const pace = { refreshMs: 3_600_000, backoffMs: 100, maxBackoffMs: 10_000 };
  const keys = new ProviderKeys({ ...pace, random: NO_JITTER, fetch, clock, timers, logger: silentLogger });
  return signedTokens(rules, { keys, clock });
}

Deno.test("a signed token authenticates its user until it expires", async () => {
  const check = checkWith(() => published(2));
  const login = await check(await sign());
  assert.deepEqual(login, { principal: { type: "User", name: "alice" }, expiresAtMs: now.wallMs + 60_000 });
  assert.equal((await check(await sign({ sub: "bob" }, keys[1]))).principal.name, "bob");
});

Deno.test("a token without a key id is accepted if any key in the JWKS verifies it, and is rejected otherwise", async () => {
  const pair = await generateKeyPair("ES256");
  const others = await Promise.all([1, 2].map(() => generateKeyPair("ES256")));
  const publicKeys = [others[0]!, pair, others[1]!].map(({ publicKey }) => exportJWK(publicKey));
  const text = JSON.stringify({ keys: await Promise.all(publicKeys) });
  const check = checkWith(() => Promise.resolve(text));
  const signed = (key: CryptoKey) => new SignJWT(claims).setProtectedHeader({ alg: "ES256" }).sign(key);
  assert.equal((await check(await signed(pair.privateKey))).principal.name, "alice");
  const stranger = await generateKeyPair("ES256");
  await assert.rejects(check(await signed(stranger.privateKey)), /signature verification failed/);
});

Deno.test("a token with an invalid claim, such as a wrong audience, or with an invalid signature is rejected", async () => {
  const check = checkWith(() => published(1));
  const publicText = new TextEncoder().encode(await published(1));
  const wrong: readonly (readonly [string, string])[] = [
    ["another audience", await sign({ aud: "bank" })],
    ["another issuer", await sign({ iss: "https://evil.example" })],
    ["expired", await sign({ exp: seconds - 31 })],
    ["not yet valid", await sign({ nbf: seconds + 31 })],
    ["no end", await sign({ exp: undefined })],
    ["no user", await sign({ sub: undefined })],
    ["an empty name", await sign({ sub: " " })],
    ["no signature", new UnsecuredJWT(claims).encode()],
    [
      "signed with what is public",
      await new SignJWT(claims).setProtectedHeader({ alg: "HS256", kid: "RS256" }).sign(publicText),
    ],
    ["a key that is not published", await sign({}, keys[1])],
    ["damaged", (await sign()).replace(/\.(.)/, (_, sign) => `.${sign === "e" ? "f" : "e"}`)],
    ["garbage", "a.b.c"],
  ];
  for (const [what, token] of wrong) await assert.rejects(check(token), Error, what);
});

Deno.test("the JWKS is cached, and concurrent tokens with a new key wait for one fetch after a minimum interval", async () => {
  let fetches = 0;
  let count = 1;
  const check = checkWith(() => {
    fetches++;
    return published(count);
  });
  await Promise.all([check(await sign()), check(await sign())]);
  assert.equal(fetches, 1);
  count = 2;
  const [token, beforeMs] = [await sign({}, keys[1]), now.monotonicMs];
  await Promise.all(Array.from({ length: 10 }, () => check(token)));
  assert.deepEqual([fetches, now.monotonicMs - beforeMs], [2, 1_000]);
});

Deno.test("the cached keys stay in use while the provider fails or does not respond", async () => {
  for (const outage of [() => Promise.reject(new Error("down")), () => new Promise<string>(() => {})]) {
    let fetches = 0;
    const check = checkWith(() => fetches++ === 0 ? published(1) : outage());
    await check(await sign());
    assert.equal(scheduled?.delayMs, 3_600_000);
    scheduled.task();
    assert.equal((await check(await sign())).principal.name, "alice");
    assert.equal(fetches, 2);
  }
});

Deno.test("a token that cannot be verified during an outage is neither accepted nor called invalid", async () => {
  let fetches = 0;
  const down = () => Promise.reject(new Error("down"));
  const withoutKeys = checkWith(down);
  const withOldKeys = checkWith(() => fetches++ === 0 ? published(1) : down());
  const token = await sign({}, keys[1]);
  for (const check of [withoutKeys, withOldKeys]) {
    await assert.rejects(check(token), KeysUnavailable);
    const message = new TextEncoder().encode(`n,,\x01auth=Bearer ${token}\x01\x01`);
    assert.equal((await oauthBearerExchange(check).step(message)).type, "undecided");
  }
});

Deno.test("a key verifies tokens only if its key_ops include verify, whatever else they include", async () => {
  const [key] = JSON.parse(await published(1)).keys;
  const checkFor = (operations: string[]) =>
    checkWith(() => Promise.resolve(JSON.stringify({ keys: [{ ...key, key_ops: operations }] })));
  assert.equal((await checkFor(["sign", "verify"])(await sign())).principal.name, "alice");
  await assert.rejects(checkFor(["encrypt"])(await sign()), /no applicable key/);
});

Deno.test("the unsecured token validator accepts an unsigned token, and rejects signed and expired ones", async () => {
  const check = unsecuredTokens({ subjectClaim: "sub", allowedSkewMs: 0 }, clock);
  assert.equal((await check(new UnsecuredJWT(claims).encode())).principal.name, "alice");
  await assert.rejects(check(await sign()), /signed/);
  await assert.rejects(check(new UnsecuredJWT({ ...claims, exp: seconds - 1 }).encode()), /expired/);
});

Deno.test("a client with an invalid token gets the reason, and is refused at its next message (RFC 7628)", async () => {
  const exchange = oauthBearerExchange(() => Promise.reject(new Error("no")));
  const first = await exchange.step(
    new TextEncoder().encode("n,,\x01auth=Bearer a.b.c\x01traceId=1\x01\x01"),
  );
  assert.equal(first.type, "challenge");
  assert.equal((await exchange.step(new Uint8Array([1]))).type, "refused");
  for (
    const bad of [
      "",
      "n,,\x01\x01",
      "n,,\x01auth=Basic abc\x01\x01",
      "n,,\x01auth=Bearer a b\x01\x01",
      "y,,\x01auth=Bearer a\x01\x01",
    ]
  ) {
    const step = await oauthBearerExchange(() => Promise.reject(new Error())).step(
      new TextEncoder().encode(bad),
    );
    assert.equal(step.type, "refused", bad);
  }
});
