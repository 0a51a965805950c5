/**
 * A hash table with the newest record of each key in each partition of a topic. It lives in typed arrays, because a
 * `Map` of strings takes several times the memory.
 *
 * Within a partition, the highest offset is the newest. A key can also be in several partitions, for example after
 * partitions were added, and partitions have no common order. The key's own partition then counts, if the topic states
 * its partitioner. Timestamps decide only otherwise, because an import keeps the timestamps of old records.
 */

import type { FetchedRecord } from "../../client/consumer/fetched.ts";
import { murmur2 } from "../../client/murmur2.ts";
import { isSameList } from "../../common/core/collections/lists.ts";

/** Stands for the offset of a tombstone, and for the end of a bucket's chain. */
const NONE = -1;
const KEY_CHUNK_BYTES = 65_536;
const ENTRIES_PER_PAGE = 1_024;

/** The numbers of one entry. `next` is the next entry of its bucket. */
const Field = { next: 0, keyChunk: 1, keyStart: 2, keyLength: 3, partition: 4, hash: 5 } as const;
const FIELDS = 6;
/** The fields, the offset and the timestamp. */
const ENTRY_BYTES = FIELDS * 4 + 8 + 8;

/** The entries are stored in pages, so that the table grows without copying them. */
interface Page {
  readonly fields: Int32Array<ArrayBuffer>;
  readonly offsets: Float64Array<ArrayBuffer>;
  readonly timestamps: Float64Array<ArrayBuffer>;
}

/** Returns the partition to which a key belongs; undefined if the topic does not state its partitioner. */
export type OwnPartition = (key: Uint8Array) => number | undefined;

/** The reasons to doubt that the selected records are the newest ones. {@link KeyTable.liveOffsets} sets them. */
export interface Doubts {
  /** Timestamps have decided between partitions, or contradict the partitioner. */
  isUncertain: boolean;
  /** Nothing has decided, so several records of a key are selected. */
  isTied: boolean;
}

export class KeyTable {
  readonly doubts: Doubts = { isUncertain: false, isTied: false };
  readonly #ownPartitionOf: OwnPartition;
  /** The first entry of each bucket. The length is a power of two. */
  #buckets = new Int32Array(ENTRIES_PER_PAGE).fill(NONE);
  readonly #pages: Page[] = [];
  #size = 0;
  readonly #keyChunks: Uint8Array<ArrayBuffer>[] = [];
  /** The used bytes of the last key chunk. */
  #keyBytes = 0;
  #chunkBytes = 0;

  constructor(ownPartitionOf: OwnPartition) {
    this.#ownPartitionOf = ownPartitionOf;
  }

  /** The approximate size of the table in memory. */
  get memoryBytes(): number {
    return this.#buckets.byteLength + this.#size * ENTRY_BYTES + this.#chunkBytes;
  }

  /** Makes `record` the newest of its key in a partition. */
  set(key: Uint8Array, partition: number, { offset, timestamp, value }: FetchedRecord): void {
    const hash = murmur2(key);
    const entry = this.#find(key, hash, partition) ?? this.#add(key, hash, partition);
    const { offsets, timestamps } = this.#pageOf(entry);
    offsets[entry % ENTRIES_PER_PAGE] = value === null ? NONE : offset;
    timestamps[entry % ENTRIES_PER_PAGE] = Number(timestamp);
  }

  /** Returns the ascending offsets of the newest record of each key, except tombstones, by partition. */
  liveOffsets(): Map<number, Float64Array> {
    const counts = new Map<number, number>();
    this.#forEachLive((partition) => counts.set(partition, (counts.get(partition) ?? 0) + 1));
    const found = new Map(Array.from(counts, ([partition, count]) => [partition, new Float64Array(count)]));
    this.#forEachLive((partition, offset) => {
      const index = counts.get(partition)! - 1;
      counts.set(partition, index);
      found.get(partition)![index] = offset;
    });
    for (const offsets of found.values()) offsets.sort();
    return found;
  }

  /** Frees the memory now, which the garbage collector would do much later. The table is unusable afterwards. */
  free(): void {
    const pages = this.#pages.flatMap(({ fields, offsets, timestamps }) => [fields, offsets, timestamps]);
    for (const { buffer } of [this.#buckets, ...pages, ...this.#keyChunks]) buffer.transfer(0);
  }

  #forEachLive(visit: (partition: number, offset: number) => void): void {
    for (let bucket = 0; bucket < this.#buckets.length; bucket++) {
      const first = this.#buckets[bucket]!;
      for (let entry = first; entry !== NONE; entry = this.#get(entry, Field.next)) {
        const offset = this.#offsetOf(entry);
        if (offset !== NONE && this.#isNewest(entry, first)) visit(this.#get(entry, Field.partition), offset);
      }
    }
  }

  /** Whether no other partition has a newer record with the key of `entry`. `first` begins its bucket. */
  #isNewest(entry: number, first: number): boolean {
    for (let other = first; other !== NONE; other = this.#get(other, Field.next)) {
      const isRival = other !== entry && this.#get(other, Field.hash) === this.#get(entry, Field.hash) &&
        isSameList(this.#keyOf(other), this.#keyOf(entry));
      if (isRival && this.#isReplacedBy(entry, other)) return false;
    }
    return true;
  }

  /** Compares a value with a record of the same key in another partition, and notes any doubt. */
  #isReplacedBy(entry: number, other: number): boolean {
    const own = this.#ownPartitionOf(this.#keyOf(entry));
    if (own === this.#get(entry, Field.partition)) return false;
    const leadMs = this.#timestampOf(entry) - this.#timestampOf(other);
    if (own === this.#get(other, Field.partition)) {
      this.doubts.isUncertain ||= leadMs > 0;
      return true;
    }
    this.doubts.isUncertain = true;
    this.doubts.isTied ||= leadMs === 0;
    return leadMs < 0;
  }

  #find(key: Uint8Array, hash: number, partition: number): number | null {
    for (
      let entry = this.#buckets[this.#bucketOf(hash)]!;
      entry !== NONE;
      entry = this.#get(entry, Field.next)
    ) {
      const isCandidate = this.#get(entry, Field.hash) === hash &&
        this.#get(entry, Field.partition) === partition;
      if (isCandidate && isSameList(this.#keyOf(entry), key)) return entry;
    }
    return null;
  }

  #add(key: Uint8Array, hash: number, partition: number): number {
    if (this.#size === this.#buckets.length) {
      this.#buckets = new Int32Array(2 * this.#size).fill(NONE);
      for (let entry = 0; entry < this.#size; entry++) this.#link(entry);
    }
    const entry = this.#size++;
    if (entry % ENTRIES_PER_PAGE === 0) {
      this.#pages.push({
        fields: new Int32Array(FIELDS * ENTRIES_PER_PAGE),
        offsets: new Float64Array(ENTRIES_PER_PAGE),
        timestamps: new Float64Array(ENTRIES_PER_PAGE),
      });
    }
    if (this.#keyBytes + key.length > (this.#keyChunks.at(-1)?.length ?? -1)) {
      this.#keyChunks.push(new Uint8Array(Math.max(KEY_CHUNK_BYTES, key.length)));
      this.#chunkBytes += this.#keyChunks.at(-1)!.length;
      this.#keyBytes = 0;
    }
    this.#keyChunks.at(-1)!.set(key, this.#keyBytes);
    this.#put(entry, Field.keyChunk, this.#keyChunks.length - 1);
    this.#put(entry, Field.keyStart, this.#keyBytes);
    this.#put(entry, Field.keyLength, key.length);
    this.#put(entry, Field.partition, partition);
    this.#put(entry, Field.hash, hash);
    this.#keyBytes += key.length;
    this.#link(entry);
    return entry;
  }

  #link(entry: number): void {
    const bucket = this.#bucketOf(this.#get(entry, Field.hash));
    this.#put(entry, Field.next, this.#buckets[bucket]!);
    this.#buckets[bucket] = entry;
  }

  /** Uses the high bits of the hash, because Java's partitioner gives the keys of a partition the same low bits. */
  #bucketOf(hash: number): number {
    return hash >>> (Math.clz32(this.#buckets.length) + 1);
  }

  #keyOf(entry: number): Uint8Array {
    const start = this.#get(entry, Field.keyStart);
    const chunk = this.#keyChunks[this.#get(entry, Field.keyChunk)]!;
    return chunk.subarray(start, start + this.#get(entry, Field.keyLength));
  }

  #offsetOf(entry: number): number {
    return this.#pageOf(entry).offsets[entry % ENTRIES_PER_PAGE]!;
  }

  #timestampOf(entry: number): number {
    return this.#pageOf(entry).timestamps[entry % ENTRIES_PER_PAGE]!;
  }

  #get(entry: number, field: number): number {
    return this.#pageOf(entry).fields[FIELDS * (entry % ENTRIES_PER_PAGE) + field]!;
  }

  #put(entry: number, field: number, value: number): void {
    this.#pageOf(entry).fields[FIELDS * (entry % ENTRIES_PER_PAGE) + field] = value;
  }

  #pageOf(entry: number): Page {
    return this.#pages[Math.floor(entry / ENTRIES_PER_PAGE)]!;
  }
}
