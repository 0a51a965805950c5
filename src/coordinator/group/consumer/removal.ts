/** Removes members that leave, time out, or do not give up revoked partitions. */

import { assert } from "../../../core/assert.ts";
import type { GroupTimer } from "../classic/classic_group.ts";
import { Deadline } from "../deadlines.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { GroupRecord } from "../types.ts";
import { downgrade } from "./changeover/changeover.ts";
import { type ConsumerGroup, type ConsumerMember, MemberState } from "./consumer_group.ts";
import { Draft } from "./draft.ts";
import { groupRecord, targetsRecord } from "./records/records.ts";
import { memberTombstones } from "./records/tombstones.ts";

/** The retry interval for a deadline that expires while its group has a write in flight. */
export const RETRY_MS = 50;

/** Removes members. Their partitions are reassigned at the next heartbeat of a remaining member. */
export function removeMembers(
  shard: GroupShardState,
  group: ConsumerGroup,
  memberIds: readonly string[],
  onSettled: (errorCode: number) => void = () => {},
): void {
  if (downgrade(shard, group, memberIds, onSettled)) return;
  shard.write(group.groupId, removalRecords(shard, group, memberIds), onSettled);
}

function removalRecords(
  shard: GroupShardState,
  group: ConsumerGroup,
  memberIds: readonly string[],
): GroupRecord[] {
  const { groupId, members } = group;
  const records: GroupRecord[] = memberIds.flatMap((memberId) => memberTombstones(groupId, memberId));
  // A new coordinator has no topic metadata until its first request. Without the metadata it cannot compute an
  // assignment, so it only bumps the group epoch.
  if (shard.topics === null) records.push(groupRecord(groupId, group.epoch + 1, group.metadataHash));
  else {
    const draft = new Draft(shard, group, shard.topics, records);
    for (const memberId of memberIds) draft.members.delete(memberId);
    draft.match(new Map());
    draft.advance(true);
  }
  if (members.size === memberIds.length) records.push(targetsRecord(groupId, group.epoch + 1, 0));
  return records;
}

export function onMemberDeadline(shard: GroupShardState, deadline: Deadline<GroupTimer>): void {
  const { what: { group, memberId } } = deadline;
  assert(group?.type === "consumer", "the time of a member of a consumer group is up");
  const { groupId, members, overdue } = group;
  if (shard.groups.get(groupId) !== group || !members.has(memberId)) return;
  overdue.add(memberId);
  // Sets the timer again, so that the removal is retried if the log append fails. A successful removal cancels the
  // timer.
  shard.armIn(deadline, RETRY_MS);
  if (shard.isWriting(groupId)) return;
  const gone = [...overdue].filter((id) => members.has(id));
  overdue.clear();
  removeMembers(shard, group, gone);
}

/** Extends the session of a member. */
export function keepAlive(shard: GroupShardState, group: ConsumerGroup, member: ConsumerMember): void {
  group.overdue.delete(member.memberId);
  const session = group.sessions.get(member.memberId);
  if (session !== undefined) shard.armIn(session, sessionTimeoutMs(shard, group, member));
}

function sessionTimeoutMs(
  shard: GroupShardState,
  { groupId }: ConsumerGroup,
  { classic }: ConsumerMember,
): number {
  return classic?.sessionTimeoutMs ?? shard.config.consumer.sessionTimeoutMs(groupId);
}

/** Waits for a member of the classic protocol to rejoin. The time limit is the member's rebalance timeout. */
export function awaitRejoin(shard: GroupShardState, group: ConsumerGroup, member: ConsumerMember): void {
  if (!group.revocations.has(member.memberId)) armRevocation(shard, group, member);
}

/**
 * Updates two timers of a member: its session timeout, and its deadline for giving up revoked partitions. Called after
 * a change to the member is committed. `hasMoved` is true if that change wrote the member's current assignment, which
 * restarts the deadline.
 */
export function watchMember(
  shard: GroupShardState,
  group: ConsumerGroup,
  memberId: string,
  hasMoved = false,
): void {
  const member = group.members.get(memberId);
  if (member === undefined) {
    disarm(shard, group.sessions, memberId);
    return disarm(shard, group.revocations, memberId);
  }
  if (!group.sessions.has(memberId)) {
    const session = new Deadline<GroupTimer>({ kind: "consumerSession", group, memberId });
    group.sessions.set(memberId, session);
    shard.armIn(session, sessionTimeoutMs(shard, group, member));
  }
  if (member.state !== MemberState.UNREVOKED) return disarm(shard, group.revocations, memberId);
  if (!hasMoved && group.revocations.has(memberId)) return;
  disarm(shard, group.revocations, memberId);
  armRevocation(shard, group, member);
}

function armRevocation(
  shard: GroupShardState,
  group: ConsumerGroup,
  { memberId, rebalanceTimeoutMs }: ConsumerMember,
): void {
  const revocation = new Deadline<GroupTimer>({ kind: "revocation", group, memberId });
  group.revocations.set(memberId, revocation);
  shard.armIn(revocation, rebalanceTimeoutMs);
}

function disarm(
  shard: GroupShardState,
  deadlines: Map<string, Deadline<GroupTimer>>,
  memberId: string,
): void {
  const deadline = deadlines.get(memberId);
  if (deadline !== undefined) shard.deadlines.disarm(deadline);
  deadlines.delete(memberId);
}
