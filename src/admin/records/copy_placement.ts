/**
 * Places copies, for commands, REST and the dashboard alike.
 *
 * A copy keeps its partition unless its key was edited, or the target has another number of partitions, or has a hash
 * and is compacted. Copies that are too few to show their own hash follow that of any target. A copy that moves goes by
 * one hash: the chosen one, or that of the target's keys, or that of the source's.
 */

import type { Cluster } from "../../client/cluster.ts";
import { type TopicKeys, topicKeysOf } from "../../client/key_placement.ts";
import {
  PARTITIONER_NAMES,
  type PartitionerChoice,
  type PartitionerName,
  PARTITIONERS,
} from "../../client/partitioner.ts";
import { type CopySource, sourceOf, uneditedKeys, UNKNOWN_SOURCE } from "./copy_sources.ts";
import type { Copy } from "./originals.ts";

export interface CopyTarget {
  /** The cluster must have the metadata of `topic`. */
  readonly cluster: Cluster;
  readonly topic: string;
  readonly isCompacted: boolean;
  readonly chosen: PartitionerChoice | undefined;
  /** Precedes a choice in messages, as "--partitioner " does. */
  readonly flag: string;
  /** Whether the copies come from a file. One that names `topic` is a backup. */
  readonly isFile?: boolean;
}

export interface PlacedCopies<T> {
  /** A record that goes by its key has no partition, and has its hash if the copy has decided on one. */
  readonly records: T[];
  /** The given records that deserve {@link CopyPlacement.warning}. */
  readonly unexplained: ReadonlySet<T>;
}

/** Whose keys have shown the hash of copies. It is "unknown" if none have, although it matters. */
export type HashReason = "target" | "source" | "unknown";

export class CopyPlacement {
  readonly #target: CopyTarget;
  /** Read when the first copy needs them. */
  #shown: TopicKeys | undefined;
  /** By the topic that records name. The first records decide, so that no key changes its way in the middle. */
  readonly #sources = new Map<string | undefined, CopySource>();
  #hash: PartitionerName | undefined;
  /** Whether the target has its keys by {@link #hash}, and all copies must join them. */
  #isBinding = false;
  /** Whether copies have left partitions that were chosen in some way, or have gone by key into a compacted topic. */
  #needsHash = false;

  constructor(target: CopyTarget) {
    this.#target = target;
  }

  /** Without their originals, edited keys look like keys that were placed on purpose, whose partitions must stay. */
  get warning(): string {
    const { flag } = this.#target;
    return 'the field "partition" is not the partition that the key selects, so later records with that key may go ' +
      `to another one; pass ${flag}${
        this.#hash ?? PARTITIONER_NAMES.join("|")
      } to place records by key, or ${flag}keep`;
  }

  get reason(): HashReason {
    if (this.#hash === undefined && this.#needsHash) return "unknown";
    return this.#shown?.hashes.some((one) => one === this.#hash) ? "target" : "source";
  }

  /** Whether more copies than these first ones may change where all of them go. */
  async isInDoubt(first: readonly Copy[]): Promise<boolean> {
    const { cluster } = this.#target;
    if (first.length === 0 || this.#count === 1) return false;
    const { isInDoubt = false } = await sourceOf(cluster, first, this.#count);
    return isInDoubt && !(await this.#shownKeys()).isPlain;
  }

  async place<T extends Copy>(records: readonly T[]): Promise<PlacedCopies<T>> {
    const { chosen, isCompacted } = this.#target;
    const keyed = records.filter(({ key, partition, origin }) =>
      key?.length && (partition !== undefined || origin !== undefined)
    );
    const [moved, unexplained] = [new Set<Copy>(chosen === "keep" ? [] : chosen ? keyed : []), new Set<T>()];
    if (chosen === undefined && this.#count > 1) {
      for (const all of Map.groupBy(keyed, ({ origin }) => origin?.topic).values()) {
        await this.#decide(all, moved, unexplained);
      }
      this.#needsHash ||= [...moved].some(({ partition = 0 }) => isCompacted || partition > 0);
    }
    const placed = records.map((one) => {
      if (!moved.has(one) && (one.partition ?? 0) < this.#count) return one;
      return { ...one, partition: undefined, ...this.#hash && { hash: this.#hash } };
    });
    return { records: placed, unexplained };
  }

  /** Sorts records of one source into those that go by their keys, and those that stay for no known reason. */
  async #decide(records: readonly Copy[], moved: Set<Copy>, unexplained: Set<Copy>): Promise<void> {
    const { cluster, topic, isCompacted } = this.#target;
    const count = this.#count;
    const name = records[0]!.origin?.topic;
    const source = await this.#sourceOf(name, records);
    const shown = await this.#shownKeys();
    // A partition that was named by hand is no copy's, and stays unless a hash shows that it was meant for another topic.
    const copies = records.filter(({ origin }) => origin !== undefined);
    const had = source.count ?? count;
    // Keys show fewer partitions also if their topic has grown. A backup must then stay exact, for the groups' positions.
    const isBackup = this.#target.isFile && name === topic;
    const isResized = had > count || (had < count && !isBackup);
    if (shown.hashes.length > 0) {
      this.#isBinding ||= isCompacted
        ? shown.isPlain || source.isPlain || splitsAny(shown, copies)
        : shown.isPlain && source.isInDoubt === true && copies.length > 0;
    }
    if (copies.length > 0 || isResized || this.#isBinding) {
      this.#hash ??= shown.hashes.find((one) => source.hashes.includes(one)) ?? shown.hashes[0] ??
        source.hashes[0];
    }
    const hash = this.#hash;
    const isAway = ({ key, partition }: Copy, by = hash) =>
      by === undefined || PARTITIONERS[by](key!, count) !== partition;
    // A record of the target itself stays where it is, so that its tombstone deletes it.
    const mayStay = source.isPresent && (name === topic || !(this.#isBinding || isResized));
    const doubtful = mayStay ? copies.filter((one) => isAway(one)) : [];
    const isUnedited = await uneditedKeys(cluster, { ...source, name: name ?? topic }, doubtful);
    const unknown: Copy[] = [];
    for (const record of records) {
      const { origin, partition = count } = record;
      const isSame = origin && isUnedited.get(origin);
      if (isSame && name === topic) continue;
      if (isResized || isSame === false || (origin && (this.#isBinding || record.partition === undefined))) {
        moved.add(record);
      } else if (!isSame && (origin !== undefined || partition < count)) unknown.push(record);
    }
    const hashes = hash !== undefined && (this.#isBinding || source.isPlain) ? [hash] : PARTITIONER_NAMES;
    for (const record of unknown) if (hashes.every((by) => isAway(record, by))) unexplained.add(record);
  }

  async #sourceOf(name: string | undefined, records: readonly Copy[]): Promise<CopySource> {
    const known = this.#sources.get(name);
    if (known !== undefined) return known;
    const found = await sourceOf(this.#target.cluster, records, this.#count);
    const { keys, hashes } = await this.#shownKeys();
    const isLarger = records.some(({ origin, partition = 0 }) => origin && partition >= this.#count);
    // Earlier copies may have kept their partitions, for lack of keys. Later ones must find them there.
    const hasKept = !found.isPresent && keys.length > 0 && hashes.length === 0;
    const source = hasKept ? UNKNOWN_SOURCE : isLarger ? { ...found, count: Infinity } : found;
    this.#sources.set(name, source);
    return source;
  }

  async #shownKeys(): Promise<TopicKeys> {
    return this.#shown ??= await topicKeysOf(this.#target.cluster, this.#target.topic);
  }

  get #count(): number {
    const { cluster, topic } = this.#target;
    return cluster.known(topic)?.partitions.length ?? Infinity;
  }
}

/** Whether a topic is seen to have the key of a copy, but not in the partition of that copy. */
function splitsAny({ keys }: TopicKeys, copies: readonly Copy[]): boolean {
  const known = Map.groupBy(keys, ({ key }) => key.join());
  return copies.some(({ key, partition }) =>
    known.get(key!.join())?.every((one) => one.partition !== partition)
  );
}
