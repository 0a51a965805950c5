/**
 * One use of every operation of src/tools/admin over REST, with the results that both Sluice and Apache Kafka must give. The
 * cluster has one broker with the id 1 and an authorizer, and the client is a super user.
 */

import assert from "node:assert/strict";
import { operations } from "../../src/tools/admin/operations.ts";
import { matchRoute } from "../../src/tools/http/rest/routes.ts";
import { eventually } from "./eventually.ts";
import type { Rest } from "./rest.ts";

// deno-lint-ignore no-explicit-any -- whatever the checks expect in it
type Body = any;

/** Records which operations were used. */
class Operator {
  readonly used = new Set<string>();
  readonly #rest: Rest;

  constructor(rest: Rest) {
    this.#rest = rest;
  }

  done(method: string, path: string, body?: unknown): Promise<Body> {
    this.#note(method, path);
    return this.#rest.done(method, path, body);
  }

  refused(status: number, method: string, path: string, body?: unknown): Promise<Body> {
    this.#note(method, path);
    return this.#rest.refused(status, method, path, { body });
  }

  /** Kafka's broker learns of a change some time after its controller has acknowledged it. */
  shows(path: string, pick: (body: Body) => unknown, expected: unknown): Promise<void> {
    return eventually(async () => assert.deepEqual(pick(await this.done("GET", path)), expected));
  }

  #note(method: string, path: string): void {
    this.used.add(matchRoute(method, path.split("?")[0]!)!.entry!.operationId);
  }
}

const valueOf = (name: string) => ({ configs }: Body) =>
  configs.find((one: Body) => one.name === name)?.value;

async function topics(ask: Operator): Promise<void> {
  await ask.done("POST", "/topics/ops", { partitions: 1, configs: { "retention.ms": 3_600_000 } });
  await ask.shows("/topics", ({ topics }) => topics.find((one: Body) => one.name === "ops")?.partitions, 1);
  await ask.done("PATCH", "/topics/ops", { partitions: 2 });
  await ask.shows("/topics/ops", ({ partitions }) => partitions.map((one: Body) => one.endOffset), [0, 0]);
  await ask.done("POST", "/topics/ops/clone", { to: "ops-copy" });
  await ask.shows("/topics/ops-copy", (one) => [one.partitions.length, valueOf("retention.ms")(one)], [
    2,
    "3600000",
  ]);
  assert.match(
    (await ask.refused(409, "POST", "/brokers/1/drain", { dryRun: true })).detail,
    /no other broker can take/,
  );
  assert.deepEqual(await ask.done("POST", "/brokers/1/drain/cancel", { moveBack: true }), { moves: [] });
  const records = Array.from({ length: 10 }, (_, n) => ({ key: `k${n}`, value: { n }, partition: 0 }));
  await ask.done("POST", "/topics/ops/produce", { records });
  assert.deepEqual(
    (await ask.done("POST", "/topics/ops/trim", { before: "4", partitions: [0] })).partitions,
    [
      { partition: 0, removed: 4, startOffset: 4, endOffset: 10 },
    ],
  );
  await ask.shows("/topics/ops/partitions/0", (one) => [one.leader, one.startOffset, one.endOffset], [
    1,
    4,
    10,
  ]);
  await ask.refused(404, "POST", "/topics/ops/trim", { before: "latest", partitions: [2] });
}

async function cluster(ask: Operator): Promise<void> {
  const { brokers, quorum, totals, reassignments } = await ask.done("GET", "/cluster/status");
  assert.deepEqual(brokers.map(({ id, state }: Body) => [id, state]), [[1, "alive"]]);
  assert.deepEqual([quorum.leaderId, totals.offline, reassignments], [1, 0, []]);
  assert.equal(brokers[0].replicas, totals.replicas);
  assert.deepEqual(await ask.done("GET", "/admin/assignment-plan"), { moves: [] });
  assert.deepEqual(await ask.done("POST", "/admin/rebalance", {}), { dryRun: false, moves: [] });
  const stay = { topic: "ops", partition: 0, to: [1] };
  const moves = [
    stay,
    { topic: "ops", partition: 1, to: [77] },
    { topic: "ops-copy", partition: 0, to: [1, 1] },
    { topic: "ops", partition: 2, to: [1] },
    { topic: "no-such-topic", partition: 0, to: [1] },
  ];
  const [invalid, unknown] = ["INVALID_REPLICA_ASSIGNMENT", "UNKNOWN_TOPIC_OR_PARTITION"];
  for (const dryRun of [true, false]) {
    const result = await ask.done("POST", "/admin/rebalance", { moves, dryRun });
    assert.deepEqual(result.moves.map(({ problem }: Body) => problem?.error), [
      undefined,
      invalid,
      invalid,
      unknown,
      unknown,
    ]);
  }
  await ask.refused(422, "POST", "/admin/rebalance", { moves: [stay, stay] });
  await ask.refused(422, "POST", "/admin/rebalance", { moves, maxMoves: 1 });
  await ask.done("POST", "/admin/reassignments/cancel", {});
  await ask.done("DELETE", "/admin/leftover-throttles");
  assert.deepEqual(await ask.done("GET", "/admin/leftover-throttles"), { brokers: [], topics: [] });
}

async function groups(ask: Operator): Promise<void> {
  const group = "/consumer-groups/ops-group";
  await ask.done("POST", `${group}/reset`, { to: 6, topics: [{ topic: "ops", partitions: [0] }] });
  await ask.shows(group, ({ lag, state }) => [lag, state], [4, "Empty"]);
  const { moves } = await ask.done("POST", `${group}/reset`, { shift: -100 });
  assert.deepEqual(moves.map(({ before, after }: Body) => [before, after]), [[6, 4]]);
  await ask.shows(
    "/consumer-groups",
    ({ groups }) => groups.some((one: Body) => one.groupId === "ops-group"),
    true,
  );
  await ask.done("PATCH", `${group}/configs`, { configs: { "consumer.session.timeout.ms": 50_000 } });
  await ask.shows(`${group}/configs`, valueOf("consumer.session.timeout.ms"), "50000");
  await ask.done("POST", `${group}/reset`, { to: "latest", topics: [{ topic: "ops-copy" }] });
  await ask.done("DELETE", `${group}/topics/ops`);
  await ask.shows(group, ({ partitions }) => partitions.map((one: Body) => one.topic), [
    "ops-copy",
    "ops-copy",
  ]);
  await ask.refused(404, "DELETE", `${group}/topics/ops`);
  await ask.done("DELETE", group);
  await ask.refused(404, "GET", group);
}

async function shareGroups(ask: Operator): Promise<void> {
  const group = "/consumer-groups/ops-workers";
  const topics = [{ topic: "ops", partitions: [0] }];
  await ask.done("POST", `${group}/reset`, { to: "7", topics, share: true });
  await ask.shows(group, ({ protocolType, partitions }) => [protocolType, partitions[0]?.committedOffset], [
    "share",
    7,
  ]);
  await ask.refused(409, "POST", `${group}/redrive`, {});
  await ask.done("DELETE", group);
  // Only Sluice's brokers know single jobs; share_admin_test.ts uses these operations there.
  await ask.refused(404, "GET", `${group}/jobs`);
  for (const verb of ["cancel", "run"]) {
    await ask.refused(404, "POST", `${group}/jobs/${verb}`, { topic: "ops", partition: 0, offset: 7 });
  }
}

async function configs(ask: Operator): Promise<void> {
  for (
    const [path, name] of [
      ["/topics/ops", "retention.ms"],
      ["/brokers/1", "log.retention.ms"],
      ["/cluster", "log.roll.ms"],
    ]
  ) {
    await ask.done("PATCH", `${path}/configs`, { configs: { [name!]: 7_200_000 } });
    await ask.shows(`${path}/configs`, valueOf(name!), "7200000");
  }
  const { configs } = await ask.done("GET", "/brokers/1/configs?documentation=true");
  assert.match(configs.find((one: Body) => one.name === "num.partitions").documentation, /partitions/);
  await ask.refused(404, "GET", "/brokers/77/configs");
  await ask.refused(422, "PATCH", "/topics/ops/configs", { configs: { "retention.ms": "soon" } });
}

async function users(ask: Operator): Promise<void> {
  const hasUser = ({ users }: Body) => users.some((one: Body) => one.name === "ops-user");
  await ask.refused(404, "PATCH", "/users/ops-user", { password: "second" });
  await ask.done("POST", "/users/ops-user", { password: "first" });
  await ask.shows("/users", hasUser, true);
  await ask.refused(409, "POST", "/users/ops-user", { password: "again" });
  await ask.done("PATCH", "/users/ops-user", { password: "second" });
  await ask.done("DELETE", "/users/ops-user");
  await ask.shows("/users", hasUser, false);
}

async function acls(ask: Operator): Promise<void> {
  const user = "ops-user";
  await ask.done("POST", "/acls", { user, operations: ["read", "write"], resources: ["topic:op*"] });
  await ask.done("POST", "/acls", { user, operations: ["write"], resources: ["topic:ops"], deny: true });
  await ask.done("POST", "/acls", {
    user,
    operations: ["read"],
    resources: ["topic:ops"],
    deny: true,
    host: "10.1.2.3",
  });
  await ask.shows("/acls?resources=topic:ops&user=ops-user", ({ acls }) => acls.length, 4);
  const { decisions } = await ask.done("GET", "/acls/decisions?resource=topic:ops&user=ops-user");
  assert.deepEqual(
    decisions.map((
      { operation, host, isAllowed, rule }: Body,
    ) => [operation, host, isAllowed, rule.replace(/ (read|write) topic:op\*$/, " by prefix")]),
    [
      ["read", "*", true, "allow ops-user by prefix"],
      ["read", "10.1.2.3", false, "deny ops-user read topic:ops from 10.1.2.3"],
      ["write", "*", false, "deny ops-user write topic:ops"],
      ["describe", "*", true, "allow ops-user by prefix"],
    ],
  );
  const all = "/acls?user=ops-user&operations=read&operations=write&resources=any";
  assert.equal((await ask.done("DELETE", `${all}&permission=deny`)).acls.length, 2);
  assert.equal((await ask.done("DELETE", all)).acls.length, 2);
  await ask.refused(404, "DELETE", all);
  await ask.refused(422, "POST", "/acls", { user, operations: ["reed"], resources: ["cluster"] });
}

async function quotas(ask: Operator): Promise<void> {
  const limits = { producer_byte_rate: 1_000_000, consumer_byte_rate: 2_000_000 };
  await ask.done("PATCH", "/quotas", { user: "ops-user", limits });
  await ask.shows("/quotas?user=ops-user", ({ quotas }) => quotas, [{
    user: "ops-user",
    clientId: null,
    ip: null,
    limits,
    uses: [],
  }]);
  await ask.done("DELETE", "/quotas?user=ops-user&names=producer_byte_rate");
  await ask.shows("/quotas?user=ops-user", ({ quotas }) => quotas[0].limits, {
    consumer_byte_rate: 2_000_000,
  });
  await ask.refused(400, "DELETE", "/quotas");
}

async function transactions(ask: Operator): Promise<void> {
  await ask.done("POST", "/transactions", { topics: { ops: [{ value: "in a transaction", partition: 1 }] } });
  const { transactions: [{ transactionalId }] } = await ask.done("GET", "/transactions");
  const path = `/transactions/${transactionalId}`;
  await ask.shows(path, ({ state }) => state, "CompleteCommit");
  const { producerId, producerEpoch } = await ask.done("GET", path);
  const { producers } = await ask.done("GET", "/topics/ops/producers");
  assert.equal(producers.find((one: Body) => one.partition === 1).producerId, producerId);
  await ask.done("POST", `${path}/abort`, {});
  await ask.shows(path, (one) => one.producerEpoch > producerEpoch, true);
  await ask.refused(404, "POST", "/transactions/unknown/abort", {});
  assert.deepEqual(await ask.done("GET", "/cluster/hanging-transactions"), { transactions: [] });
  assert.deepEqual(await ask.done("POST", "/cluster/hanging-transactions/abort", {}), { transactions: [] });
}

/** Only Sluice's brokers list connections; connections_test.ts checks the entries. */
async function connections(ask: Operator): Promise<void> {
  const { connections, total, unlisted } = await ask.done("GET", "/cluster/connections?match=no-such-client");
  assert.deepEqual([connections, total], [[], 0]);
  for (const { reason } of unlisted) assert.match(reason, /only Sluice brokers of this version support that/);
  await ask.refused(404, "GET", "/cluster/connections?broker=77");
}

async function findings(ask: Operator): Promise<void> {
  const response = await ask.done("GET", "/cluster/findings");
  assert.equal(response.findings.find(({ check }: { check: string }) => check === "broker 1").status, "ok");
}

async function telemetry(ask: Operator): Promise<void> {
  const subscription = {
    intervalMs: 1_000,
    match: ["client_id=nobody"],
    metrics: ["org.apache.kafka.producer."],
  };
  await ask.done("POST", "/cluster/telemetry/ops", subscription);
  await ask.shows("/cluster/telemetry", ({ subscriptions }) => subscriptions, [{
    name: "ops",
    ...subscription,
  }]);
  await ask.refused(422, "POST", "/cluster/telemetry/ops", { match: ["colour=red"] });
  await ask.done("DELETE", "/cluster/telemetry/ops");
  await ask.shows("/cluster/telemetry", ({ subscriptions }) => subscriptions, []);
  await ask.refused(404, "DELETE", "/cluster/telemetry/ops");
}

/** Neither cluster runs programs; dashboard_streams_test.ts uses these operations on one that does. */
async function programs(ask: Operator): Promise<void> {
  assert.deepEqual(await ask.done("GET", "/programs"), { isEnabled: false, programs: [] });
  await ask.refused(404, "GET", "/programs/none/logs");
  await ask.refused(404, "POST", "/programs/none/pause", {});
  await ask.refused(404, "POST", "/programs/none/resume", {});
  await ask.refused(404, "DELETE", "/programs/none");
}

/** Neither cluster has a source; the tests in integration/mirror use these operations with one. */
async function mirrors(ask: Operator): Promise<void> {
  assert.deepEqual((await ask.done("GET", "/mirrors")).mirrors, []);
  await ask.refused(422, "POST", "/mirrors", { mirror: "none", source: "127.0.0.1:1", topics: ["a|b"] });
  await ask.refused(404, "GET", "/mirrors/none");
  await ask.refused(404, "GET", "/mirrors/none/verify");
  await ask.refused(404, "PATCH", "/mirrors/none", { rate: 1 });
  for (const action of ["pause", "resume", "promote"]) {
    await ask.refused(404, "POST", `/mirrors/none/${action}`, {});
  }
  await ask.refused(404, "DELETE", "/mirrors/none");
}

/**
 * Neither cluster is a test broker, and Kafka cannot clean a topic on request. The tests in integration/test_controls
 * use those operations.
 */
async function testControls(ask: Operator): Promise<void> {
  const group = "/consumer-groups/ops-wait";
  await ask.done("POST", `${group}/reset`, { to: "earliest", topics: [{ topic: "ops" }] });
  const { detail } = await ask.refused(409, "GET", `${group}/wait?members=1&timeoutMs=1500`);
  assert.match(detail, /it has 0 members, not 1/);
  assert.ok((await ask.done("GET", `${group}/wait?lag=1000`)).lag > 0);
  await ask.done("POST", `${group}/reset`, { to: "latest" });
  assert.equal((await ask.done("GET", `${group}/wait?lag=0&members=0`)).lag, 0);
  await ask.refused(409, "GET", `${group}/wait?topics=never-created&timeoutMs=200`);
  await ask.refused(404, "POST", "/topics/no-such-topic/clean", {});
  await ask.refused(403, "POST", "/faults", { api: "fetch", delayMs: 1 });
  await ask.refused(403, "POST", "/cluster/reset", {});
  await ask.refused(403, "GET", "/faults");
  for (const path of ["/faults", "/faults/none"]) await ask.refused(403, "DELETE", path);
}

/** Fails for an operation that no step uses, too. */
export async function checkOperations(
  t: Deno.TestContext,
  rest: Rest,
  { keepsTopics = true } = {},
): Promise<void> {
  const ask = new Operator(rest);
  for (
    const step of [
      topics,
      cluster,
      groups,
      shareGroups,
      configs,
      users,
      acls,
      quotas,
      transactions,
      connections,
      findings,
      telemetry,
      programs,
      mirrors,
      testControls,
    ]
  ) {
    await t.step(step.name, () => step(ask));
  }
  await ask.done("DELETE", "/topics/ops");
  await ask.shows(
    "/deleted-topics",
    ({ topics }) => topics.some((one: Body) => one.name === "ops"),
    keepsTopics,
  );
  if (keepsTopics) {
    assert.equal((await ask.done("POST", "/deleted-topics/ops/undelete", { force: true })).topic, "ops");
    await ask.done("DELETE", "/topics/ops");
    await ask.done("DELETE", "/deleted-topics/ops");
  }
  await ask.refused(404, "POST", "/deleted-topics/ops/undelete", {});
  await ask.refused(404, "DELETE", "/deleted-topics/ops");
  assert.deepEqual(
    operations.filter(({ name, route }) => route && !ask.used.has(name)).map(({ name }) => name),
    [],
  );
}
