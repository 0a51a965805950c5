/**
 * The scenarios of Kafka's own integration tests for remote storage (KIP-405), with the offsets that Kafka gives. Where
 * it writes a record a segment, these write ten.
 */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { ZERO_UUID } from "../../../src/common/core/bytes/uuid.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { alterReplicaLogDirs } from "../../../src/common/protocol/messages/34_alter_replica_log_dirs.ts";
import { temporaryDirectory } from "../../harness/broker.ts";
import { becomes, eventually, until } from "../../harness/eventually.ts";
import { offsetOf, setConfigs, tryFetch } from "../../harness/requests.ts";
import { startNode, startNodes } from "../../harness/node.ts";
import {
  createTiered,
  DELETES_AT_ONCE,
  fill,
  filled,
  readTiered,
  tieredNode,
  TIME_0,
} from "../../harness/tiered.ts";
import { TieredTopics } from "../../harness/tiered_topics.ts";
import { WireClient } from "../../harness/wire.ts";

const [LATEST, EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING] = [-1, -2, -4, -5, -6];

type Scenario = (cluster: TieredTopics) => Promise<void>;

const scenarios: Readonly<Record<string, Scenario>> = {
  "closed segments are copied, whatever their size, and the last one stays": async (cluster) => {
    const topic = await cluster.create([[1], [2]], { "internal.segment.bytes": "2000" });
    await topic.fill(5);
    await topic.becomes({ stored: [0, 20], local: 40, start: 0 });
    assert.deepEqual(await topic.read(10), filled(10, 50));
    // Another size counts for the next segments.
    await setConfigs(await topic.leader(), topic, { "internal.segment.bytes": 1000 });
    await topic.fill(2);
    await topic.becomes({ stored: [0, 20, 40, 50], local: 60, start: 0 });
    assert.deepEqual(await topic.read(0), filled(0, 70));
  },

  "the last segment is closed and copied, too, once the disk need not keep it": async (cluster) => {
    const topic = await cluster.create([[1]], { "local.retention.ms": "1" });
    await topic.fill(4);
    await topic.becomes({ stored: [0, 10, 20, 30], local: 40, start: 0 });
    assert.deepEqual(await topic.read(0), filled(0, 40));
  },

  "remote storage can be turned on for a topic that has records": async (cluster) => {
    const topic = await cluster.create([[1, 2], [2, 1]], {
      "remote.storage.enable": "false",
      "local.retention.bytes": "-2",
    });
    for (const partition of [0, 1]) await topic.fill(3, partition);
    const configs = { "remote.storage.enable": true, "local.retention.bytes": 1 };
    assert.equal(await setConfigs(await topic.leader(), topic, configs), null);
    for (const partition of [0, 1]) {
      await topic.fill(2, partition);
      await topic.becomes({ stored: [0, 10, 20, 30], local: 40, start: 0 }, partition);
      assert.deepEqual(await topic.read(0, partition), filled(0, 50));
    }
  },

  "retention.bytes leaves the last segment": async (cluster) => {
    const topic = await cluster.create([[1]]);
    await topic.fill(4);
    await topic.becomes({ stored: [0, 10, 20], local: 30, start: 0 });
    await setConfigs(await topic.leader(), topic, { "retention.bytes": 1 });
    await topic.becomes({ stored: [], local: 30, start: 30 });
    assert.deepEqual(await topic.offsetAt(EARLIEST), [30, 0]);
    const { errorCode } = await tryFetch(await topic.leader(), topic, 0);
    assert.equal(errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
  },

  "DeleteRecords removes segments below the offset, whoever has copied them": async (cluster) => {
    const topic = await cluster.create([[1, 2]], { "internal.segment.bytes": "2000" });
    await topic.fill(5);
    await topic.becomes({ stored: [0, 20], local: 40, start: 0 });
    await topic.deleteBelow(30);
    await topic.becomes({ stored: [20], local: 40, start: 30 });
    assert.deepEqual(await topic.read(30), filled(30, 50));
    await topic.reassign([2, 1]);
    await topic.fill(5);
    await topic.becomes({ stored: [20, 40, 60], local: 80, start: 30 });
    await topic.deleteBelow(70);
    await topic.becomes({ stored: [60], local: 80, start: 70 });
    assert.deepEqual(await topic.read(70), filled(70, 100));
  },

  "ListOffsets finds records in both tiers, with the epochs of two leaders": async (cluster) => {
    const topic = await cluster.create([[1, 2]], { "internal.segment.bytes": "2000" });
    await topic.fill(3);
    await topic.becomes({ stored: [0], local: 20, start: 0 });
    await topic.reassign([2, 1]);
    await topic.fill(3);
    await topic.becomes({ stored: [0, 20], local: 40, start: 0 });
    const [, last] = await topic.offsetAt(LATEST);
    assert.ok(last > 0);
    const answers = async (times: readonly number[]) => {
      const found = [];
      for (const time of times) found.push(await topic.offsetAt(time));
      return found;
    };
    const special = [EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING, LATEST];
    assert.deepEqual(await answers(special), [[0, 0], [40, last], [39, last], [40, last], [60, last]]);
    assert.deepEqual(
      await answers([60, 50, 40, 30, 20, 10, 0, -10].map((offset) => TIME_0 + offset)),
      [[-1, -1], [50, last], [40, last], [30, last], [20, 0], [10, 0], [0, 0], [0, 0]],
    );
    await topic.deleteBelow(30);
    assert.deepEqual(await answers([EARLIEST, EARLIEST_LOCAL]), [[30, last], [40, last]]);
    await topic.deleteBelow(40);
    const end = [[40, last], [40, last], [39, -1], [40, last], [60, last]];
    await eventually(async () => assert.deepEqual(await answers(special), end));
  },

  "partitions that are added are copied like the first": async (cluster) => {
    const topic = await cluster.create([[1, 2]]);
    await topic.fill(3);
    await topic.becomes({ stored: [0, 10], local: 20, start: 0 });
    await topic.expand([[1, 2], [2, 1]]);
    assert.deepEqual(await topic.read(0), filled(0, 30));
    for (const partition of [0, 1, 2]) await topic.fill(3, partition);
    await topic.becomes({ stored: [0, 10, 20, 30, 40], local: 50, start: 0 });
    for (const partition of [1, 2]) {
      await topic.becomes({ stored: [0, 10], local: 20, start: 0 }, partition);
      assert.deepEqual(await topic.read(10, partition), filled(10, 30));
    }
  },

  "a deleted topic leaves nothing, whoever led its partitions": async (cluster) => {
    const topic = await cluster.create([[1, 2], [2, 1]]);
    for (const partition of [0, 1]) {
      await topic.fill(3, partition);
      await topic.becomes({ stored: [0, 10], local: 20, start: 0 }, partition);
    }
    await (await cluster.client(1)).send(deleteTopics, 6, {
      topics: [{ name: topic.topic, topicId: ZERO_UUID }],
      timeoutMs: 10_000,
    });
    await eventually(() => assert.deepEqual([topic.stored(0), topic.stored(1)], [[], []]));
  },
};

/** Replicas before and after a reassignment; the first one leads. */
const reassignments: Readonly<Record<string, readonly [readonly number[], readonly number[]]>> = {
  "a new replica leads": [[1], [2, 1]],
  "the partition moves to another broker": [[1], [2]],
  "the partition moves to two others": [[1], [2, 3]],
  "the leader is taken out": [[1, 2], [2]],
};

function reassigned([before, after]: (typeof reassignments)[string]): Scenario {
  return async (cluster) => {
    const topic = await cluster.create([before]);
    await topic.fill(3);
    await topic.becomes({ stored: [0, 10], local: 20, start: 0 });
    await topic.reassign(after);
    assert.deepEqual(await topic.read(0), filled(0, 30));
    await topic.fill(1);
    await topic.becomes({ stored: [0, 10, 20], local: 30, start: 0 });
    assert.deepEqual(await topic.read(0), filled(0, 40));
  };
}

Deno.test("tiered: a three-node cluster passes the scenarios ported from Apache Kafka's tiered storage integration tests", async (test) => {
  const folder = temporaryDirectory();
  await using nodes = await startNodes(3, { ...tieredNode(folder), ...DELETES_AT_ONCE });
  using cluster = new TieredTopics(nodes, folder);
  for (const [name, run] of Object.entries(scenarios)) await test.step(name, () => run(cluster));
  for (const [name, replicas] of Object.entries(reassignments)) {
    await test.step(`${name}, and all is read`, () => reassigned(replicas)(cluster));
  }
});

/** What Kafka keeps beside the records, and can do without. */
const CHECKPOINTS = [
  "replication-offset-checkpoint",
  "recovery-point-offset-checkpoint",
  "log-start-offset-checkpoint",
  ".kafka_cleanshutdown",
  "orders-0/leader-epoch-checkpoint",
];

Deno.test("tiered: a broker that has lost its checkpoints reads tiered records, and continues uploading", async () => {
  const directory = temporaryDirectory();
  const node = await startNode({ ...tieredNode(), "log.dirs": directory });
  const place = { topic: "orders" };
  {
    using client = await WireClient.connect(node.address);
    await createTiered(client, place.topic);
    await fill(client, place, 3);
    await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 20);
  }
  await node.node.stop();
  for (const name of CHECKPOINTS) await Deno.remove(`${directory}/${name}`);
  await using again = await node.again();
  using client = await WireClient.connect(again.address);
  await fill(client, place, 2, 30);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 40);
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 50));
});

Deno.test("tiered: a partition that moves to another disk keeps its tiered records", async () => {
  const [from, to] = [temporaryDirectory(), temporaryDirectory()];
  await using node = await startNode({ ...tieredNode(), "log.dirs": `${from},${to}` });
  using client = await WireClient.connect(node.address);
  const place = { topic: "orders" };
  await createTiered(client, place.topic);
  await fill(client, place, 3);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 20);
  const isIn = (directory: string) => existsSync(`${directory}/orders-0`);
  const target = isIn(from) ? to : from;
  const { results } = await client.send(alterReplicaLogDirs, 2, {
    dirs: [{ path: target, topics: [{ name: place.topic, partitions: [0] }] }],
  });
  assert.equal(results[0]!.partitions[0]!.errorCode, ErrorCode.NONE);
  await until(() => isIn(target) && !isIn(target === to ? from : to), "the partition moves");
  await fill(client, place, 1, 30);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 30);
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 40));
});
