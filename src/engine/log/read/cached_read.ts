/**
 * Locates the records of a read in a segment's file, using the index and a few batch headers. Works only if all this
 * data is in the page cache. Nothing here waits for the disk, and the records themselves are not read.
 */

import type { DiskFile } from "../../../common/platform/disk.ts";
import { BATCH_HEADER_BYTES, BatchView, checkFrame, headerBytes } from "../../../common/records/batch.ts";
import type { KnownEpochs } from "../files/leader_epoch_cache.ts";
import type { SegmentList } from "../segments/log_segments.ts";
import { FileRecords } from "./file_records.ts";
import { NO_RECORDS, type ReadOptions, type ReadRecords } from "./log_read.ts";
import type { OffsetIndex } from "../segments/offset_index.ts";

export interface CachedReadOptions extends ReadOptions {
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
export function readCached(
  log: {
    readonly segments: SegmentList;
    readonly truncations: number;
    readonly epochs: KnownEpochs;
    readonly mayHaveEmptyBatches: boolean;
  },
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
