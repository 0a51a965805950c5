/** Tells by which client's hash the keys of a topic are placed. Commands, REST and stream programs all ask here. */

import { spread } from "../core/collections/lists.ts";
import { DecodeError } from "../core/errors.ts";
import { latin1Of } from "../core/text/text_file.ts";
import type { Cluster } from "./cluster.ts";
import { fetchOnce } from "./consumer/fetch_once.ts";
import type { FetchedRecord } from "./consumer/fetched.ts";
import { BrokerError, UnreachableError } from "./errors.ts";
import type { CommittedOffset } from "./group/group_offsets.ts";
import { keyOf } from "./group/topic_partitions.ts";
import { EARLIEST, LATEST, reachableOffsets } from "./offsets.ts";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "./partitioner.ts";

/** How many partitions are read, and how much of each. */
const MAX_PARTITIONS = 16;
const MAX_RECORDS = 200;
const FETCH_BYTES = 65_536;
/** The share of the keys that a hash must explain. A few may have been sent to a partition by hand. */
const FITTING_SHARE = 0.9;
/** The odds against a hash that explains keys by chance, from which on it is taken as known. */
const MIN_ODDS = 1_000;
/** How many keys are tried with each number of partitions that a topic may have had. */
const MAX_TRIED_KEYS = 200;
/** The memory of {@link SeenKeys}, and what a key takes beside its bytes. */
const MAX_SEEN_BYTES = 1024 * 1024;
const ENTRY_BYTES = 100;

export interface PlacedKey {
  readonly key: Uint8Array;
  readonly partition: number;
  readonly headers?: FetchedRecord["headers"] | undefined;
}

/** "other" stands for a partitioner of the producer's own, for several hashes, and for partitions that were added. */
export type KeyPlacement = PartitionerName | "other";

function groupedByKey(keys: readonly PlacedKey[]): PlacedKey[][] {
  return [...Map.groupBy(keys, ({ key }) => latin1Of(key)).values()];
}

/** The hash that explains most keys. Java's if none explains two thirds, so that chance does not decide. */
export function commonestPartitioner(keys: readonly PlacedKey[], count: number): PartitionerName {
  const strays = PARTITIONER_NAMES.map((hash) =>
    keys.filter(({ key, partition }) => PARTITIONERS[hash](key, count) !== partition).length
  );
  const fewest = Math.min(...strays);
  return 3 * fewest <= keys.length ? PARTITIONER_NAMES[strays.indexOf(fewest)]! : "java";
}

/** Remembers where the first keys were seen. That shows a key which has moved, also if no known hash has placed it. */
export class SeenKeys {
  readonly #partitions = new Map<string, number>();
  #bytes = 0;
  /** While a hash has placed all keys, none can have moved, and most keys need no look-up. */
  #areAllHashed = true;

  /** Notes a sample. `hash` is the one that explains most of it, among `count` partitions. */
  add(keys: readonly PlacedKey[], hash: PartitionerName | null, count: number): void {
    for (const { key, partition } of keys) {
      const isHashed = hash !== null && PARTITIONERS[hash](key, count) === partition;
      // A sample may show a new hash, by which known keys have moved.
      if (this.#firstPartitionOf(key, partition) !== partition || !isHashed) this.#areAllHashed = false;
    }
  }

  /** Whether `key` was seen in another partition. `isHashed` says that the hash of the other keys chooses this one. */
  hasMoved(key: Uint8Array, partition: number, isHashed: boolean): boolean {
    this.#areAllHashed &&= isHashed;
    return !this.#areAllHashed && this.#firstPartitionOf(key, partition) !== partition;
  }

  #firstPartitionOf(key: Uint8Array, partition: number): number {
    const name = latin1Of(key);
    const first = this.#partitions.get(name);
    if (first === undefined && this.#bytes < MAX_SEEN_BYTES) {
      this.#partitions.set(name, partition);
      this.#bytes += ENTRY_BYTES + name.length;
    }
    return first ?? partition;
  }
}

/** The keys to examine. The positions of a group stand for the last keys that it has read. */
type Part = "newest" | "oldest" | readonly CommittedOffset[];

/** What some keys of a topic show. */
export interface TopicKeys {
  readonly keys: readonly PlacedKey[];
  /** The hashes that explain them. None if there are no keys. */
  readonly hashes: readonly PartitionerName[];
  /** Whether there are so many keys that no hash explains them by chance. */
  readonly isPlain: boolean;
}

/** The cluster must have the metadata of `topic`. */
export async function topicKeysOf(
  cluster: Cluster,
  topic: string,
  part: Part = "newest",
): Promise<TopicKeys> {
  const count = cluster.known(topic)?.partitions.length ?? 0;
  const keys = count > 1 ? await sampleKeys(cluster, topic, part) : [];
  return keys.length === 0 ? { keys, hashes: [], isPlain: false } : judgedKeys(keys, count);
}

/** What `keys` show of a topic with `count` partitions. Without keys, all hashes explain them. */
export function judgedKeys(keys: readonly PlacedKey[], count: number): TopicKeys {
  // A key that comes often counts once.
  const copies = groupedByKey(keys);
  const hashes = PARTITIONER_NAMES.filter((name) => {
    const fitting = copies.filter((all) => {
      const home = PARTITIONERS[name](all[0]!.key, count);
      return all.some(({ partition }) => partition === home);
    });
    return fitting.length >= FITTING_SHARE * copies.length;
  });
  return { keys, hashes, isPlain: count ** copies.length >= MIN_ODDS };
}

/** The hash of a topic that has grown to `count` partitions, whose older keys it has placed among fewer. */
export function hashOfGrown(keys: readonly PlacedKey[], count: number): PartitionerName | undefined {
  const some = spread(groupedByKey(keys).map(([first]) => first!), MAX_TRIED_KEYS);
  return PARTITIONER_NAMES.find((hash) => {
    // A partition is the remainder of this number, so each key is read once.
    const hashed = some.map(({ key, partition }) => ({ whole: PARTITIONERS[hash](key, 2 ** 32), partition }));
    const older = hashed.filter(({ whole, partition }) => whole % count !== partition);
    for (let former = 2; former < count; former++) {
      const fitting = some.length -
        older.filter(({ whole, partition }) => whole % former !== partition).length;
      // Each key has two partitions that fit, and each former number is another try.
      const chance = count * (1 / count + 1 / former) ** fitting;
      if (fitting >= FITTING_SHARE * some.length && chance * MIN_ODDS <= 1) return true;
    }
    return false;
  });
}

/** The hashes that explain the keys of all these topics. */
export function sharedHashes(topics: readonly TopicKeys[]): PartitionerName[] {
  return PARTITIONER_NAMES.filter((name) => topics.every(({ hashes }) => hashes.includes(name)));
}

/** The one way in which keys are placed. A hash that explains them does not count if many are in other partitions too. */
export function placementOf({ keys, hashes }: TopicKeys): KeyPlacement {
  const copies = groupedByKey(keys);
  const together = copies.filter((all) => all.every(({ partition }) => partition === all[0]!.partition));
  return together.length < FITTING_SHARE * copies.length ? "other" : hashes[0] ?? "other";
}

/** How the newest keys of a topic are placed. Null if it has one partition, or no keys that the user may read. */
export async function keyPlacementOf(cluster: Cluster, topic: string): Promise<KeyPlacement | null> {
  const shown = await topicKeysOf(cluster, topic);
  return shown.keys.length === 0 ? null : placementOf(shown);
}

/** Copies of some keys of a topic whose metadata the client has. Partitions that cannot be read are left out. */
export async function sampleKeys(
  cluster: Cluster,
  topic: string,
  part: Part = "newest",
): Promise<PlacedKey[]> {
  const places = (cluster.known(topic)?.partitions ?? []).map(({ index }) => ({ topic, partition: index }));
  const [starts, latest] = await Promise.all([
    reachableOffsets(cluster, places, EARLIEST),
    reachableOffsets(cluster, places, LATEST),
  ]);
  const read = typeof part === "string" ? null : part;
  const ends = read ? new Map(read.map((one) => [keyOf(one), Number(one.offset)])) : latest;
  const filled = places.filter((place) => starts.get(keyOf(place))! < ends.get(keyOf(place))!);
  const [rows, tombstones]: [PlacedKey[], PlacedKey[]] = [[], []];
  await Promise.all(
    filled.slice(0, MAX_PARTITIONS).map(async (place) => {
      const end = ends.get(keyOf(place))!;
      const offset = Math.max(starts.get(keyOf(place))!, part === "oldest" ? 0 : end - MAX_RECORDS);
      try {
        const options = { offset, maxBytes: FETCH_BYTES, isolation: "read_uncommitted" } as const;
        let count = 0;
        for (const record of (await fetchOnce(cluster, place, options)).records()) {
          if (++count > MAX_RECORDS || (read && record.offset >= end)) break;
          const { key, value, headers } = record;
          // librdkafka spreads the records with an empty key.
          if (!key?.length) continue;
          (value === null ? tombstones : rows).push({
            key: Uint8Array.from(key),
            partition: place.partition,
            headers: headers.map((one) => ({ key: one.key, value: one.value && Uint8Array.from(one.value) })),
          });
        }
      } catch (error) {
        const isExpected = [BrokerError, UnreachableError, DecodeError].some((kind) => error instanceof kind);
        if (!isExpected) throw error;
      }
    }),
  );
  // A tombstone from another client than the row's is the very mistake that callers want to avoid.
  return (rows.length > 0 ? rows : tombstones).sort((a, b) => a.partition - b.partition);
}
