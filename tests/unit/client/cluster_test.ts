/** How a client finds brokers, and what it says when it cannot. */

import assert from "node:assert/strict";
import { listReassignments } from "../../../src/client/admin/moves/reassignments.ts";
import { BrokerError, NotServedError, UnreachableError } from "../../../src/client/errors.ts";
import { findOffsets, LATEST } from "../../../src/client/offsets.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { createMissingTopics, createTopics as create, listTopics } from "../../../src/client/admin/topics.ts";
import { listPartitionReassignments } from "../../../src/common/protocol/messages/46_list_partition_reassignments.ts";
import { until } from "../../harness/eventually.ts";
import { NO_JITTER } from "../../harness/no_jitter.ts";
import { runningTime } from "../../harness/running_time.ts";
import { FakeCluster } from "./fake_cluster.ts";

const nowhere = { host: "nowhere", port: 1 };

Deno.test("a client connects even if only one of its bootstrap addresses responds", async () => {
  const fake = new FakeCluster(2);
  const cluster = fake.client({ bootstrap: [nowhere, fake.addresses[1]!] });
  await cluster.refresh(null);
  assert.equal(cluster.brokers.size, 2);
  cluster.close();
  fake.close();
});

Deno.test("a metadata refresh throws UnreachableError with the bootstrap address when no broker can be reached", async () => {
  const fake = new FakeCluster();
  const cluster = fake.client({ bootstrap: [nowhere], connectTimeoutMs: 5 });
  await assert.rejects(cluster.refresh(null), (error) => {
    return error instanceof UnreachableError && error.brokerId === null && /nowhere:1/.test(error.message);
  });
  fake.close();
});

Deno.test("bootstrap addresses that accept connections but never respond do not block the client from using a later address", async () => {
  const fake = new FakeCluster();
  const silent = [1, 2, 3].map((port) => ({ host: "frozen", port }));
  for (const address of silent) fake.network.listen(address);
  const cluster = fake.client({ bootstrap: [...silent, ...fake.addresses], connectTimeoutMs: 30_000 });
  const startMs = runningTime.clock.monotonicMs();
  await cluster.refresh(null);
  assert.ok(runningTime.clock.monotonicMs() - startMs < 5_000);
  cluster.close();
  fake.close();
});

Deno.test("previously known brokers are used when the bootstrap address is unreachable, unless their cluster id has changed", async () => {
  const fake = new FakeCluster(2);
  const met = (clusterId: string) =>
    fake.client({
      bootstrap: [nowhere],
      connectTimeoutMs: 5,
      met: { clusterId, brokers: [nowhere, ...fake.addresses] },
    });
  const found = met("fake");
  await found.refresh(null);
  assert.equal(found.brokers.size, 2);
  const other = met("other");
  await assert.rejects(other.refresh(null), UnreachableError);
  for (const one of [found, other]) one.close();
  fake.close();
});

Deno.test("a broker that is unreachable at its advertised address is named in the error", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  const { host, port } = fake.addresses[0]!;
  fake.handle(metadata, () => ({
    brokers: [{ nodeId: 0, ...nowhere }],
    topics: [{
      errorCode: 0,
      name: "t",
      partitions: [
        { errorCode: 0, partitionIndex: 0, leaderId: 0, replicaNodes: [0], isrNodes: [0] },
      ],
    }],
  }));
  const cluster = fake.client({ bootstrap: [{ host, port }], connectTimeoutMs: 20 });
  await assert.rejects(
    findOffsets(cluster, [{ topic: "t", partition: 0 }], { timestamp: LATEST }),
    (error) => {
      return error instanceof UnreachableError && error.brokerId === 0 && /nowhere:1/.test(error.message);
    },
  );
  cluster.close();
  fake.close();
});

Deno.test("an offset lookup on a leaderless partition reports LEADER_NOT_AVAILABLE while it waits, and fails at its timeout", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t");
  fake.topics.get("t")!.partitions[0]!.leader = -1;
  const told: string[] = [];
  const places = [{ topic: "t", partition: 0 }];
  const limited = fake.client({ requestTimeoutMs: 3_600_000, leaderWait: { timeoutMs: 1, onLong() {} } });
  await limited.refresh(["t"]);
  await assert.rejects(findOffsets(limited, places, { timestamp: LATEST }), /t-0.*LEADER_NOT_AVAILABLE/);
  const onLong = ({ message }: Error) => {
    told.push(message);
    fake.topics.get("t")!.partitions[0]!.leader = 0;
  };
  const patient = fake.client({ requestTimeoutMs: 3_600_000, leaderWait: { onLong } });
  assert.deepEqual(await findOffsets(patient, places, { timestamp: LATEST }), [0]);
  assert.match(told.join(), /t-0.*LEADER_NOT_AVAILABLE/);
  for (const one of [limited, patient, fake]) one.close();
});

Deno.test("looking up a missing topic fails at once with UNKNOWN_TOPIC_OR_PARTITION, or waits for a leader if auto-creation is allowed", async () => {
  const fake = new FakeCluster();
  const cluster = fake.client();
  await assert.rejects(cluster.topic("t"), (error) => {
    return error instanceof BrokerError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  });
  let asked = 0;
  fake.handle(metadata, (request) => {
    // As Apache Kafka does: the topic is there, and has a leader, only after a while.
    asked++;
    const errorCode = asked < 3 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE;
    const leaderId = asked < 4 ? -1 : 0;
    const partition = { errorCode: 0, partitionIndex: 0, leaderId, replicaNodes: [0], isrNodes: [0] };
    const partitions = asked < 3 ? [] : [partition];
    assert.ok(request.allowAutoTopicCreation);
    return {
      brokers: fake.addresses.map(({ host, port }, nodeId) => ({ nodeId, host, port })),
      topics: [{ errorCode, name: "t", partitions }],
    };
  });
  const { partitions } = await cluster.topic("t", { allowAutoCreate: true });
  assert.equal(partitions[0]!.leaderId, 0);
  cluster.close();
  fake.close();
});

Deno.test("a connection that was lost is opened again for the next request", async () => {
  const fake = new FakeCluster();
  const cluster = fake.client();
  await cluster.refresh(null);
  fake.breakConnections();
  await cluster.refresh(null);
  assert.equal(fake.asked.get("ApiVersions"), 2);
  cluster.close();
  fake.close();
});

Deno.test("closing a client fails its in-flight request with UnreachableError, and opens no new connection to retry it", async () => {
  const fake = new FakeCluster(2);
  fake.createTopic("t");
  const cluster = fake.client();
  await cluster.refresh(["t"]);
  fake.onRequest = (api) => api === listOffsets ? "never answer" : undefined;
  const found = findOffsets(cluster, [{ topic: "t", partition: 0 }], { timestamp: LATEST });
  await until(() => fake.asked.has("ListOffsets"), "a request");
  cluster.close();
  await assert.rejects(found, UnreachableError);
  assert.equal(fake.asked.get("ApiVersions"), 1);
  fake.close();
});

Deno.test("a CreateTopics request is retried until it succeeds when the controller moves", async () => {
  const fake = new FakeCluster();
  let asked = 0;
  fake.handle(createTopics, (request) => ({
    topics: request.topics.map(({ name }) => ({
      name,
      errorCode: ++asked < 3 ? ErrorCode.NOT_CONTROLLER : ErrorCode.NONE,
      errorMessage: null,
      configs: [],
    })),
  }));
  const cluster = fake.client();
  const [outcome] = await create(cluster, [
    { name: "t", partitions: 1, replicationFactor: 1, configs: [] },
  ]);
  assert.equal(outcome!.errorCode, ErrorCode.NONE);
  assert.equal(asked, 3);
  cluster.close();
  fake.close();
});

Deno.test("a request that the controller does not answer, and that another broker then refuses, is retried", async () => {
  const fake = new FakeCluster(2);
  const errorCodes = [ErrorCode.NOT_CONTROLLER];
  fake.handle(listPartitionReassignments, () => ({
    errorCode: errorCodes.pop() ?? ErrorCode.NONE,
    errorMessage: null,
    topics: [],
  }));
  let asked = 0;
  fake.onRequest = (api) => api === listPartitionReassignments && ++asked === 1 ? "never answer" : undefined;
  const cluster = fake.client({ requestTimeoutMs: 1_000 });
  assert.deepEqual(await listReassignments(cluster), []);
  cluster.close();
  fake.close();
});

Deno.test("a request for an API that the broker does not support fails with NotServedError", async () => {
  const fake = new FakeCluster();
  const cluster = fake.client();
  await assert.rejects(
    create(cluster, [{ name: "t", partitions: 1, replicationFactor: 1, configs: [] }]),
    NotServedError,
  );
  cluster.close();
  fake.close();
});

Deno.test("after a request to an unresponsive leader has failed, the next request refreshes the metadata and reaches the new leader", async () => {
  const fake = new FakeCluster(2);
  const partition = fake.createTopic("t").partitions[0]!;
  fake.onRequest = (api, brokerId) =>
    api.key === listOffsets.key && brokerId === 0 ? "never answer" : undefined;
  const cluster = fake.client({ requestTimeoutMs: 100 });
  const end = () => findOffsets(cluster, [{ topic: "t", partition: 0 }], { timestamp: LATEST });
  await assert.rejects(end(), UnreachableError);
  partition.leader = 1;
  assert.deepEqual(await end(), [0]);
  cluster.close();
  fake.close();
});

Deno.test("an offset lookup succeeds if the partition's leader becomes reachable again shortly before the connect timeout", async () => {
  const fake = new FakeCluster(2);
  fake.createTopic("t", [1]);
  // Time passes only between attempts.
  let nowMs = 0;
  const cluster = fake.client({
    clock: { ...runningTime.clock, monotonicMs: () => nowMs },
    timers: {
      after: (delayMs, run) => runningTime.after(delayMs, run),
      yield: () => runningTime.yield(),
      sleep: (delayMs) => {
        nowMs += delayMs;
        return runningTime.yield();
      },
    },
    random: NO_JITTER,
    connectTimeoutMs: 3_000,
  });
  fake.onRequest = (_api, brokerId) => brokerId === 1 && nowMs < 2_600 ? "close" : undefined;
  assert.deepEqual(await findOffsets(cluster, [{ topic: "t", partition: 0 }], { timestamp: LATEST }), [0]);
  cluster.close();
  fake.close();
});

Deno.test("listTopics returns a topic that another caller removes from the cache when the response arrives", async () => {
  const fake = new FakeCluster();
  fake.createTopic("t", [0, 0]);
  const cluster = fake.client();
  const refresh = cluster.refresh.bind(cluster);
  cluster.refresh = (...request) => refresh(...request).finally(() => cluster.forget("t"));
  assert.deepEqual((await listTopics(cluster)).map(({ name, partitions }) => [name, partitions.length]), [[
    "t",
    2,
  ]]);
  cluster.close();
  fake.close();
});

Deno.test("a missing topic can be used once it is created, even if the brokers learn of it after the response", async () => {
  const fake = new FakeCluster();
  let staleResponses = Infinity;
  fake.handle(createTopics, () => {
    staleResponses = 2;
    return { topics: [{ name: "late", errorCode: ErrorCode.NONE, errorMessage: null }] };
  });
  fake.handle(metadata, (request) => {
    if (staleResponses-- === 0) fake.createTopic("late");
    return fake.metadataFor({ ...request, allowAutoTopicCreation: false });
  });
  const cluster = fake.client();
  await createMissingTopics(cluster, [{ name: "late", partitions: 1, replicationFactor: 1, configs: [] }]);
  assert.equal((await cluster.topic("late")).partitions.length, 1);
  cluster.close();
  fake.close();
});
