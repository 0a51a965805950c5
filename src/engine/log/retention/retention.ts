/**
 * Retention deletes the oldest records of a log that exceed the log's time or size limit (`cleanup.policy=delete`) or
 * its share of the disk. {@link planRetention} decides which records go now, for retention itself and for every preview
 * and report of it.
 *
 * Only replicated records go, and no job that is held. Segments go as a whole, because each has about an eighth of a
 * limit (segment_limits.ts). The exception is an oversized segment, which was written under a higher limit or by another
 * release. With tiered storage, this module handles the local retention.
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
import { isWorthSplitting, requestSplit, splitAtStart } from "./segment_split.ts";
import { firstHeldJob, type ReadBudget } from "./held_jobs.ts";
import { segmentBytesUnder, segmentMsUnder, SEGMENTS_PER_LIMIT } from "./segment_limits.ts";
import type { HeldJob } from "../log_context.ts";

type Clock = Pick<RetentionClock, "limitMs">;

/** The limits of a log. A negative or missing value is no limit. */
export interface RetentionLimits {
  readonly retentionMs?: number;
  readonly retentionBytes?: number;
  /** The log's share of the disk, in bytes. */
  readonly maxBytes?: number;
}

/** The limit that makes retention delete records. */
export type RetentionLimit =
  | { readonly retentionMs: number }
  | { readonly retentionBytes: number }
  | { readonly maxBytes: number };

export interface RetentionPlan {
  /** The records before this offset go now; 0 if none does. */
  readonly offset: number;
  /** The limit that deletes those records; null if none goes. */
  readonly limit: RetentionLimit | null;
  /** The job that keeps further records beyond a limit; null if there is none. */
  readonly held: HeldJob & { readonly limit: RetentionLimit } | null;
}

const NOTHING_GOES: RetentionPlan = { offset: 0, limit: null, held: null };

/**
 * The delay for deleting the files of a removed segment while a disk limit is exceeded. It overrides a longer
 * `file.delete.delay.ms`.
 */
const URGENT_DELETE_DELAY_MS = 1000;
/** How long a log may exceed `retention.bytes` after {@link LogConfig.retainedFromMs}. */
const SIZE_HOLD_MS = 3_600_000;

/**
 * Removes the segments that exceed the limits of the log's configuration. The log start offset is raised first, and the
 * segments are removed in the background. So the result, the decrease in the log's size so far, may not include them.
 * `isLastChance` is for a log that is closed afterwards, so that a split cannot wait.
 */
export async function enforceRetention(
  log: PartitionLog,
  clock: Clock,
  { maxBytes = Infinity, isLastChance = false }: {
    readonly maxBytes?: number;
    readonly isLastChance?: boolean;
  } = {},
): Promise<number> {
  // Skips a log that is being truncated, because the truncation needs the remaining segments.
  if (log.isBusy) return 0;
  const before = log.sizeBytes;
  try {
    await removeOld(log, clock);
    const isUrgent = log.sizeBytes > maxBytes;
    const deleteDelayMs = Math.min(
      log.config.fileDeleteDelayMs,
      isUrgent ? URGENT_DELETE_DELAY_MS : Infinity,
    );
    if (isUrgent) expire(log, await planRetention(log, clock, { limits: { maxBytes } }), deleteDelayMs);
    if (!log.isBusy) {
      const goesWhole = (segment: Segment, start: Boundary) => goesWholeSoon(log, clock, { segment, start });
      if (isLastChance) requestSplit(log);
      await splitAtStart(log, { isUrgent: isUrgent || isLastChance, deleteDelayMs, goesWhole });
    }
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // Ignores the error if a segment was removed meanwhile or the error is temporary. The next retention run finishes
    // the work.
    if (!log.closed && !isAboutRemoved(error) && !error.isTransient) log.fail(error);
  }
  return before - log.sizeBytes;
}

/**
 * Decides which records of a log go now under `limits`, and changes nothing. Nothing goes if the log was or is being
 * truncated, because the offsets may be outdated. Throws DiskError.
 */
export async function planRetention(
  log: PartitionLog,
  clock: Clock,
  { limits, budget }: { readonly limits: RetentionLimits; readonly budget?: ReadBudget | undefined },
): Promise<RetentionPlan> {
  const { retentionMs = -1, retentionBytes = -1, maxBytes = -1 } = limits;
  const { truncations } = log;
  const isOutdated = () => log.isBusy || log.truncations !== truncations;
  const searches: (readonly [value: number, RetentionLimit, () => Steps<number>])[] = [
    [retentionMs, { retentionMs }, () => endOfExpired(log, clock, retentionMs)],
    [retentionBytes, { retentionBytes }, () => endOfSurplus(log, retentionBytes)],
    [maxBytes, { maxBytes }, () => endOfExcess(log, maxBytes)],
  ];
  let plan = NOTHING_GOES;
  for (const [value, limit, search] of searches) {
    if (value < 0 || isOutdated()) continue;
    const end = await inSteps(log, search());
    if (end <= Math.max(plan.offset, log.logStartOffset) || isOutdated()) continue;
    const job = await jobBefore(log, clock, { end, limit, budget });
    // A tiered log deletes only local segments here, and a group can read its jobs from tiered storage.
    const held = job !== null && (job.groupId === null || !isTiered(log)) ? { ...job, limit } : null;
    const offset = held === null || isOutdated() ? end : await inSteps(log, endBeforeJob(log, held));
    const goes = offset > Math.max(plan.offset, log.logStartOffset);
    plan = {
      ...goes ? { offset, limit } : plan,
      held: held ?? (offset > (plan.held?.offset ?? 0) ? null : plan.held),
    };
  }
  return isOutdated() ? NOTHING_GOES : plan;
}

/**
 * Returns the job before `end` that `limit` must not delete, or null. The age of a delayed job that no group holds
 * counts from its due time. Throws DiskError.
 */
export async function jobBefore(
  log: PartitionLog,
  clock: Clock,
  { end, limit, budget }: {
    readonly end: number;
    readonly limit: RetentionLimit;
    readonly budget?: ReadBudget | undefined;
  },
): Promise<HeldJob | null> {
  const dueFromMs = clock.limitMs("retentionMs" in limit ? limit.retentionMs : 0);
  const job = await firstHeldJob(log, { from: 0, to: end, dueFromMs, budget });
  return job !== null && job.offset < end ? job : null;
}

/**
 * Returns the limits of a log's configuration that apply now. `lowered` has the limits of a planned config change, which
 * may also turn on the cleanup policy `delete`.
 */
export function limitsOf(log: PartitionLog, clock: Clock, lowered: RetentionLimits = {}): RetentionLimits {
  const { config } = log;
  if (isTiered(log)) return config;
  const limits = lowestLimits(config.cleanupDelete ? config : {}, lowered);
  return limitsInForce(limits, { retainedFromMs: config.retainedFromMs, clock });
}

/** Returns the lower time limit and the lower size limit of two sets. */
export function lowestLimits(one: RetentionLimits, other: RetentionLimits) {
  const lower = (a = -1, b = -1) => a < 0 || b < 0 ? Math.max(a, b) : Math.min(a, b);
  return {
    retentionMs: lower(one.retentionMs, other.retentionMs),
    retentionBytes: lower(one.retentionBytes, other.retentionBytes),
  };
}

/** Formats a limit as the config that sets it. */
export function limitText(limit: RetentionLimit): string {
  if ("retentionMs" in limit) return `retention.ms=${limit.retentionMs}`;
  return "retentionBytes" in limit ? `retention.bytes=${limit.retentionBytes}` : "retention.disk.percent";
}

async function inSteps<T>(log: PartitionLog, steps: Steps<T>): Promise<T> {
  return await runSteps(steps, { loop: log.context, what: "log: retention" });
}

function expire(log: PartitionLog, { offset }: RetentionPlan, deleteDelayMs: number): void {
  if (offset <= log.logStartOffset || log.isBusy) return;
  log.expireTo(offset, deleteDelayMs);
  requestSplit(log);
}

/** Returns the limits that apply to a log now. {@link LogConfig.retainedFromMs} suspends them for a while. */
export function limitsInForce(
  { retentionMs, retentionBytes }: Pick<LogConfig, "retentionMs" | "retentionBytes">,
  { retainedFromMs, clock }: { readonly retainedFromMs: number; readonly clock: Clock },
): { readonly retentionMs: number; readonly retentionBytes: number } {
  const isHeldWithin = (ms: number) => retainedFromMs > 0 && clock.limitMs(ms) < retainedFromMs;
  return {
    retentionMs: isHeldWithin(retentionMs) ? -1 : retentionMs,
    retentionBytes: isHeldWithin(SIZE_HOLD_MS) ? -1 : retentionBytes,
  };
}

async function removeOld(log: PartitionLog, clock: Clock): Promise<void> {
  const plan = await planRetention(log, clock, { limits: limitsOf(log, clock) });
  const from = log.logStartOffset;
  if (log.expireTieredTo === null || !isTiered(log)) expire(log, plan, log.config.fileDeleteDelayMs);
  else {
    if (plan.offset > from) log.expireTieredTo(plan.offset);
    assert(log.logStartOffset <= Math.max(from, log.copiedTo), "a leader offloads only uploaded segments");
  }
  if (isTiered(log)) await rollExpiredActive(log, clock);
  else reportExpired(log, { from, to: log.logStartOffset }, plan.limit);
}

/** Reports the offsets that retention has deleted, if there are any. */
export function reportExpired(log: PartitionLog, range: OffsetRange, limit: RetentionLimit | null): void {
  if (range.to <= range.from || limit === null) return;
  const cause = "retentionMs" in limit ? "the record timestamps are older than" : "the partition exceeds";
  const message = `${rangeText(range)}: ${cause} ${limitText(limit)}`;
  log.context.report({ kind: "expired", log: log.name, message });
}

/**
 * Rolls the active segment of a tiered log when its records exceed the local retention. The segment can then be copied
 * to tiered storage, which must happen before it can be deleted locally.
 */
async function rollExpiredActive(log: PartitionLog, clock: Clock): Promise<void> {
  if (log.isBusy) return;
  const { active, config: { retentionMs, retentionBytes } } = log;
  if (active.sizeBytes === 0 || log.logEndOffset > log.highWatermark) return;
  const isOld = retentionMs >= 0 && await writtenMs(log, active) < clock.limitMs(retentionMs);
  if (!isOld && retentionBytes !== 0 || log.isBusy || active !== log.active) return;
  log.tryRoll();
}

/**
 * Returns the offset up to which time-based retention may delete the log. A segment has expired if all its records are
 * older than `retentionMs`. The search stops at the first segment that has not expired. If the first batch of that
 * segment is overdue by more than the time span of a segment, the segment is oversized, and loses its expired batches.
 */
function* endOfExpired(log: PartitionLog, clock: Clock, retentionMs: number): Steps<number> {
  const limitMs = clock.limitMs(retentionMs);
  let end = 0;
  for (const segment of [...log.segments.list]) {
    // Skips a corrupt segment: the age of its missing records is unknown, and an operator may still restore them. The
    // segment is deleted only when a later segment expires.
    const span = { from: segment.baseOffset, to: log.endOf(segment) };
    if (log.integrity.ranges.some((range) => isReported(range) && overlaps(range, span))) continue;
    if (
      !mayGo(log, segment) ||
      (yield* waitFor((isTiered(log) ? writtenMs : newestMs)(log, segment))) >= limitMs
    ) {
      if (isTiered(log) || segment.sizeBytes === 0) return end;
      const firstMs = firstTimestampOf(segment);
      if (firstMs < 0 || firstMs >= limitMs - segmentMsUnder(retentionMs)) return end;
      if (!(yield* isOversized(log, segment, { retentionMs }))) return end;
      return Math.max(end, yield* endOfExpiredIn(log, segment, limitMs));
    }
    end = log.endOf(segment);
    yield;
  }
  return end;
}

/** Returns the end of the batches at the beginning of a segment that are older than `limitMs`; 0 if there is none. */
function* endOfExpiredIn(log: PartitionLog, segment: Segment, limitMs: number): Steps<number> {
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
  return end?.offset ?? 0;
}

/**
 * Returns the offset up to which size-based retention may delete the log. The log never shrinks below
 * `retentionBytes`, as in Kafka. A segment is oversized if its surplus alone would fill a segment under that limit.
 */
function* endOfSurplus(log: PartitionLog, retentionBytes: number): Steps<number> {
  let end = 0;
  let left = log.sizeBytes - retentionBytes;
  for (const segment of log.segments.list) {
    if (left < segment.sizeBytes || !mayGo(log, segment)) {
      if (Math.min(left, segment.sizeBytes) <= segmentBytesUnder(retentionBytes) || isTiered(log)) break;
      const inside = yield* endIn(log, segment, 0, ({ sizeBytes }, position) => position + sizeBytes <= left);
      return inside?.offset ?? end;
    }
    left -= segment.sizeBytes;
    end = log.endOf(segment);
  }
  return end;
}

/**
 * Returns the offset up to which the oldest records must be deleted for the log to fit into `maxBytes`. A segment
 * goes as a whole only if it is about as small as the segments of a log under that limit.
 */
function* endOfExcess(log: PartitionLog, maxBytes: number): Steps<number> {
  let end = 0;
  let left = log.sizeBytes - maxBytes;
  for (const segment of log.segments.list) {
    if (left <= 0) break;
    if (segment.sizeBytes - left > segmentBytesUnder(maxBytes) && !isTiered(log)) {
      return (yield* endIn(log, segment, 0, (_, position) => position < left))?.offset ?? end;
    }
    if (!mayGo(log, segment)) break;
    left -= segment.sizeBytes;
    end = log.endOf(segment);
  }
  return end;
}

/**
 * Returns how far a limit may delete a log that must keep `job`. The job's segment stays whole, because a group that
 * follows behind the limit would otherwise cause a copy at each check.
 */
function* endBeforeJob(
  log: PartitionLog,
  { offset, limit }: NonNullable<RetentionPlan["held"]>,
): Steps<number> {
  const segment = log.segments.list[log.segments.indexOf(offset)]!;
  if (offset <= segment.baseOffset) return offset;
  if (isTiered(log) || !(yield* isOversized(log, segment, limit))) return segment.baseOffset;
  const { offsets } = yield* waitFor(log.segments.ensureIndexes(segment, log.config.indexIntervalBytes));
  return isWorthSplitting(log, offsets.positionFor(offset)) ? offset : segment.baseOffset;
}

/** Whether a segment has more bytes, or a longer span of timestamps, than one that was written under `limits`. */
function* isOversized(
  log: PartitionLog,
  segment: Segment,
  { retentionMs = -1, retentionBytes = -1, maxBytes = -1 }: RetentionLimits,
): Steps<boolean> {
  if (segment.sizeBytes > Math.min(segmentBytesUnder(retentionBytes), segmentBytesUnder(maxBytes))) {
    return true;
  }
  if (retentionMs < 0 || segment.sizeBytes === 0) return false;
  const spanMs = (yield* waitFor(newestMs(log, segment))) - Number(firstTimestampOf(segment));
  return spanMs > segmentMsUnder(retentionMs);
}

/**
 * Whether the batches of `segment` before `start` are beyond the log's own limits, so that retention soon deletes the
 * whole segment. That is the usual state of a follower, whose segments begin at other offsets than its leader's.
 */
function* goesWholeSoon(
  log: PartitionLog,
  clock: Clock,
  { segment, start }: { readonly segment: Segment; readonly start: Boundary },
): Steps<boolean> {
  const limits = limitsOf(log, clock);
  const { retentionMs = -1, retentionBytes = -1 } = limits;
  if (isWorthSplitting(log, start.position) && (yield* isOversized(log, segment, limits))) return false;
  // A leader that exceeds its share of the disk deletes up to a segment more than it must.
  const keptBytes = Math.min(
    retentionBytes < 0 ? Infinity : retentionBytes,
    log.segmentBytesLimit * (SEGMENTS_PER_LIMIT - 2),
  );
  if (log.sizeBytes - start.position >= keptBytes) return true;
  return retentionMs >= 0 &&
    (yield* endOfExpiredIn(log, segment, clock.limitMs(retentionMs))) >= start.offset;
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
 * although tiered storage has them.
 */
export async function writtenMs(log: PartitionLog, segment: Segment): Promise<number> {
  const timestampMs = await newestMs(log, segment);
  return Math.min(timestampMs, segment.modifiedMs());
}

/**
 * Returns true if retention may remove `segment`: it is fully replicated and, in a tiered log, copied to tiered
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
