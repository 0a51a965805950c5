/**
 * Stores the committed offsets of all groups in a shard, for every group type. An offset is added to this store only
 * after its record in `__consumer_offsets` is replicated. Before that, the offset is kept with the pending log append.
 */

import type { Long } from "../../../../common/core/bytes/long.ts";
import type {
  OffsetCommitKey,
  OffsetCommitValue,
} from "../../../../common/protocol/records/groups/offsets.ts";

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

// Holds the offset commits of open transactions (KIP-98). A commit marker applies them, and an abort marker drops them.
//
// If there are two offset commits for the same partition, the one that is later in the log wins. The order in which
// their transactions end does not matter.

interface PendingOffset {
  readonly producerId: Long;
  readonly key: OffsetCommitKey;
  /**
   * The offset to apply when the transaction commits. Null if a newer offset commit for the same partition has already
   * taken effect.
   */
  value: OffsetCommitValue | null;
  /** A sequence number. An offset commit that comes later in the log has a higher number. */
  readonly order: number;
}

/** A consumer offset that was committed inside a transaction, as the key and value of its record. */
interface DecidedOffset {
  readonly key: OffsetCommitKey;
  readonly value: OffsetCommitValue;
}

const NONE: readonly PendingOffset[] = [];

export class PendingOffsets {
  readonly #byProducer = new Map<Long, Map<string, PendingOffset>>();
  /** The pending offsets, keyed by group id and then by topic-partition. */
  readonly #byGroup = new Map<string, Map<string, PendingOffset[]>>();
  #order = 0;

  groupIds(): IterableIterator<string> {
    return this.#byGroup.keys();
  }

  hasGroup(groupId: string): boolean {
    return this.#byGroup.has(groupId);
  }

  /** Returns whether an open transaction has an offset of this group for the partition. */
  has(groupId: string, topic: string, partition: number): boolean {
    return this.#byGroup.get(groupId)?.has(nameOf(topic, partition)) === true;
  }

  /** Yields the offsets of a group that will take effect if their open transactions commit. */
  *group(groupId: string): Generator<DecidedOffset> {
    for (const pending of this.#byGroup.get(groupId)?.values() ?? []) {
      for (const { key, value } of pending) if (value !== null) yield { key, value };
    }
  }

  /** Records a pending offset. A later offset for the same partition in the same transaction replaces it. */
  add(producerId: Long, key: OffsetCommitKey, value: OffsetCommitValue): void {
    const name = nameOf(key.topic, key.partition);
    const ofProducer = entryOf(this.#byProducer, producerId);
    const ofGroup = entryOf(this.#byGroup, key.group);
    const others = (ofGroup.get(name) ?? NONE).filter((one) => one.producerId !== producerId);
    const pending = { producerId, key, value, order: ++this.#order };
    ofProducer.set(`${key.group} ${name}`, pending);
    ofGroup.set(name, [...others, pending]);
  }

  /**
   * Called when an offset commit takes effect. Open transactions may hold older commits for the same partition, and
   * this method invalidates them. "Older" means that their `order` is below `before`.
   */
  supersede(key: OffsetCommitKey, before = Infinity): void {
    for (const pending of this.#byGroup.get(key.group)?.get(nameOf(key.topic, key.partition)) ?? NONE) {
      if (pending.order < before) pending.value = null;
    }
  }

  /** Drops the pending transactional offsets of a partition, when its committed offset is deleted. */
  remove(key: OffsetCommitKey): void {
    for (const pending of this.#byGroup.get(key.group)?.get(nameOf(key.topic, key.partition)) ?? NONE) {
      this.#drop(pending);
    }
  }

  /**
   * Ends a transaction and returns its pending offsets. After a commit, the caller applies each offset whose `value` is
   * not null.
   */
  end(producerId: Long, committed: boolean): readonly PendingOffset[] {
    const ended = [...this.#byProducer.get(producerId)?.values() ?? []];
    for (const pending of ended) {
      this.#drop(pending);
      if (committed && pending.value !== null) this.supersede(pending.key, pending.order);
    }
    return ended;
  }

  clear(): void {
    this.#byProducer.clear();
    this.#byGroup.clear();
  }

  #drop({ producerId, key }: PendingOffset): void {
    const name = nameOf(key.topic, key.partition);
    const ofProducer = this.#byProducer.get(producerId)!;
    ofProducer.delete(`${key.group} ${name}`);
    if (ofProducer.size === 0) this.#byProducer.delete(producerId);
    const ofGroup = this.#byGroup.get(key.group)!;
    const others = ofGroup.get(name)!.filter((one) => one.producerId !== producerId);
    if (others.length > 0) ofGroup.set(name, others);
    else ofGroup.delete(name);
    if (ofGroup.size === 0) this.#byGroup.delete(key.group);
  }
}

function nameOf(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

function entryOf<Key, Inner>(map: Map<Key, Map<string, Inner>>, key: Key): Map<string, Inner> {
  let found = map.get(key);
  if (found === undefined) map.set(key, found = new Map());
  return found;
}
