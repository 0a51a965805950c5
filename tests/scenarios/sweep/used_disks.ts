/** The disks of a cluster that has done a bit of everything, so that they have every kind of file. */

import assert from "node:assert/strict";
import { deleteRecords } from "../../../src/common/protocol/messages/21_delete_records.ts";
import type { Directory } from "../../simulator/disk/directory.ts";
import { BOTH, type Served, SMALL_SEGMENTS, StagedCluster } from "../staged_cluster.ts";

export const TOPICS = ["events", "table"] as const;
export const TRIMMED_TO = 5;

export type Ending = "stopped" | "killed";

export interface UsedDisks {
  readonly ending: Ending;
  /** The disk of each node at the end. */
  readonly disks: readonly Directory[];
  /** The disk of node 1 at a clean stop, when half of the records were written. */
  readonly older: Directory;
  readonly served: Readonly<Record<typeof TOPICS[number], Served>>;
  /** The offset of each batch of "events" by its timestamp. */
  readonly times: ReadonlyMap<number, number>;
  readonly endOffset: number;
}

export function newCluster(nodes: number): StagedCluster {
  return new StagedCluster(Array(nodes).fill(BOTH), {
    "metadata.log.max.record.bytes.between.snapshots": 500,
    "internal.metadata.log.segment.bytes": 2000,
    "log.scrub.interval.ms": 2000,
    "internal.metadata.delete.delay.millis": 0,
    "log.flush.offset.checkpoint.interval.ms": 700,
    "replica.high.watermark.checkpoint.interval.ms": 700,
    "log.segment.delete.delay.ms": 0,
  });
}

/** Node 1 leads both topics and ends last, so that the cluster relies on its files as much as it can. */
export async function useDisks(nodes: number, ending: Ending): Promise<UsedDisks> {
  const staged = newCluster(nodes);
  const ids = Array.from({ length: nodes }, (_, at) => at + 1);
  const times = new Map<number, number>();
  await staged.start();
  await staged.createTopic("events", ids, { ...SMALL_SEGMENTS, "retention.ms": "-1" });
  await staged.createTopic("table", ids, {
    ...SMALL_SEGMENTS,
    "cleanup.policy": "compact",
    "min.cleanable.dirty.ratio": "0.01",
  });
  await fill(staged, times);
  await staged.stop(1);
  const older = staged.backUp(1);
  await staged.start();
  await staged.createTopic("later", ids);
  await staged.preferLeaders();
  const topics = [{ name: "events", partitions: [{ partitionIndex: 0, offset: TRIMMED_TO }] }];
  await staged.leaderOf("events");
  await staged.send(1, deleteRecords, { topics, timeoutMs: 5000 });
  await fill(staged, times);
  const served = { events: await staged.read("events"), table: await staged.read("table") };
  const { logStartOffset, logEndOffset: endOffset } = (await staged.leaderOf("events")).log;
  assert.equal(logStartOffset, TRIMMED_TO);
  if (ending === "stopped") await staged.stop(...ids.toReversed());
  return { ending, disks: ids.map((id) => staged.backUp(id)), older, served, times, endOffset };
}

async function fill(staged: StagedCluster, times: Map<number, number>): Promise<void> {
  for (let round = 0; round < 11; round++) {
    const value = `v${times.size}`;
    const timestamp = 1_700_000_000_000 + 1000 * times.size;
    const ends = ([undefined, "abort", "commit"] as const)[round % 3];
    times.set(timestamp, await staged.write("events", [{ value, timestamp }, { value, timestamp }], ends));
    await staged.write("table", [{ key: value, value }, { key: "latest", value }]);
    await staged.write("table", [{ key: `v${times.size - 4}`, value: round % 2 === 0 ? null : value }]);
  }
  // Compaction, checkpoints and inventories take their turns.
  await staged.wait(3000);
}
