/**
 * Finds the partitioner that a topic's producers use, which `produce` and REST follow. Unlike `Partitioning.hashes`, the
 * result does not mean that the existing keys are where that partitioner puts them now: partitions may have been added.
 */

import type { Cluster } from "../../client/cluster.ts";
import {
  fitted,
  MIN_ODDS,
  type Partitioning,
  partitioningOf,
  type PlacedKey,
  type Sampling,
} from "../../client/key_placement.ts";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../client/partitioner.ts";
import { latin1Of } from "../../core/text/text_file.ts";

export interface ProducerPartitioner {
  /** The sample of the newest records. */
  readonly newest: Partitioning;
  /** The partitioners that the producers may use, in order of preference. */
  readonly names: readonly PartitionerName[];
  /** Why the partitioner is unknown; null if it is known, or if no key speaks against the default. */
  readonly doubt: "hidden" | "unproven" | null;
  /** Set if the keys single out no partitioner. `names` then has those that match a few keys, perhaps by chance. */
  readonly isAmbiguous?: true;
}

/** The cluster must have the metadata of `topic`. */
export async function producerPartitionerOf(
  cluster: Cluster,
  topic: string,
  sampling: Sampling = {},
): Promise<ProducerPartitioner> {
  const count = cluster.known(topic)?.partitions.length ?? 0;
  const newest = await partitioningOf(cluster, topic, sampling);
  if (count <= 1 || newest.isConfigured) return { newest, names: newest.hashes, doubt: null };
  if (newest.isHidden) return { newest, names: newest.hashes, doubt: "hidden" };
  let { keys } = newest;
  if (newest.isPartial && !newest.isConclusive) {
    keys = [...keys, ...(await partitioningOf(cluster, topic, { config: "auto", part: "oldest" })).keys];
    if (keys.length === 0) return { newest, names: newest.hashes, doubt: "unproven" };
  }
  return { newest, ...inferPartitioner(keys, count) };
}

/** Infers the partitioner from keys that were placed when the topic had `count` partitions or fewer. */
export function inferPartitioner(
  keys: readonly PlacedKey[],
  count: number,
): Omit<ProducerPartitioner, "newest"> {
  const { hashes, isConclusive } = fitted(keys, count);
  if (isConclusive && hashes.length > 0) return { names: hashes, doubt: null };
  // No key can rule out the partitioner that placed it. Only for a custom one may another remain by chance.
  const possible = PARTITIONER_NAMES.filter((name) => keys.every((one) => mayHavePlaced(name, one, count)));
  const fitsDefault = keys.every(({ key, partition }) => PARTITIONERS.java(key, count) === partition);
  if (possible.length === 1) {
    const isKnown = fitsDefault || chanceToRemain(keys, count) * MIN_ODDS <= 1;
    return { names: possible, doubt: isKnown ? null : "unproven" };
  }
  return { names: hashes, doubt: fitsDefault ? null : "unproven", isAmbiguous: true };
}

/** The chance that the keys fail to rule out some unrelated partitioner. A key in partition p does so in p of `count` cases. */
function chanceToRemain(keys: readonly PlacedKey[], count: number): number {
  const partitions = new Map(keys.map(({ key, partition }) => [latin1Of(key), partition]));
  return [...partitions.values()].reduce(
    (chance, partition) => chance * (1 - partition / count),
    PARTITIONER_NAMES.length,
  );
}

/** Whether the partitioner selects the key's partition among `count` partitions, or among fewer. */
function mayHavePlaced(name: PartitionerName, { key, partition }: PlacedKey, count: number): boolean {
  // Each partitioner is a hash of 32 bits, modulo the count.
  const hash = PARTITIONERS[name](key, 2 ** 32);
  for (let earlier = partition + 1; earlier <= count; earlier++) {
    if (hash % earlier === partition) return true;
  }
  return false;
}
