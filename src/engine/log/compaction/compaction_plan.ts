/**
 * Plans the compaction of a log: which offsets may be compacted, whether a pass is worth running, and which segments it
 * merges into one.
 */

import { firstTimestampOf } from "../append/roll_policy.ts";
import type { LogConfig } from "../log_config.ts";
import type { PartitionLog } from "../partition_log.ts";
import { newestMs } from "../retention/retention.ts";
import { retentionRollBytes, retentionRollMs } from "../retention/segment_limits.ts";
import { MAX_RELATIVE_OFFSET } from "../segments/offset_index.ts";
import { type Segment, totalBytes } from "../segments/segment.ts";
import { TIME_INDEX_ENTRY_BYTES } from "../segments/time_index.ts";

export interface CompactionPlan {
  /** All records below this offset were compacted by an earlier pass. */
  readonly firstDirtyOffset: number;
  /** The base offset of the first segment for which compaction is not allowed yet. */
  readonly firstUncleanableOffset: number;
  readonly cleanBytes: number;
  readonly dirtyBytes: number;
  /** The time by which the oldest dirty data has exceeded `max.compaction.lag.ms`; 0 if none has. */
  readonly overdueMs: number;
  /** How often the log had been truncated. The offsets of the plan hold only until the next truncation. */
  readonly truncations: number;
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
  const { config: { minCompactionLagMs, maxCompactionLagMs }, truncations } = log;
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
  return { firstDirtyOffset, firstUncleanableOffset, cleanBytes, dirtyBytes, overdueMs, truncations };
}

/** Returns how long before `limitMs` the first batch of a segment was written. Throws DiskError. */
function msBefore(segment: Segment, limitMs: number): number {
  if (limitMs <= 0 || segment.sizeBytes === 0) return 0;
  const firstMs = firstTimestampOf(segment);
  return firstMs > 0 ? limitMs - Number(firstMs) : 0;
}

/**
 * While a compacted segment is below this fraction of `segment.bytes`, the next group is merged into it. The result can
 * exceed `segment.bytes` by that fraction.
 */
const SMALL_OUTPUT_SHARE = 1 / 8;
/** Groups share a swap only if more segments than this are dirty. Separate swaps keep the peak disk use lower. */
const MIN_DIRTY_SEGMENTS = 4;
/** Limits on the input of one swap: it occupies the disk until the swap, and renaming it blocks the event loop. */
const MAX_JOINED_BYTES = 1024 ** 3;
const MAX_JOINED_SEGMENTS = 32;

/**
 * Splits the closed segments that begin below `endOffset` into groups of consecutive segments. Each group is small
 * enough to merge into one segment.
 */
export function groupSegments(log: PartitionLog, endOffset: number): Segment[][] {
  const groups: Segment[][] = [];
  let bytes = 0;
  for (const segment of log.segments.list) {
    if (segment.baseOffset >= endOffset || segment === log.active) break;
    const group = groups.at(-1);
    bytes += segment.sizeBytes;
    if (
      group !== undefined && bytes <= log.config.segmentBytes && mayMerge(log, [group[0]!, segment], bytes)
    ) {
      group.push(segment);
    } else {
      groups.push([segment]);
      bytes = segment.sizeBytes;
    }
  }
  return groups;
}

/**
 * Whether the group `next` goes into the same output as `copied`, which have shrunk to `outputBytes`. Each swap waits
 * for several syncs, and a fast producer fills more than a segment in that time.
 */
export function joinsOutput(
  log: PartitionLog,
  next: readonly Segment[],
  { copied, outputBytes, dirtyBytes }: {
    readonly copied: readonly Segment[];
    readonly outputBytes: number;
    /** The backlog of the whole pass. */
    readonly dirtyBytes: number;
  },
): boolean {
  const nextBytes = totalBytes(next);
  const last = next.at(-1)!;
  // A compacted group rarely shrinks much, and may need no copy at all.
  return !last.deleted && log.endOf(last) > log.firstDirtyOffset &&
    dirtyBytes > MIN_DIRTY_SEGMENTS * log.config.segmentBytes &&
    outputBytes <= log.config.segmentBytes * SMALL_OUTPUT_SHARE &&
    copied.length + next.length <= MAX_JOINED_SEGMENTS &&
    totalBytes(copied) + nextBytes <= MAX_JOINED_BYTES &&
    mayMerge(log, [copied[0]!, last], outputBytes + nextBytes);
}

/** Whether one segment of `bytes` can hold the offsets from `first` to the end of `last`. */
function mayMerge(log: PartitionLog, [first, last]: readonly [Segment, Segment], bytes: number): boolean {
  const { segmentIndexBytes, indexIntervalBytes } = log.config;
  // Estimates the segment size at which an index becomes full. The distance between two index entries is at least
  // `index.interval.bytes`, and at least the size of the smallest batch (61 bytes).
  const bytesOfFullIndex = segmentIndexBytes / TIME_INDEX_ENTRY_BYTES * Math.max(indexIntervalBytes, 61);
  const range = { from: first.baseOffset, to: log.endOf(last) };
  // A segment with a reported loss keeps its name and its range, so that an operator can put it back.
  return bytes <= Math.min(log.segmentBytesLimit, retentionRollBytes(log.config), bytesOfFullIndex) &&
    expireTogether(log, [first, last]) &&
    range.to - 1 - range.from <= MAX_RELATIVE_OFFSET &&
    log.integrity.within(range, "lost").length === 0;
}

/** Whether retention can delete the records from `first` to `last` as one segment, without a split. */
function expireTogether({ config }: PartitionLog, [first, last]: readonly [Segment, Segment]): boolean {
  const rollMs = retentionRollMs(config);
  if (rollMs === Infinity || first.sizeBytes === 0 || last.sizeBytes === 0) return true;
  const lastMs = Math.max(Number(firstTimestampOf(last)), Number(last.maxTimestamp) || -1);
  return lastMs - Number(firstTimestampOf(first)) <= rollMs;
}
