/**
 * Keeps the most recently appended bytes in memory, so that a fetch at the end of a log needs no file read.
 *
 * The bytes are stored in chunks, and all logs share one memory budget. When the budget is used up, the oldest chunks
 * of any log are evicted, and a new chunk reuses an evicted buffer of the same size. Reusing buffers avoids garbage
 * collection.
 */

import { getInt64 } from "../../../common/core/bytes/byte_reader.ts";
import { type ByteWriter, MAX_LOOP_BYTES } from "../../../common/core/bytes/byte_writer.ts";
import { type HeldFile, recordsCutOff } from "../../../common/platform/network/held_bytes.ts";
import { BASE_OFFSET_AT } from "../../../common/records/batch.ts";
import { fileToSend, holdRange, SENT_FROM_BYTES, STREAMED_FROM_BYTES } from "./file_records.ts";
import type { ReadOptions, RecordsSource } from "./log_read.ts";
import type { Segment } from "../segments/segment.ts";

const SMALLEST_CHUNK_BYTES = 4 * 1024;
const LARGEST_CHUNK_BYTES = 1024 * 1024;
/**
 * Caching stops for a log after this many bytes were appended without any read near the log end. Caching resumes with
 * the next such read.
 */
const UNREAD_BYTES = 16 * 1024 * 1024;
/**
 * The cache limit for a log in which no client has read the newest records yet. The limit is small, so that thousands
 * of unread logs do not evict the data of logs that have readers.
 */
const NEVER_READ_BYTES = 4 * 1024;
/** An append of this size is left in the page cache, because locating it there costs less than a copy. */
export const UNCOPIED_BYTES = 96 * 1024;
/** An append that exceeds the largest chunk size gets its own chunk, whose size is a multiple of this value. */
const LARGE_CHUNK_STEP_BYTES = 256 * 1024;

/** Recently appended batches of one segment, contiguous in its file. */
export interface TailChunk {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /**
   * The reusable buffer that holds this chunk. Each reuse changes the buffer's generation number. Before a response is
   * sent, that number shows whether the chunk has been overwritten.
   */
  readonly slot: ChunkSlot;
  readonly generation: number;
  readonly owner: LogTail;
  readonly segment: Segment;
  /** Where in the segment's file the chunk begins. */
  readonly position: number;
  readonly baseOffset: number;
  /** How many bytes are filled. */
  length: number;
  /** The offset after the last batch. */
  nextOffset: number;
  /** One pair for each batch: its position in the chunk, and its last offset relative to {@link baseOffset}. */
  batches: Int32Array;
  batchCount: number;
}

/** A buffer that is reused for one chunk after another. */
interface ChunkSlot {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly view: DataView;
  generation: number;
}

/** The memory budget and eviction order of the tail cache, shared by all logs. */
export class TailCache {
  readonly budgetBytes: number;
  #usedBytes = 0;
  /** All chunks in the order of their creation. */
  readonly #chunks = new Set<TailChunk>();

  constructor(budgetBytes: number) {
    this.budgetBytes = budgetBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  /**
   * Allocates a buffer of `bytes`. Evicts the oldest chunks if the budget is used up. Returns null if `bytes` exceeds
   * the whole budget.
   */
  allocate(bytes: number): ChunkSlot | null {
    if (bytes > this.budgetBytes) return null;
    while (this.#usedBytes + bytes > this.budgetBytes) {
      const oldest: TailChunk = this.#chunks.values().next().value!;
      oldest.owner.dropThrough(oldest);
      if (oldest.bytes.length === bytes && this.#usedBytes + bytes <= this.budgetBytes) {
        this.#usedBytes += bytes;
        oldest.slot.generation++;
        return oldest.slot;
      }
    }
    this.#usedBytes += bytes;
    const buffer = new ArrayBuffer(bytes);
    return { bytes: new Uint8Array(buffer), view: new DataView(buffer), generation: 0 };
  }

  add(chunk: TailChunk): void {
    this.#chunks.add(chunk);
  }

  remove(chunk: TailChunk): void {
    if (this.#chunks.delete(chunk)) this.#usedBytes -= chunk.bytes.length;
  }
}

/**
 * A range of cached batches, in one chunk or in several consecutive chunks.
 *
 * The batches are sent from the cache, even if the log has been truncated or deleted in the meantime. If the cache has
 * evicted them, they are read from the segment file. That read fails after a truncation or deletion.
 */
export class TailSlice implements RecordsSource {
  readonly byteLength: number;
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly #chunk: TailChunk;
  readonly #from: number;
  readonly #length: number;
  readonly #rest: TailSlice | null;
  readonly #truncations: number;

  constructor(chunk: TailChunk, from: number, to: number, rest: TailSlice | null) {
    this.#chunk = chunk;
    this.#from = from;
    this.#length = to - from;
    this.#rest = rest;
    this.baseOffset = from < to ? getInt64(chunk.slot.view, from + BASE_OFFSET_AT) : -1;
    this.endOffset = rest === null ? endOffsetAt(chunk, to) : rest.endOffset;
    this.#truncations = chunk.owner.truncations();
    this.byteLength = this.#length + (rest === null ? 0 : rest.byteLength);
  }

  appendTo(writer: ByteWriter): boolean {
    const { slot, generation } = this.#chunk;
    if (this.byteLength > MAX_LOOP_BYTES || this.#rest !== null || slot.generation !== generation) {
      return false;
    }
    writer.writeRange(slot.view, this.#from, this.#from + this.#length);
    return true;
  }

  /**
   * Returns the same bytes as a file range if it is large and in the page cache. A smaller range suffices for a zero-copy
   * send (`mayBeFile`). Returns null if the caller must use {@link writeTo}.
   */
  hold(mayBeFile: boolean): HeldFile | null {
    const { byteLength } = this;
    const { segment, position } = this.#chunk;
    const minBytes = mayBeFile ? SENT_FROM_BYTES : STREAMED_FROM_BYTES;
    if (byteLength < minBytes || segment.deleted || !this.#chunk.owner.holds(this.#chunk)) return null;
    const from = position + this.#from;
    if (
      !segment.trusted.covers(from, from + byteLength) || segment.file().isCached?.(from, byteLength) !== true
    ) {
      return null;
    }
    return holdRange({ segment, position: from, byteLength, isIntact: this.#chunk.owner.watch() });
  }

  /**
   * Copies the records into `target`. Throws NetworkError if they were removed meanwhile; the client must then retry.
   */
  writeTo(target: Uint8Array): void {
    const { slot, generation, bytes, segment, position, owner } = this.#chunk;
    if (slot.generation === generation) {
      target.set(bytes.subarray(this.#from, this.#from + this.#length));
    } else {
      if (owner.truncations() !== this.#truncations) throw recordsCutOff();
      const part = target.subarray(0, this.#length);
      // The read may return fewer bytes, because the file of a removed segment is shrunk gradually before it is
      // deleted.
      if (fileToSend(segment).readNow(part, position + this.#from) < this.#length) throw recordsCutOff();
    }
    this.#rest?.writeTo(target.subarray(this.#length));
  }
}

/**
 * The view of a log's tail cache for code outside the log. It allows reading and clearing. Clearing is harmless,
 * because it only makes reads slower.
 */
export type RecentRecords = Pick<LogTail, "firstOffset" | "slice" | "onReader" | "clear">;

/** The tail cache of one log: consecutive chunks that reach up to the log end offset. */
export class LogTail {
  readonly #cache: TailCache;
  #chunks: TailChunk[] = [];
  #nextChunkBytes = SMALLEST_CHUNK_BYTES;
  #current: TailChunk | null = null;
  /** How many more appended bytes may be cached. Each read near the log end resets this allowance. */
  #allowedBytes = NEVER_READ_BYTES;
  /** The last result of {@link slice}. The followers and the waiting consumers all read the same new batches. */
  #lastSlice: TailSlice | null = null;

  /** Returns how often the log has been truncated. */
  readonly truncations: () => number;

  constructor(cache: TailCache, truncations: () => number = () => 0) {
    this.#cache = cache;
    this.truncations = truncations;
  }

  /** Whether the chunk is still in this log's cache. If it is, the segment file also still has the chunk's records. */
  holds(chunk: TailChunk): boolean {
    return this.#chunks.includes(chunk);
  }

  /**
   * Returns a function that checks for truncations. The function returns true if the log has not been truncated since
   * `watch` was called.
   */
  watch(): () => boolean {
    const truncations = this.truncations();
    return () => this.truncations() === truncations;
  }

  /** The first offset that the cache can serve; Infinity if the cache is empty. */
  get firstOffset(): number {
    return this.#chunks.length === 0 ? Infinity : this.#chunks[0]!.baseOffset;
  }

  /** Called when a client reads at or near the end of the log. Allows the next appends to be cached. */
  onReader(): void {
    this.#allowedBytes = UNREAD_BYTES;
  }

  /**
   * Caches batches that were written to `segment` at `position`. Afterwards, call {@link noteBatch} for each batch.
   *
   * If the batches are too large or the log has no readers, empties the cache and returns false.
   */
  append(bytes: Uint8Array, segment: Segment, at: { position: number; baseOffset: number }): boolean {
    if (bytes.length > this.#allowedBytes) {
      this.#allowedBytes = 0;
      if (this.#chunks.length > 0) this.clear();
      return false;
    }
    this.#allowedBytes -= bytes.length;
    if (bytes.length >= UNCOPIED_BYTES && segment.file().isCached?.(at.position, bytes.length) === true) {
      if (this.#chunks.length > 0) this.clear();
      return false;
    }
    let chunk = this.#current;
    const fits = chunk !== null && chunk.segment === segment &&
      chunk.length + bytes.length <= chunk.bytes.length;
    if (!fits) chunk = this.#begin(bytes.length, segment, at);
    if (chunk === null) {
      this.clear();
      return false;
    }
    chunk.bytes.set(bytes, chunk.length);
    chunk.length += bytes.length;
    return true;
  }

  #begin(
    neededBytes: number,
    segment: Segment,
    { position, baseOffset }: { position: number; baseOffset: number },
  ): TailChunk | null {
    const size = Math.max(sizeClass(neededBytes), this.#nextChunkBytes);
    if (this.#nextChunkBytes < LARGEST_CHUNK_BYTES) this.#nextChunkBytes *= 2;
    const slot = this.#cache.allocate(size) ?? this.#cache.allocate(neededBytes);
    if (slot === null) return null;
    const chunk: TailChunk = {
      bytes: slot.bytes,
      slot,
      generation: slot.generation,
      owner: this,
      segment,
      position,
      baseOffset,
      length: 0,
      nextOffset: baseOffset,
      batches: new Int32Array(16),
      batchCount: 0,
    };
    this.#cache.add(chunk);
    this.#chunks.push(chunk);
    this.#current = chunk;
    return chunk;
  }

  /** Registers one batch of the last append with the cache. `position` is the batch's position in the segment file. */
  noteBatch(position: number, lastOffset: number): void {
    const chunk = this.#current!;
    const at = chunk.batchCount * 2;
    if (at === chunk.batches.length) {
      const grown = new Int32Array(at * 2);
      grown.set(chunk.batches);
      chunk.batches = grown;
    }
    chunk.batches[at] = position - chunk.position;
    chunk.batches[at + 1] = lastOffset - chunk.baseOffset;
    chunk.batchCount++;
    chunk.nextOffset = lastOffset + 1;
  }

  /**
   * Returns whole batches of one segment, starting with the batch that holds `offset`. Returns null if there are none.
   * `offset` must be in the cache.
   *
   * The batches end below the offset `upTo` and fit into `maxBytes`. With `minOneBatch`, the first batch is returned
   * even if it is larger.
   */
  slice(offset: number, maxBytes: number, options: ReadOptions): TailSlice | null {
    const last = this.#lastSlice;
    const isSame = last?.baseOffset === offset && last.endOffset === options.upTo &&
      last.byteLength <= maxBytes;
    return isSame ? last : this.#lastSlice = this.#findSlice(offset, maxBytes, options);
  }

  #findSlice(offset: number, maxBytes: number, { upTo, minOneBatch }: ReadOptions): TailSlice | null {
    let index = this.#chunkOf(offset);
    const first = this.#chunks[index]!;
    const from = batchStart(first, offset);
    let to = batchesEnd(first, from, maxBytes, upTo);
    if (to === from) {
      if (!minOneBatch) return null;
      to = oneBatchEnd(first, from, upTo);
      return to === from ? null : new TailSlice(first, from, to, null);
    }
    if (index === this.#chunks.length - 1) return new TailSlice(first, from, to, null);
    // Most slices fit in one chunk. For a longer slice, this loop visits the following chunks, and collects the
    // position at which the slice ends in each of them.
    const parts: number[] = [];
    let left = maxBytes - (to - from);
    let last = first;
    let end = to;
    while (end === last.length && index + 1 < this.#chunks.length) {
      const next = this.#chunks[index + 1]!;
      if (next.segment !== first.segment) break;
      end = batchesEnd(next, 0, left, upTo);
      if (end === 0) break;
      left -= end;
      parts.push(end);
      last = next;
      index++;
    }
    let rest: TailSlice | null = null;
    for (let part = parts.length - 1; part >= 0; part--, index--) {
      rest = new TailSlice(this.#chunks[index]!, 0, parts[part]!, rest);
    }
    return new TailSlice(first, from, to, rest);
  }

  /** Returns the index of the first chunk that ends after `offset`. */
  #chunkOf(offset: number): number {
    let index = this.#chunks.length - 1;
    while (index > 0 && this.#chunks[index - 1]!.nextOffset > offset) index--;
    return index;
  }

  /** Evicts the chunks of `segments` after these segments were removed from the log. Also evicts all older chunks. */
  dropSegments(segments: readonly Segment[]): void {
    const last = this.#chunks.findLast((chunk) => segments.includes(chunk.segment));
    if (last !== undefined) this.dropThrough(last);
  }

  /** Drops a chunk and all earlier chunks. */
  dropThrough(chunk: TailChunk): void {
    const count = this.#chunks.indexOf(chunk) + 1;
    for (const dropped of this.#chunks.splice(0, count)) this.#cache.remove(dropped);
    if (this.#chunks.length === 0) this.#current = null;
    this.#lastSlice = null;
  }

  clear(): void {
    for (const chunk of this.#chunks) this.#cache.remove(chunk);
    this.#chunks = [];
    this.#current = this.#lastSlice = null;
    this.#nextChunkBytes = SMALLEST_CHUNK_BYTES;
  }
}

/** Rounds `bytes` up to one of a few sizes, so that buffers can be reused. */
function sizeClass(bytes: number): number {
  if (bytes > LARGEST_CHUNK_BYTES) return Math.ceil(bytes / LARGE_CHUNK_STEP_BYTES) * LARGE_CHUNK_STEP_BYTES;
  return 2 ** Math.ceil(Math.log2(Math.max(bytes, SMALLEST_CHUNK_BYTES)));
}

/** The positions of the two values within a pair of {@link TailChunk.batches}. */
const START = 0;
const LAST_OFFSET = 1;

/**
 * A binary search over a chunk's batches, inlined for speed. `number` selects the value to compare: `START` (the
 * batch's position) or `LAST_OFFSET`. Returns the index of the first batch whose value is at least `least`, or
 * `batchCount` if there is none.
 */
function findBatch({ batches, batchCount }: TailChunk, number: 0 | 1, least: number): number {
  let low = 0;
  let high = batchCount;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (batches[middle * 2 + number]! < least) low = middle + 1;
    else high = middle;
  }
  return low;
}

/**
 * Returns the position in the chunk of the batch with index `batch`. For the index after the last batch, returns the
 * chunk's length.
 */
function startOf(chunk: TailChunk, batch: number): number {
  return batch === chunk.batchCount ? chunk.length : chunk.batches[batch * 2]!;
}

/** The start of the batch that holds `offset`. */
function batchStart(chunk: TailChunk, offset: number): number {
  return startOf(chunk, findBatch(chunk, LAST_OFFSET, offset - chunk.baseOffset));
}

/**
 * Returns the position where a read from `from` ends. The read includes only whole batches that are below the offset
 * `upTo` and fit into `maxBytes`.
 */
function batchesEnd(chunk: TailChunk, from: number, maxBytes: number, upTo: number): number {
  const end = upTo >= chunk.nextOffset ? chunk.length : batchStart(chunk, upTo);
  if (end - from <= maxBytes) return Math.max(from, end);
  // The read ends just before the first batch that does not fit into `maxBytes`. That batch is the last one that begins
  // at or before the byte limit.
  const last = findBatch(chunk, START, from + maxBytes + 1) - 1;
  return Math.max(from, chunk.batches[last * 2]!);
}

/** The offset after the batch that ends at `end` in the chunk. */
function endOffsetAt(chunk: TailChunk, end: number): number {
  if (end === chunk.length && chunk.batchCount > 0) return chunk.nextOffset;
  const next = findBatch(chunk, START, end);
  return next === 0 ? -1 : chunk.baseOffset + chunk.batches[next * 2 - 1]! + 1;
}

/**
 * Returns the end position of the batch at `from`. Returns `from` if that batch is not entirely below the offset
 * `upTo`.
 */
function oneBatchEnd(chunk: TailChunk, from: number, upTo: number): number {
  const limit = upTo >= chunk.nextOffset ? chunk.length : batchStart(chunk, upTo);
  return from >= limit ? from : startOf(chunk, findBatch(chunk, START, from + 1));
}
