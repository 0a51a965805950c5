/**
 * The first pass of `sluice consume --latest-per-key`: finds the offset of the newest record of each key. The second
 * pass prints the records at those offsets, so no value has to stay in memory.
 *
 * If the keys do not fit into memory either, they are divided by their hash, and the first pass runs once for each
 * part.
 */

import type { Cluster } from "../../client/cluster.ts";
import type { FetchedRecord, FetchedRecords } from "../../client/consumer/fetched.ts";
import type { StartingPoint } from "../../client/consumer/positions.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { partitionerConfigOf } from "../../client/key_placement.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { murmur2 } from "../../client/murmur2.ts";
import { findOffsets, LATEST } from "../../client/offsets.ts";
import { PARTITIONER_NAMES, PARTITIONERS } from "../../client/partitioner.ts";
import { isSameList } from "../../common/core/collections/lists.ts";

/** The offsets to print, in ascending order, by `keyOf` their partition. */
export type LatestOffsets = ReadonlyMap<string, Float64Array>;

const MAX_TABLE_BYTES = 384 * 1024 * 1024;
/** Keys that do not fit are divided into this many parts. */
const DIVISOR = 4;
const HASHES = 2 ** 32;

/** The keys whose hashes lie in a range. */
interface KeyPart {
  readonly from: number;
  readonly size: number;
}

function isIn({ from, size }: KeyPart, key: Uint8Array): boolean {
  if (size === HASHES) return true;
  // The multiplication makes the part independent of the key's partition and of its bucket in the table.
  const hash = Math.imul(murmur2(key), 0x9e3779b1) >>> 0;
  return hash >= from && hash < from + size;
}

export class LatestOffsetFinder {
  /** True if the keys of the current part exceed the memory limit. The reader then stops. */
  isFull = false;
  /** The number of records without a key. They are not part of the state. */
  keyless = 0;
  /** Set when compaction has removed records from the offsets that were taken. */
  hasGaps = false;
  /** By topic; complete after {@link find}. */
  readonly doubts = new Map<string, Doubts>();
  readonly #topics = new Map<string, KeyTable>();
  readonly #cluster: Cluster;
  readonly #maxBytes: number;
  #part: KeyPart = { from: 0, size: HASHES };
  #bytes = 0;

  constructor(cluster: Cluster, maxBytes = MAX_TABLE_BYTES) {
    this.#maxBytes = maxBytes;
    this.#cluster = cluster;
  }

  /** Notes the records up to the first one that is not wanted. */
  async take(fetched: FetchedRecords, isWanted: (record: FetchedRecord) => boolean): Promise<void> {
    const { topic, partition } = fetched;
    const table = this.#topics.get(topic) ?? new KeyTable(await ownPartitionIn(this.#cluster, topic));
    this.#topics.set(topic, table);
    this.hasGaps ||= fetched.hasGaps;
    const bytesBefore = table.memoryBytes;
    fetched.forEach((record) => {
      if (!isWanted(record)) return false;
      const { key } = record;
      if (key === null) this.keyless++;
      else if (isIn(this.#part, key)) table.set(key, partition, record);
      return true;
    });
    this.#bytes += table.memoryBytes - bytesBefore;
    this.isFull = this.#bytes > this.#maxBytes && this.#part.size > 1;
  }

  flush(): Promise<void> {
    return Promise.resolve();
  }

  /** `read` passes all records to {@link take}, and resolves with false if it is interrupted. The result is then null. */
  async find(read: () => Promise<boolean>): Promise<LatestOffsets | null> {
    const found = new Map<string, Float64Array>();
    const parts = [this.#part];
    for (const part of parts) {
      this.#part = part;
      this.#bytes = this.keyless = 0;
      this.isFull = false;
      if (!await read()) return null;
      const size = part.size / DIVISOR;
      if (!this.isFull) this.#collect(found);
      else for (let index = 0; index < DIVISOR; index++) parts.push({ from: part.from + index * size, size });
      for (const table of this.#topics.values()) table.free();
      this.#topics.clear();
    }
    return found;
  }

  #collect(found: Map<string, Float64Array>): void {
    for (const [topic, table] of this.#topics) {
      for (const [partition, offsets] of table.liveOffsets()) {
        const place = keyOf({ topic, partition });
        found.set(place, merged(found.get(place), offsets));
      }
      const { isUncertain, isTied } = this.doubts.get(topic) ?? table.doubts;
      this.doubts.set(topic, {
        isUncertain: isUncertain || table.doubts.isUncertain,
        isTied: isTied || table.doubts.isTied,
      });
    }
  }
}

function merged(earlier: Float64Array | undefined, offsets: Float64Array): Float64Array {
  if (earlier === undefined) return offsets;
  const all = new Float64Array(earlier.length + offsets.length);
  all.set(earlier);
  all.set(offsets, earlier.length);
  return all.sort();
}

async function ownPartitionIn(cluster: Cluster, topic: string): Promise<OwnPartition> {
  // The other connections are busy with fetches.
  const config = await partitionerConfigOf(cluster.forSlowRequests, topic);
  const name = PARTITIONER_NAMES.find((one) => one === config);
  const count = (await cluster.forSlowRequests.topic(topic)).partitions.length;
  return (key) => name && PARTITIONERS[name](key, count);
}

/** Selects the records of the second pass. Each partition must be read in order. */
export class LatestSelection {
  /** The number of selected records that have not been read again. */
  unseen = 0;
  readonly #partitions = new Map<string, { readonly offsets: Float64Array; next: number }>();

  constructor(latest: LatestOffsets) {
    for (const [place, offsets] of latest) {
      this.#partitions.set(place, { offsets, next: 0 });
      this.unseen += offsets.length;
    }
  }

  /** Returns a function that tells whether an offset of a partition is selected. */
  selectorFor(place: TopicPartition): (offset: number) => boolean {
    const partition = this.#partitions.get(keyOf(place));
    if (partition === undefined) return () => false;
    return (offset) => {
      while (partition.offsets[partition.next]! < offset) partition.next++;
      if (partition.offsets[partition.next] !== offset) return false;
      this.unseen--;
      return true;
    };
  }
}

// The offsets that `sluice consume --latest-per-key` reads. While the command runs, compaction may remove an unread
// record because its key has a newer one beyond the stop offset, and the key would be missing from the output. So after
// a read with gaps, the stop offsets move to the current end of the log, until the added offsets have no gaps.

/** A reader that has not overtaken compaction after this many extensions is slower than the producers. */
const MAX_EXTENSIONS = 10;

/** "stopped" means that the command was interrupted. */
export type RangeOutcome = "complete" | "gaps" | "stopped";

export class LatestRanges {
  points: readonly StartingPoint[];
  /** Whether compaction has stayed ahead of the reader, so that keys may be missing. */
  isOvertaken = false;
  readonly #cluster: Cluster;

  constructor(cluster: Cluster, points: readonly StartingPoint[]) {
    this.#cluster = cluster;
    this.points = points;
  }

  /** Passes the ranges to `read`, and then each extension. Resolves with false if the command was interrupted. */
  async readAll(read: (points: readonly StartingPoint[]) => Promise<RangeOutcome>): Promise<boolean> {
    let outcome = await read(this.points);
    for (let count = 0; outcome === "gaps" && count < MAX_EXTENSIONS; count++) {
      outcome = await read(await this.#extend());
    }
    this.isOvertaken ||= outcome === "gaps";
    return outcome !== "stopped";
  }

  /** Returns the added ranges. Compaction never passes an open transaction, so they end at the last stable offsets. */
  async #extend(): Promise<StartingPoint[]> {
    const before = this.points;
    const ends = await findOffsets(this.#cluster, before, { timestamp: LATEST, isolation: "read_committed" });
    this.points = before.map((one, index) => ({ ...one, endOffset: Math.max(one.endOffset, ends[index]!) }));
    return this.points.map((one, index) => ({ ...one, offset: before[index]!.endOffset }));
  }
}

// A hash table with the newest record of each key in each partition of a topic. It lives in typed arrays, because a
// `Map` of strings takes several times the memory.
//
// Within a partition, the highest offset is the newest. A key can also be in several partitions, for example after
// partitions were added, and partitions have no common order. The key's own partition then counts, if the topic states
// its partitioner. Timestamps decide only otherwise, because an import keeps the timestamps of old records.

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

class KeyTable {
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
