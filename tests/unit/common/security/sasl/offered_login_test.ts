/** Which way to log in is taken where the server decides. */

import assert from "node:assert/strict";
import { systemRandom } from "../../../../../src/common/platform/adapters/system_random.ts";
import { OfferedLogin } from "../../../../../src/common/security/sasl/offered_login.ts";

const platform = { random: systemRandom };
const near = { host: "127.0.0.1", port: 9092 };
const far = { host: "kafka-1", port: 9092 };

function login(isEncrypted = false, isToken = false): OfferedLogin {
  return new OfferedLogin({ user: "alice", password: "a", isToken }, { platform, isEncrypted });
}

function refusedBy(one: OfferedLogin, ...offered: string[]) {
  return { mechanism: one.mechanism, offered };
}

Deno.test("offered mechanisms: after a refusal the client switches to a mechanism that the server offers, and never switches back", () => {
  const one = login();
  assert.equal(one.mechanism, "SCRAM-SHA-256");
  const refused = refusedBy(one, "PLAIN", "SCRAM-SHA-512");
  assert.ok(one.choose(refused, far));
  assert.equal(one.mechanism, "SCRAM-SHA-512");
  assert.ok(one.choose(refused, far), "a second connection was refused at the same time");
  assert.equal(one.mechanism, "SCRAM-SHA-512");
  assert.ok(!one.choose(refusedBy(one, "GSSAPI", "SCRAM-SHA-256"), far), "it never goes back");
});

Deno.test("offered mechanisms: the client falls back to PLAIN only over TLS or to a loopback address", () => {
  for (const [isEncrypted, address] of [[true, far], [false, near]] as const) {
    const one = login(isEncrypted);
    assert.ok(one.choose(refusedBy(one, "PLAIN"), address));
    assert.equal(one.mechanism, "PLAIN");
  }
  const open = login();
  assert.throws(
    () => open.choose(refusedBy(open, "PLAIN"), far),
    /supports only PLAIN.*sasl\.mechanism=PLAIN/,
  );
  assert.equal(open.mechanism, "SCRAM-SHA-256");
});

Deno.test("offered mechanisms: a delegation token login never falls back to PLAIN (KIP-48)", () => {
  const token = login(true, true);
  assert.ok(!token.choose(refusedBy(token, "PLAIN"), near));
});
