/**
 * Stores the committed offsets of all groups in a shard, for every group type. An offset is added to this store only
 * after its record in `__consumer_offsets` is replicated. Before that, the offset is kept with the pending log append.
 */

import type { OffsetCommitKey, OffsetCommitValue } from "../../../../common/protocol/records/groups/offsets.ts";

/** Offsets of one group: by topic, then by partition. */
export type GroupOffsets = ReadonlyMap<string, ReadonlyMap<number, OffsetCommitValue>>;

export const NO_OFFSETS: GroupOffsets = new Map();

export class OffsetStore {
  readonly #groups = new Map<string, Map<string, Map<number, OffsetCommitValue>>>();
  #size = 0;

  /** How many partitions have a committed offset, over all groups. */
  get size(): number {
    return this.#size;
  }

  hasGroup(groupId: string): boolean {
    return this.#groups.has(groupId);
  }

  groupIds(): IterableIterator<string> {
    return this.#groups.keys();
  }

  group(groupId: string): GroupOffsets {
    return this.#groups.get(groupId) ?? NO_OFFSETS;
  }

  get(groupId: string, topic: string, partition: number): OffsetCommitValue | undefined {
    return this.#groups.get(groupId)?.get(topic)?.get(partition);
  }

  /** Applies an offset commit record. A null value removes the offset. */
  apply(key: OffsetCommitKey, value: OffsetCommitValue | null): void {
    if (value === null) this.#remove(key);
    else this.#put(key, value);
  }

  clear(): void {
    this.#groups.clear();
    this.#size = 0;
  }

  #put(key: OffsetCommitKey, value: OffsetCommitValue): void {
    let topics = this.#groups.get(key.group);
    if (topics === undefined) this.#groups.set(key.group, topics = new Map());
    let partitions = topics.get(key.topic);
    if (partitions === undefined) topics.set(key.topic, partitions = new Map());
    if (!partitions.has(key.partition)) this.#size++;
    partitions.set(key.partition, value);
  }

  #remove(key: OffsetCommitKey): void {
    const topics = this.#groups.get(key.group);
    const partitions = topics?.get(key.topic);
    if (topics === undefined || partitions === undefined || !partitions.delete(key.partition)) return;
    this.#size--;
    if (partitions.size > 0) return;
    topics.delete(key.topic);
    if (topics.size === 0) this.#groups.delete(key.group);
  }
}
