/**
 * Handles Heartbeat: keeps a member's session alive, and tells the member whether it must rejoin. Supports static
 * members (KIP-345). A heartbeat for a consumer group (KIP-848) is passed on to that group's code.
 */

import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { HeartbeatRequest } from "../../../../common/protocol/messages/12_heartbeat.ts";
import { beatInConsumerGroup } from "../consumer/changeover/classic_members.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { RequestOf } from "../types.ts";
import { validateGeneration } from "./validate.ts";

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
