/**
 * Retention: finds the oldest segments of a log that exceed its time or size limit (KIP-58's delete policy). Only
 * whole, replicated segments are removed: nothing at or after the high watermark. With remote storage, this is the
 * local retention.
 */

import type { Long } from "../../core/bytes/long.ts";
import { runSteps } from "../../core/work/runner.ts";
import { type Steps, waitFor } from "../../core/work/steps.ts";
import { DiskError } from "../../platform/disk.ts";
import { isReported, overlaps } from "../damage/integrity.ts";
import { LOG_SUFFIX } from "../files/file_names.ts";
import { refuseFailure } from "../append/log_appender.ts";
import { largestTimestamp } from "../read/list_offsets.ts";
import type { PartitionLog } from "../partition_log.ts";
import { scanBatches } from "../recovery/segment_scan.ts";
import { firstTimestampOf } from "../append/roll_policy.ts";
import { isAboutRemoved, type Segment } from "../segments/segment.ts";
import type { RetentionClock } from "./retention_clock.ts";

export interface RetentionOptions {
  /** An additional size limit for the log, in bytes, besides its configuration: its share of the disk. */
  readonly maxBytes?: number;
}

/** How long removed segments stay when the disk needs their space, regardless of `file.delete.delay.ms`. */
const URGENT_DELETE_DELAY_MS = 1000;

/** Removes the segments that exceed the limits of the log's configuration. Returns the bytes removed. */
export async function enforceRetention(
  log: PartitionLog,
  clock: Pick<RetentionClock, "limitMs">,
  options: RetentionOptions = {},
): Promise<number> {
  // Skips a log that is being truncated, because the truncation needs the remaining segments.
  if (log.isBusy) return 0;
  const before = log.sizeBytes;
  try {
    if (log.config.cleanupDelete || isTiered(log)) await removeOld(log, clock, options);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // A checked segment was removed meanwhile, or no file can be made now: the next run will do the rest.
    if (!log.closed && !isAboutRemoved(error) && !error.isPassing) log.fail(error);
  }
  return before - log.sizeBytes;
}

async function removeOld(
  log: PartitionLog,
  clock: Pick<RetentionClock, "limitMs">,
  options: RetentionOptions,
): Promise<void> {
  const { retentionMs, retentionBytes, fileDeleteDelayMs } = log.config;
  const { truncations } = log;
  const tooOld = retentionMs < 0 ? 0 : await runSteps(endOfOld(log, clock.limitMs(retentionMs)), {
    loop: log.context,
    what: "log: retention",
  });
  // Meanwhile the log may have been truncated, or a truncation may be starting.
  if (log.isBusy || log.truncations !== truncations) return;
  const tooMuch = retentionBytes < 0 ? 0 : endOfSurplus(log, log.sizeBytes - retentionBytes);
  const end = Math.max(tooOld, tooMuch);
  if (log.giveUpCopied === null || !isTiered(log)) log.expireTo(end, fileDeleteDelayMs);
  else if (end > log.logStartOffset) log.giveUpCopied(end);
  if (isTiered(log)) await closeOld(log, clock);
  const share = options.maxBytes ?? Infinity;
  if (log.sizeBytes <= share) return;
  log.expireTo(
    endOfExcess(log, log.sizeBytes - share),
    Math.min(fileDeleteDelayMs, URGENT_DELETE_DELAY_MS),
  );
}

/**
 * Rolls the active segment when its records need not stay on the local disk any more. A segment may be removed only
 * after it is copied to the store, and only closed segments are copied.
 */
async function closeOld(log: PartitionLog, clock: Pick<RetentionClock, "limitMs">): Promise<void> {
  const { active, config: { retentionMs, retentionBytes } } = log;
  if (active.sizeBytes === 0 || log.logEndOffset > log.highWatermark) return;
  const isOld = retentionMs >= 0 && await writtenMs(log, active) < clock.limitMs(retentionMs);
  if (!isOld && retentionBytes !== 0 || log.isBusy || active !== log.active) return;
  try {
    log.roll();
  } catch (error) {
    refuseFailure(log, error);
  }
}

/** The offset after the last of the oldest segments whose records are all older than `limitMs`. */
function* endOfOld(log: PartitionLog, limitMs: number): Steps<number> {
  let end = 0;
  for (const segment of [...log.segments.list]) {
    if (!mayGo(log, segment)) break;
    // Missing records are removed only together with later records that have expired. Their own age is unknown, and a
    // backup may restore them.
    const span = { from: segment.baseOffset, to: log.endOf(segment) };
    if (log.integrity.ranges.some((range) => isReported(range) && overlaps(range, span))) continue;
    if ((yield* waitFor((isTiered(log) ? writtenMs : newestMs)(log, segment))) >= limitMs) break;
    end = log.endOf(segment);
    yield;
  }
  return end;
}

/**
 * Finds the oldest segments whose total size is at most `surplusBytes`, and returns the offset after them. As in Kafka,
 * this keeps at least `retention.bytes`.
 */
function endOfSurplus(log: PartitionLog, surplusBytes: number): number {
  let end = 0;
  let left = surplusBytes;
  for (const segment of log.segments.list) {
    left -= segment.sizeBytes;
    if (left < 0 || !mayGo(log, segment)) break;
    end = log.endOf(segment);
  }
  return end;
}

/** The offset after the fewest oldest segments that together take at least `excessBytes`. */
function endOfExcess(log: PartitionLog, excessBytes: number): number {
  let end = 0;
  let left = excessBytes;
  for (const segment of log.segments.list) {
    if (left <= 0 || !mayGo(log, segment)) break;
    left -= segment.sizeBytes;
    end = log.endOf(segment);
  }
  return end;
}

/**
 * The time of a segment's newest record. If compaction has left no record, the time of a removed record; if records
 * have no timestamps, the time of the last write.
 */
export async function newestMs(log: PartitionLog, segment: Segment): Promise<number> {
  let largestMs = await largestTimestamp(log, segment);
  if (segment.isTimeUnchecked && segment.sealed) largestMs = await checkedTimestamp(log, segment);
  const timestampMs = largestMs >= 0 ? largestMs : firstTimestampOf(segment);
  return timestampMs >= 0 ? Number(timestampMs) : log.context.disk.modifiedMs(segment.path(LOG_SUFFIX));
}

/**
 * Checks a time index against the last batches of its segment, because a corrupt index could make them expire too
 * early.
 */
async function checkedTimestamp(log: PartitionLog, segment: Segment): Promise<Long> {
  const { segments, config, context } = log;
  const { offsets } = await segments.ensureIndexes(segment, config.indexIntervalBytes);
  let isWrong = false;
  const scan = scanBatches(segment, {
    from: offsets.positionFor(log.endOf(segment)),
    headersOnly: true,
    onBatch: (batch) => !(isWrong = batch.recordsCount > 0 && batch.maxTimestamp > segment.maxTimestamp),
  });
  const { fault } = await runSteps(scan, { loop: context, what: "log: retention" });
  if (isWrong || fault !== null) await segments.rebuildIndexes(segment, config.indexIntervalBytes);
  segment.isTimeUnchecked = false;
  return segment.maxTimestamp;
}

/**
 * Like {@link newestMs}, but no later than the segment's last write. Local retention of a tiered log uses it: otherwise
 * records with future timestamps would stay on the disk although the store has them.
 */
export async function writtenMs(log: PartitionLog, segment: Segment): Promise<number> {
  const timestampMs = await newestMs(log, segment);
  return Math.min(timestampMs, log.context.disk.modifiedMs(segment.path(LOG_SUFFIX)));
}

/**
 * A segment may be removed when all of it is replicated and, with remote storage, copied. The empty active segment
 * always stays.
 */
function mayGo(log: PartitionLog, segment: Segment): boolean {
  if (segment === log.active && segment.sizeBytes === 0) return false;
  const end = log.endOf(segment);
  return end <= log.highWatermark && (!isTiered(log) || end <= log.copiedTo);
}

function isTiered({ config }: PartitionLog): boolean {
  return config.tier !== null;
}
