/**
 * Copies a compacted log again, if it may hold keys that the leader has deleted or lack values that the leader has.
 * This is the last resort: compaction waits for all replicas, so that they can continue each other's logs.
 *
 * The replica gives up no record before it has the leader's. It first fetches the leader's newer records as usual, and
 * then replaces its old segments one by one, oldest first. The progress is saved on disk. The repair loop in
 * corrupt_replicas.ts calls this module.
 */

import type { OffsetRange } from "../../log/offset_range.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { Partition } from "../replica/partition.ts";
import { copyIn } from "./copy_source.ts";
import type { OtherReplicas, ReplicaResponse } from "./other_replicas.ts";
import { REPAIR_BYTES } from "./repair_reads.ts";

/**
 * Whether a copy of `range` from another replica may bring deleted keys back:
 * - The corrupt part held tombstones or markers, and the other replica has dropped them already.
 * - The other replica still has records whose tombstones or markers this one has dropped.
 */
export function mayReviveKeys(log: PartitionLog, range: OffsetRange, other: ReplicaResponse): boolean {
  const { deletionsEnd: theirs = 0, compactedTo: cleanTo = theirs } = other;
  const { deletionsEnd, compactedTo } = log.compaction;
  const isApplied = range.to <= log.firstDirtyOffset || range.from <= log.logStartOffset;
  const lacksDeletions = !isApplied && theirs > Math.max(range.from, compactedTo);
  const hasDeletedRecords = Math.max(range.from, cleanTo) < deletionsEnd;
  return log.mayBeCompacted && (lacksDeletions || hasDeletedRecords);
}

/**
 * Replaces stale segments as far as the leader can supply them now. Returns false if the leader has lost records that
 * these segments hold. True does not mean that all are replaced.
 */
export async function copyStaleSegments(
  others: Pick<OtherReplicas, "ask">,
  partition: Partition,
): Promise<boolean> {
  const { log } = partition;
  let hasOnlyCopy = false;
  await log.repair.replaceStale(async (range) => {
    const { leader } = partition.state;
    const unknown = { kind: "unknown", to: range.to } as const;
    if (leader === partition.localId) return unknown;
    const response = await others.ask(partition, leader, { offset: range.from, maxBytes: REPAIR_BYTES });
    if (response === null) return unknown;
    // The records that have replaced the old ones must be here first.
    if (log.logEndOffset < Math.max(response.compactedTo ?? 0, response.deletionsEnd ?? 0)) return unknown;
    const copy = copyIn(partition, response, range);
    hasOnlyCopy = copy.kind === "lost" && !log.integrity.hasGivenUp({ from: range.from, to: copy.to });
    return hasOnlyCopy ? unknown : copy;
  });
  return !hasOnlyCopy;
}
