/** The server-side assignors of the consumer protocol (KIP-848): `uniform` and `range`, as in Kafka. */

import { addTo, compareTexts } from "../../../../core/collections/lists.ts";
import type { Uuid } from "../../../../core/ids.ts";
import type { Assignment } from "../../types.ts";
import { Sharing } from "./sharing.ts";

export interface Subscriber {
  readonly memberId: string;
  readonly instanceId: string | null;
  /** The ids of the subscribed topics that currently exist. */
  readonly topicIds: ReadonlySet<Uuid>;
  /** The subscriber's previous assignment. */
  readonly before: Assignment;
}

/** Assigns each partition of the subscribed topics to one subscriber. The result has an entry for every subscriber. */
export type Assignor = (
  subscribers: readonly Subscriber[],
  countOf: (topicId: Uuid) => number,
) => Map<string, Assignment>;

/** Balances the number of partitions, and moves as few of them as possible. */
const uniform: Assignor = (subscribers, countOf) => {
  const shares = subscribers.map((subscriber) => new MemberAssignment(subscriber));
  const sharesOf = new Map<Uuid, readonly MemberAssignment[]>();
  // Subscribers to the same topics share one `topicIds` object, so it can serve as the grouping key.
  for (const [topicIds, alike] of Map.groupBy(shares, ({ subscriber }) => subscriber.topicIds)) {
    for (const topicId of topicIds) {
      const others = sharesOf.get(topicId);
      sharesOf.set(topicId, others === undefined ? alike : [...others, ...alike]);
    }
  }
  const sharings = new Map<readonly MemberAssignment[], Sharing<MemberAssignment>>();
  const byTopic = new Map<Uuid, Sharing<MemberAssignment>>();
  for (const [topicId, sharing] of sharesOf) {
    const known = sharings.get(sharing) ?? new Sharing(sharing);
    sharings.set(sharing, known);
    byTopic.set(topicId, known);
  }
  const taken = new Set<string>();
  for (const share of shares) share.keep(taken, countOf);
  for (const [topicId, sharing] of byTopic) {
    for (let partition = 0; partition < countOf(topicId); partition++) {
      if (!taken.has(`${topicId}${partition}`)) sharing.smallest().add({ topicId, partition });
    }
  }
  balance(shares, byTopic);
  return new Map(shares.map((share) => [share.subscriber.memberId, share.assignment()]));
};

interface TopicIdPartition {
  readonly topicId: Uuid;
  readonly partition: number;
}

/** The new assignment of one subscriber. */
class MemberAssignment {
  readonly subscriber: Subscriber;
  readonly #places: TopicIdPartition[] = [];

  constructor(subscriber: Subscriber) {
    this.subscriber = subscriber;
  }

  get size(): number {
    return this.#places.length;
  }

  add(place: TopicIdPartition): void {
    this.#places.push(place);
  }

  /** Keeps the partitions of the subscriber's previous assignment that are still valid, and marks them in `taken`. */
  keep(taken: Set<string>, countOf: (topicId: Uuid) => number): void {
    const { topicIds, before } = this.subscriber;
    for (const [topicId, partitions] of before) {
      if (!topicIds.has(topicId)) continue;
      for (const partition of partitions) {
        const name = `${topicId}${partition}`;
        if (partition >= countOf(topicId) || taken.has(name)) continue;
        taken.add(name);
        this.add({ topicId, partition });
      }
    }
  }

  /**
   * Moves one partition to another subscriber of the partition's topic. The receiver must have at least two fewer
   * partitions than the giver. Returns false if no such move exists.
   */
  giveOne(byTopic: ReadonlyMap<Uuid, Sharing<MemberAssignment>>): boolean {
    const asked = new Set<Uuid>();
    for (let index = this.#places.length - 1; index >= 0; index--) {
      const place = this.#places[index]!;
      if (asked.has(place.topicId)) continue;
      asked.add(place.topicId);
      const smallest = byTopic.get(place.topicId)!.smallest();
      if (smallest.size + 2 > this.size) continue;
      this.#places.splice(index, 1);
      smallest.add(place);
      return true;
    }
    return false;
  }

  assignment(): Assignment {
    const partitions = new Map<Uuid, number[]>();
    for (const { topicId, partition } of this.#places) addTo(partitions, topicId, partition);
    for (const ofTopic of partitions.values()) ofTopic.sort((one, other) => one - other);
    return partitions;
  }
}

/**
 * Moves partitions until the assignment is balanced. It is balanced when no member can give a partition to another
 * member that has at least two fewer partitions.
 */
function balance(
  shares: readonly MemberAssignment[],
  byTopic: ReadonlyMap<Uuid, Sharing<MemberAssignment>>,
): void {
  const sharings = new Set(byTopic.values());
  for (let isBalanced = false; !isBalanced;) {
    isBalanced = true;
    // The partition count of the least loaded member. It need not be recomputed after each move, because a move never
    // leaves a member with fewer partitions than this.
    const least = shares.reduce((size, share) => Math.min(size, share.size), Infinity);
    for (const share of shares.toSorted((one, other) => other.size - one.size)) {
      while (share.size >= least + 2 && share.giveOne(byTopic)) {
        isBalanced = false;
        // Each topic caches which of its subscribers have the fewest partitions. These caches are cleared, because the
        // member that gave up a partition may now be the least loaded subscriber of another topic.
        if (sharings.size > 1) { for (const sharing of sharings) sharing.forget(); }
      }
    }
  }
}

/**
 * Splits each topic into consecutive ranges, one per subscriber. Topics with the same partition count and subscribers
 * are split alike. The previous assignment is ignored.
 */
const range: Assignor = (subscribers, countOf) => {
  const result = new Map<string, Map<Uuid, number[]>>();
  const byTopic = new Map<Uuid, string[]>();
  for (const { memberId, topicIds } of subscribers.toSorted(byInstanceThenId)) {
    result.set(memberId, new Map());
    for (const topicId of topicIds) addTo(byTopic, topicId, memberId);
  }
  for (const [topicId, memberIds] of byTopic) {
    const count = countOf(topicId);
    const least = Math.floor(count / memberIds.length);
    const withOneMore = count % memberIds.length;
    let next = 0;
    for (const [index, memberId] of memberIds.entries()) {
      const size = least + (index < withOneMore ? 1 : 0);
      const start = next;
      next += size;
      if (size > 0) result.get(memberId)!.set(topicId, Array.from({ length: size }, (_, at) => start + at));
    }
  }
  return result;
};

/**
 * Sorts static members by instance id, before the dynamic members. A static member thus keeps its position when it
 * returns with a new member id.
 */
function byInstanceThenId(one: Subscriber, other: Subscriber): number {
  if (one.instanceId !== null && other.instanceId !== null) {
    return compareTexts(one.instanceId, other.instanceId);
  }
  if (one.instanceId !== null) return -1;
  return other.instanceId !== null ? 1 : compareTexts(one.memberId, other.memberId);
}

export const assignors: ReadonlyMap<string, Assignor> = new Map([["uniform", uniform], ["range", range]]);
