/**
 * The first pass of `sluice consume --latest-per-key`: finds the offset of the newest record of each key. The second
 * pass prints the records at those offsets, so no value has to stay in memory.
 *
 * If the keys do not fit into memory either, they are divided by their hash, and the first pass runs once for each part.
 */

import type { Cluster } from "../../client/cluster.ts";
import type { FetchedRecord, FetchedRecords } from "../../client/consumer/fetched.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { partitionerConfigOf } from "../../client/key_placement.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { PARTITIONER_NAMES, PARTITIONERS } from "../../client/partitioner.ts";
import { type Doubts, KeyTable, type OwnPartition } from "./key_table.ts";
import { murmur2 } from "../../client/murmur2.ts";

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
