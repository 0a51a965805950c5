/**
 * Warns if the producers of joined topics use different hash functions to choose partitions. Equal keys would then go
 * to different tasks, and would never be joined.
 *
 * This mistake is easy to make, because Kafka clients have different default hash functions. The check infers a topic's
 * hash function from the keys and partitions of its records.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecords } from "../../../client/consumer/fetched.ts";
import { crcPartitionOfKey, partitionOfKey } from "../../../client/partitioner.ts";
import type { Topology } from "../../graph/topology.ts";

/** How many keys of each topic are examined in total, and how many per fetch. */
const MAX_KEYS = 1_000;
const KEYS_PER_FETCH = 20;

const MURMUR2 = "murmur2 (Java, KafkaJS, Sluice)";

const fnv1a = (key: Uint8Array) =>
  key.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5 | 0);

const hashes: Readonly<Record<string, (key: Uint8Array, count: number) => number>> = {
  [MURMUR2]: partitionOfKey,
  "CRC32 (librdkafka)": crcPartitionOfKey,
  "FNV-1a (Sarama, kafka-go)": (key, count) => Math.abs(fnv1a(key) % count),
};

export const HASH_NAMES: readonly string[] = Object.keys(hashes);

/** Returns those of the hashes `names` that put `key` into `partition`, of `count` partitions. */
export function hashesFitting(
  names: readonly string[],
  { key, partition, count }: { readonly key: Uint8Array; readonly partition: number; readonly count: number },
): readonly string[] {
  return names.filter((name) => hashes[name]!(key, count) === partition);
}

interface Examined {
  /** The names of the partitioner hashes that match the partitions of all keys examined so far. */
  names: readonly string[];
  keys: number;
}

export class Partitioners {
  readonly #cluster: Cluster;
  readonly #applicationId: string;
  /** The groups of topics that are joined with each other. A group is removed once a warning has been logged for it. */
  #groups: readonly (readonly string[])[];
  readonly #topics = new Map<string, Examined>();

  constructor(cluster: Cluster, { applicationId, subtopologies }: Topology) {
    this.#applicationId = applicationId;
    this.#cluster = cluster;
    this.#groups = subtopologies.flatMap(({ copartitioned }) => copartitioned);
    for (const topic of this.#groups.flat()) this.#topics.set(topic, { names: HASH_NAMES, keys: 0 });
    for (const { topic, hasPartitioner } of subtopologies.flatMap(({ repartitions }) => repartitions)) {
      if (hasPartitioner) this.#topics.delete(topic);
      else this.#topics.set(topic, { names: [MURMUR2], keys: MAX_KEYS });
    }
  }

  examine(fetched: FetchedRecords): void {
    const examined = this.#topics.get(fetched.topic);
    const count = this.#cluster.known(fetched.topic)?.partitions.length;
    if (examined === undefined || examined.keys >= MAX_KEYS || count === undefined) return;
    let left = KEYS_PER_FETCH;
    for (const { key } of fetched.records()) {
      examined.keys++;
      if (key !== null && key.length > 0) {
        examined.names = hashesFitting(examined.names, { key, count, partition: fetched.partition });
      }
      if (--left === 0) break;
    }
    this.#groups = this.#groups.filter((group) => !this.#warnsOf(group));
  }

  #warnsOf(group: readonly string[]): boolean {
    const known = group.filter((topic) => (this.#topics.get(topic)?.keys ?? 0) > 0);
    const names = known.map((topic) => this.#topics.get(topic)!.names);
    const isShared = (name: string) => names.every((ofTopic) => ofTopic.includes(name));
    // No warning if none of the topics matches a known hash, because they may all use the same unknown hash.
    if (names.flat().length === 0 || names.flat().some(isShared)) return false;
    const each = known.map((topic, index) => `"${topic}" by ${names[index]![0] ?? "another rule"}`).join(
      ", ",
    );
    this.#cluster.options.logger.warn(
      "the joined topics use different partitioners, so records with the same key may not be joined",
      {
        reason:
          `${each}; use the same partitioner in all producers, or repartition() each side, which copies ` +
          `its records; the stores keep their rows in the former partitions, so then run "sluice stream reset ` +
          `${this.#applicationId}", which reads all input again`,
      },
    );
    return true;
  }
}
