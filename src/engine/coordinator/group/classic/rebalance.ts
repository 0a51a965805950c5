/**
 * The phases that JoinGroup, SyncGroup, LeaveGroup and the timers share:
 *
 *     Empty --join--> PreparingRebalance --all joined or timeout--> CompletingRebalance --leader synced--> Stable
 *
 * with a way back to PreparingRebalance from the last two whenever the membership changes, and to Empty when nobody
 * is left.
 */

import { assert } from "../../../../common/core/assert.ts";
import { sum } from "../../../../common/core/collections/lists.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { JoinGroupResponse } from "../../../../common/protocol/messages/11_join_group.ts";
import { type Departure, GROUP_IS_FULL, missedRebalance, sessionExpired } from "../activity/events.ts";
import { groupMetadataRecord } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import { type ClassicGroup, type Member, NO_BYTES, type Waiting } from "./classic_group.ts";

/**
 * The minimum delay when the join deadline is set again. Without this minimum, a rebalance timeout of zero would cause
 * a busy loop.
 */
const SHORTEST_WAIT_MS = 100;
export const NO_ASSIGNMENTS: ReadonlyMap<string, Uint8Array> = new Map();

/** A JoinGroup error response; before version 7 the protocol name cannot be null. */
export function joinError(waiting: Waiting, errorCode: number, memberId: string): JoinGroupResponse {
  return {
    errorCode,
    generationId: -1,
    protocolType: null,
    protocolName: waiting.apiVersion >= 7 ? null : "",
    leader: "",
    skipAssignment: false,
    memberId,
    members: [],
  };
}

/** A JoinGroup response for the group's current generation. */
export function joinedResponse(group: ClassicGroup, member: Member): JoinGroupResponse {
  return {
    errorCode: ErrorCode.NONE,
    generationId: group.generationId,
    protocolType: group.protocolType,
    protocolName: group.protocolName ?? "",
    leader: group.leaderId ?? "",
    skipAssignment: false,
    memberId: member.memberId,
    members: group.isLeader(member.memberId) ? joinedMembers(group) : [],
  };
}

/** Returns the member list, with each member's metadata, for the leader's JoinGroup response. */
export function joinedMembers(group: ClassicGroup): JoinGroupResponse["members"] {
  return Array.from(group.members.values(), (member) => ({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    metadata: group.metadataOf(member),
  }));
}

/** Responds to a member's waiting JoinGroup request. Returns false if no request was waiting. */
export function respondToJoin(
  shard: GroupShardState,
  group: ClassicGroup,
  member: Member,
  response: (waiting: Waiting) => JoinGroupResponse,
): boolean {
  const waiting = member.awaitingJoin;
  if (waiting === null) return false;
  group.setAwaitingJoin(member, null);
  shard.reply(waiting.token, response(waiting));
  return true;
}

/** Parks a member's JoinGroup request. It replaces any older parked request, which the client must have abandoned. */
export function parkJoin(
  shard: GroupShardState,
  group: ClassicGroup,
  member: Member,
  waiting: Waiting,
): void {
  respondToJoin(
    shard,
    group,
    member,
    (older) => joinError(older, ErrorCode.REBALANCE_IN_PROGRESS, member.memberId),
  );
  group.setAwaitingJoin(member, waiting);
}

/** Responds to a member's waiting SyncGroup request. Returns false if no request was waiting. */
export function respondToSync(
  shard: GroupShardState,
  group: ClassicGroup,
  member: Member,
  errorCode: number,
): boolean {
  const waiting = member.awaitingSync;
  if (waiting === null) return false;
  member.awaitingSync = null;
  const ok = errorCode === ErrorCode.NONE;
  shard.reply(waiting.token, {
    errorCode,
    protocolType: ok ? group.protocolType : null,
    protocolName: ok ? group.protocolName : null,
    assignment: ok ? member.assignment : NO_BYTES,
  });
  return true;
}

/**
 * Removes a member without advancing the group's state. Its waiting requests fail, so that a live member rejoins.
 */
export function dropMember(
  shard: GroupShardState,
  group: ClassicGroup,
  member: Member,
  departure: Departure,
): void {
  const errorCode = departure === GROUP_IS_FULL
    ? ErrorCode.GROUP_MAX_SIZE_REACHED
    : ErrorCode.UNKNOWN_MEMBER_ID;
  respondToJoin(shard, group, member, (waiting) => joinError(waiting, errorCode, ""));
  respondToSync(shard, group, member, errorCode);
  shard.deadlines.disarm(member.session);
  group.removeMember(member);
  shard.activity.onDeparted(group, member, departure);
}

/** Makes a group empty at once. It waits neither for pending members nor for the initial rebalance delay. */
export function dropAllMembers(shard: GroupShardState, group: ClassicGroup, departure: Departure): void {
  for (const pending of group.pendingJoin.values()) shard.deadlines.disarm(pending);
  group.pendingJoin.clear();
  if (group.state === "Empty" || group.state === "Dead") return;
  for (const member of [...group.members.values()]) dropMember(shard, group, member, departure);
  group.initialRebalance = null;
  rebalanceOrCompleteJoin(shard, group, departure.reason);
}

/** Advances the group's state after its membership or a member's protocols changed. */
export function rebalanceOrCompleteJoin(shard: GroupShardState, group: ClassicGroup, reason: string): void {
  if (group.state === "PreparingRebalance") maybeCompleteJoin(shard, group);
  else prepareRebalance(shard, group, reason);
}

/**
 * Begins a join phase. Members learn about it from their heartbeat responses, and must rejoin within the rebalance
 * timeout.
 */
export function prepareRebalance(shard: GroupShardState, group: ClassicGroup, reason: string): void {
  assert(group.state !== "PreparingRebalance" && group.state !== "Dead", "only a settled group rebalances");
  if (group.state === "CompletingRebalance") {
    setAssignments(shard, group, NO_ASSIGNMENTS, ErrorCode.REBALANCE_IN_PROGRESS);
  }
  group.pendingSync.clear();
  shard.deadlines.disarm(group.syncDeadline);
  group.assignmentAppendId = 0;

  const initial = group.state === "Empty";
  shard.transition(group, "PreparingRebalance", reason);
  if (initial) {
    const delayMs = shard.config.initialRebalanceDelayMs;
    const remainingMs = Math.max(group.rebalanceTimeoutMs - delayMs, 0);
    group.initialRebalance = { delayMs, remainingMs, newMemberAdded: false };
    shard.armIn(group.joinDeadline, delayMs);
  } else if (group.hasAllMembersJoined) {
    completeJoin(shard, group);
  } else {
    shard.armIn(group.joinDeadline, group.rebalanceTimeoutMs);
  }
}

/**
 * Ends the join phase if all members have joined. The first rebalance of an empty group always waits for its initial
 * delay.
 */
export function maybeCompleteJoin(shard: GroupShardState, group: ClassicGroup): void {
  if (group.state !== "PreparingRebalance" || group.initialRebalance !== null) return;
  if (group.hasAllMembersJoined) completeJoin(shard, group);
}

/**
 * Handles the expiry of the initial rebalance delay or the rebalance timeout. Extends the initial delay if new members
 * have joined; otherwise ends the join phase.
 */
export function onJoinDeadline(shard: GroupShardState, group: ClassicGroup): void {
  assert(group.state === "PreparingRebalance", "only a join phase has a deadline for joining");
  const initial = group.initialRebalance;
  const delayMs = Math.min(shard.config.initialRebalanceDelayMs, initial?.remainingMs ?? 0);
  if (initial !== null && initial.newMemberAdded && delayMs > 0) {
    const remainingMs = Math.max(initial.remainingMs - initial.delayMs, 0);
    group.initialRebalance = { delayMs, remainingMs, newMemberAdded: false };
    shard.armIn(group.joinDeadline, delayMs);
    return;
  }
  completeJoin(shard, group);
}

/** Ends the join phase: dynamic members that have not rejoined are removed, and the others get the next generation. */
function completeJoin(shard: GroupShardState, group: ClassicGroup): void {
  shard.deadlines.disarm(group.joinDeadline);
  for (const member of group.members.values()) {
    // Removes only dynamic members. A static member may be restarting, so it stays until its session expires (KIP-345).
    const absent = member.awaitingJoin === null && member.groupInstanceId === null;
    if (absent) dropMember(shard, group, member, missedRebalance("rejoin", member.rebalanceTimeoutMs));
  }
  if (group.members.size > 0 && !electJoinedLeader(group)) {
    // Only static members are left and none has rejoined: wait until one rejoins or their sessions expire.
    shard.armIn(group.joinDeadline, Math.max(group.rebalanceTimeoutMs, SHORTEST_WAIT_MS));
    return;
  }
  group.initialRebalance = null;
  group.generationId++;
  if (group.members.size === 0) becomeEmpty(shard, group);
  else beginSync(shard, group);
}

/**
 * Keeps the leader if it has rejoined; otherwise makes the first rejoined member the leader. Returns false if no member
 * has rejoined.
 */
function electJoinedLeader(group: ClassicGroup): boolean {
  const leader = group.members.get(group.leaderId ?? "");
  if (leader !== undefined && leader.awaitingJoin !== null) return true;
  for (const member of group.members.values()) {
    if (member.awaitingJoin === null) continue;
    group.leaderId = member.memberId;
    return true;
  }
  return false;
}

function becomeEmpty(shard: GroupShardState, group: ClassicGroup): void {
  group.protocolName = null;
  shard.transition(group, "Empty", "the last member left");
  group.updateSubscribedTopics();
  // If this append fails, a restart restores the previous generation. The members of that generation then time out.
  shard.append({ group, records: [groupMetadataRecord(group, NO_ASSIGNMENTS)] });
}

function beginSync(shard: GroupShardState, group: ClassicGroup): void {
  group.protocolName = group.selectProtocol();
  group.pendingSync.clear();
  shard.transition(group, "CompletingRebalance", "all members joined");
  group.updateSubscribedTopics();
  for (const member of group.members.values()) {
    respondToJoin(shard, group, member, () => joinedResponse(group, member));
    member.isNew = false;
    group.pendingSync.add(member.memberId);
    shard.armSession(member);
  }
  shard.armIn(group.syncDeadline, group.rebalanceTimeoutMs);
}

/** Removes the members of a generation that have not synced within the rebalance timeout. */
export function onSyncDeadline(shard: GroupShardState, group: ClassicGroup): void {
  if (group.pendingSync.size === 0) return;
  assert(
    group.state === "CompletingRebalance" || group.state === "Stable",
    "only a generation that has begun is synced",
  );
  for (const memberId of [...group.pendingSync]) {
    const member = group.members.get(memberId);
    if (member !== undefined) {
      dropMember(shard, group, member, missedRebalance("send SyncGroup", member.rebalanceTimeoutMs));
    }
  }
  prepareRebalance(shard, group, "timeout waiting for SyncGroup from members");
}

/** Records a member's SyncGroup request, and cancels the sync timeout once all members have sent theirs. */
export function onMemberSynced(shard: GroupShardState, group: ClassicGroup, member: Member): void {
  group.pendingSync.delete(member.memberId);
  if (group.pendingSync.size === 0) shard.deadlines.disarm(group.syncDeadline);
}

/**
 * Sets each member's assignment, and responds to all members that wait for theirs. A member that is missing from
 * `assignments` gets an empty assignment.
 */
export function setAssignments(
  shard: GroupShardState,
  group: ClassicGroup,
  assignments: ReadonlyMap<string, Uint8Array>,
  errorCode: number,
): void {
  for (const member of group.members.values()) {
    member.assignment = assignments.get(member.memberId) ?? NO_BYTES;
    // Restarts the member's session timeout, which was suspended while the member waited.
    if (respondToSync(shard, group, member, errorCode)) shard.armSession(member);
  }
}

/** Removes a member whose session has timed out, and rebalances the group. */
export function onSessionDeadline(shard: GroupShardState, group: ClassicGroup, memberId: string): void {
  const member = group.members.get(memberId);
  if (member === undefined) return;
  // A member cannot send heartbeats while it waits for a JoinGroup or SyncGroup response. So a waiting member is kept,
  // and the response restarts its session timeout.
  //
  // A new member is removed even while it waits, because only this timeout can detect that its client is gone.
  if (!member.isNew && (member.awaitingJoin !== null || member.awaitingSync !== null)) return;
  const departure: Departure = member.isNew
    ? { kind: "removed", reason: `its join did not finish within ${shard.config.newMemberJoinTimeoutMs} ms` }
    : sessionExpired(member.sessionTimeoutMs);
  dropMember(shard, group, member, departure);
  rebalanceOrCompleteJoin(shard, group, `session of ${memberId} timed out`);
}

/** Discards a member id that was issued (KIP-394) but not used to join in time. */
export function onPendingMemberDeadline(shard: GroupShardState, group: ClassicGroup, memberId: string): void {
  group.pendingJoin.delete(memberId);
  maybeCompleteJoin(shard, group);
  shard.dropIfTrivial(group);
}

// Keeps a classic group within the size limit of the single record that stores it. The size of the assignments is known
// only when the leader sends them, so a group can admit more members than it can store.

/** Returns the maximum number of bytes that a member can take in the group's metadata record. */
export function maxBytesOf(member: Member): number {
  const { memberId, clientId, clientHost, groupInstanceId, protocols, assignment } = member;
  const texts = `${memberId}${clientId}${clientHost}${groupInstanceId ?? ""}`;
  const metadataBytes = Math.max(...protocols.map(({ metadata }) => metadata.length));
  return assignment.length + metadataBytes + MAX_UTF8_BYTES * texts.length + OTHER_BYTES;
}

/** The maximum number of UTF-8 bytes per UTF-16 code unit. */
const MAX_UTF8_BYTES = 3;
/** An upper bound for the numeric fields and length prefixes of one member in the group's record. */
const OTHER_BYTES = 64;
/** The same for the group's own fields, and the headers of its record and batch. */
const HEADER_BYTES = 128;

/**
 * Removes the newest members until the others fit into the record with their `assignments`, which could not be stored.
 * Returns false if that would not help.
 */
export function dropSurplusMembers(
  shard: GroupShardState,
  group: ClassicGroup,
  assignments: ReadonlyMap<string, Uint8Array>,
): boolean {
  const { maxRecordBytes } = shard.config;
  const members = [...group.members.values()];
  const sizes = members.map((member) =>
    maxBytesOf({
      ...member,
      protocols: member.protocols.filter(({ name }) => name === group.protocolName),
      assignment: assignments.get(member.memberId) ?? NO_BYTES,
    })
  );
  const texts = `${group.groupId}${group.protocolType}${group.protocolName}${group.leaderId}`;
  let bytes = HEADER_BYTES + MAX_UTF8_BYTES * texts.length + sum(sizes);
  let kept = members.length;
  while (kept > 0 && bytes > maxRecordBytes) bytes -= sizes[--kept]!;
  if (kept === 0 || kept === members.length) return false;
  for (const member of members.slice(kept).reverse()) {
    group.overflow = { metadataBytes: group.leastMetadataBytes, maxRecordBytes };
    dropMember(shard, group, member, GROUP_IS_FULL);
  }
  return true;
}

/** Whether a new member with `bytes` of metadata would bring the group back to a size that could not be stored. */
export function overflowsAgain(shard: GroupShardState, group: ClassicGroup, bytes: number): boolean {
  if (group.members.size === 0 || group.overflow?.maxRecordBytes !== shard.config.maxRecordBytes) {
    group.overflow = null;
  }
  return group.overflow !== null && group.leastMetadataBytes + bytes >= group.overflow.metadataBytes;
}
