/**
 * The cost of a large store: how soon offset 0 is readable after a start and with how many requests, and how often an
 * idle read-only node lists.
 *
 *     deno run -A scripts/bench/tier/large_store.ts [--segments N] [--partitions N] [--latency MS]
 *
 * With SLUICE_BINARY set, that executable is measured instead of the sources. The bucket is in this process, and waits
 * before each answer. Its segments are as Kafka stores them, so the first start finds no summary.
 */

import type { NodeId } from "../../../src/common/core/ids.ts";
import { uuidFromRandom } from "../../../src/common/core/bytes/uuid.ts";
import { setPartitionLeaderEpoch } from "../../../src/common/records/batch.ts";
import {
  INDEXES,
  LOG,
  MANIFEST,
  segmentKey,
  type TieredPartition,
} from "../../../src/engine/tier/catalogue/object_keys.ts";
import { encodeManifest } from "../../../src/engine/tier/catalogue/segment_manifest.ts";
import { batch } from "../../../tests/harness/batches.ts";
import { temporaryDirectory } from "../../../tests/harness/broker.ts";
import { mockBucket } from "../../../tests/harness/bucket_mock.ts";
import { runCommand } from "../../../tests/harness/command.ts";
import { until } from "../../../tests/harness/eventually.ts";
import { createTopic, tryFetch } from "../../../tests/harness/requests.ts";
import { bucketConfigs } from "../../../tests/harness/s3_server.ts";
import { WireClient } from "../../../tests/harness/wire.ts";
import { startBroker } from "../../testing/start_broker.ts";
import { numberOption } from "../shared/options.ts";

const segments = numberOption("segments", 20_000);
const partitions = numberOption("partitions", 1);
/** An idle node has 120 turns in an hour. Here they follow each other faster. */
const [TURNS, TURN_MS] = [120, 200];
const PATIENCE_MS = 300_000;
const topic = "orders";

let latencyMs = 0;
const counts = { lists: 0, gets: 0 };
await using bucket = mockBucket({
  pageEntries: 1_000,
  latencyMs: () => latencyMs,
  difference(request, serve) {
    if (request.method === "GET") counts[request.key === "" ? "lists" : "gets"]++;
    return serve(request);
  },
});
const settings = (more: Readonly<Record<string, string | number>> = {}) =>
  Object.entries({ ...bucketConfigs(bucket), ...more }).flatMap((
    [name, value],
  ) => ["--set", `${name}=${value}`]);
const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Leaves the backup of a cluster with the topic in the bucket. */
async function createCluster(): Promise<TieredPartition["topicId"]> {
  const broker = await startBroker([
    "--data-dir",
    temporaryDirectory(),
    ...settings({ "remote.storage.backup.interval.ms": 100 }),
  ]);
  using client = await WireClient.connect(broker);
  const topicId = await createTopic(client, topic, {
    partitions,
    configs: { "remote.storage.enable": "true", "retention.ms": "-1" },
  });
  await until(
    () => [...bucket.objects.values()].some((one) => new TextDecoder().decode(one).includes(topic)),
    "a backup",
  );
  await broker.stop();
  return topicId as TieredPartition["topicId"];
}

function addSegment(partition: TieredPartition, baseOffset: number): void {
  const id = uuidFromRandom((length) => crypto.getRandomValues(new Uint8Array(length)));
  const bytes = batch(["x"], { baseOffset }).slice();
  setPartitionLeaderEpoch(bytes, 0, 0);
  const empty = { position: 0, byteLength: 0 };
  const manifest = encodeManifest(partition, {
    id,
    baseOffset,
    endOffset: baseOffset + 1,
    sizeBytes: bytes.length,
    brokerId: 1 as NodeId,
    maxTimestampMs: Date.now(),
    copiedMs: Date.now(),
    hasAborted: false,
    isEncoded: false,
    epochs: [{ epoch: 0, startOffset: baseOffset }],
    indexes: {
      offset: empty,
      timestamp: empty,
      producerSnapshot: empty,
      leaderEpoch: empty,
      transaction: null,
    },
  });
  const key = `kafka/${segmentKey(partition, baseOffset, id)}`;
  bucket.objects.set(key + LOG, bytes).set(key + INDEXES, new Uint8Array(1)).set(
    key + MANIFEST,
    manifest.slice(),
  );
}

async function measureStart(name: string, directory: string): Promise<void> {
  Object.assign(counts, { lists: 0, gets: 0 });
  const beganMs = performance.now();
  const broker = await startBroker(["--data-dir", directory, ...settings()]);
  await Promise.all(Array.from({ length: partitions }, async (_, partition) => {
    using reader = await WireClient.connect(broker);
    const hasRecords = async () =>
      ((await tryFetch(reader, { topic, partition }, 0, { maxWaitMs: 500 })).records?.length ?? 0) > 0;
    await until(hasRecords, "offset 0", PATIENCE_MS);
  }));
  const seconds = ((performance.now() - beganMs) / 1000).toFixed(1);
  console.log(`${name}: offset 0 after ${seconds} s, ${counts.gets} GETs and ${counts.lists} LISTs`);
  // The summaries are stored meanwhile.
  await sleep(2_000);
  await broker.stop();
}

async function measureIdleReader(): Promise<void> {
  const more = { "remote.storage.read.only": "true", "remote.log.manager.task.interval.ms": TURN_MS };
  const broker = await startBroker(["--data-dir", temporaryDirectory(), ...settings(more)]);
  await sleep(10_000);
  Object.assign(counts, { lists: 0, gets: 0 });
  await sleep(TURNS * TURN_MS);
  console.log(
    `an idle read-only node, in the time of ${TURNS} turns: ${counts.lists} LISTs and ${counts.gets} GETs`,
  );
  await broker.stop();
}

const topicId = await createCluster();
for (let count = 0; count < segments; count++) {
  addSegment({ topic, topicId, index: count % partitions }, Math.floor(count / partitions));
}
const directory = temporaryDirectory();
const recovered = await runCommand([
  "cluster",
  "recover",
  directory,
  "--from",
  "s3://archive/kafka",
  ...settings(),
]);
if (recovered.code !== 0) throw new Error(recovered.stderr);
await measureStart("the first start, without latency", directory);
latencyMs = numberOption("latency", 50);
await measureStart(`the next start, with ${latencyMs} ms for each request`, directory);
latencyMs = 0;
await measureIdleReader();
