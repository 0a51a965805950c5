/**
 * Warns if a source has a key in another partition than the one to which the program sends an equal new key for a join.
 * The source's producers then write other bytes for it: JSON with spaces or in another order, or fields that the program
 * does not read.
 */

import type { Cluster } from "../../../client/cluster.ts";
import type { FetchedRecord, FetchedRecords } from "../../../client/consumer/fetched.ts";
import { partitionOfKey } from "../../../client/partitioner.ts";
import { placingSerdeOf, repartitionOf, type Topology } from "../../graph/topology.ts";
import { orderedLike } from "../../serdes/key_examples.ts";
import { RegistryOutage } from "../../serdes/schemas.ts";
import { type AnySerde, innerKeyOf, partitionKeyOf } from "../../serdes/serde.ts";
import { shownValue } from "../../serdes/values.ts";

/** How many keys of a source are examined in each fetch, and how many wait for the first new key. */
const KEYS_PER_FETCH = 10;
const MAX_WAITING = 100;

/** A source, and a repartition topic that is joined with it and places keys with its serde. */
interface Pair {
  readonly source: string;
  readonly rekeyed: string;
  readonly serde: AnySerde;
  /** The first new key, which shows the order of the fields; undefined until there is one. */
  example: unknown;
  readonly waiting: { readonly key: unknown; readonly partition: number }[];
}

export class RekeyedJoins {
  readonly #cluster: Cluster;
  readonly #applicationId: string;
  /** A pair is removed once a warning has been logged for it. */
  readonly #pairs = new Set<Pair>();

  constructor(cluster: Cluster, topology: Topology) {
    this.#cluster = cluster;
    this.#applicationId = topology.applicationId;
    for (const group of topology.subtopologies.flatMap(({ copartitioned }) => copartitioned)) {
      for (const rekeyed of group) {
        const { repartition, keySerde: serde } = repartitionOf(topology, rekeyed) ?? {};
        if (serde === undefined || repartition?.hasPartitioner) continue;
        // `KeySerdes` warns of serdes that differ.
        for (const source of group.filter((one) => repartitionOf(topology, one) === undefined)) {
          if (placingSerdeOf(topology, source) !== serde) continue;
          this.#pairs.add({ source, rekeyed, serde, example: undefined, waiting: [] });
        }
      }
    }
  }

  async examine(fetched: FetchedRecords): Promise<void> {
    const { topic } = fetched;
    for (const pair of this.#pairs) {
      const count = this.#cluster.known(topic)?.partitions.length ?? 1;
      const isDue = topic === pair.source || topic === pair.rekeyed && pair.example === undefined;
      if (!isDue || count === 1) continue;
      let left = KEYS_PER_FETCH;
      for (const record of fetched.records()) {
        await unlessRefused(() => take(pair, fetched, { record, count }));
        if (--left === 0) break;
      }
      if (pair.example === undefined) continue;
      for (const one of pair.waiting.splice(0)) await unlessRefused(() => this.#check(pair, one, count));
    }
  }

  async #check(pair: Pair, { key, partition }: Pair["waiting"][number], count: number): Promise<void> {
    const { source, rekeyed, serde, example } = pair;
    await serde.beforeWriting?.(rekeyed);
    const placed = partitionOfKey(partitionKeyOf(serde, orderedLike(key, example), rekeyed), count);
    if (placed === partition || !this.#pairs.delete(pair)) return;
    this.#cluster.options.logger.warn(
      "equal keys are in different partitions of the joined topics, so they are not joined",
      {
        reason:
          `key ${
            shownValue(key)
          } is in partition ${partition} of "${source}", whose producers write other bytes ` +
          `for it than this program, and would be in partition ${placed} of "${rekeyed}"; read "${source}" with ` +
          `stream().repartition({ key: "json" }); then run "sluice stream reset ${this.#applicationId}"`,
      },
    );
  }
}

async function take(
  pair: Pair,
  { topic, partition }: FetchedRecords,
  { record: { key, headers }, count }: { readonly record: FetchedRecord; readonly count: number },
): Promise<void> {
  const { serde, waiting } = pair;
  if (key === null) return;
  if (topic === pair.rekeyed) {
    return void (pair.example ??= innerKeyOf(serde).deserialize(key, topic, headers));
  }
  // `Partitioners` warns of another hash.
  if (waiting.length === MAX_WAITING || partitionOfKey(key, count) !== partition) return;
  await serde.beforeReading?.(key, topic, headers);
  waiting.push({ key: serde.deserialize(key.slice(), topic, headers), partition });
}

/** A key that its serde refuses fails its record, which reports the error. */
async function unlessRefused(task: () => Promise<void>): Promise<void> {
  try {
    await task();
  } catch (error) {
    if (error instanceof RegistryOutage) throw error;
  }
}
