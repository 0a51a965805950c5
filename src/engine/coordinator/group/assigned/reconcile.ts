/**
 * Moves a member from its current assignment to its target assignment (KIP-848, KIP-1071), in three steps:
 *
 * - The member revokes the partitions that other members need.
 * - It gets the target partitions that have no owner.
 * - It gets the other target partitions, once their owners have revoked them.
 *
 * The coordinator calls {@link reconcile} for a member's heartbeat and stores the result. The member keeps its epoch
 * until it has confirmed the revocation. A `Key` is a topic id, or in a streams group a task role with a subtopology.
 */

import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import {
  type AssignedMember,
  type Held,
  MemberState,
  NO_PARTITIONS,
  type Owned,
  type Target,
} from "./member.ts";

export interface Goal<Key> {
  readonly epoch: number;
  readonly target: Target<Key>;
  /** The keys whose partitions the member may own: for a consumer, the subscribed topics that exist. */
  readonly keys: Pick<ReadonlySet<Key>, "has">;
  /** Whether the member's subscription has just changed. */
  readonly isNewSubscription: boolean;
  /** The partitions that the member reports as owned; null if its heartbeat omits the list. */
  readonly held: Held<Key> | null;
  /** Whether a member must give up a partition before this member can get it. */
  isOwned(key: Key, partition: number): boolean;
  /** Only in a streams group, where a member can have the same task in different roles. */
  readonly roles?: Roles<Key>;
}

/**
 * A task that changes its role on a member does so in one response. Kafka Streams closes a task that is missing from a
 * response, and would have to restore an in-memory store from the whole changelog.
 */
export interface Roles<Key> {
  /** The keys of the same tasks in their other roles. */
  othersOf(key: Key): readonly Key[];
  /** Whether only one member can have a task in this role, so that its next owner waits for the revocation. */
  isExclusive(key: Key): boolean;
}

/** Returns the member's state after its next reconciliation step, or the same object if no step is possible. */
export function* reconcile<Key, Member extends AssignedMember<Key>>(
  member: Member,
  goal: Goal<Key>,
): PlainSteps<Member> {
  const hasRevoked = member.state !== MemberState.UNREVOKED || !holdsAny(goal.held, member.revoking);
  const isBehind = member.state !== MemberState.STABLE || member.epoch !== goal.epoch;
  if (hasRevoked && isBehind) return yield* advance(member, goal);
  return goal.isNewSubscription ? dropUnsubscribed(member, goal) : member;
}

/** Whether a member may still own any of `partitions`; true for a member that reports no list. */
function holdsAny<Key>(held: Held<Key> | null, partitions: Owned<Key>): boolean {
  if (held === null) return true;
  return held.some(([key, numbers]) => numbers.some((one) => partitions.get(key)?.has(one)));
}

/** Divides a member's partitions into those that it has during the revocation, and those that it must revoke. */
function* divide<Key>(assigned: Owned<Key>, { keys, target, roles }: Goal<Key>) {
  const kept = new Map<Key, Map<number, number>>();
  const revoking = new Map<Key, Map<number, number>>();
  for (const [key, partitions] of assigned) {
    const wanted = new Set(keys.has(key) ? target.get(key) : []);
    const nextKeys = new Map(
      roles?.othersOf(key).flatMap((other) => (target.get(other) ?? []).map((one) => [one, other])),
    );
    for (const [partition, epoch] of partitions) {
      yield;
      const nextKey = nextKeys.get(partition);
      if (nextKey === undefined) put(wanted.has(partition) ? kept : revoking, key, partition, epoch);
      else if (roles!.isExclusive(key)) {
        put(revoking, key, partition, epoch);
        put(kept, nextKey, partition, epoch);
      } else {
        // A standby stays until the member gets the task in its next role.
        put(kept, key, partition, epoch);
      }
    }
  }
  return { kept, revoking };
}

function* advance<Key, Member extends AssignedMember<Key>>(
  member: Member,
  goal: Goal<Key>,
): PlainSteps<Member> {
  const { kept, revoking } = yield* divide(member.assigned, goal);
  if (revoking.size > 0 && holdsAny(goal.held, revoking)) {
    return { ...member, state: MemberState.UNREVOKED, previousEpoch: member.epoch, assigned: kept, revoking };
  }
  let waits = false;
  for (const [key, partitions] of goal.target) {
    if (!goal.keys.has(key)) continue;
    const otherKeys = goal.roles?.othersOf(key) ?? [];
    for (const partition of partitions) {
      yield;
      if (kept.get(key)?.has(partition)) continue;
      const isFree = !goal.isOwned(key, partition) ||
        member.revoking.get(key)?.has(partition) === true;
      if (isFree) {
        put(kept, key, partition, goal.epoch);
        for (const other of otherKeys) remove(kept, other, partition);
      } else waits = true;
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
function dropUnsubscribed<Key, Member extends AssignedMember<Key>>(member: Member, goal: Goal<Key>): Member {
  const assigned = new Map(member.assigned);
  const revoking = new Map(member.revoking);
  for (const [key, partitions] of member.assigned) {
    if (goal.keys.has(key)) continue;
    assigned.delete(key);
    revoking.set(key, new Map([...revoking.get(key) ?? [], ...partitions]));
  }
  if (assigned.size === member.assigned.size) return member;
  const next = { ...member, previousEpoch: member.epoch, assigned };
  return holdsAny(goal.held, revoking) ? { ...next, state: MemberState.UNREVOKED, revoking } : next;
}

function put<Key>(
  into: Map<Key, Map<number, number>>,
  key: Key,
  partition: number,
  epoch: number,
): void {
  const partitions = into.get(key) ?? new Map<number, number>();
  into.set(key, partitions.set(partition, epoch));
}

function remove<Key>(from: Map<Key, Map<number, number>>, key: Key, partition: number): void {
  const partitions = from.get(key);
  if (partitions?.delete(partition) && partitions.size === 0) from.delete(key);
}
