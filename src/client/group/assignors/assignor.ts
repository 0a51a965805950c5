/** The interface of assignors, which distribute the partitions of a consumer group. They run in the group's leader. */

import { compareTexts } from "../../../common/core/collections/lists.ts";
import type { Subscription, TopicPartitions } from "../consumer_protocol.ts";

/** A group member, with the data that the group leader needs to assign partitions to it. */
export interface AssignorMember {
  readonly memberId: string;
  /** Set for static members (KIP-345). */
  readonly groupInstanceId: string | null;
  readonly subscription: Subscription;
}

/** The number of partitions of each topic. Topics that do not exist have no entry. */
export type PartitionCounts = ReadonlyMap<string, number>;

/** The assignment of each member, by member id; contains every member. */
export type Assignments = ReadonlyMap<string, TopicPartitions>;

export interface Assignor {
  /** The protocol name that is sent in JoinGroup. All members of a group must support a common one. */
  readonly name: string;
  /**
   * Whether members keep their partitions during a rebalance and give up only those that move (KIP-429). Otherwise
   * each member gives up everything before it joins again.
   */
  readonly cooperative: boolean;
  /** Returns the assignor's user data for a member's subscription. `generationId` is the member's last generation. */
  userData(generationId: number): Uint8Array | null;
  assign(partitionCounts: PartitionCounts, members: readonly AssignorMember[]): Assignments;
  /**
   * Returns the user data that the leader sends to a member, together with its partitions from the last {@link assign}.
   */
  dataFor?(memberId: string): Uint8Array | null;
  /** Called in each member with the user data that the leader's {@link dataFor} produced for it. */
  onAssignment?(data: Uint8Array | null): void;
}

/** A new, empty assignment for every member. */
export function emptyAssignments(members: readonly AssignorMember[]): Map<string, Map<string, number[]>> {
  return new Map(members.map(({ memberId }) => [memberId, new Map()]));
}

/**
 * Sorts members as all of Kafka's assignors do: first the static members by instance id, then the others by member id.
 * A static member keeps its instance id after a restart, so it keeps its place in this order and gets the same
 * partitions.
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
