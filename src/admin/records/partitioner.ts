/** Chooses the hash with which commands, REST and the dashboard place keys. */

import type { Cluster } from "../../client/cluster.ts";
import { hashOfGrown, placementOf, type TopicKeys, topicKeysOf } from "../../client/key_placement.ts";
import {
  PARTITIONER_CHOICES,
  type PartitionerChoice,
  type PartitionerName,
  PARTITIONERS,
} from "../../client/partitioner.ts";
import { latin1Of } from "../../core/text/text_file.ts";
import { oneOf, optional } from "../schema.ts";
import type { Copy } from "./originals.ts";

export const partitionerChoice = optional(oneOf(PARTITIONER_CHOICES, {
  description: "The client whose hash places the keys. By default `java`, or the hash that the keys of a " +
    "compacted topic have. With `keep`, copies stay in the partitions that they name.",
}));

export const hashIn = (choice: PartitionerChoice | undefined) => choice === "keep" ? undefined : choice;

/**
 * Places new keys in a compacted topic, as its oldest and newest records suggest. A key must go to the partition of its
 * earlier records, or it neither replaces nor deletes them.
 */
export class TablePlacement {
  static readonly JAVA = new TablePlacement("", 0, []);
  /** The hash to follow in place of Java's, or null. */
  readonly hash: PartitionerName | null;
  readonly #topic: string;
  readonly #count: number;
  /** Whether that hash misses many keys. */
  readonly #isMixed: boolean;
  /** The partitions in which each key was seen. Empty if the hash finds them all. */
  readonly #seen = new Map<string, Set<number>>();

  private constructor(topic: string, count: number, ends: readonly TopicKeys[]) {
    const plain = ends.filter(({ isPlain }) => isPlain);
    const [newest] = ends;
    const hash = newest === undefined || plain.some(({ hashes }) => hashes[0] === "java")
      ? "java"
      : newest.hashes[0] ?? hashOfGrown(newest.keys, count) ?? "java";
    [this.#topic, this.#count, this.hash] = [topic, count, hash === "java" ? null : hash];
    this.#isMixed = plain.some((one) => !one.hashes.includes(hash) || placementOf(one) === "other");
    const keys = ends.flatMap(({ keys }) => keys);
    if (keys.every(({ key, partition }) => PARTITIONERS[hash](key, count) === partition)) return;
    for (const [name, all] of Map.groupBy(keys, ({ key }) => latin1Of(key))) {
      this.#seen.set(name, new Set(all.map(({ partition }) => partition)));
    }
  }

  /** The cluster must have the metadata of `topic`. */
  static async of(
    cluster: Cluster,
    topic: string,
    configs: ReadonlyMap<string, string | null>,
  ): Promise<TablePlacement> {
    if (!isCompacted(configs)) return TablePlacement.JAVA;
    const ends = await Promise.all([topicKeysOf(cluster, topic), topicKeysOf(cluster, topic, "oldest")]);
    return new TablePlacement(topic, cluster.known(topic)?.partitions.length ?? 0, ends);
  }

  /**
   * Adapts a record that goes by its key to where that key was seen. A tombstone goes to those partitions too. A value stays
   * with Java's hash if only that finds its key.
   */
  placed<T extends Copy>(record: T, onWarning: (text: string) => void): T {
    const { key, value, partition } = record;
    if (this.#seen.size === 0 || key === null || partition !== undefined) return record;
    const seen = this.#seen.get(latin1Of(key));
    if (seen === undefined) {
      if (value !== null || !this.#isMixed) return record;
      onWarning(
        `the tombstone may miss its key, because no single hash has placed the keys of "${this.#topic}"; ` +
          '"sluice help scripting" shows how to delete it wherever it is',
      );
      return record;
    }
    const home = PARTITIONERS[record.hash ?? this.hash ?? "java"](key, this.#count);
    if (value === null) return { ...record, alsoIn: [...seen].filter((one) => one !== home) };
    return !seen.has(home) && seen.has(PARTITIONERS.java(key, this.#count))
      ? { ...record, hash: "java" }
      : record;
  }
}

export function isCompacted(configs: ReadonlyMap<string, string | null>): boolean {
  return configs.get("cleanup.policy")?.includes("compact") ?? false;
}
