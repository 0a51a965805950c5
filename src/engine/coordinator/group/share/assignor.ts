/**
 * The `simple` assignor of share groups (KIP-932). It follows these rules:
 * - Each partition goes to ceil(members / partitions) members.
 * - The members' partition counts differ by at most one.
 * - Members keep their partitions where the first two rules allow it.
 *
 * If subscriptions differ, the rules apply to each set of topics that have the same subscribers.
 */

import type { Uuid } from "../../../../common/core/ids.ts";
import { addTo } from "../../../../common/core/collections/lists.ts";
import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import { subscribersByTopic } from "../assigned/subscriptions.ts";
import type { Assignment } from "../types.ts";

export interface Subscriber {
  readonly memberId: string;
  readonly topicIds: ReadonlySet<Uuid>;
  readonly before: Assignment;
}

interface Slot {
  readonly topicId: Uuid;
  readonly partition: number;
  holders: number;
}

interface MemberAssignment {
  readonly member: Subscriber;
  readonly slots: Set<Slot>;
  quota: number;
}

/** Assigns the `assignable` partitions to `members`. Returns the assignments by member id. */
export function* assignShares(
  members: readonly Subscriber[],
  assignable: Assignment,
): PlainSteps<Map<string, Assignment>> {
  const result = new Map(members.map(({ memberId }) => [memberId, new Map<Uuid, number[]>()]));
  const byTopic = yield* subscribersByTopic(members, ({ topicIds }) => topicIds);
  for (const [subscribers, topics] of Map.groupBy(assignable, ([topicId]) => byTopic.get(topicId))) {
    if (subscribers === undefined) continue;
    for (const { member, slots } of yield* spread(subscribers, topics)) {
      const sorted = [...slots].sort((one, other) => one.partition - other.partition);
      for (const { topicId, partition } of sorted) {
        yield addTo(result.get(member.memberId)!, topicId, partition);
      }
    }
  }
  return result;
}

function* spread(
  members: readonly Subscriber[],
  topics: readonly (readonly [Uuid, readonly number[]])[],
): PlainSteps<MemberAssignment[]> {
  const byTopic = new Map(topics.map(([topicId, partitions]) => [
    topicId,
    new Map(partitions.map((partition): [number, Slot] => [partition, { topicId, partition, holders: 0 }])),
  ]));
  const slots = [...byTopic.values()].flatMap((ofTopic) => [...ofTopic.values()]);
  if (slots.length === 0) return [];
  const membersPerPartition = Math.ceil(members.length / slots.length);
  const total = membersPerPartition * slots.length;
  const owned: { member: Subscriber; had: Slot[] }[] = [];
  for (const member of members) {
    const had: Slot[] = [];
    for (const topicId of (member.before.size <= byTopic.size ? member.before : byTopic).keys()) {
      yield;
      for (const partition of member.before.get(topicId) ?? []) {
        const slot = byTopic.get(topicId)?.get(partition);
        if (slot !== undefined) had.push(slot);
      }
    }
    owned.push({ member, had });
  }
  // If the partitions cannot be divided evenly, some members get one extra partition. These are the members that had
  // the most partitions in the previous assignment.
  const shares = owned.sort((one, other) => other.had.length - one.had.length).map(
    ({ member, had }, index) => {
      const quota = Math.floor(total / members.length) + (index < total % members.length ? 1 : 0);
      const share = { member, slots: new Set<Slot>(), quota };
      for (const slot of had) {
        if (share.slots.size < quota && slot.holders < membersPerPartition) give(share, slot);
      }
      return share;
    },
  );
  let open = shares.filter(hasRoom);
  for (const slot of slots) {
    while (slot.holders < membersPerPartition) {
      yield;
      const taker = open.find((share) => !share.slots.has(slot));
      if (taker === undefined) swap(shares, open[0]!, slot);
      else give(taker, slot);
      if (!hasRoom(taker ?? open[0]!)) open = open.filter(hasRoom);
    }
  }
  return shares;
}

function hasRoom({ slots, quota }: MemberAssignment): boolean {
  return slots.size < quota;
}

function give(share: MemberAssignment, slot: Slot): void {
  share.slots.add(slot);
  slot.holders++;
}

/**
 * Assigns the partition `slot` to one more member. Used when every member with free capacity already has `slot`. `open`
 * is one of those members.
 *
 * Picks a full member that lacks `slot`, and moves one of that member's partitions to `open`. The full member then has
 * room for `slot`.
 */
function swap(shares: readonly MemberAssignment[], open: MemberAssignment, slot: Slot): void {
  const full = shares.find(({ slots }) => !slots.has(slot))!;
  const passed = [...full.slots].find((other) => !open.slots.has(other))!;
  full.slots.delete(passed);
  open.slots.add(passed);
  give(full, slot);
}
