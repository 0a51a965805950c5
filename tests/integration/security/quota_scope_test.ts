/** Quotas count all the work that a user causes, and none that nodes do for the cluster. */

import assert from "node:assert/strict";
import { createTopics, deleteTopics, growTopic } from "../../../src/client/admin/topics.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { alterClientQuotas } from "../../../src/common/protocol/messages/49_alter_client_quotas.ts";
import { TopicPermission } from "../../../src/common/security/acl/permissions.ts";
import { batch } from "../../harness/batches.ts";
import { bootstrapOf } from "../../harness/broker.ts";
import { clientOf } from "../../harness/client.ts";
import { until } from "../../harness/eventually.ts";
import { startNode } from "../../harness/node.ts";
import { SECRET, startSecuredNodes, USER } from "../../harness/permissions/secured_nodes.ts";
import { createTopic, produceTo, tryFetch } from "../../harness/requests.ts";
import { WireClient } from "../../harness/wire.ts";

/** Sets a quota for all users. */
async function setDefaultQuota(client: WireClient, key: string, value: number | null): Promise<void> {
  const entity = [{ entityType: "user", entityName: null }];
  const ops = [{ key, value: value ?? 0, remove: value === null }];
  const { entries } = await client.send(alterClientQuotas, 1, {
    entries: [{ entity, ops }],
    validateOnly: false,
  });
  assert.equal(entries[0]!.errorCode, ErrorCode.NONE);
}

function fetchOf(fetchOffset: number, session: { sessionId?: number; sessionEpoch?: number } = {}) {
  const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1_000_000 }];
  return { maxWaitMs: 0, minBytes: 1, maxBytes: 1_000_000, topics: [{ topic: "t", partitions }], ...session };
}

const topicsNamed = (...names: string[]) =>
  names.map((name) => ({ name, partitions: 3, replicationFactor: 1, configs: [] }));

Deno.test("a Fetch over the quota gets no partitions and no session, also on a new connection", async () => {
  await using node = await startNode();
  using client = await WireClient.connect(node.address);
  await createTopic(client, "t");
  await produceTo(client, { topic: "t" }, batch(["x".repeat(50_000)]));
  await setDefaultQuota(client, "consumer_byte_rate", 10);
  const first = await tryFetch(client, { topic: "t" }, 0);
  assert.ok(first.records!.byteLength > 50_000, "a batch that is larger than the burst is delivered");
  const throttles = [];
  for (const session of [{}, { sessionEpoch: 0 }]) {
    using next = await WireClient.connect(node.address);
    const { responses, sessionId, errorCode, throttleTimeMs } = await next.send(
      fetch,
      12,
      fetchOf(0, session),
    );
    assert.deepEqual({ responses, sessionId, errorCode }, { responses: [], sessionId: 0, errorCode: 0 });
    throttles.push(throttleTimeMs);
  }
  assert.ok(throttles[1]! > 0 && throttles[1]! <= throttles[0]!, "withheld bytes are not counted");
});

Deno.test("a fetch session delivers the withheld records later, without being asked for them again", async () => {
  await using node = await startNode();
  using client = await WireClient.connect(node.address);
  await createTopic(client, "t");
  await produceTo(client, { topic: "t" }, batch(["x".repeat(50_000)]));
  await setDefaultQuota(client, "consumer_byte_rate", 10);
  const { sessionId } = await client.send(fetch, 12, fetchOf(0, { sessionEpoch: 0 }));
  await produceTo(client, { topic: "t" }, batch(["next"]));
  using muted = await WireClient.connect(node.address);
  const withheld = await muted.send(fetch, 12, fetchOf(1, { sessionId, sessionEpoch: 1 }));
  assert.deepEqual([withheld.responses, withheld.sessionId], [[], sessionId]);
  await setDefaultQuota(client, "consumer_byte_rate", null);
  const { responses } = await client.send(fetch, 12, {
    ...fetchOf(1, { sessionId, sessionEpoch: 2 }),
    topics: [],
  });
  assert.ok(responses[0]!.partitions[0]!.records!.byteLength > 0);
});

Deno.test("an exceeded default quota throttles neither a node's clients nor its changes of topics", async () => {
  const configs = { "controller.listen": "127.0.0.1:0", "rebalance.mode": "off" };
  await using leader = await startNode(configs);
  using client = await WireClient.connect(leader.address);
  await createTopic(client, "t");
  await produceTo(client, { topic: "t" }, batch(["x".repeat(50_000)]));
  await using other = await startNode({
    ...configs,
    "node.id": 2,
    "cluster.join": bootstrapOf(leader.address),
  });
  const leaderId = leader.node.id;
  await setDefaultQuota(client, "consumer_byte_rate", 10);
  await setDefaultQuota(client, "controller_mutation_rate", 0.001);
  await until(() => other.image().offset >= leader.image().offset, "the quotas on both nodes");
  await tryFetch(client, { topic: "t" }, 0);

  using clients = new DisposableStack();
  const open = ({ node }: typeof leader) => clients.adopt(node.openClient("any-name"), (one) => one.close());
  const own = open(other);
  await own.topic("t");
  const { responses, throttleTimeMs } = await own.send(leaderId, fetch, fetchOf(0), { version: 12 });
  assert.deepEqual([responses.length, throttleTimeMs], [1, 0]);
  for (const [at, node] of [leader, other].entries()) {
    const created = await createTopics(open(node), topicsNamed(`a${at}`, `b${at}`));
    assert.deepEqual(created.map(({ errorCode }) => errorCode), [0, 0]);
  }

  using impostor = clientOf([leader.address], { clientId: `broker-${other.node.id}-fetcher-0` });
  await impostor.topic("t");
  assert.deepEqual((await impostor.send(leaderId, fetch, fetchOf(0), { version: 12 })).responses, []);
});

Deno.test("validating new partitions uses no mutation quota", async () => {
  await using node = await startNode();
  using client = await WireClient.connect(node.address);
  using cluster = clientOf([node.address], { maxThrottleMs: 0 });
  await createTopic(client, "t");
  await setDefaultQuota(client, "controller_mutation_rate", 0.001);
  const validateOnly = true;
  const outcomes = [
    ...await createTopics(cluster, topicsNamed("a", "b"), { validateOnly }),
    await growTopic(cluster, "t", 9, { validateOnly }),
    ...await createTopics(cluster, topicsNamed("a", "b")),
  ];
  assert.deepEqual(outcomes.map(({ errorCode }) => errorCode), [
    0,
    0,
    0,
    0,
    ErrorCode.THROTTLING_QUOTA_EXCEEDED,
  ]);
});

Deno.test("creating, growing and deleting topics wait for the mutation quota", async () => {
  await using node = await startNode({ "controller.quota.window.num": 1 });
  using client = await WireClient.connect(node.address);
  using cluster = clientOf([node.address]);
  await setDefaultQuota(client, "controller_mutation_rate", 20);
  const names = Array.from({ length: 10 }, (_, at) => `t${at}`);
  const outcomes = [
    ...await createTopics(cluster, topicsNamed(...names)),
    await growTopic(cluster, "t0", 4),
    ...await deleteTopics(cluster, names),
  ];
  assert.deepEqual(
    outcomes.map(({ name, errorCode }) => [name, errorCode]),
    [...names, "t0", ...names].map((name) => [name, ErrorCode.NONE]),
  );
});

Deno.test("a REST search counts toward the request quota of the node that filters, which leads no partition", async () => {
  await using nodes = await startSecuredNodes();
  await nodes.setAcls([[TopicPermission.READ], [TopicPermission.DESCRIBE]]);
  const values = Array.from({ length: 2_000 }, (_, id) => JSON.stringify({ id }));
  await produceTo(nodes.wire, { topic: SECRET }, batch(values));
  await nodes.admin.done("PATCH", "/quotas", { user: USER, limits: { request_percentage: 0.5 } });
  // A pause of the HTTP server has no connection, so its line names no host.
  const isPause = (line: string) =>
    /a quota throttles.*request_percentage/.test(line) && !line.includes("127.0.0.1");
  for (let searches = 0; !nodes.userLog.some(isPause); searches++) {
    assert.ok(searches < 1_000, "the searches were never paused");
    // The records are behind an open transaction.
    await nodes.user.done("GET", `/topics/${SECRET}/records?filter=value.id<0&isolation=read_uncommitted`);
  }
});
