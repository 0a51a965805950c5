/** Reads records from the fastest source: the cache of the log's tail, the page cache, or the disk. */

import { DiskError, type DiskFile } from "../../../common/platform/disk.ts";
import {
  BATCH_HEADER_BYTES,
  BatchCursor,
  BatchView,
  checkFrame,
  headerBytes,
} from "../../../common/records/batch.ts";
import { firstPlaceholder } from "../corruption/placeholder.ts";
import { LOG_SUFFIX } from "../files/file_names.ts";
import type { OffsetRange } from "../offset_range.ts";
import type { PartitionLog } from "../partition_log.ts";
import type { OffsetIndex } from "../segments/offset_index.ts";
import { isAboutRemoved, type Segment, type SegmentIndexes } from "../segments/segment.ts";
import { FileRecords, STREAMED_FROM_BYTES } from "./file_records.ts";
import {
  BorrowedBytes,
  CORRUPT,
  type LogRead,
  NO_RECORDS,
  OUT_OF_RANGE,
  type ReadOptions,
  type ReadRecords,
  type ReadRefused,
  STORAGE_ERROR,
} from "./log_read.ts";
import {
  MISLED,
  MisplacedOffsets,
  readSegment,
  SegmentCorruption,
  type SegmentRead,
} from "./segment_read.ts";

/**
 * Appended records are cached in memory if a reader is within this many bytes of the log end, because that reader will
 * soon fetch them.
 */
const NEAR_END_BYTES = 8 * 1024 * 1024;

export function readLog(
  log: PartitionLog,
  fetchOffset: number,
  maxBytes: number,
  options: ReadOptions,
): LogRead {
  const { tail, logEndOffset } = log;
  if (log.offline !== null) return STORAGE_ERROR;
  if (fetchOffset < log.logStartOffset || fetchOffset > logEndOffset) return OUT_OF_RANGE;
  const corruptFrom = log.integrity.unreadableFrom(fetchOffset)?.from ?? Infinity;
  if (corruptFrom <= fetchOffset) return CORRUPT;
  const upTo = Math.min(options.upTo, logEndOffset, corruptFrom);
  if (isNearEnd(log, fetchOffset)) tail.onReader();
  if (fetchOffset >= upTo) return NO_RECORDS;
  const { minOneBatch } = options;
  // Returns at once if the response has no space left. A fetch calls this function for all its partitions, even after
  // its response is full.
  if (maxBytes <= 0 && !minOneBatch) return NO_RECORDS;
  if (fetchOffset >= tail.firstOffset) {
    const records = tail.slice(fetchOffset, maxBytes, { upTo, minOneBatch });
    return records === null ? NO_RECORDS : { kind: "records", records };
  }
  return readFile(log, fetchOffset, maxBytes, { ...options, upTo });
}

function readFile(log: PartitionLog, offset: number, maxBytes: number, options: ReadOptions): LogRead {
  return tryCached(log, { offset, maxBytes, ...options }) ??
    { kind: "cold", load: () => loadRecords(log, offset, maxBytes, options) };
}

/**
 * Reads records from the page cache. Returns null if they are not cached or the read fails. The caller must then read
 * them from the disk asynchronously.
 */
function tryCached(log: PartitionLog, options: CachedReadOptions): LogRead | null {
  // Lost offsets may have no placeholder in the file, and only a read from the disk makes one.
  if (log.isBusy || log.integrity.givenUpTo(options.offset) > options.offset) return null;
  try {
    return readCached(log, options);
  } catch (error) {
    if (error instanceof DiskError) return null;
    throw error;
  }
}

/** Returns whether `offset` is within about {@link NEAR_END_BYTES} of the log end. */
function isNearEnd({ active, logEndOffset }: PartitionLog, offset: number): boolean {
  if (offset === logEndOffset) return true;
  const part = (logEndOffset - offset) / (logEndOffset - active.baseOffset);
  return part <= 1 && part * active.sizeBytes <= NEAR_END_BYTES;
}

// Locates the records of a read in a segment's file, using the index and a few batch headers. Works only if all this
// data is in the page cache. Nothing here waits for the disk, and the records themselves are not read.

interface CachedReadOptions extends ReadOptions {
  readonly offset: number;
  readonly maxBytes: number;
}

type IndexedRead = CachedReadOptions & { readonly index: OffsetIndex };

/** The maximum number of batch headers to scan after an index entry. Many small batches can lie between two entries. */
const MAX_STEPS = 64;

/** Reads batch headers from a file, one at a time. */
class HeaderReader extends BatchView {
  /** Where in the file the batch begins. */
  position = 0;
  readonly #file: DiskFile;
  readonly #end: number;
  /** The bytes from `#cachedFrom` to `#cachedTo` of the file are known to be in the page cache. */
  #cachedFrom = 0;
  #cachedTo = 0;

  constructor(file: DiskFile, end: number) {
    super(scratch);
    this.#file = file;
    this.#end = end;
  }

  /** Returns true if this range of the file is in the page cache. Any part beyond the end of the file is ignored. */
  isCached(position: number, length: number): boolean {
    const to = Math.min(position + length, this.#end);
    const isApart = position < this.#cachedFrom || position > this.#cachedTo;
    const from = isApart ? position : this.#cachedTo;
    if (!isApart && to <= from) return true;
    if (this.#file.isCached?.(from, to - from) !== true) return false;
    if (isApart) this.#cachedFrom = position;
    this.#cachedTo = to;
    return true;
  }

  /**
   * Reads the header at `position`. Returns false if no whole batch is there, or if the header is not in the page
   * cache.
   */
  moveTo(position: number): boolean {
    if (position >= this.#end || !this.isCached(position, BATCH_HEADER_BYTES)) return false;
    if (this.#file.readNow(this.bytes, position) < headerBytes(this.#end - position)) return false;
    this.position = position;
    return checkFrame(this.bytes, 0, this.#end - position) === null;
  }

  get nextPosition(): number {
    return this.position + this.sizeBytes;
  }
}

const scratch = new Uint8Array(BATCH_HEADER_BYTES);

/**
 * Returns the file range of whole batches in the page cache, starting at the requested offset.
 *
 * Returns null if the caller must use a normal disk read instead:
 * - The data or the index is not in memory.
 * - The data is corrupt, or this process has not recently written or verified it.
 * - Empty batches must be skipped.
 */
function readCached(
  log: Pick<PartitionLog, "segments" | "truncations" | "epochs" | "mayHaveEmptyBatches">,
  options: CachedReadOptions,
): ReadRecords | null {
  const { segments, truncations } = log;
  const segment = segments.list[segments.indexOf(options.offset)];
  const index = segment?.indexes?.offsets;
  if (segment === undefined || index === undefined) return null;
  const header = new HeaderReader(segment.file(), segment.sizeBytes);
  if (!findFirst(header, { ...options, index })) return null;
  if (options.skipEmptyBatches === true && header.recordsCount === 0) return null;
  const { position, sizeBytes, baseOffset } = header;
  const isLarge = sizeBytes > options.maxBytes;
  // Returns no records if the first batch does not fit. This is common: when a fetch response is nearly full, each
  // further partition gets only the little space that remains.
  if (isLarge && !options.minOneBatch) return NO_RECORDS;
  if (!header.isCached(position, isLarge ? sizeBytes : options.maxBytes)) return null;
  // Stops before the next leader epoch. Compaction keeps an epoch's first batch even if it is empty, and only the
  // asynchronous read can drop consecutive empty batches, which crash some consumers.
  const nextEpoch = options.skipEmptyBatches === true && log.mayHaveEmptyBatches
    ? log.epochs.entries.find(({ startOffset }) => startOffset > header.lastOffset)
    : undefined;
  const upTo = Math.min(options.upTo, nextEpoch?.startOffset ?? Infinity);
  const { to, endOffset } = isLarge ? endOf(header) : findEnd(header, { ...options, upTo, index });
  // Returns null if the checksums of this range are not verified yet. The caller then reads from the disk, and that
  // read verifies them.
  if (!segment.trusted.covers(position, to)) return null;
  const isIntact = () => log.truncations === truncations;
  const records = new FileRecords({
    segment,
    position,
    byteLength: to - position,
    baseOffset,
    endOffset,
    isIntact,
  });
  return { kind: "records", records };
}

/**
 * Moves `header` to the batch that contains `offset`, scanning forward from the nearest index entry. Returns false if
 * that batch cannot be read from the page cache.
 */
function findFirst(header: HeaderReader, { index, offset, upTo, maxBytes }: IndexedRead): boolean {
  const entry = index.floor(offset);
  const position = index.positionFor(offset);
  // Checks the page cache for the whole range in advance. That takes one system call, instead of one for each header
  // and one for the records.
  header.isCached(position, maxBytes);
  if (!header.moveTo(position)) return false;
  if (entry >= 0 && header.lastOffset !== index.offsetAt(entry)) return false;
  for (let steps = 0; header.lastOffset < offset; steps++) {
    const { lastOffset } = header;
    if (steps === MAX_STEPS || !header.moveTo(header.nextPosition)) return false;
    if (header.baseOffset <= lastOffset) return false;
  }
  return header.lastOffset < upTo;
}

const endOf = ({ nextPosition: to, nextOffset: endOffset }: HeaderReader) => ({ to, endOffset });

/**
 * Finds the end position of a read that starts at the current batch. The read ends after the last batch that is below
 * `upTo` and fits into `maxBytes`.
 */
function findEnd(
  header: HeaderReader,
  { index, maxBytes, upTo }: IndexedRead,
): { readonly to: number; readonly endOffset: number } {
  const limit = header.position + maxBytes;
  const first = endOf(header);
  let end = first;
  // Jumps to the last index entry within the range, to avoid scanning the batches before it.
  let entry = Math.min(index.floorPosition(limit - BATCH_HEADER_BYTES), index.floor(upTo - 1));
  let tooLongAt = -1;
  for (; entry >= 0 && index.positionAt(entry) >= first.to; entry--) {
    // If the index entry is wrong, ignores the index and scans from the first batch of the read.
    if (!header.moveTo(index.positionAt(entry)) || header.lastOffset !== index.offsetAt(entry)) break;
    if (header.nextPosition > limit) {
      tooLongAt = header.position;
      continue;
    }
    end = endOf(header);
    break;
  }
  while (
    end.to !== tooLongAt && header.moveTo(end.to) && header.nextPosition <= limit && header.lastOffset < upTo
  ) {
    if (header.baseOffset < end.endOffset) break;
    end = endOf(header);
  }
  return end;
}

// Reads records that are not in memory from the segment files, without blocking the event loop.
//
// A read that finds corruption marks the segment for repair. A wrong offset index is rebuilt, and a permanent disk
// error takes the log offline. For consumers, empty batches are skipped.

/** Reads whole batches, starting with the batch that holds `fetchOffset`. If there are none, returns the reason. */
async function loadRecords(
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
    readSegment(
      segment,
      { ...options, index },
      {
        endOffset: log.endOf(segment),
        epochs: options.checkEpochs === true ? log.epochs : null,
        readsPastGaps: log.readsPastGaps,
      },
    );
  const bytes = await read(await log.segments.ensureIndexes(segment, indexIntervalBytes));
  if (bytes instanceof SegmentCorruption && segment.deleted) {
    const path = segment.path(LOG_SUFFIX);
    throw new DiskError("not-found", path, `cannot read ${path}: it is being removed`);
  }
  if (bytes !== MISLED || !segment.sealed || segment.indexesBuilt) return bytes;
  // The index may be corrupt. Rebuild it once; if the read fails again, the batches are corrupt.
  return await read(await log.segments.rebuildIndexes(segment, indexIntervalBytes));
}
