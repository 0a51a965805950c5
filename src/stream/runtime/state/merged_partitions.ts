/**
 * Reads the partitions of a topic up to given offsets, merged by time. Each partition keeps its own order.
 *
 * Used for the initial load of global tables.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { RangeReader } from "../../../client/consumer/range_reader.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import type { SourceRecord } from "../../records.ts";
import { Input } from "../input.ts";

/**
 * Passes the committed records from `offset` up to `endOffset` of each partition to `take`, and awaits the promise that
 * it may return. Holds one fetch of each partition in memory.
 */
export async function readMerged(
  cluster: Cluster,
  ranges: readonly (TopicPartition & { readonly offset: number; readonly endOffset: number })[],
  take: (record: SourceRecord, partition: number) => Promise<void> | undefined,
): Promise<void> {
  const open = ranges.map((range) => ({
    input: new Input(range, range.offset),
    reader: new RangeReader(cluster, range, {
      from: range.offset,
      to: range.endOffset,
      isolation: "read_committed",
      awaitsTransactions: true,
    }),
  }));
  for (;;) {
    let oldest: Input | null = null;
    for (const { input, reader } of open) {
      while (input.head === null && !reader.isAtEnd) input.add((await reader.next())!);
      if (input.head === null) continue;
      if (oldest === null || input.head.timestamp < oldest.head!.timestamp) oldest = input;
    }
    if (oldest === null) return;
    const pending = take(oldest.head!, oldest.partition);
    if (pending !== undefined) await pending;
    oldest.advance();
  }
}
