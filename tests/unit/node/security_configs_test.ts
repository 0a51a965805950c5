/** Security configs of one node that no other test sees at work: another value lets in, or calls for, somebody else. */

import assert from "node:assert/strict";
import { exportJWK, generateKeyPair, SignJWT } from "jose";
import { BrokerConfig } from "../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../src/common/core/logger.ts";
import { NodeTls } from "../../../src/node/listeners/node_tls.ts";
import { TokenChecks } from "../../../src/node/login/token_checks.ts";
import { CurrentPlans } from "../../../src/node/plans/current_plans.ts";
import { planPorts } from "../../../src/node/plans/plan_ports.ts";
import { interBrokerListener, nodeLogins } from "../../../src/node/login/peer_login.ts";
import { denoPlatform } from "../../../src/common/platform/adapters/deno/deno.ts";
import type { Platform } from "../../../src/common/platform/platform.ts";
import { ClusterPermission, TopicPermission } from "../../../src/common/security/acl/permissions.ts";
import { Access } from "../../../src/engine/server/access/access.ts";
import { TestAuthority } from "../../harness/certificates.ts";
import { NO_JITTER } from "../../harness/no_jitter.ts";

const platform = denoPlatform();

/** An identity provider whose keys are in a file; `now` moves on, and `state` says what the file is like. */
async function provider() {
  const { publicKey, privateKey } = await generateKeyPair("ES256");
  const keys = JSON.stringify({ keys: [{ ...await exportJWK(publicKey), kid: "k", alg: "ES256" }] });
  const state = { isThere: true, reads: 0, nowMs: 1_800_000_000_000 };
  const readFile = () => {
    state.reads++;
    if (!state.isThere) throw new Error("not there");
    return new TextEncoder().encode(keys);
  };
  const clock = { wallMs: () => state.nowMs, monotonicMs: () => state.nowMs };
  /** The delays of the background fetches, and the one that is due next. */
  const refresh = { delaysMs: [] as number[], run: () => {} };
  const after = (delayMs: number, task: () => void) => {
    refresh.delaysMs.push(delayMs);
    refresh.run = task;
    return { cancel() {} };
  };
  const checkWith = (settings: Record<string, string | number | boolean>) => {
    const { listeners } = planPorts(BrokerConfig.of({
      "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
      "sasl.enabled.mechanisms": "OAUTHBEARER",
      "sasl.oauthbearer.jwks.endpoint.url": "file:///keys",
      ...settings,
    }));
    const own = { clock, timers: { after }, random: NO_JITTER, disk: { readFile } } as unknown as Platform;
    return new TokenChecks({ platform: own, logger: silentLogger }).checkOf(listeners[0]!.sasl!.tokens!);
  };
  const sign = (claims: Record<string, unknown> = {}) => {
    const seconds = state.nowMs / 1000;
    return new SignJWT({ sub: "alice", iat: seconds, exp: seconds + 60, ...claims })
      .setProtectedHeader({ alg: "ES256", kid: "k" }).sign(privateKey);
  };
  return { state, refresh, checkWith, sign };
}

const anybodys = {
  "sasl.oauthbearer.allow.unverified.audience": true,
  "sasl.oauthbearer.allow.unverified.issuer": true,
};

Deno.test("tokens: the accepted issuers, the principal claim and the clock skew follow the sasl.oauthbearer.* configs", async () => {
  const { state, checkWith, sign } = await provider();
  for (const name of Object.keys(anybodys)) {
    assert.throws(() => checkWith({ ...anybodys, [name]: false }), new RegExp(`or set ${name}=true`));
  }
  const byMail = checkWith({ ...anybodys, "sasl.oauthbearer.sub.claim.name": "mail" });
  assert.equal((await byMail(await sign({ mail: "a@b.c" }))).principal.name, "a@b.c");
  const late = { exp: state.nowMs / 1000 - 20 };
  await checkWith({ ...anybodys, "sasl.oauthbearer.clock.skew.seconds": 30 })(await sign(late));
  await assert.rejects(
    checkWith({ ...anybodys, "sasl.oauthbearer.clock.skew.seconds": 10 })(await sign(late)),
  );
});

Deno.test("tokens: JWKS keys are fetched at once, again after the refresh interval, and with increasing backoff after a failure", async () => {
  const { state, refresh, checkWith, sign } = await provider();
  const check = checkWith({
    ...anybodys,
    "sasl.oauthbearer.jwks.endpoint.refresh.ms": 5_000,
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.ms": 1_000,
    "sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms": 1_500,
  });
  assert.equal(state.reads, 1);
  for (const isThere of [false, false, false, true]) {
    assert.equal((await check(await sign())).principal.name, "alice");
    state.isThere = isThere;
    refresh.run();
  }
  await check(await sign());
  assert.deepEqual([state.reads, refresh.delaysMs], [5, [5_000, 1_000, 1_500, 1_500, 5_000]]);
});

Deno.test("a node requests its OAuth token with the configured client credentials and scope", async () => {
  const asked: Request[] = [];
  const http = {
    fetch: (request: Request) => {
      asked.push(request);
      return Promise.resolve(Response.json({ access_token: "eyJhbGciOiJub25lIn0.eyJleHAiOjF9." }));
    },
  };
  const { brokers } = nodeLogins(
    BrokerConfig.of({
      "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
      "sasl.mechanism.inter.broker.protocol": "OAUTHBEARER",
      "sasl.oauthbearer.token.endpoint.url": "http://id.example/token",
      "sasl.oauthbearer.client.credentials.client.id": "node",
      "sasl.oauthbearer.client.credentials.client.secret": "s3cret",
      "sasl.oauthbearer.scope": "kafka",
    }),
    { ...platform, http } as unknown as Platform,
  );
  await brokers!.begin().step(null);
  assert.equal(asked[0]!.headers.get("authorization"), `Basic ${btoa("node:s3cret")}`);
  assert.equal(new URLSearchParams(await asked[0]!.text()).get("scope"), "kafka");
});

Deno.test("certificates map to users by ssl.principal.mapping.rules, and ssl.endpoint.identification.algorithm toggles host checks", async () => {
  const authority = await TestAuthority.make();
  const { key, certificate } = await authority.issue("node");
  for (const algorithm of ["https", ""]) {
    const config = BrokerConfig.of({
      "listeners": "SSL://127.0.0.1:0",
      "ssl.keystore.key": key,
      "ssl.keystore.certificate.chain": certificate,
      "ssl.principal.mapping.rules": "RULE:^CN=(.*)$/the-$1/",
      "ssl.endpoint.identification.algorithm": algorithm,
    });
    const parts = { platform, config, logger: silentLogger };
    const tls = await NodeTls.open(new CurrentPlans(parts), parts);
    let checksHost: boolean | undefined;
    const network = {
      ...platform.network,
      connect: (_: unknown, options?: { readonly tls?: { readonly checksHost: boolean } }) => {
        checksHost = options?.tls?.checksHost;
        return Promise.reject(new Error("nobody is there"));
      },
    };
    await tls.towards("brokers", network).connect({ host: "localhost", port: 1 }).catch(() => {});
    assert.equal(checksHost, algorithm !== "");
    const der = Uint8Array.from(
      atob(certificate.replace(/-----[^-]+-----|\s/g, "")),
      (one) => one.charCodeAt(0),
    );
    assert.deepEqual(tls.namesOf("SSL")!(der), { type: "User", name: "the-node" });
    tls.close();
  }
});

Deno.test("access to a resource without ACLs is allowed if allow.everyone.if.no.acl.found is true, and denied if it is false", () => {
  const client = {
    connection: { principal: { type: "User", name: "a" }, remote: { host: "127.0.0.1", port: 1 } },
  };
  for (const isOpen of [true, false]) {
    const access = new Access(
      BrokerConfig.of({
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": isOpen,
      }),
      { logger: silentLogger, clock: platform.clock },
    );
    assert.equal(access.allows(client as never, TopicPermission.READ, "t"), isOpen);
  }
});

Deno.test("security.inter.broker.protocol selects the inter-broker listener", () => {
  const listeners = "PLAINTEXT://127.0.0.1:1,SSL://127.0.0.1:2";
  assert.equal(interBrokerListener(BrokerConfig.of({ listeners })), "PLAINTEXT");
  const secured = BrokerConfig.of({ listeners, "security.inter.broker.protocol": "SSL" });
  assert.equal(interBrokerListener(secured), "SSL");
});

Deno.test("the log entry for a denied CLUSTER_ACTION suggests super.users, unlike that for a denied topic READ", () => {
  const client = {
    connection: { principal: { type: "User", name: "CN=node-2" }, remote: { host: "127.0.0.1", port: 1 } },
  };
  const remedies: unknown[] = [];
  const access = new Access(
    BrokerConfig.of({ "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer" }),
    {
      logger: { ...silentLogger, info: (_, fields) => remedies.push(fields?.["remedy"]) },
      clock: platform.clock,
    },
  );
  access.allows(client as never, ClusterPermission.CLUSTER_ACTION);
  access.allows(client as never, TopicPermission.READ, "t");
  assert.match(String(remedies[0]), /super\.users/);
  assert.deepEqual(remedies.slice(1), [undefined]);
});
