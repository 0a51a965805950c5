/** Whose limit applies, how long a client has to wait, and what may be a quota (KIP-13, KIP-55, KIP-546, KIP-599). */

import assert from "node:assert/strict";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { denoPlatform } from "../../../../../src/common/platform/adapters/deno/deno.ts";
import { entityProblem, limitProblem } from "../../../../../src/common/security/quota/entities.ts";
import { HostAddresses } from "../../../../../src/common/security/quota/host_addresses.ts";
import { ClientLimits } from "../../../../../src/common/security/quota/limits.ts";
import { FetchMeters, RateMeters, TokenMeters } from "../../../../../src/common/security/quota/meters.ts";
import { AcceptRate } from "../../../../../src/engine/server/limits/accept_rate.ts";
import { ConnectionQuota } from "../../../../../src/engine/server/limits/connection_quota.ts";
import { until } from "../../../../harness/eventually.ts";

const KIND = "producer_byte_rate";
const windows = { count: 11, sizeMs: 1000 };

/** Hosts of a network in which these names have addresses. */
const hostsWith = (addresses: Readonly<Record<string, string>> = {}) =>
  new HostAddresses({ ...denoPlatform(), lookUp: (name) => Promise.resolve(addresses[name] ?? null) });

/** "alice/app" is a user with a client id, "alice" a user, "/app" a client id; "*" stands for the default. */
function entityOf(name: string) {
  const [user, clientId] = name.split("/");
  const part = (entityType: string, text: string | undefined) =>
    text === undefined || text === "" ? [] : [{ entityType, entityName: text === "*" ? null : text }];
  return [...part("client-id", clientId), ...part("user", user)];
}

const quota = (name: string, limit: number, kind = KIND) => ({
  entity: entityOf(name),
  limits: new Map([[kind, limit]]),
});

Deno.test("when several user and client-id quotas match, the most specific one applies, in Kafka's order of precedence", () => {
  const order = ["alice/app", "alice/*", "alice", "*/app", "*/*", "*", "/app", "/*"];
  for (const first of order.keys()) {
    const quotas = order.slice(first).map((name, index) => quota(name, first + index + 1));
    assert.equal(
      new ClientLimits(KIND, quotas.reverse()).find("alice", "app")?.limit,
      first + 1,
      order[first],
    );
  }
  assert.equal(new ClientLimits(KIND, [quota("bob", 1), quota("/other", 2)]).find("alice", "app"), null);
});

Deno.test("a user quota is shared by all of the user's clients, while a user and client-id quota is tracked per client id", () => {
  const sharedBy = (name: string, user: string, clientId: string) =>
    new ClientLimits(KIND, [quota(name, 1)]).find(user, clientId)!.sharedBy;
  assert.equal(sharedBy("alice", "alice", "a"), sharedBy("alice", "alice", "b"));
  assert.notEqual(sharedBy("alice/*", "alice", "a"), sharedBy("alice/*", "alice", "b"));
  assert.notEqual(sharedBy("*", "alice", "a"), sharedBy("*", "bob", "a"), "the default is one for each user");
  assert.equal(sharedBy("/a", "alice", "a"), sharedBy("/a", "bob", "a"));
});

Deno.test("a client over its quota is delayed until its rate matches the quota", () => {
  const meters = new RateMeters(KIND, windows);
  meters.useQuotas([quota("alice", 1000)]);
  const alice = { user: "alice", clientId: "a" };
  // The ten windows before count as quiet: 10,000 bytes are what they allow.
  assert.equal(meters.record(alice, 10_000, 0), 0);
  assert.equal(meters.record(alice, 2_000, 100), 2_000);
  assert.equal(meters.record({ user: "bob", clientId: "a" }, 1e9, 100), 0);
  assert.equal(meters.record(alice, 0, 12_000), 0, "it is forgotten by then");
});

Deno.test("a fetch may read what is left of the quota, and refused bytes are not counted", () => {
  const meters = new FetchMeters(windows);
  meters.useQuotas([quota("alice", 1000, "consumer_byte_rate")]);
  const alice = { user: "alice", clientId: "a" };
  assert.equal(meters.most(alice), 10_000);
  assert.equal(meters.most({ user: "bob", clientId: "a" }), Infinity);
  assert.equal(meters.take(alice, 7_000, 0), 0);
  assert.equal(meters.take(alice, 7_000, 0), 4_000);
  assert.equal(meters.take(alice, 3_000, 0), 0);
  assert.equal(meters.take(alice, 500, 0), 500);
  assert.equal(meters.take(alice, 500, 500), 0);
  assert.equal(meters.counted, 10_500);
});

Deno.test("consumers that ignore the throttle time get the user's rate together, whatever the size of their batches", () => {
  for (const batchBytes of [100, 900, 5_000, 50_000]) {
    const meters = new FetchMeters(windows);
    meters.useQuotas([quota("alice", 1000, "consumer_byte_rate")]);
    for (let nowMs = 0; nowMs < 1_000_000; nowMs += 50) {
      meters.take({ user: "alice", clientId: `consumer-${nowMs}` }, batchBytes, nowMs);
    }
    const rate = meters.counted / 1_000;
    assert.ok(rate >= 1000 && rate <= 1060, `${rate} bytes per second in batches of ${batchBytes}`);
  }
});

Deno.test("controller mutations are throttled while the token bucket is negative, until it has refilled", () => {
  const meters = new TokenMeters(KIND, { count: 2, sizeMs: 1000 });
  meters.useQuotas([quota("*", 5)]);
  const alice = { user: "alice", clientId: "" };
  assert.equal(meters.take(alice, 15, 0), 0, "one request may be larger than the bucket");
  assert.equal(meters.take(alice, 1, 0), 1000);
  assert.equal(meters.take(alice, 1, 1001), 0);
  assert.equal(meters.overdraw({ user: "bob", clientId: "" }, 20, 0), 2000);
});

Deno.test("an IP address that exceeds its connection_creation_rate is throttled, and other addresses are not", () => {
  const connections = new ConnectionQuota(windows, { hosts: hostsWith(), logger: silentLogger });
  const limit = (ip: string | null, rate: number) => ({
    entity: [{ entityType: "ip", entityName: ip }],
    limits: new Map([["connection_creation_rate", rate]]),
  });
  connections.useQuotas(new Map([[1, limit("10.0.0.1", 1)], [2, limit(null, 100)]]));
  const taken = Array.from({ length: 12 }, () => connections.take("::ffff:10.0.0.1", 0));
  assert.deepEqual(taken, [...Array(10).fill(0), 1000, 1000]);
  assert.equal(connections.take("10.0.0.2", 0), 0);
});

Deno.test("new connections are delayed when they exceed the broker-wide or per-listener connection creation rate", () => {
  const rates: Record<string, number> = { SLOW: 1, FAST: 10 };
  const accepted = new AcceptRate(
    { count: 2, sizeMs: 1000 },
    (listener) => ({ broker: 10, listener: rates[listener] ?? Infinity }),
  );
  assert.deepEqual([1, 2, 3].map(() => accepted.take("SLOW", 0)), [0, 1000, 1000]);
  accepted.giveBack("SLOW", 0);
  // Two of the broker's ten are used.
  assert.deepEqual(Array.from({ length: 10 }, () => accepted.take("FAST", 0)), [
    ...Array(8).fill(0),
    100,
    200,
  ]);
  assert.equal(accepted.take("FAST", 2000), 0);
});

Deno.test("a quota for localhost applies to loopback connections", () => {
  const connections = new ConnectionQuota(windows, { hosts: hostsWith(), logger: silentLogger });
  const entity = [{ entityType: "ip", entityName: "localhost" }];
  connections.useQuotas(new Map([["", { entity, limits: new Map([["connection_creation_rate", 1]]) }]]));
  const takeAll = (host: string) => Array.from({ length: 100 }, () => connections.take(host, 0));
  assert.ok(takeAll("127.0.0.1").some((waitMs) => waitMs > 0));
  assert.ok(takeAll("10.0.0.1").every((waitMs) => waitMs === 0));
});

Deno.test("a quota for a host name applies to connections from its address", async () => {
  const connections = new ConnectionQuota(windows, {
    hosts: hostsWith({ proxy: "::ffff:10.0.0.7" }),
    logger: silentLogger,
  });
  const entity = [{ entityType: "ip", entityName: "proxy" }];
  connections.useQuotas(new Map([["", { entity, limits: new Map([["connection_creation_rate", 1]]) }]]));
  await until(() => connections.take("10.0.0.7", 0) > 0, "a limit for the address");
  assert.equal(connections.take("10.0.0.8", 0), 0);
});

Deno.test("a quota entity that is empty, combines an IP with a user, or has an unresolvable host is rejected with the reason", async () => {
  const ip = [{ entityType: "ip", entityName: "10.0.0.1" }];
  const hosts = hostsWith({ "known.example": "10.0.0.9" });
  assert.deepEqual(await hosts.find(["known.example", "no-host", "x y", "10.0.0.1"]), ["no-host", "x y"]);
  assert.equal(entityProblem(entityOf("alice/app"), hosts), null);
  assert.equal(entityProblem(ip, hosts), null);
  assert.match(entityProblem([], hosts)!, /empty/);
  assert.match(entityProblem([...ip, ...entityOf("alice")], hosts)!, /cannot be combined/);
  assert.match(entityProblem([{ entityType: "ip", entityName: "no-host" }], hosts)!, /not a valid IP/);
  for (const entityName of ["localhost", "known.example"]) {
    assert.equal(entityProblem([{ entityType: "ip", entityName }], hosts), null);
  }
  assert.match(entityProblem([{ entityType: "group", entityName: "g" }], hosts)!, /Unhandled/);
  assert.equal(limitProblem(entityOf("alice"), KIND, 1000), null);
  for (const [key, value] of [[KIND, 0], [KIND, 1.5], [KIND, Infinity], ["speed", 1]] as const) {
    assert.ok(limitProblem(entityOf("alice"), key, value) !== null, `${key}=${value}`);
  }
  assert.ok(limitProblem(ip, KIND, 1) !== null);
});
