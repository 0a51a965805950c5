/**
 * Moves a member from its current assignment to its target assignment (KIP-848), in three steps:
 *
 * - The member revokes the partitions that other members need.
 * - It gets the target partitions that have no owner.
 * - It gets the other target partitions, once their owners have revoked them.
 */

import type { Uuid } from "../../../../core/ids.ts";
import type { Assignment } from "../../types.ts";
import { type ConsumerMember, MemberState, NO_PARTITIONS, type Owned } from "../consumer_group.ts";

/** Partitions grouped by topic id, in the format of a heartbeat request. */
export type NamedPartitions = readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[];

export interface Goal {
  readonly epoch: number;
  readonly target: Assignment;
  /** The topics that the member subscribes to and that exist. */
  readonly topicIds: ReadonlySet<Uuid>;
  /** Whether the member's subscription has just changed. */
  readonly isNewSubscription: boolean;
  /** The partitions that the member reports as owned; null if its heartbeat omits the list. */
  readonly held: NamedPartitions | null;
  /** Whether any member owns a partition. */
  isOwned(topicId: Uuid, partition: number): boolean;
}

/** Returns the member's state after its next reconciliation step, or the same object if no step is possible. */
export function reconcile(member: ConsumerMember, goal: Goal): ConsumerMember {
  const mayGoOn = member.state !== MemberState.UNREVOKED || !holdsAny(goal.held, member.revoking);
  const isBehind = member.state !== MemberState.STABLE || member.epoch !== goal.epoch;
  if (mayGoOn && isBehind) return advance(member, goal);
  return goal.isNewSubscription ? dropUnsubscribed(member, goal) : member;
}

/** Whether a member may still own any of `partitions`; true for a member that reports no list. */
function holdsAny(held: NamedPartitions | null, partitions: Owned): boolean {
  if (held === null) return true;
  return held.some((topic) => topic.partitions.some((one) => partitions.get(topic.topicId)?.has(one)));
}

function advance(member: ConsumerMember, goal: Goal): ConsumerMember {
  const kept = new Map<Uuid, Map<number, number>>();
  const revoking = new Map<Uuid, Map<number, number>>();
  for (const [topicId, partitions] of member.assigned) {
    const wanted = new Set(goal.topicIds.has(topicId) ? goal.target.get(topicId) : []);
    for (const [partition, epoch] of partitions) {
      put(wanted.has(partition) ? kept : revoking, topicId, partition, epoch);
    }
  }
  if (revoking.size > 0 && holdsAny(goal.held, revoking)) {
    return { ...member, state: MemberState.UNREVOKED, previousEpoch: member.epoch, assigned: kept, revoking };
  }
  let waits = false;
  for (const [topicId, partitions] of goal.target) {
    if (!goal.topicIds.has(topicId)) continue;
    for (const partition of partitions) {
      if (kept.get(topicId)?.has(partition)) continue;
      const isFree = !goal.isOwned(topicId, partition) ||
        member.revoking.get(topicId)?.has(partition) === true;
      if (isFree) put(kept, topicId, partition, goal.epoch);
      else waits = true;
    }
  }
  return {
    ...member,
    state: waits ? MemberState.UNRELEASED : MemberState.STABLE,
    previousEpoch: member.epoch,
    epoch: goal.epoch,
    assigned: kept,
    revoking: NO_PARTITIONS,
  };
}

/**
 * Removes the partitions of topics that the member no longer subscribes to, without waiting for a new target
 * assignment.
 */
function dropUnsubscribed(member: ConsumerMember, goal: Goal): ConsumerMember {
  const assigned = new Map(member.assigned);
  const revoking = new Map(member.revoking);
  for (const [topicId, partitions] of member.assigned) {
    if (goal.topicIds.has(topicId)) continue;
    assigned.delete(topicId);
    revoking.set(topicId, new Map([...revoking.get(topicId) ?? [], ...partitions]));
  }
  if (assigned.size === member.assigned.size) return member;
  const next = { ...member, previousEpoch: member.epoch, assigned };
  return holdsAny(goal.held, revoking) ? { ...next, state: MemberState.UNREVOKED, revoking } : next;
}

function put(
  into: Map<Uuid, Map<number, number>>,
  topicId: Uuid,
  partition: number,
  epoch: number,
): void {
  const partitions = into.get(topicId) ?? new Map<number, number>();
  into.set(topicId, partitions.set(partition, epoch));
}
