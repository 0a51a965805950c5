/**
 * Reads the partitions of a topic up to given offsets, merged by time. Each partition keeps its own order.
 *
 * Used for the initial load of global tables.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import type { SourceRecord } from "../../records.ts";
import { Input } from "../input.ts";
import { fetchPiece, LOOK_AGAIN_MS } from "./restore.ts";

/**
 * Passes the committed records from `offset` up to `endOffset` of each partition to `take`, and awaits the promise that
 * it may return. Holds one fetch of each partition in memory.
 */
export async function readMerged(
  cluster: Cluster,
  ranges: readonly (TopicPartition & { readonly offset: number; readonly endOffset: number })[],
  take: (record: SourceRecord, partition: number) => Promise<void> | undefined,
): Promise<void> {
  const open = ranges.map((range) => ({ input: new Input(range, range.offset), end: range.endOffset }));
  for (;;) {
    let oldest: Input | null = null;
    for (const { input, end } of open) {
      while (input.head === null && !input.hasRead(end)) {
        const fetched = await fetchPiece(cluster, input, input.offset);
        input.add(fetched);
        if (fetched.isEmpty) await cluster.options.timers.sleep(LOOK_AGAIN_MS);
      }
      if (input.hasRead(end)) continue;
      if (oldest === null || input.head!.timestamp < oldest.head!.timestamp) oldest = input;
    }
    if (oldest === null) return;
    const pending = take(oldest.head!, oldest.partition);
    if (pending !== undefined) await pending;
    oldest.advance();
  }
}
