/**
 * JoinGroup: a member joins or rejoins a classic group.
 *
 * Implements the rebalance timeout (KIP-62), the initial delay (KIP-134), static members (KIP-345), group.max.size
 * (KIP-389), required member ids (KIP-394) and skipAssignment (KIP-814).
 *
 * The response usually waits until the join phase ends (rebalance.ts). A join of a non-empty consumer group (KIP-848)
 * is passed on to that group's code.
 */

import { assert } from "../../../../common/core/assert.ts";
import { Deadline } from "../../../../common/core/collections/deadlines.ts";
import { isSameList } from "../../../../common/core/collections/lists.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type {
  JoinGroupRequest,
  JoinGroupResponse,
} from "../../../../common/protocol/messages/11_join_group.ts";
import { appendErrorToResponse } from "../../in_flight.ts";
import { GROUP_IS_FULL, replacedBy } from "../activity/events.ts";
import { subscriptionOf } from "../activity/recorder.ts";
import { recordRefusedJoin } from "../activity/refusals.ts";
import { joinConsumerGroup } from "../consumer/classic_members.ts";
import { groupMetadataRecord } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { GroupRequestContext, RequestOf } from "../types.ts";
import {
  type ClassicGroup,
  type GroupTimer,
  leastBytesOf,
  type Member,
  type MemberProtocol,
  newMember,
  NO_BYTES,
  subscribedTopicsOf,
  type Waiting,
} from "./classic_group.ts";
import {
  dropMember,
  joinedMembers,
  joinedResponse,
  joinError,
  maybeCompleteJoin,
  overflowsAgain,
  parkJoin,
  prepareRebalance,
  rebalanceOrCompleteJoin,
  respondToJoin,
  respondToSync,
} from "./rebalance.ts";
import { validateMember } from "./validate.ts";

/**
 * From this version on, a new dynamic member first receives a member id and must then join again with that id
 * (KIP-394).
 */
const MEMBER_ID_REQUIRED_FROM = 4;

/** A JoinGroup request that is being validated. */
interface Join {
  readonly waiting: Waiting;
  readonly context: GroupRequestContext;
  readonly request: JoinGroupRequest;
  /** The request's protocols without duplicate names. Their metadata bytes are not copied from the request. */
  readonly protocols: readonly MemberProtocol[];
  /** Before version 1 the rebalance timeout equals the session timeout. */
  readonly rebalanceTimeoutMs: number;
}

export function stepJoinGroup(shard: GroupShardState, event: RequestOf<"joinGroup">): void {
  const join = readJoin(event);
  const { request } = join;
  const { minSessionTimeoutMs, maxSessionTimeoutMs } = shard.config;
  if (request.groupId === "") return refuse(shard, join, ErrorCode.INVALID_GROUP_ID);
  if (request.sessionTimeoutMs < minSessionTimeoutMs || request.sessionTimeoutMs > maxSessionTimeoutMs) {
    return refuse(shard, join, ErrorCode.INVALID_SESSION_TIMEOUT);
  }
  if (shard.isWriting(request.groupId)) {
    return void shard.defer(request.groupId, event);
  }
  const consumerGroup = shard.groupOf(request.groupId, "consumer");
  if (consumerGroup !== undefined && consumerGroup.members.size > 0) {
    const start = () => joinConsumerGroup(shard, consumerGroup, event, join.protocols);
    return shard.runInSlices(request.groupId, event, start);
  }
  const other = consumerGroup ?? shard.groupOf(request.groupId, "streams");
  if (other?.members.size === 0) {
    // Deletes the empty group and makes the client retry. The retry creates a classic group that has the same id and
    // keeps the offsets.
    shard.write(request.groupId, other.tombstones(), () => {});
    return refuse(shard, join, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  }
  if ((shard.groups.get(request.groupId)?.type ?? "classic") !== "classic") {
    return refuse(shard, join, ErrorCode.INCONSISTENT_GROUP_PROTOCOL, "");
  }
  let group = shard.groupOf(request.groupId, "classic");
  if (group === undefined) {
    // The group does not exist here, so any member id in the request is stale.
    if (request.memberId !== "") return refuse(shard, join, ErrorCode.UNKNOWN_MEMBER_ID);
    group = shard.createGroup(request.groupId);
  }
  joinGroup(shard, group, join);
  shard.dropIfTrivial(group);
}

function joinGroup(shard: GroupShardState, group: ClassicGroup, join: Join): void {
  const { request } = join;
  if (group.state === "Dead") return refuse(shard, join, ErrorCode.COORDINATOR_NOT_AVAILABLE);
  if (!makeRoom(shard, group, join)) return refuseForSize(shard, group, join);
  if (!group.supportsProtocols(request.protocolType, join.protocols)) {
    return refuse(shard, join, ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  }
  if (request.memberId !== "") joinExisting(shard, group, join);
  else if (request.groupInstanceId !== null) joinNewStatic(shard, group, join, request.groupInstanceId);
  else joinNewDynamic(shard, group, join);
}

function readJoin({ token, context, request }: RequestOf<"joinGroup">): Join {
  const protocols = new Map<string, MemberProtocol>();
  for (const protocol of request.protocols) {
    if (!protocols.has(protocol.name)) protocols.set(protocol.name, protocol);
  }
  return {
    waiting: { token, apiVersion: context.apiVersion },
    context,
    request,
    protocols: [...protocols.values()],
    rebalanceTimeoutMs: context.apiVersion < 1
      ? request.sessionTimeoutMs
      : Math.max(request.rebalanceTimeoutMs, 0),
  };
}

function refuse(
  shard: GroupShardState,
  join: Join,
  errorCode: number,
  memberId = join.request.memberId,
): void {
  recordRefusedJoin(shard, join, errorCode);
  shard.reply(join.waiting.token, joinError(join.waiting, errorCode, memberId));
}

/**
 * Whether the group has room for this member. Checks both `group.max.size` and the size limit of the group's log
 * record. May evict new members to make room for an existing one.
 */
function makeRoom(shard: GroupShardState, group: ClassicGroup, { request, protocols }: Join): boolean {
  // Also looks the member up by its instance id. A restarted static member has no member id, but does not make the
  // group larger.
  const existing = group.members.get(request.memberId) ??
    group.members.get(group.staticMembers.get(request.groupInstanceId ?? "") ?? "");
  return isWithinMaxSize(shard, group, existing) &&
    makeRoomInRecord(shard, group, { existing, bytes: leastBytesOf(protocols) });
}

/**
 * Returns whether a joining member's metadata fits into the single log record that stores the whole group.
 *
 * During a rebalance, dynamic members that have not rejoined yet may have crashed, so new members may use their space
 * in the record. If an old member does rejoin and the record is full, this function evicts new members.
 */
function makeRoomInRecord(
  shard: GroupShardState,
  group: ClassicGroup,
  { existing, bytes }: { readonly existing: Member | undefined; readonly bytes: number },
): boolean {
  if (existing === undefined && overflowsAgain(shard, group, bytes)) return false;
  const { maxRecordBytes } = shard.config;
  const ofExisting = leastBytesOf(existing?.protocols ?? []);
  if (group.leastMetadataBytes - ofExisting + bytes <= maxRecordBytes) return true;
  const others = [...group.members.values()].filter((member) =>
    member !== existing && (member.awaitingJoin !== null || member.groupInstanceId !== null)
  );
  let total = others.reduce((sum, { protocols }) => sum + leastBytesOf(protocols), bytes);
  if (existing !== undefined && !existing.isNew && bytes <= maxRecordBytes) {
    for (const member of others.reverse()) {
      if (total <= maxRecordBytes) break;
      if (!member.isNew) continue;
      total -= leastBytesOf(member.protocols);
      dropMember(shard, group, member, GROUP_IS_FULL);
    }
  }
  return shard.hasRoomFor(group, total);
}

/**
 * Checks `group.max.size` for a joining member. During a rebalance, only members that have rejoined are counted. So if
 * the group is too large, the members that rejoin last are rejected.
 */
function isWithinMaxSize(shard: GroupShardState, group: ClassicGroup, existing: Member | undefined): boolean {
  const { maxSize } = shard.config;
  switch (group.state) {
    case "Empty":
    case "Dead":
      return true;
    case "PreparingRebalance":
      return (existing !== undefined && existing.awaitingJoin !== null) || group.awaitingJoinCount < maxSize;
    case "CompletingRebalance":
    case "Stable":
      return existing !== undefined || group.members.size < maxSize;
  }
}

function refuseForSize(shard: GroupShardState, group: ClassicGroup, join: Join): void {
  const { memberId } = join.request;
  const member = group.members.get(memberId);
  if (member !== undefined) dropMember(shard, group, member, GROUP_IS_FULL);
  forgetPending(shard, group, memberId);
  refuse(shard, join, ErrorCode.GROUP_MAX_SIZE_REACHED, "");
  maybeCompleteJoin(shard, group);
}

function joinNewStatic(
  shard: GroupShardState,
  group: ClassicGroup,
  join: Join,
  groupInstanceId: string,
): void {
  const memberId = shard.newMemberId(groupInstanceId);
  const current = group.members.get(group.staticMembers.get(groupInstanceId) ?? "");
  if (current === undefined) return addMember(shard, group, join, memberId);
  const replacement = memberOf(group, join, memberId);
  replaceStaticMember(shard, group, { current, replacement, waiting: join.waiting });
}

function joinNewDynamic(shard: GroupShardState, group: ClassicGroup, join: Join): void {
  const memberId = shard.newMemberId(join.context.clientId);
  if (join.context.apiVersion < MEMBER_ID_REQUIRED_FROM) return addMember(shard, group, join, memberId);
  const pending = new Deadline<GroupTimer>({ kind: "pendingMember", group, memberId });
  group.pendingJoin.set(memberId, pending);
  shard.armIn(pending, join.request.sessionTimeoutMs);
  refuse(shard, join, ErrorCode.MEMBER_ID_REQUIRED, memberId);
}

function joinExisting(shard: GroupShardState, group: ClassicGroup, join: Join): void {
  const { request } = join;
  // A pending member id was issued to a dynamic member, so it cannot be used to join as a static member.
  if (group.pendingJoin.has(request.memberId) && request.groupInstanceId === null) {
    return addMember(shard, group, join, request.memberId);
  }
  const errorCode = validateMember(group, request);
  const member = group.members.get(request.memberId);
  if (errorCode !== ErrorCode.NONE || member === undefined) return refuse(shard, join, errorCode);
  rejoin(shard, group, join, member);
}

function rejoin(shard: GroupShardState, group: ClassicGroup, join: Join, member: Member): void {
  const changed = !sameProtocols(member.protocols, join.protocols);
  if (group.state !== "PreparingRebalance") {
    // If a member rejoins with unchanged protocols, for example after a lost response, it just gets the current
    // generation. The exception is the leader of a stable group. Its rejoin starts a rebalance, because it may have
    // seen topic changes.
    const leads = group.state === "Stable" && group.isLeader(member.memberId);
    if (!changed && !leads) return shard.reply(join.waiting.token, joinedResponse(group, member));
  }
  const previousTopics = changed ? subscriptionOf(group, member) : [];
  if (changed) group.setProtocols(member, join.protocols);
  const hasOtherTopics = changed && shard.activity.onSubscribed(group, member, previousTopics);
  member.sessionTimeoutMs = join.request.sessionTimeoutMs;
  member.rebalanceTimeoutMs = join.rebalanceTimeoutMs;
  parkJoin(shard, group, member, join.waiting);
  const change = hasOtherTopics ? "subscription changed" : "metadata changed";
  const reason = join.request.reason || (changed ? change : "rejoined");
  rebalanceOrCompleteJoin(shard, group, `${member.memberId}: ${reason}`);
}

function memberOf(group: ClassicGroup, join: Join, memberId: string): Member {
  const { context, request } = join;
  return newMember(group, {
    memberId,
    groupInstanceId: request.groupInstanceId,
    clientId: context.clientId,
    clientHost: context.clientHost,
    sessionTimeoutMs: request.sessionTimeoutMs,
    rebalanceTimeoutMs: join.rebalanceTimeoutMs,
    protocols: join.protocols,
    assignment: NO_BYTES,
  });
}

function addMember(shard: GroupShardState, group: ClassicGroup, join: Join, memberId: string): void {
  forgetPending(shard, group, memberId);
  const member = memberOf(group, join, memberId);
  member.isNew = true;
  member.awaitingJoin = join.waiting;
  group.addMember(member, join.request.protocolType);
  shard.activity.onJoined(group, member);
  if (group.initialRebalance !== null) group.initialRebalance.newMemberAdded = true;
  // Starts a timeout for the new member, in case its client is gone. The coordinator has no other way to notice that.
  // It does not see closed connections, and clients send no heartbeats while they wait for the JoinGroup response.
  shard.armSession(member, shard.config.newMemberJoinTimeoutMs);
  const reason = join.request.reason || "new member";
  rebalanceOrCompleteJoin(shard, group, `${memberId}: ${reason}`);
}

function forgetPending(shard: GroupShardState, group: ClassicGroup, memberId: string): void {
  const pending = group.pendingJoin.get(memberId);
  if (pending === undefined) return;
  shard.deadlines.disarm(pending);
  group.pendingJoin.delete(memberId);
}

function sameProtocols(a: readonly MemberProtocol[], b: readonly MemberProtocol[]): boolean {
  return a.length === b.length && a.every((protocol, index) => {
    const other = b[index];
    return other !== undefined && protocol.name === other.name &&
      isSameList(protocol.metadata, other.metadata);
  });
}

// Handles a static member that restarts and rejoins without a member id (KIP-345). The member gets a new id, which
// replaces its old id in the group.
//
// If nothing changes for the other members, there is no rebalance. A restarted leader is then told not to compute an
// assignment (KIP-814).

/** From this version on a response can say that the leader need not assign partitions (KIP-814). */
const SKIP_ASSIGNMENT_FROM = 9;

/** The new member and the one that it replaces. */
interface Replacement {
  readonly current: Member;
  readonly replacement: Member;
  readonly waiting: Waiting;
}

function replaceStaticMember(shard: GroupShardState, group: ClassicGroup, change: Replacement): void {
  const { current, replacement, waiting } = change;
  const leaderBefore = group.leaderId ?? "";
  replacement.assignment = current.assignment;
  takePlace(shard, group, current, replacement);
  parkJoin(shard, group, replacement, waiting);
  switch (group.state) {
    case "Stable":
      if (group.selectProtocol() !== group.protocolName) {
        prepareRebalance(shard, group, `static member ${replacement.memberId} changed the protocol`);
      } else if (hasOtherTopics(group, change)) {
        prepareRebalance(shard, group, `static member ${replacement.memberId} changed its topics`);
      } else persistReplacement(shard, group, change, leaderBefore);
      return;
    case "CompletingRebalance":
      // Starts a rebalance, because the leader may already be computing assignments with the old member id. The new id
      // would then get no partitions.
      prepareRebalance(shard, group, `static member ${replacement.memberId} rejoined`);
      return;
    case "PreparingRebalance":
      maybeCompleteJoin(shard, group);
      return;
    case "Empty":
    case "Dead":
      assert(false, "a group without members has no static member to replace");
  }
}

/**
 * Whether the member has changed its subscribed topics during its restart.
 *
 * Kafka lacks this check, so there an added topic is not read until the next rebalance (KAFKA-12759).
 */
function hasOtherTopics(group: ClassicGroup, { current, replacement }: Replacement): boolean {
  if (!group.usesConsumerProtocol) return false;
  const [before, after] = [current, replacement].map((member) =>
    subscribedTopicsOf(group.metadataOf(member))
  );
  if (!before || !after) return false;
  return !isSameList([...new Set(before)].sort(), [...new Set(after)].sort());
}

/** Replaces the static member `from` with `to`. A client that still uses the old member id is fenced. */
function takePlace(shard: GroupShardState, group: ClassicGroup, from: Member, to: Member): void {
  respondToJoin(
    shard,
    group,
    from,
    (waiting) => joinError(waiting, ErrorCode.FENCED_INSTANCE_ID, from.memberId),
  );
  respondToSync(shard, group, from, ErrorCode.FENCED_INSTANCE_ID);
  shard.deadlines.disarm(from.session);
  group.replaceMember(from, to);
  shard.activity.onDeparted(group, from, replacedBy(to));
  shard.activity.onJoined(group, to);
  shard.armSession(to);
}

/**
 * Writes the group to the log with the static member's new id, then responds to its JoinGroup with the current
 * generation.
 */
function persistReplacement(
  shard: GroupShardState,
  group: ClassicGroup,
  change: Replacement,
  leaderBefore: string,
): void {
  const { current, replacement, waiting } = change;
  const assignments = new Map<string, Uint8Array>();
  for (const member of group.members.values()) assignments.set(member.memberId, member.assignment);
  shard.append({
    group,
    records: [groupMetadataRecord(group, assignments)],
    onSettled: (errorCode) => {
      // This callback must not respond to the JoinGroup request if one of these happened during the append:
      // - A rebalance began. The rebalance will send the response.
      // - The member was replaced again. It has already received a fencing error.
      if (group.state !== "Stable" || replacement.awaitingJoin !== waiting) return;
      if (errorCode === ErrorCode.NONE) {
        respondToJoin(shard, group, replacement, () => replacedResponse(group, change, leaderBefore));
        return;
      }
      respondToJoin(
        shard,
        group,
        replacement,
        () => joinError(waiting, appendErrorToResponse(errorCode), ""),
      );
      takePlace(shard, group, replacement, current);
    },
  });
}

function replacedResponse(
  group: ClassicGroup,
  { replacement, waiting }: Replacement,
  leaderBefore: string,
): JoinGroupResponse {
  const response = joinedResponse(group, replacement);
  const leads = group.isLeader(replacement.memberId);
  if (waiting.apiVersion >= SKIP_ASSIGNMENT_FROM) {
    return { ...response, skipAssignment: leads, members: leads ? joinedMembers(group) : [] };
  }
  // This client is too old for `skipAssignment`, so it must not learn that it is the leader. It would compute a new
  // assignment, which the group would ignore.
  // The response therefore has the leader's member id from before the restart. A restarted leader does not recognize
  // that id as its own, and acts as a follower.
  return { ...response, leader: leaderBefore, members: [] };
}
