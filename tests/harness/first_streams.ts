/**
 * An application of the first release with a store of every kind, and two rounds of records for it. Each result of the
 * second round depends on the state that the first has left. scripts/golden/capture_first_streams.ts records both.
 */

import { fileURLToPath } from "node:url";
import { listTopics } from "../../src/client/admin/topics.ts";
import type { Cluster } from "../../src/client/cluster.ts";
import { Producer } from "../../src/client/producer/producer.ts";
import { encodeUtf8 } from "../../src/common/core/bytes/bytes.ts";
import { committedRecords } from "./stream_world.ts";

export const APPLICATION = "first";
export const PROGRAM = fileURLToPath(new URL("./first_streams_application.ts", import.meta.url));
export const ARCHIVE = fileURLToPath(new URL("../golden/sluice_first_streams.tar.gz", import.meta.url));

/** The records and offsets of the archive must not expire, however old it is. */
export const BROKER_WORDS = [
  "group.initial.rebalance.delay.ms=0",
  "log.retention.check.interval.ms=2000000000",
  "log.initial.task.delay.ms=2000000000",
  "offsets.retention.minutes=2000000000",
  "offsets.topic.num.partitions=1",
  "transaction.state.log.num.partitions=1",
].flatMap((one) => ["--set", one]);

export const INPUTS = ["orders", "payments", "prices", "customers", "cities"];

const START_MS = Date.UTC(2026, 0, 1);

type Input = readonly [second: number, topic: string, key: string, value: unknown];

const ROUNDS: readonly (readonly Input[])[] = [
  [
    [0, "cities", "rome", "Italy"],
    [1, "prices", "ann", 3],
    [2, "customers", "ann", { city: "rome" }],
    [3, "customers", "bén", { city: "rome" }],
    [10, "orders", "ann", { total: 250, shop: "north" }],
    [11, "orders", "bén", { total: 30, shop: "north" }],
    [12, "payments", "ann", 100],
    [15, "prices", "ann", 4],
    [20, "orders", "ann", { total: 5, shop: "south" }],
  ],
  [
    [13, "orders", "ann", { total: 7, shop: "north" }],
    [30, "payments", "ann", 155],
    [31, "cities", "rome", "Italia"],
    [35, "orders", "ann", { total: 1, shop: "south" }],
    [75, "orders", "cy", { total: 9, shop: "north" }],
    [500, "orders", "cy", { total: 2, shop: "north" }],
    [501, "payments", "cy", 2],
  ],
];

export async function produceRound(cluster: Cluster, round: number): Promise<void> {
  const producer = new Producer(cluster, {});
  for (const [second, topic, key, value] of ROUNDS[round]!) {
    await producer.send(topic, {
      key: encodeUtf8(key),
      value: encodeUtf8(JSON.stringify(value)),
      timestamp: START_MS + 1_000 * second,
    });
  }
  await producer.close();
}

/** The committed results, by topic. They are sorted, because tasks run in any order. */
export async function resultsOf(cluster: Cluster): Promise<Record<string, string[]>> {
  const results: Record<string, string[]> = {};
  for (const topic of (await listTopics(cluster)).map(({ name }) => name)) {
    if (!topic.startsWith("out-")) continue;
    results[topic] = (await committedRecords(cluster, topic)).map((record) => record.join(" ")).sort();
  }
  return results;
}
