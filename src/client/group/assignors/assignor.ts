/** The interface of assignors, which distribute the partitions of a consumer group. They run in the group's leader. */

import { compareTexts } from "../../../core/collections/lists.ts";
import type { Subscription, TopicPartitions } from "../consumer_protocol.ts";

/** A member as the leader sees it. */
export interface AssignorMember {
  readonly memberId: string;
  /** Set for static members (KIP-345). */
  readonly groupInstanceId: string | null;
  readonly subscription: Subscription;
}

/** How many partitions each topic has. Topics that do not exist are not in it. */
export type PartitionCounts = ReadonlyMap<string, number>;

/** The assignment of each member, by member id; contains every member. */
export type Assignments = ReadonlyMap<string, TopicPartitions>;

export interface Assignor {
  /** The protocol name of JoinGroup; members of one group must share one. */
  readonly name: string;
  /**
   * Whether members keep their partitions during a rebalance and give up only those that move (KIP-429). Otherwise
   * each member gives up everything before it joins again.
   */
  readonly cooperative: boolean;
  /** The assignor's own data in a member's subscription, given the member's last generation. */
  userData(generationId: number): Uint8Array | null;
  assign(partitionCounts: PartitionCounts, members: readonly AssignorMember[]): Assignments;
  /** The data of the leader for a member, beside the partitions of the last {@link assign}. */
  dataFor?(memberId: string): Uint8Array | null;
  /** Receives the result of the leader's {@link dataFor} for this member. */
  onAssignment?(data: Uint8Array | null): void;
}

/** A new, empty assignment for every member. */
export function emptyAssignments(members: readonly AssignorMember[]): Map<string, Map<string, number[]>> {
  return new Map(members.map(({ memberId }) => [memberId, new Map()]));
}

/**
 * Sorts members as all of Kafka's assignors do: static members by instance id, then the others by member id. So static
 * members keep their partitions across restarts, although a restart changes their member id.
 */
export function inOrder(members: readonly AssignorMember[]): AssignorMember[] {
  return [...members].sort((a, b) => {
    if (a.groupInstanceId !== null && b.groupInstanceId !== null) {
      return compareTexts(a.groupInstanceId, b.groupInstanceId);
    }
    if (a.groupInstanceId !== null) return -1;
    if (b.groupInstanceId !== null) return 1;
    return compareTexts(a.memberId, b.memberId);
  });
}

/** The existing topics that any member subscribes to, sorted by name. */
export function subscribedTopics(counts: PartitionCounts, members: readonly AssignorMember[]): string[] {
  const topics = new Set(members.flatMap(({ subscription }) => [...subscription.topics]));
  return [...topics].filter((topic) => counts.has(topic)).sort(compareTexts);
}
