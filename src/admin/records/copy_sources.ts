/** Tells how the topic that copies come from has placed its keys. */

import type { Cluster } from "../../client/cluster.ts";
import { type PlacedKey, topicKeysOf } from "../../client/key_placement.ts";
import { PARTITIONER_NAMES, type PartitionerName, PARTITIONERS } from "../../client/partitioner.ts";
import { spread } from "../../core/collections/lists.ts";
import { type Copy, keptKeys, type Origin } from "./originals.ts";

/** How many originals are looked for. Compaction may have removed some. */
const MAX_LOOKED_UP = 20;
/** How many keys of an export are examined, and the most partitions that its topic may have had. */
const MAX_KEYS = 200;
const MAX_PARTITIONS = 1_024;
/** The share of the keys that a hash must explain. Two clients in one topic, or a variant of a hash, stay below it. */
const MIN_SHARE = 0.8;
/** The odds against chance, for each number of partitions that is tried. */
const MIN_ODDS = 1_000;
/** From so many keys on, a hash that has placed them would show. */
const ENOUGH_KEYS = 20;

export interface CopySource {
  /** Whether this cluster has the originals, so that edited keys can be told from others. */
  readonly isPresent: boolean;
  /** The number of partitions, if it is known. */
  readonly count?: number;
  /** The hashes that explain its keys. */
  readonly hashes: readonly PartitionerName[];
  /** Whether they cannot explain them by chance. */
  readonly isPlain: boolean;
  /** Whether only the copies could tell, and have too few keys for that. */
  readonly isInDoubt?: boolean;
}

export const UNKNOWN_SOURCE: CopySource = { isPresent: false, hashes: [], isPlain: false };

/** Asks the topic that `copies` name if it has their originals, and otherwise the copies. They must all name one topic. */
export async function sourceOf(
  cluster: Cluster,
  copies: readonly Copy[],
  likely: number,
): Promise<CopySource> {
  const named = copies.filter(({ key, partition }) => key?.length && partition !== undefined) as PlacedKey[];
  const different = spread([...new Map(named.map((one) => [one.key.join(), one])).values()], MAX_KEYS);
  const inferred = () => explaining(different, likely, Math.max(MAX_PARTITIONS, likely));
  const name = copies[0]!.origin?.topic;
  if (name === undefined) return inferred();
  await cluster.refresh([name]);
  const count = cluster.known(name)?.partitions.length;
  if (count === undefined) return inferred();
  // A name alone proves nothing: the copies may come from another cluster, or from a topic that was deleted. It is
  // enough for copies without partitions, which have none to lose.
  const found = [...(await keptKeys(cluster, name, spread(copies, MAX_LOOKED_UP))).values()];
  if (named.length > 0 && 2 * found.filter(Boolean).length <= found.length) {
    // Keys that a hash explains were not edited. So the topic has other records at their places.
    const source = inferred();
    if (found.length === 0 || source.isPlain) return source;
  }
  const { hashes, isPlain } = await topicKeysOf(cluster, name);
  if (hashes.length > 0) return { isPresent: true, count, hashes, isPlain };
  // The keys of a topic that has grown show their hash with its former number of partitions.
  return { isPresent: true, count, hashes: inferred().hashes, isPlain: false };
}

/** Like {@link keptKeys}. But copies whose field "partition" was edited have their originals where their keys belong. */
export async function uneditedKeys(
  cluster: Cluster,
  { name, count, hashes: [hash] }: CopySource & { readonly name: string },
  copies: readonly Copy[],
): Promise<Map<Origin, boolean>> {
  const kept = await keptKeys(cluster, name, copies);
  if (hash === undefined || count === undefined) return kept;
  const doubtful = copies.filter(({ origin }) => kept.get(origin!) !== true);
  const atHome = doubtful.map((one) => ({
    ...one,
    origin: { ...one.origin!, partition: PARTITIONERS[hash](one.key!, count) },
  }));
  const keptAtHome = await keptKeys(cluster, name, atHome);
  const found = doubtful.filter((_, at) => keptAtHome.get(atHome[at]!.origin));
  // A key that was changed to another one of the topic may have the same offset there by chance.
  if (found.length > Math.max(1, doubtful.length / 2)) {
    for (const { origin } of found) kept.set(origin!, true);
  }
  return kept;
}

/** Finds the hashes and the number of partitions, up to `most`, that explain most of these different keys. */
function explaining(keys: readonly PlacedKey[], likely: number, most: number): CopySource {
  let best = { count: 0, hashes: [] as PartitionerName[], strays: [] as PlacedKey[], logOdds: 0 };
  const least = Math.max(2, ...keys.map(({ partition }) => partition + 1));
  // A partition is the remainder of these numbers, so a long key is read once for each hash, and not for each count.
  const hashed = PARTITIONER_NAMES.map((hash) => ({
    hash,
    numbers: keys.map(({ key }) => PARTITIONERS[hash](key, 2 ** 32)),
  }));
  for (let count = least; count <= most; count++) {
    for (const { hash, numbers } of hashed) {
      const strays = straysOf(keys, numbers, count);
      if (strays === null) continue;
      let logOdds = (keys.length - strays.length) * Math.log(count);
      for (let n = 0; n < strays.length; n++) logOdds -= Math.log((keys.length - n) / (n + 1));
      logOdds -= Math.log(MIN_ODDS * (count === likely ? 1 : most));
      if (logOdds > best.logOdds) best = { count, hashes: [hash], strays, logOdds };
      else if (logOdds === best.logOdds && count === best.count) best.hashes.push(hash);
    }
  }
  const { count, hashes, strays } = best;
  if (count === 0) return { ...UNKNOWN_SOURCE, isInDoubt: keys.length > 0 && keys.length < ENOUGH_KEYS };
  // Strays that have a hash of their own were not edited: the topic had two kinds of clients, or it has grown.
  if (strays.length > 0 && explaining(strays, count, count).isPlain) return UNKNOWN_SOURCE;
  return { isPresent: false, count, hashes, isPlain: true };
}

/** The keys whose `numbers` put them elsewhere; null if they are too many. */
function straysOf(keys: readonly PlacedKey[], numbers: readonly number[], count: number): PlacedKey[] | null {
  const strays: PlacedKey[] = [];
  for (const [at, one] of keys.entries()) {
    if (numbers[at]! % count === one.partition) continue;
    if (keys.length - strays.push(one) < MIN_SHARE * keys.length) return null;
  }
  return strays;
}
