/**
 * The owners of partitions before a rebalance, according to the members' claims. If several members claim a partition,
 * the claim with the newest generation wins (KIP-792). If two claims have the same generation, neither wins.
 */

import { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { NO_GENERATION, type Subscription } from "../consumer_protocol.ts";
import type { AssignorMember, PartitionCounts } from "./assignor.ts";

/** Marks a partition that no member owns. */
export const NOBODY = -1;
/** Marks a partition that is claimed by several members of the same generation. */
export const CONTESTED = -2;

/**
 * Records which member owned each partition before the rebalance. Partitions are numbered consecutively, by topic and
 * then by index. A member's rank is its index in `members`.
 */
export class Ownership {
  readonly members: readonly AssignorMember[];
  /**
   * The partitions of all topics are numbered consecutively. Number `n` is partition `indexes[n]` of topic `topics[n]`.
   */
  readonly topics: readonly string[];
  readonly indexes: readonly number[];
  /**
   * The previous owner of each partition, indexed by partition number: a member's rank, {@link NOBODY} or
   * {@link CONTESTED}.
   */
  readonly previous: Int32Array;

  constructor(
    topics: readonly string[],
    counts: PartitionCounts,
    members: readonly AssignorMember[],
  ) {
    this.members = members;
    const numbers = new Map<string, number>();
    const topicOf: string[] = [];
    const indexOf: number[] = [];
    for (const topic of topics) {
      numbers.set(topic, topicOf.length);
      for (let index = 0; index < (counts.get(topic) ?? 0); index++) {
        topicOf.push(topic);
        indexOf.push(index);
      }
    }
    this.topics = topicOf;
    this.indexes = indexOf;
    this.previous = new Int32Array(topicOf.length).fill(NOBODY);
    const generations = new Int32Array(topicOf.length).fill(NO_GENERATION - 1);
    for (const [rank, { subscription }] of members.entries()) {
      const generationId = generationOf(subscription);
      for (const [topic, owned] of subscription.owned) {
        const from = numbers.get(topic);
        if (from === undefined || !subscription.topics.has(topic)) continue;
        const count = counts.get(topic) ?? 0;
        for (const index of owned) {
          if (index >= 0 && index < count) this.#claim(from + index, rank, generationId, generations);
        }
      }
    }
  }

  get partitionCount(): number {
    return this.topics.length;
  }

  #claim(number: number, rank: number, generationId: number, generations: Int32Array): void {
    const known = generations[number]!;
    if (generationId < known || this.previous[number] === rank) return;
    this.previous[number] = generationId > known ? rank : CONTESTED;
    generations[number] = generationId;
  }
}

/**
 * Returns a member's generation. From version 2, a subscription has a field for the generation. Earlier versions carry
 * it in the assignor's user data.
 */
function generationOf({ generationId, userData }: Subscription): number {
  if (generationId >= 0) return generationId;
  return userData === null || userData.length < 4 ? NO_GENERATION : new ByteReader(userData).readInt32();
}
