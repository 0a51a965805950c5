/** The server-side assignors of the consumer protocol (KIP-848): `uniform` and `range`, as in Kafka. */

import { addTo, compareTexts } from "../../../../common/core/collections/lists.ts";
import type { Uuid } from "../../../../common/core/ids.ts";
import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import { subscribersByTopic } from "../assigned/subscriptions.ts";
import type { Assignment } from "../types.ts";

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
) => PlainSteps<Map<string, Assignment>>;

/** Balances the number of partitions, and moves as few of them as possible. */
const uniform: Assignor = function* (subscribers, countOf) {
  const shares = subscribers.map((subscriber) => new MemberAssignment(subscriber));
  const sharesOf = yield* subscribersByTopic(shares, ({ subscriber }) => subscriber.topicIds);
  const sharings = new Map<readonly MemberAssignment[], Sharing<MemberAssignment>>();
  const byTopic = new Map<Uuid, Sharing<MemberAssignment>>();
  for (const [topicId, sharing] of sharesOf) {
    const known = sharings.get(sharing) ?? new Sharing(sharing);
    sharings.set(sharing, known);
    byTopic.set(topicId, known);
  }
  const taken = new Map(
    Array.from(byTopic.keys(), (topicId) => [topicId, new Array<boolean>(countOf(topicId)).fill(false)]),
  );
  for (const share of shares) yield* share.keep(taken);
  for (const [topicId, sharing] of byTopic) {
    const isTaken = taken.get(topicId)!;
    for (let partition = 0; partition < isTaken.length; partition++) {
      if (!isTaken[partition]) yield sharing.smallest().add({ topicId, partition });
    }
  }
  yield* balance(shares, byTopic);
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
  /** How many partitions {@link giveOne} has not offered yet in this pass of the balancing. */
  unoffered = 0;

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
  *keep(taken: ReadonlyMap<Uuid, boolean[]>): PlainSteps<void> {
    const { topicIds, before } = this.subscriber;
    for (const [topicId, partitions] of before) {
      yield;
      if (!topicIds.has(topicId)) continue;
      const isTaken = taken.get(topicId)!;
      for (const partition of partitions) {
        if (partition >= isTaken.length || isTaken[partition]) continue;
        isTaken[partition] = true;
        this.add({ topicId, partition });
      }
    }
  }

  /**
   * Moves one partition to another subscriber of the partition's topic. The receiver must have at least two fewer
   * partitions than the giver. Returns false if no such move exists.
   */
  giveOne(byTopic: ReadonlyMap<Uuid, Sharing<MemberAssignment>>): boolean {
    while (this.unoffered > 0) {
      const index = --this.unoffered;
      const place = this.#places[index]!;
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
function* balance(
  shares: readonly MemberAssignment[],
  byTopic: ReadonlyMap<Uuid, Sharing<MemberAssignment>>,
): PlainSteps<void> {
  const sharings = new Set(byTopic.values());
  for (let isBalanced = false; !isBalanced;) {
    isBalanced = true;
    // The partition count of the least loaded member. It need not be recomputed after each move, because a move never
    // leaves a member with fewer partitions than this.
    const least = shares.reduce((size, share) => Math.min(size, share.size), Infinity);
    // A member that has given up partitions may now be the least loaded subscriber of another topic.
    for (const sharing of sharings) sharing.forget();
    for (const share of shares) share.unoffered = share.size;
    const waiting = shares.toSorted((one, other) => other.size - one.size).reverse();
    const givers = new Set<MemberAssignment>();
    // The most loaded members take turns, so that none gives away partitions that others would have to replace.
    for (let size = waiting.at(-1)?.size ?? 0; size >= least + 2; size--) {
      while ((waiting.at(-1)?.size ?? 0) >= size) givers.add(waiting.pop()!);
      for (const giver of givers) {
        yield;
        if (giver.giveOne(byTopic)) isBalanced = false;
        else givers.delete(giver);
      }
    }
  }
}

/**
 * Splits each topic into consecutive ranges, one per subscriber. Topics with the same partition count and subscribers
 * are split alike. The previous assignment is ignored.
 */
const range: Assignor = function* (subscribers, countOf) {
  const result = new Map(
    subscribers.toSorted(byInstanceThenId).map(({ memberId }) => [memberId, new Map<Uuid, number[]>()]),
  );
  const sortedIds = new Map<readonly Subscriber[], string[]>();
  for (const [topicId, ofTopic] of yield* subscribersByTopic(subscribers, ({ topicIds }) => topicIds)) {
    const memberIds = sortedIds.get(ofTopic) ??
      ofTopic.toSorted(byInstanceThenId).map(({ memberId }) => memberId);
    sortedIds.set(ofTopic, memberIds);
    const count = countOf(topicId);
    const least = Math.floor(count / memberIds.length);
    const withOneMore = count % memberIds.length;
    let next = 0;
    for (const [index, memberId] of memberIds.slice(0, count).entries()) {
      yield;
      const size = least + (index < withOneMore ? 1 : 0);
      const start = next;
      next += size;
      result.get(memberId)!.set(topicId, Array.from({ length: size }, (_, at) => start + at));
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

/**
 * Repeatedly finds the member with the fewest partitions during an assignment, without scanning all members each time.
 */
export class Sharing<Share extends { readonly size: number }> {
  readonly #shares: readonly Share[];
  /**
   * The cached minimum of the members' partition counts. The search for a member with this count resumes at the index
   * `#from`.
   */
  #least = 0;
  #from: number;

  /**
   * `shares` holds the assignments of the members that subscribe to a topic, and must not be empty. These assignments
   * grow as partitions are assigned.
   */
  constructor(shares: readonly Share[]) {
    this.#shares = shares;
    this.#from = shares.length;
  }

  /**
   * Returns the assignment of a member with the fewest partitions. The search resumes where the last one stopped. At
   * the end of the list, it recomputes the minimum and starts over.
   */
  smallest(): Share {
    while (true) {
      for (; this.#from < this.#shares.length; this.#from++) {
        const share = this.#shares[this.#from]!;
        if (share.size === this.#least) return share;
      }
      this.#from = 0;
      this.#least = this.#shares.reduce((least, { size }) => Math.min(least, size), Infinity);
    }
  }

  /** Invalidates the cached minimum. Must be called when a member may now have fewer partitions than that minimum. */
  forget(): void {
    this.#from = this.#shares.length;
  }
}
