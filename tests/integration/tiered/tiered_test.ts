/** Remote storage (KIP-405) over the wire: what clients see while most of a topic is only in a folder. */

import assert from "node:assert/strict";
import { ZERO_UUID } from "../../../src/common/core/bytes/uuid.ts";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../../src/common/protocol/messages/20_delete_topics.ts";
import { writeTxnMarkers } from "../../../src/common/protocol/messages/27_write_txn_markers.ts";
import { TIER_TIMES } from "../../../src/engine/tier/tier_times.ts";
import { type NodeConfigs, startNode } from "../../harness/node.ts";
import { bootstrapOf, temporaryDirectory } from "../../harness/broker.ts";
import { becomes, eventually, until } from "../../harness/eventually.ts";
import { openTransaction } from "../../harness/open_transaction.ts";
import { parseMetrics } from "../../harness/metrics.ts";
import { bucketConfigs, startS3Server } from "../../harness/s3_server.ts";
import { runSluice } from "../../harness/sluice_command.ts";
import { createTopic, offsetOf, setConfigs, tryFetch } from "../../harness/requests.ts";
import { S3_SERVER } from "../../harness/requirements.ts";
import { requires } from "../../harness/requires.ts";
import {
  createTiered,
  deleteBelow,
  DELETES_AT_ONCE,
  fill,
  filled,
  readTiered,
  storedFiles,
  tieredNode,
  TIME_0,
} from "../../harness/tiered.ts";
import { WireClient } from "../../harness/wire.ts";

const [EARLIEST, EARLIEST_LOCAL, LATEST_TIERED, EARLIEST_PENDING] = [-2, -4, -5, -6];

/** A node with a topic of so many segments, of which the disk has the last one only. */
async function tieredTopic(
  segments: number,
  configs: Readonly<Record<string, string>> = {},
  settings: NodeConfigs = {},
) {
  const folder = temporaryDirectory();
  const node = await startNode({ ...tieredNode(folder), ...settings });
  const client = await WireClient.connect(node.address);
  const place = { topic: "orders" };
  await createTiered(client, place.topic, configs);
  await fill(client, place, segments);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), (segments - 1) * 10);
  return {
    node,
    folder,
    client,
    place,
    async [Symbol.asyncDispose]() {
      client.close();
      await node[Symbol.asyncDispose]();
    },
  };
}

async function listOne(client: WireClient, topic: string, timestamp: number, replicaId = -1) {
  const { topics } = await client.send(listOffsets, 11, {
    replicaId,
    isolationLevel: 0,
    topics: [{ name: topic, partitions: [{ partitionIndex: 0, timestamp }] }],
    timeoutMs: 10_000,
  });
  const { errorCode, offset, timestamp: found } = topics[0]!.partitions[0]!;
  assert.equal(errorCode, ErrorCode.NONE);
  return [offset, found];
}

Deno.test("tiered: consumers read from the beginning, including records deleted locally", async () => {
  await using tiered = await tieredTopic(20);
  const { client, place } = tiered;
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 200));
  assert.deepEqual(await readTiered(client, place, 37), filled(37, 200));
  const { errorCode, logStartOffset } = await tryFetch(client, place, 0);
  assert.deepEqual([errorCode, logStartOffset], [ErrorCode.NONE, 0]);
});

Deno.test("tiered: a fetch respects its byte limit, but always returns at least one batch", async () => {
  await using tiered = await tieredTopic(5);
  const { client, place } = tiered;
  const limits = { partitionMaxBytes: 1, minBytes: 1 };
  assert.deepEqual(await readTiered(client, place, 0, limits), filled(0, 50));
});

Deno.test("tiered: ListOffsets returns the earliest local, latest tiered and earliest pending offsets (KIP-405, KIP-1005, KIP-1023)", async () => {
  await using tiered = await tieredTopic(20);
  const { client, place: { topic } } = tiered;
  assert.deepEqual(await listOne(client, topic, EARLIEST), [0, -1]);
  assert.deepEqual(await listOne(client, topic, EARLIEST_LOCAL), [190, -1]);
  assert.deepEqual(await listOne(client, topic, LATEST_TIERED), [189, -1]);
  assert.deepEqual(await listOne(client, topic, EARLIEST_PENDING), [190, -1]);
  // Followers copy what is on the disk.
  assert.deepEqual(await listOne(client, topic, EARLIEST, 7), [190, -1]);
  for (const offset of [0, 55, 189, 190, 199]) {
    assert.deepEqual(await listOne(client, topic, TIME_0 + offset), [offset, TIME_0 + offset]);
  }
  assert.deepEqual(await listOne(client, topic, TIME_0 + 200), [-1, -1]);
});

Deno.test("tiered: before the first upload, ListOffsets returns -1 as the latest tiered offset and 0 as the earliest pending one", async () => {
  await using node = await startNode(tieredNode());
  using client = await WireClient.connect(node.address);
  await createTiered(client, "orders");
  assert.deepEqual(await listOne(client, "orders", EARLIEST_PENDING), [-1, -1], "there is nothing to copy");
  await fill(client, { topic: "orders" }, 1);
  assert.deepEqual(await listOne(client, "orders", LATEST_TIERED), [-1, -1]);
  assert.deepEqual(await listOne(client, "orders", EARLIEST_PENDING), [0, -1]);
});

Deno.test("tiered: retention.bytes limits local and tiered data together, and deletes objects", async () => {
  await using tiered = await tieredTopic(20);
  const { client, place, folder } = tiered;
  assert.equal(storedFiles(folder, ".log").length, 19);
  const segmentBytes = Deno.statSync(storedFiles(folder, ".log")[0]!).size;
  assert.equal(await setConfigs(client, place, { "retention.bytes": 5 * segmentBytes }), null);
  await becomes(() => offsetOf(client, place, EARLIEST), 150);
  await becomes(() => storedFiles(folder, ".log").length, 4);
  await becomes(() => storedFiles(folder, ".indexes").length, 4);
  assert.deepEqual(await readTiered(client, place, 150), filled(150, 200));
  const { errorCode } = await tryFetch(client, place, 149);
  assert.equal(errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
});

Deno.test("tiered: retention.ms deletes old records both locally and in object storage", async () => {
  await using tiered = await tieredTopic(5);
  const { client, place, folder } = tiered;
  // The records were made 100 seconds ago, the last of them on the disk only.
  assert.equal(await setConfigs(client, place, { "retention.ms": 50_000 }), null);
  await becomes(() => offsetOf(client, place, EARLIEST), 50);
  await becomes(() => storedFiles(folder, ".rsm-manifest").length, 0);
  assert.match(
    tiered.node.log.join("\n"),
    /retention deleted records .*"offsets 0 to \d+: .*retention\.ms=50000/,
  );
});

Deno.test("tiered: deleted records stay deleted after a restart", async () => {
  await using tiered = await tieredTopic(10);
  const { client, place, folder, node } = tiered;
  const { errorCode, lowWatermark } = await deleteBelow(client, place.topic, 35);
  assert.deepEqual([errorCode, lowWatermark], [ErrorCode.NONE, 35]);
  assert.equal((await tryFetch(client, place, 34)).errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
  assert.deepEqual(await readTiered(client, place, 35), filled(35, 100));
  await becomes(() => storedFiles(folder, ".log").length, 6);
  await node.node.stop();
  await using again = await node.again();
  using later = await WireClient.connect(again.address);
  assert.equal(await offsetOf(later, place, EARLIEST), 35);
  assert.deepEqual(await readTiered(later, place, 35), filled(35, 100));
});

Deno.test("tiered: DeleteRecords beyond the tiered range deletes all tiered records", async () => {
  await using tiered = await tieredTopic(10);
  const { client, place, folder } = tiered;
  const { errorCode, lowWatermark } = await deleteBelow(client, place.topic, 95);
  assert.deepEqual([errorCode, lowWatermark], [ErrorCode.NONE, 95]);
  assert.equal(await offsetOf(client, place, EARLIEST), 95);
  await becomes(() => storedFiles(folder, ".log").length, 0);
});

Deno.test("tiered: records deleted before their segment was uploaded do not reappear", async () => {
  await using node = await startNode(tieredNode());
  using client = await WireClient.connect(node.address);
  const place = { topic: "orders" };
  await createTopic(client, place.topic, { configs: { "internal.segment.bytes": "1000" } });
  await fill(client, place, 5);
  await deleteBelow(client, place.topic, 15);
  const tiering = { "remote.storage.enable": true, "local.retention.bytes": 1 };
  assert.equal(await setConfigs(client, place, tiering), null);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 40);
  assert.equal(await offsetOf(client, place, EARLIEST), 15);
  assert.deepEqual(await readTiered(client, place, 15), filled(15, 50));
});

Deno.test("tiered: deleting a topic removes all its objects from remote storage", async () => {
  await using tiered = await tieredTopic(5, {}, DELETES_AT_ONCE);
  const { client, place, folder } = tiered;
  await client.send(deleteTopics, 6, {
    topics: [{ name: place.topic, topicId: ZERO_UUID }],
    timeoutMs: 10_000,
  });
  const ofCluster = (path: string) =>
    path.startsWith(`${folder}/clusters/`) || path.startsWith(`${folder}/backup/`);
  await eventually(() => assert.deepEqual(storedFiles(folder, "").filter((one) => !ofCluster(one)), []));
});

Deno.test("tiered: while object storage fails, local segments are not deleted and clients can still produce and consume", async () => {
  await using tiered = await tieredTopic(5);
  const { client, place, folder, node } = tiered;
  Deno.renameSync(folder, `${folder}-away`);
  Deno.writeTextFileSync(folder, "a file where the folder was");
  await fill(client, place, 5, 50);
  await eventually(() =>
    assert.match(
      node.log.join("\n"),
      /remote storage is failing: segments stay on the local disk until they are uploaded/,
    )
  );
  assert.equal(await offsetOf(client, place, EARLIEST_LOCAL), 40);
  assert.deepEqual(await readTiered(client, place, 40), filled(40, 100));
  const bootstrap = ["-b", bootstrapOf(node.address)];
  const described = await runSluice(["topic", "describe", "orders", "-o", "json", ...bootstrap]);
  const [{ partitions: [{ remote }] }] = JSON.parse(described.stdout);
  // The last operation that failed may concern a segment or the cluster's write lease.
  assert.match(remote.failure, /^(read|list|store|remove) .*not a directory/);
  assert.ok(remote.copyLagBytes > 0);
  const { stdout: found } = await runSluice(["doctor", ...bootstrap]);
  assert.match(found, /remote storage: it is failing for 1 of 1 partitions.*not a directory/);
  Deno.removeSync(folder);
  Deno.renameSync(`${folder}-away`, folder);
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 90);
  assert.deepEqual(await readTiered(client, place, 0), filled(0, 100));
});

Deno.test("tiered: a fetch from a truncated segment object returns KAFKA_STORAGE_ERROR until the object is restored", async () => {
  await using tiered = await tieredTopic(5);
  const { node, client, place, folder } = tiered;
  const [, second] = storedFiles(folder, ".log");
  const whole = Deno.readFileSync(second!);
  Deno.writeFileSync(second!, whole.subarray(0, whole.length / 2));
  await eventually(async () => {
    const { errorCode } = await tryFetch(client, place, 10, { maxWaitMs: 1_000 });
    assert.equal(errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
  });
  await until(
    () => node.log.some((line) => line.includes("offsets 10 to 19 of orders-0 are missing")),
    "the listing that finds the object too short",
  );
  Deno.writeFileSync(second!, whole);
  node.skipTime(TIER_TIMES.listingMs);
  await eventually(async () => assert.deepEqual(await readTiered(client, place, 0), filled(0, 50)));
});

Deno.test("tiered: invalid tiering configs, such as tiering a compacted topic, are refused with Kafka's error messages", async () => {
  await using node = await startNode(tieredNode());
  using client = await WireClient.connect(node.address);
  const refusalOf = async (configs: Readonly<Record<string, string>>) => {
    const { topics } = await client.send(createTopics, 7, {
      topics: [{
        name: "refused",
        numPartitions: 1,
        replicationFactor: 1,
        assignments: [],
        configs: Object.entries(configs).map(([name, value]) => ({ name, value })),
      }],
      timeoutMs: 10_000,
      validateOnly: true,
    });
    return `${topics[0]!.errorCode} ${topics[0]!.errorMessage}`;
  };
  const tiered = { "remote.storage.enable": "true" };
  const invalid = ErrorCode.INVALID_CONFIG;
  assert.equal(
    await refusalOf({ ...tiered, "cleanup.policy": "compact,delete" }),
    `${invalid} Remote log storage only supports topics with cleanup.policy=delete or cleanup.policy being an empty list.`,
  );
  assert.match(
    await refusalOf({ ...tiered, "retention.ms": "10", "local.retention.ms": "11" }),
    /Invalid value 11 for configuration local\.retention\.ms: Value must not be more than retention\.ms/,
  );
  for (
    const [configs, reason] of [
      [
        { "retention.bytes": "9", "local.retention.bytes": "-1" },
        /must not be -1 as retention\.bytes value is set/,
      ],
      [
        { "local.retention.ms": "10", "remote.copy.lag.ms": "11" },
        /Invalid value 11 for configuration remote\.copy\.lag\.ms: Value must not exceed local\.retention\.ms \(effec/,
      ],
      [
        { "remote.log.copy.disable": "true", "local.retention.bytes": "1" },
        /`local\.retention\.bytes` and `retention\.bytes` must be set to the identical value/,
      ],
    ] as const
  ) assert.match(await refusalOf({ ...tiered, ...configs }), reason);
  const readOnly = { "remote.log.copy.disable": "true", "retention.ms": "10", "local.retention.ms": "10" };
  assert.match(await refusalOf({ ...tiered, ...readOnly }), /^0 /);
  await createTiered(client, "orders");
  const off = await setConfigs(client, { topic: "orders" }, { "remote.storage.enable": false });
  assert.match(off ?? "", /invalid to disable remote storage without deleting remote data/);
  const compacted = await setConfigs(client, { topic: "orders" }, { "cleanup.policy": "compact" });
  assert.match(compacted ?? "", /only supports topics with cleanup\.policy=delete/);
});

Deno.test("tiered: a read_committed fetch lists an aborted transaction, whether its abort marker is local or in remote storage", async () => {
  await using node = await startNode({ ...tieredNode(), "transaction.partition.verification.enable": false });
  using client = await WireClient.connect(node.address);
  const place = { topic: "orders" };
  await createTiered(client, place.topic);
  await fill(client, place, 2);
  const { producerId, producerEpoch } = await openTransaction(client, place.topic, { transactionalId: null });
  await fill(client, place, 3, 21);
  // What is undecided stays on the disk, with all that follows it.
  await becomes(() => offsetOf(client, place, EARLIEST_LOCAL), 20);
  const topics = [{ name: place.topic, partitionIndexes: [0] }];
  await client.send(writeTxnMarkers, 1, {
    markers: [{ producerId, producerEpoch, transactionResult: false, topics, coordinatorEpoch: 0 }],
  });
  await fill(client, place, 2, 52);
  await becomes(async () => await offsetOf(client, place, EARLIEST_LOCAL) > 52, true);
  for (const [from, aborted] of [[0, []], [20, [{ producerId, firstOffset: 20 }]], [52, []]] as const) {
    const options = { isolationLevel: 1, maxWaitMs: 5_000, partitionMaxBytes: 900 };
    await eventually(async () => {
      const { abortedTransactions, records } = await tryFetch(client, place, from, options);
      assert.notEqual(records?.length ?? 0, 0);
      assert.deepEqual(
        abortedTransactions?.map(({ producerId, firstOffset }) => ({ producerId, firstOffset })),
        aborted,
      );
    });
  }
});

Deno.test("tiered: sluice topic describe and the metrics report a partition's local start offset and its size in remote storage", async () => {
  await using tiered = await tieredTopic(5, {}, { "http.listen": "127.0.0.1:0" });
  const { node, folder } = tiered;
  const { stdout } = await runSluice([
    ...["topic", "describe", "orders", "-o", "json"],
    ...["-b", bootstrapOf(node.address)],
  ]);
  const [{ partitions: [partition] }] = JSON.parse(stdout);
  const { startOffset, localStartOffset, endOffset } = partition;
  assert.deepEqual(
    { startOffset, localStartOffset, endOffset },
    { startOffset: 0, localStartOffset: 40, endOffset: 50 },
  );
  const page = await fetch(`http://${bootstrapOf(node.node.httpAddress!)}/metrics`);
  const samples = parseMetrics(await page.text()).filter(({ labels }) => labels["topic"] === "orders");
  const valueOf = (name: string) => samples.find((one) => one.name === `sluice_partition_${name}`)?.value;
  const stored = storedFiles(folder, ".log").reduce((sum, file) => sum + Deno.statSync(file).size, 0);
  assert.deepEqual(
    ["log_start_offset", "remote_size_bytes", "remote_copy_lag_bytes", "remote_failing"].map(valueOf),
    [0, stored, 0, 0],
  );
  const totals = ["copied_bytes", "copies", "copy_errors", "fetches", "fetched_bytes", "fetch_errors"];
  assert.deepEqual(totals.map((name) => valueOf(`remote_${name}_total`)), [stored, 4, 0, 0, 0, 0]);
  assert.deepEqual(partition.remote, { sizeBytes: stored, copyLagBytes: 0, failure: null });
});

requires(S3_SERVER).test({
  name:
    "tiered: with an S3 bucket as remote storage, records can be fetched, and DeleteRecords removes their objects",
  async fn() {
    await using server = await startS3Server();
    await using tiered = await tieredTopic(10, {}, { ...bucketConfigs(server), ...DELETES_AT_ONCE });
    const { client, place } = tiered;
    assert.deepEqual(await readTiered(client, place, 0), filled(0, 100));
    assert.equal((await deleteBelow(client, place.topic, 35)).lowWatermark, 35);
    await becomes(() => storedFiles(server.folder, ".log").length, 6);
    assert.deepEqual(await readTiered(client, place, 35), filled(35, 100));
    const deleted = { topics: [{ name: place.topic, topicId: ZERO_UUID }], timeoutMs: 10_000 };
    await client.send(deleteTopics, 6, deleted);
    await becomes(() => storedFiles(server.folder, ".log").length, 0);
  },
});
