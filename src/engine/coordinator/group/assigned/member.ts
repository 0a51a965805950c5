/**
 * A member of a group in which the coordinator assigns the work: a consumer group (KIP-848) or a streams group
 * (KIP-1071). A unit of work is a partition number under a `Key`. The key is a topic id in a consumer group, and a task
 * role with a subtopology in a streams group.
 */

import { sum } from "../../../../common/core/collections/lists.ts";
import type { Uuid } from "../../../../common/core/ids.ts";
import type { PlainSteps } from "../../../../common/core/work/steps.ts";

/**
 * A member's partitions. Each partition maps to the member epoch in which it was assigned. An offset commit with an
 * older epoch is rejected for that partition.
 */
export type Owned<Key = Uuid> = ReadonlyMap<Key, ReadonlyMap<number, number>>;

/** The partitions that a member will own once it is reconciled. */
export type Target<Key> = ReadonlyMap<Key, readonly number[]>;

/** The partitions that a member reports as its own. A key may appear more than once. */
export type Held<Key> = readonly (readonly [Key, readonly number[]])[];

export const NO_PARTITIONS: ReadonlyMap<never, never> = new Map<never, never>();

/** The states of a member on the way to its target assignment. The values are Kafka's for consumer groups. */
export const MemberState = {
  STABLE: 0,
  /** The member still owns partitions that other members wait for. */
  UNREVOKED: 1,
  /** The member waits for partitions that other members still own. */
  UNRELEASED: 2,
} as const;

/** The member epoch of a static member that has left temporarily (KIP-345). */
export const AWAY_EPOCH = -2;

export interface AssignedMember<Key> {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  readonly rebalanceTimeoutMs: number;
  readonly epoch: number;
  readonly previousEpoch: number;
  /** One of {@link MemberState}. */
  readonly state: number;
  readonly assigned: Owned<Key>;
  /** The partitions that the member must revoke before it gets new ones. */
  readonly revoking: Owned<Key>;
  /** Set if the member uses the classic protocol. A consumer group has such members while it changes its protocol. */
  readonly classic: { readonly sessionTimeoutMs: number } | null;
}

/** The state of a member without an assignment. */
export const NOTHING_YET = {
  epoch: 0,
  previousEpoch: -1,
  state: MemberState.STABLE,
  assigned: NO_PARTITIONS,
  revoking: NO_PARTITIONS,
} as const;

/** The common fields of a member that has not sent a heartbeat yet. */
export function newMember(memberId: string) {
  return {
    memberId,
    instanceId: null,
    rackId: null,
    clientId: "",
    clientHost: "",
    rebalanceTimeoutMs: -1,
    classic: null,
    ...NOTHING_YET,
  };
}

/** Returns the member with the common fields of its heartbeat and with `more`; the same object if none has changed. */
export function withHeartbeat<Member extends AssignedMember<unknown>>(
  member: Member,
  { request, context }: {
    readonly request: Pick<AssignedMember<unknown>, "instanceId" | "rackId" | "rebalanceTimeoutMs">;
    readonly context: Pick<AssignedMember<unknown>, "clientId" | "clientHost">;
  },
  more: Partial<Member>,
): Member {
  const updated: Member = {
    ...member,
    instanceId: request.instanceId ?? member.instanceId,
    rackId: request.rackId ?? member.rackId,
    clientId: context.clientId,
    clientHost: context.clientHost,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1
      ? member.rebalanceTimeoutMs
      : request.rebalanceTimeoutMs,
    classic: null,
    ...more,
  };
  const keys = Object.keys(updated) as (keyof Member)[];
  return keys.every((key) => updated[key] === member[key]) ? member : updated;
}

/**
 * Returns the state of a static member that has left temporarily. Its partitions get the assignment epoch 0, so that
 * the member that replaces it may commit offsets for them.
 */
export function awayMember<Key, Member extends AssignedMember<Key>>(member: Member): Member {
  const assigned = new Map(Array.from(member.assigned, ([key, partitions]) => [
    key,
    new Map(Array.from(partitions.keys(), (partition) => [partition, 0])),
  ]));
  return { ...member, epoch: AWAY_EPOCH, state: MemberState.STABLE, assigned, revoking: NO_PARTITIONS };
}

export function sameOwned<Key>(one: Owned<Key>, other: Owned<Key>): boolean {
  if (one === other) return true;
  if (one.size !== other.size) return false;
  for (const [key, partitions] of one) {
    const others = other.get(key);
    if (others?.size !== partitions.size) return false;
    for (const [partition, epoch] of partitions) if (others.get(partition) !== epoch) return false;
  }
  return true;
}

/** Whether all partitions that a member reports are in `assigned`; false for a member that reports no list. */
export function holdsOnly<Key>(held: Held<Key> | null, assigned: Owned<Key>): boolean {
  if (held === null) return false;
  return held.every(([key, partitions]) => partitions.every((one) => assigned.get(key)?.has(one)));
}

/** Whether a member reports the partitions of `assigned`, each of them once. */
export function holdsExactly<Key>(held: Held<Key>, assigned: Owned<Key>): boolean {
  const count = sum(Array.from(assigned.values(), ({ size }) => size));
  return sum(held.map(([, partitions]) => partitions.length)) === count && holdsOnly(held, assigned);
}

// Moves a member from its current assignment to its target assignment (KIP-848, KIP-1071), in three steps:
//
// - The member revokes the partitions that other members need.
// - It gets the target partitions that have no owner.
// - It gets the other target partitions, once their owners have revoked them.
//
// The coordinator calls {@link reconcile} for a member's heartbeat and stores the result. The member keeps its epoch
// until it has confirmed the revocation. A `Key` is a topic id, or in a streams group a task role with a subtopology.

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
