/**
 * Retention finds the oldest records of a log that exceed the log's time or size limit (`cleanup.policy=delete`) or its
 * share of the disk. It deletes only records below the high watermark, which are replicated. It removes whole segments,
 * unless that would free much less or much more than a limit asks for. With remote storage, this module handles the
 * local retention.
 */

import { assert } from "../../../common/core/assert.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { isReported } from "../corruption/health.ts";
import { type OffsetRange, overlaps, rangeText } from "../offset_range.ts";
import { largestTimestamp } from "../read/list_offsets.ts";
import type { LogConfig } from "../log_config.ts";
import type { PartitionLog } from "../partition_log.ts";
import { firstTimestampOf } from "../append/roll_policy.ts";
import { type Boundary, lastBoundary } from "../segments/segment_scan.ts";
import { isAboutRemoved, type Segment } from "../segments/segment.ts";
import { positionBefore } from "../segments/time_checks.ts";
import type { RetentionClock } from "./retention_clock.ts";
import { isWorthSplitting, splitAtStart } from "./segment_split.ts";

export interface RetentionOptions {
  /** The log's share of the disk, in bytes. This size limit applies in addition to the log's configuration. */
  readonly maxBytes?: number;
}

/**
 * The delay for deleting the files of a removed segment while a disk limit is exceeded. It overrides a longer
 * `file.delete.delay.ms`.
 */
const URGENT_DELETE_DELAY_MS = 1000;
/** How long a restored topic may exceed `retention.bytes`. */
const RESTORED_SIZE_MS = 3_600_000;

/**
 * Removes the segments that exceed the limits of the log's configuration. The log start offset is raised first, and the
 * segments are removed in the background. So the result, the decrease in the log's size so far, may not include them.
 */
export async function enforceRetention(
  log: PartitionLog,
  clock: Pick<RetentionClock, "limitMs">,
  options: RetentionOptions = {},
): Promise<number> {
  // Skips a log that is being truncated, because the truncation needs the remaining segments.
  if (log.isBusy) return 0;
  const before = log.sizeBytes;
  try {
    if (log.config.cleanupDelete || isTiered(log)) await removeOld(log, clock);
    const isUrgent = log.sizeBytes > (options.maxBytes ?? Infinity);
    const deleteDelayMs = Math.min(
      log.config.fileDeleteDelayMs,
      isUrgent ? URGENT_DELETE_DELAY_MS : Infinity,
    );
    if (isUrgent) await expire(log, endOfExcess(log, log.sizeBytes - options.maxBytes!), deleteDelayMs);
    if (!log.isBusy) await splitAtStart(log, { isUrgent, deleteDelayMs });
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // Ignores the error if a segment was removed meanwhile or the error is temporary. The next retention run finishes
    // the work.
    if (!log.closed && !isAboutRemoved(error) && !error.isTransient) log.fail(error);
  }
  return before - log.sizeBytes;
}

/** Runs a search for an offset. Returns 0 if the log was or is being truncated, because the offset may be outdated. */
async function search(log: PartitionLog, steps: Steps<number>): Promise<number> {
  const { truncations } = log;
  const offset = await runSteps(steps, { loop: log.context, what: "log: retention" });
  // Unfinished jobs stay. A tiered log deletes only local copies here.
  const held = offset > log.logStartOffset && !isTiered(log)
    ? await log.context.expiry.heldFrom?.(log)
    : undefined;
  return log.isBusy || log.truncations !== truncations ? 0 : Math.min(offset, held ?? Infinity);
}

async function expire(log: PartitionLog, end: Steps<number>, deleteDelayMs: number): Promise<void> {
  if (!log.isBusy) log.expireTo(await search(log, end), deleteDelayMs);
}

/** Returns the limits that apply to a log now. Those of a topic that was just restored from a backup are suspended. */
export function limitsInForce(
  { retentionMs, retentionBytes }: Pick<LogConfig, "retentionMs" | "retentionBytes">,
  { restoredMs, clock }: { readonly restoredMs: number; readonly clock: Pick<RetentionClock, "limitMs"> },
): { readonly retentionMs: number; readonly retentionBytes: number } {
  const isRestoredWithin = (ms: number) => restoredMs > 0 && clock.limitMs(ms) < restoredMs;
  return {
    retentionMs: isRestoredWithin(retentionMs) ? -1 : retentionMs,
    retentionBytes: isRestoredWithin(RESTORED_SIZE_MS) ? -1 : retentionBytes,
  };
}

async function removeOld(log: PartitionLog, clock: Pick<RetentionClock, "limitMs">): Promise<void> {
  const { restoredMs, fileDeleteDelayMs } = log.config;
  const { retentionMs, retentionBytes } = isTiered(log)
    ? log.config
    : limitsInForce(log.config, { restoredMs, clock });
  const { truncations } = log;
  const tooOld = retentionMs < 0 ? 0 : await search(log, endOfExpired(log, clock.limitMs(retentionMs)));
  const tooMuch = retentionBytes < 0
    ? 0
    : await search(log, endOfSurplus(log, log.sizeBytes - retentionBytes));
  if (log.isBusy || log.truncations !== truncations) return;
  const end = Math.max(tooOld, tooMuch);
  const from = log.logStartOffset;
  if (log.expireTieredTo === null || !isTiered(log)) log.expireTo(end, fileDeleteDelayMs);
  else if (end > log.logStartOffset) log.expireTieredTo(end);
  if (log.expireTieredTo !== null && isTiered(log)) {
    assert(log.logStartOffset <= Math.max(from, log.copiedTo), "a leader offloads only uploaded segments");
  }
  if (isTiered(log)) return await rollExpiredActive(log, clock);
  reportExpired(
    log,
    { from, to: log.logStartOffset },
    tooOld >= tooMuch ? { retentionMs } : { retentionBytes },
  );
}

/** The config that makes retention delete records. */
export type RetentionLimit = { readonly retentionMs: number } | { readonly retentionBytes: number };

/** Reports the offsets that retention has deleted, if there are any. */
export function reportExpired(log: PartitionLog, range: OffsetRange, limit: RetentionLimit): void {
  if (range.to <= range.from) return;
  const cause = "retentionMs" in limit
    ? `the record timestamps are older than retention.ms=${limit.retentionMs}`
    : `the partition exceeds retention.bytes=${limit.retentionBytes}`;
  log.context.report({ kind: "expired", log: log.name, message: `${rangeText(range)}: ${cause}` });
}

/**
 * Rolls the active segment of a tiered log when its records exceed the local retention. The segment can then be copied
 * to remote storage, which must happen before it can be deleted locally.
 */
async function rollExpiredActive(log: PartitionLog, clock: Pick<RetentionClock, "limitMs">): Promise<void> {
  const { active, config: { retentionMs, retentionBytes } } = log;
  if (active.sizeBytes === 0 || log.logEndOffset > log.highWatermark) return;
  const isOld = retentionMs >= 0 && await writtenMs(log, active) < clock.limitMs(retentionMs);
  if (!isOld && retentionBytes !== 0 || log.isBusy || active !== log.active) return;
  log.tryRoll();
}

/**
 * Returns the offset up to which time-based retention may delete the log. A segment has expired if all its records are
 * older than the timestamp `limitMs`. The search stops at the first segment that has not expired.
 */
function* endOfExpired(log: PartitionLog, limitMs: number): Steps<number> {
  let end = 0;
  for (const segment of [...log.segments.list]) {
    // Skips a corrupt segment: the age of its missing records is unknown, and a backup may still restore them. The
    // segment is deleted only when a later segment expires.
    const span = { from: segment.baseOffset, to: log.endOf(segment) };
    if (log.integrity.ranges.some((range) => isReported(range) && overlaps(range, span))) continue;
    if (
      !mayGo(log, segment) ||
      (yield* waitFor((isTiered(log) ? writtenMs : newestMs)(log, segment))) >= limitMs
    ) {
      return Math.max(end, yield* endOfExpiredIn(log, segment, limitMs));
    }
    end = log.endOf(segment);
    yield;
  }
  return end;
}

/** Returns the end of the expired batches in a segment that has others too, if they are worth deleting; otherwise 0. */
function* endOfExpiredIn(log: PartitionLog, segment: Segment, limitMs: number): Steps<number> {
  if (!isWorthSplitting(log, segment.sizeBytes) || isTiered(log)) return 0;
  const firstMs = firstTimestampOf(segment);
  if (firstMs < 0 || firstMs >= limitMs) return 0;
  const { offsets } = yield* waitFor(log.segments.ensureIndexes(segment, log.config.indexIntervalBytes));
  const from = Math.min(
    yield* positionBefore(log, segment, limitMs),
    offsets.positionFor(log.highWatermark - 1),
  );
  const end = yield* endIn(
    log,
    segment,
    from,
    ({ maxTimestamp }) => maxTimestamp >= 0 && maxTimestamp < limitMs,
  );
  return end !== null && isWorthSplitting(log, end.position) ? end.offset : 0;
}

/**
 * Returns the offset up to which size-based retention may delete the log. The deleted batches total at most
 * `surplusBytes`, so the log never shrinks below `retention.bytes`, as in Kafka.
 */
function* endOfSurplus(log: PartitionLog, surplusBytes: number): Steps<number> {
  let end = 0;
  let left = surplusBytes;
  for (const segment of log.segments.list) {
    if (left < segment.sizeBytes || !mayGo(log, segment)) {
      if (!isWorthSplitting(log, left) || isTiered(log)) break;
      const inside = yield* endIn(log, segment, 0, ({ sizeBytes }, position) => position + sizeBytes <= left);
      return inside?.offset ?? end;
    }
    left -= segment.sizeBytes;
    end = log.endOf(segment);
  }
  return end;
}

/**
 * Returns the offset up to which the oldest records must be deleted to free at least `excessBytes`. A segment goes as a
 * whole only if it is about as small as the segments of a log under that limit.
 */
function* endOfExcess(log: PartitionLog, excessBytes: number): Steps<number> {
  let end = 0;
  let left = excessBytes;
  for (const segment of log.segments.list) {
    if (left <= 0) break;
    if (segment.sizeBytes - left > log.segmentBytesLimit && !isTiered(log)) {
      return (yield* endIn(log, segment, 0, (_, position) => position < left))?.offset ?? end;
    }
    if (!mayGo(log, segment)) break;
    left -= segment.sizeBytes;
    end = log.endOf(segment);
  }
  return end;
}

/** Returns the end of the replicated batches of `segment`, from the file position `from` on, that `goes` accepts. */
function endIn(
  log: PartitionLog,
  segment: Segment,
  from: number,
  goes: (batch: BatchView, position: number) => boolean,
): Steps<Boundary | null> {
  return lastBoundary(
    segment,
    from,
    (batch, position) => batch.nextOffset <= log.highWatermark && goes(batch, position),
  );
}

/**
 * Returns the timestamp of a segment's newest record.
 * - If compaction has removed all records, returns the timestamp in the first batch header.
 * - If the segment has no timestamps, returns the file's modification time.
 */
export async function newestMs(log: PartitionLog, segment: Segment): Promise<number> {
  const largestMs = await largestTimestamp(log, segment);
  const timestampMs = largestMs >= 0 ? largestMs : firstTimestampOf(segment);
  return timestampMs >= 0 ? Number(timestampMs) : segment.modifiedMs();
}

/**
 * Returns the time from which local retention measures the age of a segment in a tiered log. This is the segment's
 * newest timestamp ({@link newestMs}) or the file's modification time, whichever is earlier.
 *
 * The modification time matters for records with future timestamps. They would otherwise stay on the local disk
 * although remote storage has them.
 */
export async function writtenMs(log: PartitionLog, segment: Segment): Promise<number> {
  const timestampMs = await newestMs(log, segment);
  return Math.min(timestampMs, segment.modifiedMs());
}

/**
 * Returns true if retention may remove `segment`: it is fully replicated and, in a tiered log, copied to remote
 * storage. An empty active segment is never removed.
 */
function mayGo(log: PartitionLog, segment: Segment): boolean {
  if (segment === log.active && segment.sizeBytes === 0) return false;
  const end = log.endOf(segment);
  return end <= log.highWatermark && (!isTiered(log) || end <= log.copiedTo);
}

function isTiered({ config }: PartitionLog): boolean {
  return config.tier !== null;
}
