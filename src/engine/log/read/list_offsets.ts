/**
 * Finds offsets by timestamp (ListOffsets, KIP-33, KIP-734). The result is the offset of the exact record, not just of
 * its batch.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import { type Loop, runSteps } from "../../../common/core/work/runner.ts";
import { finish, type PlainSteps, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { batches, BatchView, NO_TIMESTAMP } from "../../../common/records/batch.ts";
import { AT_ONCE_BYTES, isTooLarge } from "../../../common/records/compression/codec.ts";
import { payloadOf } from "../../../common/records/payload.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import { NO_RECORDS } from "./log_read.ts";
import type { PartitionLog } from "../partition_log.ts";
import { isAboutRemoved, type Segment } from "../segments/segment.ts";
import { checkLargestTimestamp, positionBefore } from "../segments/time_checks.ts";
import { scanBatches } from "../segments/segment_scan.ts";

/** The label under which metrics report the time spent on timestamp lookups. */
const SEARCH = "log: search by time";

/** A record's timestamp and offset. */
export interface TimestampOffset {
  readonly timestampMs: Long;
  readonly offset: number;
  /** -1 when unknown. */
  readonly leaderEpoch: number;
}

/** The result of a search by timestamp: null when no record matches. */
export type TimestampSearch = TimestampOffset | null | "storage-error" | "corrupt-message";

/**
 * Finds the first record whose timestamp is at or after `timestampMs`. Records below the log start offset are ignored.
 */
export function offsetForTimestamp(log: PartitionLog, timestampMs: Long): Promise<TimestampSearch> {
  return search(log, function* () {
    for (const segment of [...log.segments.list]) {
      yield;
      if ((yield* waitFor(largestTimestamp(log, segment))) < timestampMs) continue;
      const found = yield* findInSegment(log, segment, timestampMs);
      if (found !== null) return found;
    }
    return null;
  }, { isFirstMatch: true });
}

/** Finds the record with the largest timestamp in the log. If there are several, returns the first. */
export function offsetOfMaxTimestamp(log: PartitionLog): Promise<TimestampSearch> {
  return search(log, function* () {
    const hasDeletedRecords = (segment: Segment) => segment.baseOffset < log.logStartOffset;
    const found = yield* findLargest(
      log,
      (segment) =>
        hasDeletedRecords(segment) ? largestOfRecords(log, segment) : waitFor(largestTimestamp(log, segment)),
    );
    // "gone" means that no record has the timestamp that was found in the time index. Kafka writes such index entries
    // for batches that compaction has emptied. In that case, the search runs again and reads the records instead of the
    // index.
    if (found !== "gone") return found;
    const again = yield* findLargest(log, (each) => largestOfRecords(log, each));
    return again === "gone" ? null : again;
  });
}

/**
 * Finds the first record with the largest timestamp. `largestOf` returns the largest timestamp of one segment. Returns
 * "gone" if no record has that timestamp any more.
 */
function* findLargest(
  log: PartitionLog,
  largestOf: (segment: Segment) => Steps<Long>,
): Steps<TimestampSearch | "gone"> {
  let best: Segment | null = null;
  let bestMs: Long = NO_TIMESTAMP;
  for (const segment of [...log.segments.list]) {
    yield;
    const timestampMs = yield* largestOf(segment);
    if (timestampMs <= bestMs) continue;
    best = segment;
    bestMs = timestampMs;
  }
  return best === null ? null : (yield* findInSegment(log, best, bestMs)) ?? "gone";
}

/**
 * Runs the timestamp lookup `find`. Returns "storage-error" after a disk error, or if the correct result could be in a
 * corrupt part of the log.
 *
 * Set `isFirstMatch` if `find` looks for the first matching record. Corruption after that record cannot change the
 * result, and is ignored.
 */
async function search(
  log: PartitionLog,
  find: () => Steps<TimestampSearch>,
  { isFirstMatch = false } = {},
): Promise<TimestampSearch> {
  if (log.offline !== null || log.closed) return "storage-error";
  try {
    const found = await runSteps(find(), { loop: log.context, what: SEARCH });
    // Fails the lookup if the log has a corrupt range that could contain the correct result.
    const corruptFrom = log.integrity.unreadableFrom(log.logStartOffset)?.from ?? Infinity;
    const mayBeWrong =
      corruptFrom < (isFirstMatch && typeof found === "object" ? found?.offset ?? Infinity : Infinity);
    return mayBeWrong ? "storage-error" : found;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // A segment was removed meanwhile, so the search is repeated.
    if (isAboutRemoved(error) && !log.closed) return await search(log, find, { isFirstMatch });
    if (!log.closed && !error.isTransient) log.fail(error);
    return "storage-error";
  }
}

/** The largest timestamp in a segment, -1 when it has none. Throws DiskError. */
export async function largestTimestamp(log: PartitionLog, segment: Segment): Promise<Long> {
  if (segment.sizeBytes === 0) return NO_TIMESTAMP;
  await log.segments.whenBuilt(segment);
  if (Number.isNaN(segment.maxTimestamp) && !segment.readMaxTimestamp()) {
    await log.segments.ensureIndexes(segment, log.config.indexIntervalBytes);
  }
  if (segment.isTimeUnchecked) {
    await runSteps(checkLargestTimestamp(log, segment), { loop: log.context, what: SEARCH });
  }
  return segment.maxTimestamp;
}

/** The largest timestamp in a segment, ignoring records below the log start offset. Throws DiskError. */
function* largestOfRecords(log: PartitionLog, segment: Segment): Steps<Long> {
  const { offsets } = yield* waitFor(log.segments.ensureIndexes(segment, log.config.indexIntervalBytes));
  const { logStartOffset } = log;
  let largest: Long = NO_TIMESTAMP;
  yield* scanBatches(segment, {
    from: offsets.positionFor(logStartOffset),
    endOffset: log.endOf(segment),
    onBatch: (batch, _position, wholeBatch) => {
      if (batch.lastOffset < logStartOffset || batch.maxTimestamp <= largest) return;
      if (batch.recordsCount === 0) return;
      const isWithin = batch.baseOffset >= logStartOffset && !batch.isWrapper || !wholeBatch;
      const inBatch = isWithin ? batch.maxTimestamp : largestInBatch(batch, logStartOffset);
      if (inBatch > largest) largest = inBatch;
    },
  });
  return largest;
}

/**
 * Returns the largest timestamp in a batch, ignoring records below `startOffset`. Returns -1 if the records cannot be
 * read.
 */
function largestInBatch(batch: BatchView, startOffset: number): Long {
  let largest: Long = NO_TIMESTAMP;
  try {
    const cursor = new RecordCursor(batch);
    while (cursor.next()) {
      if (cursor.offset >= startOffset && cursor.timestamp > largest) largest = cursor.timestamp;
    }
  } catch {
    return NO_TIMESTAMP;
  }
  return largest;
}

/** Finds the first matching record in a segment. Skips the batches up to and including `searched`. */
function* findInSegment(
  log: PartitionLog,
  segment: Segment,
  timestampMs: Long,
  searched: { readonly baseOffset: number } | null = null,
): Steps<TimestampSearch> {
  const from = yield* positionBefore(log, segment, timestampMs);
  let found: TimestampSearch = null;
  // Set if the scan reaches a batch that is too large to search in one step. That batch is searched after the scan.
  let large: { readonly baseOffset: number } | null = null;
  yield* scanBatches(segment, {
    from,
    endOffset: log.endOf(segment),
    checkCrc: true,
    onFault: (
      fault,
    ) => (log.repair.noteCorruption(`a timestamp lookup found ${fault}`, segment.baseOffset), false),
    onBatch: (batch, _position, wholeBatch) => {
      if (batch.maxTimestamp < timestampMs || batch.lastOffset < log.logStartOffset) return true;
      if (searched !== null && batch.baseOffset <= searched.baseOffset) return true;
      const record = wholeBatch
        ? firstRecordAt(batch, { timestampMs, startOffset: log.logStartOffset })
        : "large";
      if (record === "large") large = { baseOffset: batch.baseOffset };
      else found = record;
      return found === null && large === null;
    },
  });
  if (large === null) return found;
  // The matching records of the large batch may all be below the log start offset.
  return (yield* waitFor(findInLargeBatch(log, large, timestampMs))) ??
    (yield* findInSegment(log, segment, timestampMs, large));
}

async function findInLargeBatch(
  log: PartitionLog,
  { baseOffset }: { readonly baseOffset: number },
  timestampMs: Long,
): Promise<TimestampSearch> {
  const from = Math.max(baseOffset, log.logStartOffset);
  const first = log.read(from, 0, { upTo: log.logEndOffset, minOneBatch: true });
  const read = first.kind === "cold" ? await first.load() : first;
  if (read.kind !== "records" || read === NO_RECORDS) return "storage-error";
  const bytes = new Uint8Array(read.records.byteLength);
  read.records.writeTo(bytes);
  return await recordInLargeBatch(
    new BatchView(bytes),
    { timestampMs, startOffset: log.logStartOffset },
    log.context,
  );
}

/** Finds the first record that matches `wanted` in `bytes`, which holds whole batches. */
export async function recordInBatches(
  bytes: Uint8Array,
  wanted: WantedRecord,
  loop: Loop,
): Promise<TimestampSearch> {
  for (const batch of batches(bytes)) {
    if (batch.maxTimestamp < wanted.timestampMs || batch.lastOffset < wanted.startOffset) continue;
    const record = firstRecordAt(batch, wanted);
    const found = record === "large" ? await recordInLargeBatch(batch, wanted, loop) : record;
    if (found !== null) return found;
  }
  return null;
}

/** Finds the first matching record in one large batch. Yields to the event loop during the search. */
async function recordInLargeBatch(
  batch: BatchView,
  wanted: WantedRecord,
  loop: Loop,
): Promise<TimestampSearch> {
  const work = { loop, what: SEARCH };
  try {
    const cursor = new RecordCursor(batch, { payload: await payloadOf(batch, work) });
    return await runSteps(recordSteps(batch, cursor, wanted), work);
  } catch {
    return "corrupt-message";
  }
}

/**
 * The conditions of a timestamp lookup: the record's timestamp must be at least `timestampMs`, and its offset at least
 * `startOffset`.
 */
export interface WantedRecord {
  readonly timestampMs: Long;
  readonly startOffset: number;
}

/** Finds the first matching record in a batch. Returns "large" if the search would take too long. */
function firstRecordAt(batch: BatchView, wanted: WantedRecord): TimestampSearch | "large" {
  try {
    return finish(recordSteps(batch, new RecordCursor(batch, { maxBytes: AT_ONCE_BYTES }), wanted));
  } catch (error) {
    // Decoding can fail despite a valid CRC, because the producer may have written invalid records.
    return isTooLarge(error) ? "large" : "corrupt-message";
  }
}

function* recordSteps(
  { partitionLeaderEpoch: leaderEpoch }: BatchView,
  cursor: RecordCursor,
  { timestampMs, startOffset }: WantedRecord,
): PlainSteps<TimestampSearch> {
  while (cursor.next()) {
    if (cursor.timestamp >= timestampMs && cursor.offset >= startOffset) {
      return { timestampMs: cursor.timestamp, offset: cursor.offset, leaderEpoch };
    }
    yield;
  }
  return null;
}
