/**
 * Keeps deleted records from reappearing after a leader change. DeleteRecords and retention do not wait for an offline
 * replica. So the leader records its log start offset in the metadata, and every later leader deletes those records
 * before it serves any. Followers take the start of their leader.
 *
 * Nothing is recorded for a partition with a single replica, or for a tiered one, whose start offset is in tiered
 * storage.
 */

import type { PartitionLog } from "../../log/partition_log.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";

type Log = Pick<PartitionLog, "logStartOffset" | "logEndOffset" | "epochs" | "config">;

/** Whether the leader of this log must ask the controller to record its start. */
export function hasUnrecordedStart(log: Log, { replicas, logStart }: PartitionImage): boolean {
  return replicas.length > 1 && log.config.tier === null && log.logStartOffset !== (logStart?.offset ?? 0);
}

/**
 * Returns the offset below which the records of this log were deleted by a leader. After an unclean election, the same
 * offsets may hold records of later epochs. Those stay.
 */
export function deletedBelow(log: Log, { logStart }: PartitionImage): number {
  if (logStart === undefined) return 0;
  return Math.min(logStart.offset, log.epochs.endOffsetFor(logStart.leaderEpoch, log.logEndOffset).endOffset);
}
