/**
 * Reads records that are not in memory from the segment files, without blocking the event loop.
 *
 * A read that finds corruption marks the segment for repair. A wrong offset index is rebuilt, and a permanent disk
 * error takes the log offline. For consumers, empty batches are skipped.
 */

import { DiskError } from "../../../common/platform/disk.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import type { OffsetRange } from "../offset_range.ts";
import { firstPlaceholder } from "../corruption/placeholder.ts";
import { LOG_SUFFIX } from "../files/file_names.ts";
import {
  BorrowedBytes,
  CORRUPT,
  NO_RECORDS,
  OUT_OF_RANGE,
  type ReadOptions,
  type ReadRecords,
  type ReadRefused,
  STORAGE_ERROR,
} from "./log_read.ts";
import type { PartitionLog } from "../partition_log.ts";
import { isAboutRemoved, type Segment, type SegmentIndexes } from "../segments/segment.ts";
import {
  MISLED,
  MisplacedOffsets,
  readSegment,
  SegmentCorruption,
  type SegmentRead,
} from "./segment_read.ts";
import { STREAMED_FROM_BYTES } from "./file_records.ts";

/** Reads whole batches, starting with the batch that holds `fetchOffset`. If there are none, returns the reason. */
export async function loadRecords(
  log: PartitionLog,
  fetchOffset: number,
  maxBytes: number,
  options: ReadOptions,
): Promise<ReadRecords | ReadRefused> {
  const { truncations, integrity: { repairs } } = log;
  try {
    const bytes = await log.context.pool.reads.run(() => readFrom(log, fetchOffset, maxBytes, options));
    // Reads again if the log was truncated meanwhile, because the bytes may mix old and new records.
    if (truncations !== log.truncations) return await readAgain(log, fetchOffset, maxBytes, options);
    if (log.offline !== null || log.closed) return STORAGE_ERROR;
    if (bytes instanceof SegmentCorruption) {
      log.repair.noteCorruption(`at offset ${fetchOffset}: ${bytes.fault}`, bytes.offset ?? fetchOffset);
      return CORRUPT;
    }
    // Corruption was found or repaired while this read was running. The read may have skipped the corrupt records, so
    // it is repeated.
    if (
      repairs !== log.integrity.repairs ||
      (log.integrity.unreadableFrom(fetchOffset)?.from ?? Infinity) < options.upTo
    ) {
      return await readAgain(log, fetchOffset, maxBytes, options);
    }
    // Discards the result if the records were deleted during the read. The deletion also removed the information about
    // their aborted transactions.
    const isDeleted = fetchOffset < log.logStartOffset;
    if (bytes.length === 0) return isDeleted ? OUT_OF_RANGE : NO_RECORDS;
    const giveBack = () => log.context.pool.readBuffers.release(bytes);
    // A large batch is now verified and in the page cache, so its response need not hold the buffer.
    const isLarge = bytes.length > Math.max(maxBytes, STREAMED_FROM_BYTES);
    const cached = isLarge ? log.read(fetchOffset, maxBytes, options) : null;
    if (cached?.kind === "records") {
      giveBack();
      return cached;
    }
    if (!isDeleted) return { kind: "records", records: new BorrowedBytes(bytes, giveBack) };
    giveBack();
    return OUT_OF_RANGE;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    if (isAboutRemoved(error) && !log.closed) return await readAgain(log, fetchOffset, maxBytes, options);
    if (!log.closed && !error.isTransient) log.fail(error);
    return STORAGE_ERROR;
  }
}

/** Repeats a read after the log's segments have changed. */
async function readAgain(
  log: PartitionLog,
  fetchOffset: number,
  maxBytes: number,
  options: ReadOptions,
): Promise<ReadRecords | ReadRefused> {
  const again = log.read(fetchOffset, maxBytes, options);
  return again.kind === "cold" ? await again.load() : again;
}

const EMPTY = new Uint8Array(0);

/** A read that finds only empty batches is repeated at the next offset, at most this many times. */
const MAX_SKIPS = 64;

async function readFrom(
  log: PartitionLog,
  fetchOffset: number,
  maxBytes: number,
  options: ReadOptions,
): Promise<SegmentRead> {
  const found = await readNext(log, fetchOffset, maxBytes, options);
  if (options.skipEmptyBatches !== true) return found;
  const read = await skipEmpty(log, found, maxBytes, options);
  return read instanceof SegmentCorruption ? read : withoutEmptyRuns(read);
}

/** Reads on while a read has only empty batches. */
async function skipEmpty(
  log: PartitionLog,
  found: SegmentRead,
  maxBytes: number,
  options: ReadOptions,
): Promise<SegmentRead> {
  let last = found;
  for (let skips = 0; skips < MAX_SKIPS; skips++) {
    const next = last instanceof SegmentCorruption ? null : endOfEmpty(last);
    if (next === null) return last;
    const more = await readNext(log, next, maxBytes, options);
    // If no readable batch follows, returns the empty batches, so that the consumer can advance past their offsets.
    if (more instanceof SegmentCorruption || more.length === 0) return last;
    last = more;
  }
  return last;
}

/** Keeps only the last of several empty batches in a row, because kafka-go crashes on two. Changes `bytes`. */
function withoutEmptyRuns(bytes: Uint8Array): Uint8Array {
  const cursor = new BatchCursor(bytes);
  let end = 0;
  let emptyAt = -1;
  while (cursor.next()) {
    const { at, nextAt } = cursor;
    const isEmpty = !cursor.isMessage && cursor.recordsCount === 0;
    if (isEmpty && emptyAt >= 0) end = emptyAt;
    emptyAt = isEmpty ? end : -1;
    if (end < at) bytes.copyWithin(end, at, nextAt);
    end += nextAt - at;
  }
  return end === bytes.length ? bytes : bytes.subarray(0, end);
}

/**
 * If all batches in `bytes` are empty, returns the offset after the last one. Returns null if `bytes` has no batches,
 * or if any batch has records.
 */
function endOfEmpty(bytes: Uint8Array): number | null {
  const cursor = new BatchCursor(bytes);
  let end: number | null = null;
  while (cursor.next()) {
    if (cursor.recordsCount > 0) return null;
    end = cursor.nextOffset;
  }
  return end;
}

async function readNext(
  log: PartitionLog,
  fetchOffset: number,
  maxBytes: number,
  options: ReadOptions,
): Promise<SegmentRead> {
  const { segments } = log;
  let segment: Segment | undefined = segments.list[segments.indexOf(fetchOffset)];
  // Tries the following segments too. After compaction, a segment's batches may end before `fetchOffset`.
  while (segment !== undefined && segment.baseOffset < options.upTo) {
    const read = await readFromSegment(log, segment, { ...options, offset: fetchOffset, maxBytes });
    if (read instanceof MisplacedOffsets) {
      const range = { from: Math.max(fetchOffset, segment.baseOffset), to: read.to };
      const placeholder = readLost(log, range, { ...options, maxBytes });
      if (placeholder !== null) return placeholder;
    }
    if (read instanceof SegmentCorruption) return new SegmentCorruption(read.fault, segment.baseOffset);
    if (read !== null) return read;
    segment = segments.after(segment);
  }
  return EMPTY;
}

/**
 * Returns a placeholder (an empty batch that covers lost offsets) for batches with wrong offsets, or null if their loss
 * is not known yet. These batches stay in the file, and a replica that copies the log learns of a loss only from a
 * placeholder.
 */
function readLost(
  { integrity, epochs }: PartitionLog,
  { from, to }: OffsetRange,
  { upTo, maxBytes, minOneBatch }: ReadOptions & { readonly maxBytes: number },
): Uint8Array | null {
  const lostTo = integrity.givenUpTo(from);
  if (lostTo === from) return null;
  if (from >= upTo) return EMPTY;
  const { bytes } = firstPlaceholder({ from, to: Math.min(to, lostTo, upTo) }, epochs);
  return bytes.length <= maxBytes || minOneBatch ? bytes : EMPTY;
}

async function readFromSegment(
  log: PartitionLog,
  segment: Segment,
  options: ReadOptions & { readonly offset: number; readonly maxBytes: number },
): Promise<SegmentRead | null> {
  const { indexIntervalBytes } = log.config;
  const read = ({ offsets: index }: SegmentIndexes) =>
    readSegment(segment, { ...options, index }, {
      endOffset: log.endOf(segment),
      epochs: options.checkEpochs === true ? log.epochs : null,
      readsPastGaps: log.readsPastGaps,
    });
  const bytes = await read(await log.segments.ensureIndexes(segment, indexIntervalBytes));
  if (bytes instanceof SegmentCorruption && segment.deleted) {
    const path = segment.path(LOG_SUFFIX);
    throw new DiskError("not-found", path, `cannot read ${path}: it is being removed`);
  }
  if (bytes !== MISLED || !segment.sealed || segment.indexesBuilt) return bytes;
  // The index may be corrupt. Rebuild it once; if the read fails again, the batches are corrupt.
  return await read(await log.segments.rebuildIndexes(segment, indexIntervalBytes));
}
