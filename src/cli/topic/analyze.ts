/** `sluice topic analyze`: reads the batches from a time range, without decompressing them. */

import { checkedPoints } from "../../tools/admin/checked_points.ts";
import type { Cluster } from "../../client/cluster.ts";
import type { StartingPoint } from "../../client/consumer/positions.ts";
import { RangeReader } from "../../client/consumer/range_reader.ts";
import { sum } from "../../common/core/collections/lists.ts";
import type { BatchView } from "../../common/records/batch.ts";
import { RecordCursor } from "../../common/records/record.ts";
import { defineCommand } from "../command.ts";
import { withCluster } from "../../tools/access/connect.ts";
import { resultFlags } from "../shared/connection/flags.ts";
import { duration, message, option, withDefault } from "../shared/values/options.ts";
import { printResult, sizeCell } from "../shared/terminal/output.ts";
import { chosenPartitions, matchingTopics } from "../shared/values/partitions.ts";
import { topicNames } from "../shared/topic_names.ts";
import { UsageError } from "../../common/core/errors.ts";
import { FETCHES, mapConcurrently } from "../../common/core/work/concurrently.ts";

const FETCH_BYTES = 1024 * 1024;

export const analyzeCommand = defineCommand({
  options: {
    names: topicNames,
    lastMs: withDefault(
      option("--last", duration, {
        description: message`How far back to look, based on record timestamps (default: 1m).`,
      }),
      60_000,
    ),
  },
  sharedOptions: resultFlags,
  description:
    message`Shows how fast topics are written, and how large their batches are as stored. Small batches at a high rate mean that producers need a longer linger.ms. It reads all records of the period.`,
  examples: [
    ["sluice topic analyze orders", "The last minute"],
    ["sluice topic analyze 'orders-*' --last 1h", "An hour of several topics"],
  ],
  async run(options, context) {
    const { lastMs } = options;
    if (lastMs === 0) throw new UsageError("invalid --last 0; expected a duration above 0, such as 1h");
    const from = { at: "time", timestampMs: Math.floor(context.platform.clock.wallMs()) - lastMs } as const;
    const found = await withCluster(options, context, async (cluster) => {
      const places = await chosenPartitions(cluster, await matchingTopics(cluster, options.names), []);
      const counts = await countBatches(cluster, await checkedPoints(cluster, places, from));
      return [...counts].map(([topic, count]) => ({ topic, ...summaryOf(count, lastMs / 1000) }));
    });
    await printResult(context, found, {
      TOPIC: "topic",
      RECORDS: "records",
      "RECORDS/S": "recordsPerSecond",
      "BATCHES/S": "batchesPerSecond",
      "BYTES/S": (one) => sizeCell(one.bytesPerSecond, context),
      "MEDIAN BATCH": (one) => sizeCell(one.medianBatchBytes, context),
      "P99 BATCH": (one) => sizeCell(one.p99BatchBytes, context),
      "LARGEST BATCH": (one) => sizeCell(one.maxBatchBytes, context),
    });
  },
});

interface BatchCounts {
  records: number;
  /** The number of batches of each size. */
  readonly sizes: Map<number, number>;
}

/** Reads the offset range of each partition in `points`, and returns the counts by topic. */
async function countBatches(
  cluster: Cluster,
  points: readonly StartingPoint[],
): Promise<Map<string, BatchCounts>> {
  const byTopic = new Map<string, BatchCounts>(
    points.map(({ topic }) => [topic, { records: 0, sizes: new Map() }]),
  );
  await mapConcurrently(points, async (point) => {
    const counts = byTopic.get(point.topic)!;
    const range = { from: point.offset, to: point.endOffset, maxBytes: FETCH_BYTES };
    for await (const piece of new RangeReader(cluster, point, { ...range, isolation: "read_uncommitted" })) {
      for (const batch of piece.batches) {
        const { sizeBytes } = batch;
        counts.records += recordCountOf(batch);
        counts.sizes.set(sizeBytes, (counts.sizes.get(sizeBytes) ?? 0) + 1);
      }
    }
  }, FETCHES);
  return byTopic;
}

/** A compressed message from before Kafka 0.11 does not state how many records it has. */
function recordCountOf(batch: BatchView): number {
  if (!batch.isWrapper) return batch.recordsCount;
  let count = 0;
  for (const cursor = new RecordCursor(batch); cursor.next();) count++;
  return count;
}

function summaryOf(counts: BatchCounts, seconds: number) {
  const { records } = counts;
  const sizes = [...counts.sizes].sort(([a], [b]) => a - b);
  const batches = sum(sizes.map(([, count]) => count));
  const bytes = sum(sizes.map(([size, count]) => size * count));
  const rate = (count: number) => Math.round(count / seconds * 100) / 100;
  const quantile = (share: number) => {
    let seen = 0;
    return sizes.find(([, count]) => (seen += count) >= batches * share)?.[0] ?? 0;
  };
  return {
    records,
    batches,
    bytes,
    recordsPerSecond: rate(records),
    batchesPerSecond: rate(batches),
    bytesPerSecond: Math.round(bytes / seconds),
    medianBatchBytes: quantile(0.5),
    p99BatchBytes: quantile(0.99),
    maxBatchBytes: quantile(1),
  };
}
