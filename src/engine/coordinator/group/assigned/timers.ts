/** The session timeouts and revocation deadlines of the members of consumer and streams groups. */

import { Deadline } from "../../../../common/core/collections/deadlines.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { AssignedGroup, MemberTimer } from "./assigned_group.ts";
import { type AssignedMember, MemberState } from "./member.ts";
import { missedRebalance, sessionExpired } from "../activity/events.ts";

type Member = AssignedMember<string>;

/** The retry interval for a deadline that expires while its group has a write in flight. */
export const RETRY_MS = 50;

/**
 * Handles an expired deadline of a member. Returns the members of its group that the caller must remove now; none while
 * the group has a write in flight.
 */
export function takeOverdue(shard: GroupShardState, { kind, group, memberId }: MemberTimer): string[] {
  const { groupId, members, overdue } = group;
  if (shard.groups.get(groupId) as unknown !== group || !members.has(memberId)) return [];
  overdue.set(memberId, kind);
  // Sets the timer again, so that the removal is retried if the log append fails. A successful removal cancels the
  // timer.
  shard.armIn((kind === "revocation" ? group.revocations : group.sessions).get(memberId)!, RETRY_MS);
  if (shard.isWriting(groupId)) return [];
  const gone = [...overdue.keys()].filter((id) => members.has(id));
  for (const id of gone) {
    const member = members.get(id)!;
    const departure = overdue.get(id) === "revocation"
      ? missedRebalance("give up its partitions", member.rebalanceTimeoutMs)
      : sessionExpired(sessionTimeoutMs(shard, group, member));
    shard.activity.departures.set(member, departure);
  }
  overdue.clear();
  return gone;
}

/** Extends the session of a member. */
export function keepAlive(shard: GroupShardState, group: AssignedGroup, member: Member): void {
  group.overdue.delete(member.memberId);
  const session = group.sessions.get(member.memberId);
  if (session !== undefined) shard.armIn(session, sessionTimeoutMs(shard, group, member));
}

function sessionTimeoutMs(
  shard: GroupShardState,
  { groupId, type }: AssignedGroup,
  { classic }: Member,
): number {
  return classic?.sessionTimeoutMs ?? shard.config[type].sessionTimeoutMs(groupId);
}

/**
 * Starts the deadline by which a member of the classic protocol must rejoin, unless it is already running. The time
 * limit is the member's rebalance timeout.
 */
export function awaitRejoin(shard: GroupShardState, group: AssignedGroup, member: Member): void {
  if (!group.revocations.has(member.memberId)) armRevocation(shard, group, member);
}

/**
 * Starts or cancels two timers of a member: its session timeout, and its deadline for giving up revoked partitions. A
 * running session is not extended. Called after loading, and after a change to the member is committed.
 * `isAssignmentWritten` is true if that change wrote the member's current assignment, which restarts the deadline.
 */
export function watchMember(
  shard: GroupShardState,
  group: AssignedGroup,
  memberId: string,
  isAssignmentWritten = false,
): void {
  const member = group.members.get(memberId);
  if (member === undefined) {
    disarm(shard, group.sessions, memberId);
    return disarm(shard, group.revocations, memberId);
  }
  if (!group.sessions.has(memberId)) {
    const session = new Deadline<MemberTimer>({ kind: "memberSession", group, memberId });
    group.sessions.set(memberId, session);
    shard.armIn(session, sessionTimeoutMs(shard, group, member));
  }
  if (member.state !== MemberState.UNREVOKED) return disarm(shard, group.revocations, memberId);
  if (!isAssignmentWritten && group.revocations.has(memberId)) return;
  disarm(shard, group.revocations, memberId);
  armRevocation(shard, group, member);
}

function armRevocation(
  shard: GroupShardState,
  group: AssignedGroup,
  { memberId, rebalanceTimeoutMs }: Member,
): void {
  const revocation = new Deadline<MemberTimer>({ kind: "revocation", group, memberId });
  group.revocations.set(memberId, revocation);
  shard.armIn(revocation, rebalanceTimeoutMs);
}

function disarm(
  shard: GroupShardState,
  deadlines: Map<string, Deadline<MemberTimer>>,
  memberId: string,
): void {
  const deadline = deadlines.get(memberId);
  if (deadline !== undefined) shard.deadlines.disarm(deadline);
  deadlines.delete(memberId);
}
