/** Plans the compaction of a log: which offsets may be compacted, and whether a pass is worth running. */

import type { LogConfig } from "../log_config.ts";
import type { PartitionLog } from "../partition_log.ts";
import { newestMs } from "../retention/retention.ts";
import { firstTimestampOf } from "../append/roll_policy.ts";
import type { Segment } from "../segments/segment.ts";

export interface CompactionPlan {
  /** All records below this offset were compacted by an earlier pass. */
  readonly firstDirtyOffset: number;
  /** The base offset of the first segment for which compaction is not allowed yet. */
  readonly firstUncleanableOffset: number;
  readonly cleanBytes: number;
  readonly dirtyBytes: number;
  /** The time by which the oldest dirty data has exceeded `max.compaction.lag.ms`; 0 if none has. */
  readonly overdueMs: number;
}

/** The dirty fraction of the compactable data, from 0 to 1. */
export function dirtyRatio(plan: CompactionPlan): number {
  const total = plan.cleanBytes + plan.dirtyBytes;
  return total === 0 ? 0 : plan.dirtyBytes / total;
}

/**
 * Returns true if the log should be compacted now: its dirty ratio is above the configured minimum, or its dirty data
 * is overdue.
 */
export function isDue(plan: CompactionPlan, config: LogConfig): boolean {
  if (plan.dirtyBytes === 0) return false;
  return plan.overdueMs > 0 || dirtyRatio(plan) > config.minCleanableDirtyRatio;
}

/** Plans the compaction of a log at wall-clock time `nowMs`, for the records below `heldFrom`. Throws DiskError. */
export async function planCompaction(
  log: PartitionLog,
  nowMs: number,
  heldFrom = Infinity,
): Promise<CompactionPlan> {
  const { minCompactionLagMs, maxCompactionLagMs } = log.config;
  const firstDirtyOffset = Math.max(log.firstDirtyOffset, log.logStartOffset);
  // Compacts only segments below the recovery point. After a crash, recovery scans the segments above that point, and
  // it cannot handle a segment that compaction has only partly replaced.
  const bound = Math.min(log.lastStableOffset, log.recoveryPoint, log.active.baseOffset, heldFrom);
  let firstUncleanableOffset = log.segments.first.baseOffset;
  let cleanBytes = 0;
  let dirtyBytes = 0;
  let overdueMs = 0;
  for (const segment of [...log.segments.list]) {
    const end = log.segments.after(segment)?.baseOffset ?? Infinity;
    if (end > bound) break;
    const isDirty = end > firstDirtyOffset;
    if (isDirty && minCompactionLagMs > 0) {
      if (await newestMs(log, segment) > nowMs - minCompactionLagMs) break;
    }
    firstUncleanableOffset = end;
    if (!isDirty) cleanBytes += segment.sizeBytes;
    else {
      dirtyBytes += segment.sizeBytes;
      overdueMs = Math.max(overdueMs, msBefore(segment, nowMs - maxCompactionLagMs));
    }
  }
  return { firstDirtyOffset, firstUncleanableOffset, cleanBytes, dirtyBytes, overdueMs };
}

/** Returns how long before `limitMs` the first batch of a segment was written. Throws DiskError. */
function msBefore(segment: Segment, limitMs: number): number {
  if (limitMs <= 0 || segment.sizeBytes === 0) return 0;
  const firstMs = firstTimestampOf(segment);
  return firstMs > 0 ? limitMs - Number(firstMs) : 0;
}
