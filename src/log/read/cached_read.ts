/**
 * Locates the records of a read in a segment's file, using the index and a few batch headers, when all of them are in
 * the page cache. Then nothing here waits for the disk, and the records themselves need not be read.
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

/** How many batches after an index entry are read: there may be many small ones, or a large one. */
const MAX_STEPS = 64;

/** The header of a batch in a file, one at a time. */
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

  /** Reads the header at `position`; false when no whole batch is there, or the header not in the cache. */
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
 * Whole batches from the segment that holds an offset. Null when the cold read, which waits for the disk, must handle
 * the case: nothing in the cache, no index in memory, damage, or only empty batches.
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
  // The remaining space of a nearly full response is offered to each following partition.
  if (isLarge && !options.minOneBatch) return NO_RECORDS;
  if (!header.isCached(position, isLarge ? sizeBytes : options.maxBytes)) return null;
  const { to, endOffset } = isLarge ? endOf(header) : findEnd(header, { ...options, index });
  // Bytes from the disk are checked against their checksums once, by the cold read.
  if (!segment.isSound(position, to)) return null;
  const isIntact = () => log.truncations === truncations;
  const records = new FileRecords({ segment, position, byteLength: to - position, endOffset, isIntact });
  return { kind: "records", records };
}

/** Moves to the batch that holds the offset, shortly after the index entry; false when no such batch is readable. */
function findFirst(header: HeaderReader, { index, offset, upTo, maxBytes }: IndexedRead): boolean {
  const entry = index.floor(offset);
  const position = index.positionFor(offset);
  // One system call, instead of one for each header and one for the records.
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
  // The last entry within the range saves the walk up to its batch.
  let entry = Math.min(index.floorPosition(limit - BATCH_HEADER_BYTES), index.floor(upTo - 1));
  let tooLongAt = -1;
  for (; entry >= 0 && index.positionAt(entry) >= first.to; entry--) {
    // The scan from the first batch reports the error.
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
