/**
 * The repair of a compacted log from a replica that is compacted further, or less far. Either may bring deleted keys
 * back, so the whole log is then copied again:
 * - The damaged part held tombstones or markers, and the other replica has dropped them already.
 * - The other replica still has records whose tombstones or markers this one has dropped.
 */

import { NO_NODE, type NodeId } from "../../core/ids.ts";
import type { OffsetRange } from "../../log/damage/integrity.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { batches } from "../../records/batch.ts";
import type { Partition } from "../replica/partition.ts";
import { type OtherReplicas, type ReplicaAnswer, showsLoss } from "./other_replicas.ts";
import { REPAIR_BYTES } from "./repair_reads.ts";

/** Whether a replica can read all that this one may have; "silent" if it does not respond. */
type Soundness = "whole" | "damaged" | "silent";

/** Whether a copy of `range` from the replica `source` may bring deleted keys back. */
export function mayReviveKeys(
  log: PartitionLog,
  range: OffsetRange,
  { deletionsEnd = 0 }: Pick<ReplicaAnswer, "deletionsEnd">,
): boolean {
  const isApplied = range.to <= log.firstDirtyOffset || range.from <= log.logStartOffset;
  const lacksDeletions = !isApplied && deletionsEnd > range.from;
  const hasDeletedRecords = range.from < log.deletionsEnd && deletionsEnd < log.deletionsEnd;
  return log.mayLackDeletions && (lacksDeletions || hasDeletedRecords);
}

/**
 * The soundness of the best other in-sync replica; "damaged" if there is none. A replica gives up its log only for a
 * whole one, because the local log may be the only other copy.
 */
export async function soundnessInSync(
  others: Pick<OtherReplicas, "of" | "ask">,
  partition: Partition,
): Promise<Soundness> {
  // A follower without a leader serves nobody, so it can wait for one.
  let best: Soundness = partition.state.leader === NO_NODE ? "silent" : "damaged";
  for (const id of others.of(partition).filter((one) => partition.state.isr.includes(one))) {
    const soundness = await soundnessOf(others, partition, id);
    if (soundness === "whole") return soundness;
    if (soundness === "silent") best = soundness;
  }
  return best;
}

async function soundnessOf(
  others: Pick<OtherReplicas, "ask">,
  partition: Partition,
  id: NodeId,
): Promise<Soundness> {
  const { log } = partition;
  const probe = await others.ask(partition, id, { offset: log.logStartOffset, maxBytes: 0 });
  if (probe === null) return "silent";
  for (let offset = probe.logStartOffset; offset < Math.min(log.logEndOffset, probe.logEndOffset);) {
    const answer = await others.ask(partition, id, { offset, maxBytes: REPAIR_BYTES });
    if (answer === null) return "silent";
    if (answer.batches.length === 0) return "damaged";
    for (const batch of batches(answer.batches)) {
      offset = batch.nextOffset;
      if (
        showsLoss(batch, answer, log) && !log.integrity.hasGivenUp({ from: batch.baseOffset, to: offset })
      ) {
        return "damaged";
      }
    }
  }
  return "whole";
}

/**
 * Whether a truncation at `offset` removes records that compaction may have kept in place of earlier ones. The leader
 * still has these earlier ones, so the whole log must be copied again.
 */
export function cutsCompacted(log: PartitionLog, offset: number): boolean {
  const compactedTo = Math.max(log.firstDirtyOffset, log.deletionsEnd);
  return log.mayLackDeletions && compactedTo > log.logStartOffset &&
    offset < Math.max(compactedTo, log.highWatermark);
}
