/**
 * Finds the partitioner that a topic's producers use, which `produce` and REST follow. Unlike `Partitioning.hashes`, the
 * result does not mean that the existing keys are where that partitioner puts them now: partitions may have been added.
 */

import type { Cluster } from "../../client/cluster.ts";
import {
  fitted,
  FITTING_SHARE,
  MIN_ODDS,
  type Partitioning,
  partitioningOf,
  type PlacedKey,
  type Sampling,
} from "../../client/key_placement.ts";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../client/partitioner.ts";
import { latin1Of } from "../../core/text/text_file.ts";

/** Each key is tried with every earlier partition count. A topic with more partitions therefore uses fewer keys. */
const MAX_COMPARISONS = 250_000;
const MIN_KEYS = 64;

export interface ProducerPartitioner {
  /** The sample of the newest records. */
  readonly newest: Partitioning;
  /** The partitioners that the producers may use, in order of preference. */
  readonly names: readonly PartitionerName[];
  /** Why the partitioner is unknown; null if it is known, or if no key speaks against the default. */
  readonly doubt: "hidden" | "unproven" | null;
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
  // A few keys can match by chance, while their real partitioner placed them before partitions were added.
  if (hashes.length > 0) {
    const fitsDefault = keys.every(({ key, partition }) => PARTITIONERS.java(key, count) === partition);
    return { names: hashes, doubt: isConclusive || fitsDefault ? null : "unproven" };
  }
  const evidence = evidenceOf(keys, Math.max(MIN_KEYS, MAX_COMPARISONS / count));
  const proven = PARTITIONER_NAMES.map((name) => ({ name, share: explainedShare(name, evidence, count) }))
    .filter(({ share }) => share > 0);
  return proven.length === 1 && proven[0]!.share >= FITTING_SHARE
    ? { names: [proven[0]!.name], doubt: null }
    : { names: [], doubt: "unproven" };
}

/** Evenly spaced distinct keys. Partition 0 is left out, because every key went there if it was once the only one. */
function evidenceOf(keys: readonly PlacedKey[], maxKeys: number): PlacedKey[] {
  const distinct = new Map(
    keys.filter(({ partition }) => partition > 0).map((
      one,
    ) => [`${one.partition} ${latin1Of(one.key)}`, one]),
  );
  const step = Math.ceil(distinct.size / maxKeys);
  return [...distinct.values()].filter((_, index) => index % step === 0);
}

/**
 * The share of the keys that the partitioner explains with the current count, or with a proven one. A count is proven
 * if it explains too many keys for a coincidence. Returns 0 if no count is proven.
 */
function explainedShare(name: PartitionerName, keys: readonly PlacedKey[], count: number): number {
  // Each partitioner is a hash of 32 bits, modulo the count.
  const hashed = keys.map(({ key, partition }) => ({ hash: PARTITIONERS[name](key, 2 ** 32), partition }));
  // Each count of each partitioner is another chance of a coincidence.
  const minLogOdds = Math.log(MIN_ODDS * PARTITIONER_NAMES.length * count);
  const explained = new Set<object>();
  let isProven = false;
  for (let tried = 2; tried <= count; tried++) {
    let possible = 0;
    let matches = 0;
    for (const { hash, partition } of hashed) {
      if (partition < tried) possible++;
      if (hash % tried === partition) matches++;
    }
    const isSignificant = logOddsAgainst(matches, possible, 1 / tried) >= minLogOdds;
    isProven ||= isSignificant;
    if (!isSignificant && tried < count) continue;
    for (const one of hashed) if (one.hash % tried === one.partition) explained.add(one);
  }
  return isProven ? explained.size / keys.length : 0;
}

/** The Chernoff bound: the logarithm of the odds against `matches` or more in `trials` that each have this `chance`. */
function logOddsAgainst(matches: number, trials: number, chance: number): number {
  if (matches <= trials * chance) return 0;
  const term = (seen: number, share: number) => seen === 0 ? 0 : seen * Math.log(seen / (trials * share));
  return term(matches, chance) + term(trials - matches, 1 - chance);
}
