/**
 * A member of a group in which the coordinator assigns the work: a consumer group (KIP-848) or a streams group
 * (KIP-1071). A unit of work is a partition number under a `Key`. The key is a topic id in a consumer group, and a task
 * role with a subtopology in a streams group.
 */

import type { Uuid } from "../../../../common/core/ids.ts";
import { sum } from "../../../../common/core/collections/lists.ts";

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
