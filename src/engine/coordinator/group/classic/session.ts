/** The requests with which a member of a classic group extends or ends its session. */

import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { HeartbeatRequest } from "../../../../common/protocol/messages/12_heartbeat.ts";
import type { LeaveGroupResponse } from "../../../../common/protocol/messages/13_leave_group.ts";
import { leftBy } from "../activity/events.ts";
import { beatInConsumerGroup } from "../consumer/classic_members.ts";
import type { ConsumerGroup } from "../consumer/consumer_group.ts";
import { removeMembers } from "../consumer/heartbeat.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { GroupRequestContext, RequestOf, Token } from "../types.ts";
import type { ClassicGroup } from "./classic_group.ts";
import { dropMember, maybeCompleteJoin, rebalanceOrCompleteJoin } from "./rebalance.ts";
import { type MemberIdentity, validateGeneration, validateMember } from "./validate.ts";

// Handles Heartbeat: keeps a member's session alive, and tells the member whether it must rejoin. Supports static
// members (KIP-345). A heartbeat for a consumer group (KIP-848) is passed on to that group's code.

export function stepHeartbeat(shard: GroupShardState, { token, request }: RequestOf<"heartbeat">): void {
  shard.reply(token, { errorCode: heartbeat(shard, request) });
}

function heartbeat(shard: GroupShardState, request: HeartbeatRequest): number {
  if (request.groupId === "") return ErrorCode.INVALID_GROUP_ID;
  const consumerGroup = shard.groupOf(request.groupId, "consumer");
  if (consumerGroup !== undefined) return beatInConsumerGroup(shard, consumerGroup, request);
  const group = shard.groupOf(request.groupId, "classic");
  if (group === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  if (group.state === "Dead") return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  const errorCode = validateGeneration(group, request, request.generationId);
  const member = group.members.get(request.memberId);
  if (errorCode !== ErrorCode.NONE || member === undefined) return errorCode;
  shard.armSession(member);
  // Members may send heartbeats as soon as they joined, before they have an assignment.
  return group.state === "PreparingRebalance" ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
}

// LeaveGroup: one member leaves, or (from version 3) many at once. KIP-345 (batched), KIP-800 (reasons).
//
// It serves classic groups and consumer groups (KIP-848). The remaining members of a classic group rebalance.

/** From this version on a request names many members, and each has its own result. */
const BATCHED_FROM = 3;

interface Leaving extends MemberIdentity {
  readonly reason: string | null;
}

interface LeaveResult extends MemberIdentity {
  readonly errorCode: number;
}

export function stepLeaveGroup(shard: GroupShardState, event: RequestOf<"leaveGroup">): void {
  const { token, context, request } = event;
  const members = context.apiVersion < BATCHED_FROM
    ? [{ memberId: request.memberId, groupInstanceId: null, reason: null }]
    : request.members;
  if (shard.defer(request.groupId, event)) return;
  const consumerGroup = shard.groupOf(request.groupId, "consumer");
  if (consumerGroup !== undefined) {
    return leaveConsumerGroup(shard, consumerGroup, { token, context, members });
  }
  const group = shard.groupOf(request.groupId, "classic");
  if (request.groupId === "") return shard.reply(token, leaveError(ErrorCode.INVALID_GROUP_ID));
  if (group?.state === "Dead") return shard.reply(token, leaveError(ErrorCode.COORDINATOR_NOT_AVAILABLE));
  if (group === undefined) {
    const results = members.map((member) => leaveResult(member, ErrorCode.UNKNOWN_MEMBER_ID));
    return shard.reply(token, leaveResponse(context, results));
  }
  leave(shard, group, { token, context, members });
}

/** A LeaveGroup request with the list of members that leave. */
interface LeaveRequest {
  readonly token: Token;
  readonly context: GroupRequestContext;
  readonly members: readonly Leaving[];
}

/** Handles LeaveGroup for a consumer group (KIP-848), whose members may use the classic or the consumer protocol. */
function leaveConsumerGroup(
  shard: GroupShardState,
  group: ConsumerGroup,
  { token, context, members }: LeaveRequest,
): void {
  const gone = new Set<string>();
  const results = members.map((leaving) => {
    const { memberId, groupInstanceId } = leaving;
    const member = groupInstanceId === null ? group.members.get(memberId) : group.ofInstance(groupInstanceId);
    if (member === undefined) return leaveResult(leaving, ErrorCode.UNKNOWN_MEMBER_ID);
    if (memberId !== "" && member.memberId !== memberId) {
      return leaveResult(leaving, ErrorCode.FENCED_INSTANCE_ID);
    }
    gone.add(member.memberId);
    shard.activity.departures.set(member, leftBy(member, { ...context, reason: leaving.reason }));
    return leaveResult(leaving, ErrorCode.NONE);
  });
  const response = leaveResponse(context, results);
  if (gone.size === 0) return shard.reply(token, response);
  removeMembers(shard, group, [...gone], shard.replyWhenSettled(token, response, leaveError));
}

function leave(shard: GroupShardState, group: ClassicGroup, request: LeaveRequest): void {
  const sizeBefore = group.members.size;
  const results = request.members.map((member) => leaveOne(shard, group, member, request.context));
  const lastAppend = shard.inFlight.last;
  // No rebalance is needed if no member was removed. For example, a client may leave after it has received a member id
  // but before it has joined.
  if (group.members.size === sizeBefore) maybeCompleteJoin(shard, group);
  else rebalanceOrCompleteJoin(shard, group, `left: ${request.members.map(describeLeaving).join(", ")}`);
  shard.dropIfTrivial(group);
  const response = leaveResponse(request.context, results);
  // If the group became empty, the response waits until the empty group is written to the log. Otherwise a restart
  // could bring back members that have left.
  if (shard.inFlight.last === lastAppend) return shard.reply(request.token, response);
  shard.afterInFlight(shard.replyWhenSettled(request.token, response, leaveError));
}

function leaveOne(
  shard: GroupShardState,
  group: ClassicGroup,
  leaving: Leaving,
  context: GroupRequestContext,
): LeaveResult {
  const pending = group.pendingJoin.get(leaving.memberId);
  if (pending !== undefined) {
    shard.deadlines.disarm(pending);
    group.pendingJoin.delete(leaving.memberId);
    return leaveResult(leaving, ErrorCode.NONE);
  }
  const identity = resolve(group, leaving);
  const errorCode = validateMember(group, identity);
  const member = group.members.get(identity.memberId);
  if (errorCode !== ErrorCode.NONE || member === undefined) return leaveResult(leaving, errorCode);
  dropMember(shard, group, member, leftBy(member, { ...context, reason: leaving.reason }));
  return leaveResult(leaving, ErrorCode.NONE);
}

/** An administrator removes a static member by its group.instance.id alone. */
function resolve(group: ClassicGroup, leaving: Leaving): MemberIdentity {
  if (leaving.memberId !== "" || leaving.groupInstanceId === null) return leaving;
  const memberId = group.staticMembers.get(leaving.groupInstanceId) ?? "";
  return { memberId, groupInstanceId: leaving.groupInstanceId };
}

function leaveResult({ memberId, groupInstanceId }: Leaving, errorCode: number): LeaveResult {
  return { memberId, groupInstanceId, errorCode };
}

/** Builds a LeaveGroup response with a top-level error. */
export function leaveError(errorCode: number): LeaveGroupResponse {
  return { errorCode, members: [] };
}

function leaveResponse(context: GroupRequestContext, results: readonly LeaveResult[]): LeaveGroupResponse {
  if (context.apiVersion >= BATCHED_FROM) return { errorCode: ErrorCode.NONE, members: results };
  return { errorCode: results[0]?.errorCode ?? ErrorCode.NONE, members: [] };
}

function describeLeaving({ memberId, groupInstanceId, reason }: Leaving): string {
  const who = memberId === "" ? `instance ${groupInstanceId}` : memberId;
  return reason === null || reason === "" ? who : `${who} (${reason})`;
}
