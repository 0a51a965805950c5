/** Says why the topics of a group have equal keys in different partitions, judging by their newest keys. */

import type { PlacedKey } from "../../../client/key_placement.ts";
import { type PartitionerName, PARTITIONERS } from "../../../client/partitioner.ts";
import { placingSerdeOf, type Topology } from "../../graph/topology.ts";
import type { KeyExample } from "../../serdes/key_examples.ts";
import { RegistryOutage } from "../../serdes/schemas.ts";
import { partitionKeyOf } from "../../serdes/serde.ts";
import { shownValue, sortedKey, storedText } from "../../serdes/values.ts";

/** The newest keys of a source. */
export interface SourceKeys {
  readonly topic: string;
  readonly keys: readonly PlacedKey[];
  /** The hashes that explain their partitions. */
  readonly fitting: readonly PartitionerName[];
  /** Whether there are so many keys that no hash explains them by chance. */
  readonly isPlain: boolean;
  readonly examples: readonly KeyExample[];
}

export interface Placed {
  readonly sources: readonly SourceKeys[];
  readonly own: readonly string[];
  readonly count: number;
  /** The hash of the group; null if its sources have none in common, and the program places no key. */
  readonly hash: PartitionerName | null;
}

const BY_VALUE =
  'read each of them with stream(topic).repartition({ key: "json" }), and add toTable() for a table';

/** The ids are part of the hashed bytes. Each table of a CDC connector has an id of its own. */
export function differingSchemas({ sources, hash }: Placed): string | null {
  const known = sources.filter(({ examples }) => examples.length > 0)
    .map(({ topic, examples }) => ({ topic, ids: examples.map(({ prefix }) => prefix ?? "none") }));
  const differ = known.some((one) => known.some((other) => !one.ids.some((id) => other.ids.includes(id))));
  if (hash === null || !differ) return null;
  const each = known.map(({ topic, ids }) => `"${topic}" has ${ids.join(" and ")}`).join(", ");
  return `the schema ids of their keys differ (${each}); ${BY_VALUE}`;
}

export function differingHashes({ sources, own, hash }: Placed): string | null {
  const known = sources.filter(({ keys }) => keys.length > 0);
  // Sources that no hash explains may well have one partitioner of their own.
  const differ = own.length > 0
    ? known.some(({ fitting }) => !fitting.includes(hash!))
    : hash === null && known.some(({ fitting, isPlain }) => isPlain && fitting.length > 0);
  if (!differ) return null;
  const each = known.map(({ topic, fitting }) => `"${topic}" has ${fitting[0] ?? "an unknown one"}`);
  if (own.length > 0) each.push(`the new keys of the program have ${hash}`);
  return `their partitioners differ (${each.join(", ")})`;
}

/** Finds a key that is in two partitions, or that another topic of the group would write as other bytes. */
export async function differingBytes(
  topology: Topology,
  { sources, own, count, hash }: Placed,
): Promise<string | null> {
  const seen = new Map<string, { readonly topic: string; readonly partition: number }>();
  for (const { topic, keys } of sources) {
    const serde = placingSerdeOf(topology, topic)!;
    // Only its producers know the bytes of a source that has the same serde, or a schema.
    const others = sources.map((one) => one.topic).filter((other) => {
      const theirs = placingSerdeOf(topology, other)!;
      return theirs !== serde && theirs.reading === undefined;
    });
    for (const { key: bytes, partition, headers = [] } of keys) {
      try {
        await serde.beforeReading?.(bytes, topic, headers);
        const key = serde.deserialize(bytes, topic, headers);
        const apart = (there: number, place: string) =>
          `key ${
            shownValue(key)
          } is in partition ${partition} of "${topic}", and ${place} partition ${there}; ${BY_VALUE}`;
        const id = storedText(sortedKey(key));
        const first = seen.get(id) ?? seen.set(id, { topic, partition }).get(id)!;
        // A few keys of one topic may have been sent elsewhere by hand; the check of each record counts these.
        const isAlone = sources.length + own.length === 1;
        if (first.partition !== partition && (isAlone || first.topic !== topic)) {
          return apart(first.partition, `"${first.topic}" has it in`);
        }
        if (hash === null || PARTITIONERS[hash](bytes, count) !== partition) continue;
        for (const other of [...own, ...others]) {
          const theirs = placingSerdeOf(topology, other)!;
          await theirs.beforeWriting?.(other);
          const there = PARTITIONERS[hash](partitionKeyOf(theirs, key, other), count);
          if (there !== partition) return apart(there, `has other bytes in "${other}", which belong in`);
        }
      } catch (error) {
        // A key that a serde refuses fails its record, which reports the error.
        if (error instanceof RegistryOutage) throw error;
      }
    }
  }
  return null;
}
