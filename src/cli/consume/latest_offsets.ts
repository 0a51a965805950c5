/**
 * The first pass of `sluice consume --latest-per-key`: finds the offset of the newest record of each key. The second
 * pass prints the records at those offsets, so no value has to stay in memory.
 */

import type { Cluster } from "../../client/cluster.ts";
import type { FetchedRecord, FetchedRecords } from "../../client/consumer/fetched.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import { partitionerConfigOf } from "../../client/key_placement.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { PARTITIONER_NAMES, PARTITIONERS } from "../../client/partitioner.ts";
import { type Doubts, KeyTable, type OwnPartition } from "./key_table.ts";

/** The offsets to print, in ascending order, by `keyOf` their partition. */
export type LatestOffsets = ReadonlyMap<string, Float64Array>;

export class LatestOffsetFinder {
  readonly isFull = false;
  /** The number of records without a key. They are not part of the state. */
  keyless = 0;
  /** By topic; complete after {@link finish}. */
  readonly doubts = new Map<string, Doubts>();
  readonly #topics = new Map<string, KeyTable>();
  readonly #cluster: Cluster;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Notes the records up to the first one that is not wanted. */
  async take(fetched: FetchedRecords, isWanted: (record: FetchedRecord) => boolean): Promise<void> {
    const { topic, partition } = fetched;
    const table = this.#topics.get(topic) ?? new KeyTable(await ownPartitionIn(this.#cluster, topic));
    this.#topics.set(topic, table);
    fetched.forEach((record) => {
      if (!isWanted(record)) return false;
      const { key } = record;
      if (key === null) this.keyless++;
      else table.set(key, partition, record);
      return true;
    });
  }

  flush(): Promise<void> {
    return Promise.resolve();
  }

  /** Returns the result, and forgets the keys. */
  finish(): LatestOffsets {
    const found = new Map<string, Float64Array>();
    for (const [topic, table] of this.#topics) {
      for (const [partition, offsets] of table.liveOffsets()) found.set(keyOf({ topic, partition }), offsets);
      this.doubts.set(topic, table.doubts);
      table.free();
    }
    this.#topics.clear();
    return found;
  }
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
