/** Reads the manifests and the indexes of a partition's stored segments, and caches the most recent ones. */

import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { OffsetIndex } from "../../log/segments/offset_index.ts";
import { TimeIndex } from "../../log/segments/time_index.ts";
import { TxnIndex } from "../../log/segments/txn_index.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";
import { INDEXES, MANIFEST, segmentKey, type TieredPartition } from "../catalogue/object_keys.ts";
import { CorruptObjectError, type ObjectStore, StoreError } from "../store/object_store.ts";
import type { SegmentPart } from "../catalogue/partition_objects.ts";
import {
  decodeManifest,
  type IndexPart,
  type IndexRanges,
  type SegmentEntry,
} from "../catalogue/segment_manifest.ts";

/** How many segments' manifests and transaction indexes are cached. */
const KNOWN_SEGMENTS = 16;

/** An object of a segment is missing or corrupt. */
export interface SegmentFault {
  /** The segment's key, without a suffix. */
  readonly key: string;
  readonly part: SegmentPart;
  readonly error: StoreError;
}

export interface StoredIndexesParts {
  readonly store: ObjectStore;
  readonly partition: TieredPartition;
  /** Called when an object is missing or corrupt. The read may still succeed, for example without the index. */
  readonly onFault?: (fault: SegmentFault) => void;
}

export class StoredIndexes {
  readonly #parts: StoredIndexesParts;
  /** Caches the most recently used offset index, because a reader usually continues in the same segment. */
  #offsets: { readonly id: string; readonly offsets: OffsetIndex } | null = null;
  readonly #ranges = new BoundedMap<string, IndexRanges>(KNOWN_SEGMENTS);
  readonly #aborted = new BoundedMap<string, TxnIndex>(KNOWN_SEGMENTS);

  constructor(parts: StoredIndexesParts) {
    this.#parts = parts;
  }

  /** Clears the cache, because the objects may have been rebuilt. */
  clear(): void {
    this.#offsets = null;
    this.#ranges.clear();
    this.#aborted.clear();
  }

  /** The position of a batch at or before `offset`. Throws StoreError. */
  async positionOf(segment: SegmentEntry, offset: number): Promise<number> {
    if (offset <= segment.baseOffset) return 0;
    if (this.#offsets?.id !== segment.id) {
      const decode = (bytes: Uint8Array) => OffsetIndex.decode(segment.baseOffset, bytes, segment.sizeBytes);
      const offsets = await this.#read(segment, "offset", decode).catch(withoutIndex);
      if (offsets === null) return 0;
      this.#offsets = { id: segment.id, offsets };
    }
    return this.#offsets.offsets.positionFor(offset);
  }

  /**
   * Returns an offset in the segment at which a search for `timestampMs` can start. All records of the segment before
   * that offset are older than `timestampMs`. Throws StoreError.
   */
  async offsetBefore(segment: SegmentEntry, timestampMs: Long): Promise<number> {
    const decode = (bytes: Uint8Array) => TimeIndex.decode(segment.baseOffset, bytes);
    if (await this.rangesOf(segment).catch(withoutIndex) === null) return segment.baseOffset;
    // The read that follows needs the offset index, so both indexes are requested at once.
    const [index] = await Promise.all([
      this.#read(segment, "timestamp", decode).catch(withoutIndex),
      this.positionOf(segment, segment.endOffset),
    ]);
    return index?.offsetBefore(timestampMs) ?? segment.baseOffset;
  }

  /** Returns the index of aborted transactions of a segment. Throws StoreError. */
  async aborted(segment: SegmentEntry): Promise<TxnIndex> {
    return this.#aborted.get(segment.id) ??
      remember(this.#aborted, segment.id, await this.#read(segment, "transaction", TxnIndex.decode));
  }

  /**
   * Returns the byte ranges of a segment's indexes from its manifest. Reading the manifest also tells the object store
   * how to decompress and decrypt the segment. Throws StoreError.
   */
  async rangesOf(segment: SegmentEntry): Promise<IndexRanges> {
    return this.#ranges.get(segment.id) ?? await this.watched(segment, MANIFEST, async (key) => {
      try {
        return remember(this.#ranges, segment.id, decodeManifest(await this.#parts.store.get(key)).indexes);
      } catch (error) {
        throw error instanceof DecodeError ? new CorruptObjectError(key, error.message) : error;
      }
    });
  }

  /**
   * Runs `task` with the key of one of a segment's objects. Calls `onFault` if the task fails because that object is
   * missing or corrupt.
   */
  async watched<T>(segment: SegmentEntry, part: SegmentPart, task: (key: string) => Promise<T>): Promise<T> {
    const key = segmentKey(this.#parts.partition, segment.baseOffset, segment.id);
    try {
      return await task(key + part);
    } catch (error) {
      if (isFault(error)) this.#parts.onFault?.({ key, part, error });
      throw error;
    }
  }

  /** Reads, verifies and decodes one index of a segment. `decode` returns null if the index is corrupt. */
  async #read<T>(
    segment: SegmentEntry,
    part: IndexPart,
    decode: (bytes: Uint8Array) => T | null,
  ): Promise<T> {
    const { store } = this.#parts;
    const range = (await this.rangesOf(segment))[part];
    if (range === null || range.byteLength === 0) return decode(new Uint8Array(0))!;
    const { position, byteLength, crc } = range;
    const verified = (bytes: Uint8Array) =>
      crc === undefined || crc === crc32c(bytes) >>> 0 ? decode(bytes) : null;
    return await this.watched(segment, INDEXES, async (key) => {
      const first = await store.get(key, { position, byteLength }).then(verified, (error) => {
        if (!(error instanceof StoreError) || error.isMissing) throw error;
        return null;
      });
      if (first !== null) return first;
      // The first read failed or returned corrupt bytes. The retry reads the whole object, which bypasses the caches.
      // So a second failure means that the object itself is corrupt.
      const bytes = (await store.get(key)).subarray(position, position + byteLength);
      const second = bytes.length === byteLength ? verified(bytes) : null;
      if (second === null) throw new CorruptObjectError(key, `${part} index`);
      return second;
    });
  }
}

function remember<T>(known: Map<string, T>, id: string, value: T): T {
  known.set(id, value);
  return value;
}

function isFault(error: unknown): error is StoreError {
  return error instanceof CorruptObjectError || error instanceof StoreError && error.isMissing;
}

/**
 * Returns null if the error reports a missing or corrupt index. The segment is then read from its beginning. Rethrows
 * other errors.
 */
function withoutIndex(error: unknown): null {
  if (isFault(error)) return null;
  throw error;
}
