/**
 * Locates the records of a read in a segment's file, using the index and a few batch headers. Works only if all this
 * data is in the page cache. Nothing here waits for the disk, and the records themselves are not read.
 */

import type { DiskFile } from "../../platform/disk.ts";
import { BATCH_HEADER_BYTES, BatchView, checkFrame, headerBytes } from "../../records/batch.ts";
import { FileRecords } from "./file_records.ts";
import { NO_RECORDS, type ReadOptions, type ReadRecords } from "./log_read.ts";
import type { OffsetIndex } from "../segments/offset_index.ts";
import type { PartitionLog } from "../partition_log.ts";

export interface CachedReadOptions extends ReadOptions {
  readonly offset: number;
  readonly maxBytes: number;
}

type IndexedRead = CachedReadOptions & { readonly index: OffsetIndex };

/**
 * The most batches to read after an index entry. An entry may be followed by many small batches or by one large batch.
 */
const MAX_STEPS = 64;

/** Reads batch headers from a file, one at a time. */
class HeaderReader extends BatchView {
  /** Where in the file the batch begins. */
  position = 0;
  readonly #file: DiskFile;
  readonly #end: number;
  /** The range that is known to be in the cache. */
  #cachedFrom = 0;
  #cachedTo = 0;

  constructor(file: DiskFile, end: number) {
    super(scratch);
    this.#file = file;
    this.#end = end;
  }

  /** Whether this range of the file, as far as it exists, is in the cache. */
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
 * Reads whole batches from the segment that holds an offset. Returns null if the cold read, which waits for the disk,
 * must take over. That happens if the data is not cached, the index is not in memory, there is damage, or all batches
 * are empty.
 */
export function readCached(
  log: PartitionLog,
  options: CachedReadOptions,
): ReadRecords | null {
  const { segments, truncations } = log;
  const segment = segments.list[segments.indexOf(options.offset)];
  const index = segment?.indexes?.offsets;
  if (segment === undefined || index === undefined) return null;
  const header = new HeaderReader(segment.file(), segment.sizeBytes);
  if (!findFirst(header, { ...options, index })) return null;
  if (options.skipEmptyBatches === true && header.recordsCount === 0) return null;
  const { position, sizeBytes } = header;
  const isLarge = sizeBytes > options.maxBytes;
  // This case is common: when a response is nearly full, each following partition is read with the little space that
  // remains.
  if (isLarge && !options.minOneBatch) return NO_RECORDS;
  if (!header.isCached(position, isLarge ? sizeBytes : options.maxBytes)) return null;
  const { to, endOffset } = isLarge ? endOf(header) : findEnd(header, { ...options, index });
  // Bytes from the disk must have their checksums verified once. The cold read does that.
  if (!segment.isSound(position, to)) return null;
  const isIntact = () => log.truncations === truncations;
  const records = new FileRecords({ segment, position, byteLength: to - position, endOffset, isIntact });
  return { kind: "records", records };
}

/**
 * Moves to the batch that holds the offset, which is shortly after the index entry. Returns false if no such batch is
 * readable.
 */
function findFirst(header: HeaderReader, { index, offset, upTo, maxBytes }: IndexedRead): boolean {
  const entry = index.floor(offset);
  const position = index.positionFor(offset);
  // Checks the whole range with one system call, instead of one call for each header and one for the records.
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

/** The end of the last batch below `upTo` that fits into `maxBytes`, counted from the current batch. */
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
    // If the index entry is wrong, the scan starts from the first batch instead and reports the error.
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
