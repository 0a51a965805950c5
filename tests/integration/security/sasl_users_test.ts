/** What clients of ours do once they can log in: delegation tokens (KIP-48), and logging in again (KIP-368). */

import assert from "node:assert/strict";
import { pbkdf2Sync } from "node:crypto";
import { ClientConnection } from "../../../src/client/connection/connection.ts";
import { denoPlatform } from "../../../src/common/platform/adapters/deno/deno.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { createDelegationToken } from "../../../src/common/protocol/messages/38_create_delegation_token.ts";
import { renewDelegationToken } from "../../../src/common/protocol/messages/39_renew_delegation_token.ts";
import { expireDelegationToken } from "../../../src/common/protocol/messages/40_expire_delegation_token.ts";
import { describeDelegationToken } from "../../../src/common/protocol/messages/41_describe_delegation_token.ts";
import { incrementalAlterConfigs } from "../../../src/common/protocol/messages/44_incremental_alter_configs.ts";
import { alterUserScramCredentials } from "../../../src/common/protocol/messages/51_alter_user_scram_credentials.ts";
import type { PasswordLogin } from "../../../src/common/security/sasl/client_login.ts";
import { passwordLogin } from "../../../src/common/security/sasl/login_choice.ts";
import { sharedBroker } from "../../harness/broker.ts";
import { becomes, eventually } from "../../harness/eventually.ts";

const platform = denoPlatform();

const shared = sharedBroker({
  configs: {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
    "cluster.first.users": "alice:a\nbob:b",
    "delegation.token.secret.key": "only the cluster knows",
    "delegation.token.max.lifetime.ms": 7_200_000,
    "delegation.token.expiry.time.ms": 3_600_000,
    "listener.name.plaintext.scram-sha-512.connections.max.reauth.ms": 1_500,
  },
});

async function connect(
  login: PasswordLogin,
  mechanism = "SCRAM-SHA-256",
): Promise<ClientConnection> {
  return await ClientConnection.open(shared.address, {
    ...platform,
    clientId: "test",
    softwareVersion: "1",
    requestTimeoutMs: 10_000,
    login: passwordLogin(mechanism, login, platform),
  });
}

Deno.test("a hundred users created by one request can all authenticate", async () => {
  const [mechanism, iterations, salt] = [1, 4096, new TextEncoder().encode("a salt of sixteen")];
  const alice = await connect({ user: "alice", password: "a" });
  const names = Array.from({ length: 100 }, (_, index) => `user-${index}`);
  const upsertions = names.map((name) => {
    const saltedPassword = new Uint8Array(pbkdf2Sync(name, salt, iterations, 32, "sha256"));
    return { name, mechanism, iterations, salt, saltedPassword };
  });
  const { results } = await alice.send(alterUserScramCredentials, { deletions: [], upsertions });
  assert.deepEqual(results.map(({ errorCode }) => errorCode), names.map(() => ErrorCode.NONE));
  for (const name of [names[0]!, names[50]!, names[99]!]) {
    (await connect({ user: name, password: name })).close();
  }
  alice.close();
});

const anyTopic = { topics: [], allowAutoTopicCreation: false };

Deno.test("a client that logs in with a delegation token acts as the token's owner until the token expires", async () => {
  const alice = await connect({ user: "alice", password: "a" });
  const bob = await connect({ user: "bob", password: "b" });
  const renewers = [{ principalType: "User", principalName: "bob" }];
  const token = await alice.send(createDelegationToken, { renewers, maxLifetimeMs: 60_000 });
  assert.equal(token.errorCode, ErrorCode.NONE);
  assert.equal(token.expiryTimestampMs, token.issueTimestampMs + 60_000);
  const { hmac } = token;

  const tokens = async (connection: ClientConnection) =>
    (await connection.send(describeDelegationToken, { owners: null })).tokens.length;
  await becomes(() => tokens(bob), 1);
  const login = { user: token.tokenId, password: hmac.toBase64(), isToken: true };
  const holder = await connect(login, "SCRAM-SHA-256");
  assert.equal((await holder.send(metadata, anyTopic)).brokers.length, 1);
  // It cannot make more of itself.
  const { errorCode } = await holder.send(createDelegationToken, { renewers: [], maxLifetimeMs: -1 });
  assert.equal(errorCode, ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);

  const renewed = await bob.send(renewDelegationToken, { hmac, renewPeriodMs: 10_000 });
  assert.equal(renewed.errorCode, ErrorCode.NONE);
  assert.ok(renewed.expiryTimestampMs < token.expiryTimestampMs);
  const unknown = await bob.send(renewDelegationToken, { hmac: hmac.slice(1), renewPeriodMs: 1 });
  assert.equal(unknown.errorCode, ErrorCode.DELEGATION_TOKEN_NOT_FOUND);
  const other = await bob.send(createDelegationToken, { renewers: [], maxLifetimeMs: -1 });
  const notOurs = await alice.send(expireDelegationToken, { hmac: other.hmac, expiryTimePeriodMs: -1 });
  assert.equal(notOurs.errorCode, ErrorCode.DELEGATION_TOKEN_OWNER_MISMATCH);

  assert.equal((await alice.send(expireDelegationToken, { hmac, expiryTimePeriodMs: -1 })).errorCode, 0);
  // Bob's is left: where nobody is refused anything, everybody sees all of them.
  await becomes(() => tokens(alice), 1);
  await assert.rejects(connect(login), /invalid credentials/);
  for (const one of [alice, bob, holder]) one.close();
});

Deno.test("a client re-authenticates before its session expires, and its requests continue", async () => {
  // A client that is stopped until its session has ended comes too late, and has to connect again.
  await eventually(async () => {
    const connection = await connect({ user: "alice", password: "a" }, "SCRAM-SHA-512");
    const startMs = performance.now();
    try {
      while (performance.now() - startMs < 3_500) {
        assert.equal((await connection.send(metadata, anyTopic)).brokers.length, 1);
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    } finally {
      connection.close();
    }
  });
});

Deno.test("changing a listener's plain.sasl.jaas.config at runtime changes which PLAIN users can authenticate", async () => {
  const admin = await connect({ user: "alice", password: "a" });
  const set = async (users: string) => {
    const name = "listener.name.plaintext.plain.sasl.jaas.config";
    const value = `org.apache.kafka.common.security.plain.PlainLoginModule required ${users};`;
    const configs = [{ name, configOperation: 0, value }];
    const resources = [{ resourceType: 4, resourceName: "1", configs }];
    const { responses } = await admin.send(incrementalAlterConfigs, { resources, validateOnly: false });
    assert.deepEqual(responses[0]!.errorCode, 0, responses[0]!.errorMessage ?? "");
  };
  const logIn = async (user: string, password: string) => {
    try {
      (await connect({ user, password }, "PLAIN")).close();
      return true;
    } catch {
      return false;
    }
  };
  assert.equal(await logIn("carol", "c"), false);
  await set('user_carol="c"');
  await becomes(() => logIn("carol", "c"), true);
  await set('user_carol="d"');
  await becomes(() => logIn("carol", "c"), false);
  admin.close();
});

Deno.test("a delegation token requested with maxLifetimeMs -1 gets the broker's configured expiry time and maximum lifetime", async () => {
  const alice = await connect({ user: "alice", password: "a" });
  const token = await alice.send(createDelegationToken, { renewers: [], maxLifetimeMs: -1 });
  assert.equal(token.maxTimestampMs - token.issueTimestampMs, 7_200_000);
  assert.equal(token.expiryTimestampMs - token.issueTimestampMs, 3_600_000);
  alice.close();
});
