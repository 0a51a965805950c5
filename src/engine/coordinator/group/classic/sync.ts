/**
 * SyncGroup: the leader submits the assignments, and every member receives its own. KIP-345, KIP-559.
 *
 * The responses wait until the assignments are committed to `__consumer_offsets`. If that write fails, the group
 * rebalances. A request for a consumer group (KIP-848) is passed on to that group's code.
 */

import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { SyncGroupRequest } from "../../../../common/protocol/messages/14_sync_group.ts";
import { appendErrorToResponse } from "../../in_flight.ts";
import { type ClassicGroup, NO_BYTES } from "./classic_group.ts";
import { syncConsumerGroup } from "../consumer/classic_members.ts";
import {
  dropSurplusMembers,
  NO_ASSIGNMENTS,
  onMemberSynced,
  prepareRebalance,
  respondToSync,
  setAssignments,
} from "./rebalance.ts";
import { groupMetadataRecord } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { RequestOf } from "../types.ts";
import { validateGeneration } from "./validate.ts";

/**
 * From this version on, SyncGroup must include the protocol type and name, so that the coordinator can verify them
 * (KIP-559).
 */
const PROTOCOL_REQUIRED_FROM = 5;

export function stepSyncGroup(shard: GroupShardState, event: RequestOf<"syncGroup">): void {
  const { token, context, request } = event;
  const consumerGroup = shard.groupOf(request.groupId, "consumer");
  if (consumerGroup !== undefined) return syncConsumerGroup(shard, consumerGroup, event);
  const group = shard.groupOf(request.groupId, "classic");
  const errorCode = validateSync(group, request, context.apiVersion);
  const member = group?.members.get(request.memberId);
  if (errorCode !== ErrorCode.NONE || group === undefined || member === undefined) {
    shard.reply(token, { errorCode, protocolType: null, protocolName: null, assignment: NO_BYTES });
    return;
  }
  // Fails any earlier SyncGroup of this member that is still waiting, because the client has abandoned it.
  respondToSync(shard, group, member, ErrorCode.REBALANCE_IN_PROGRESS);
  member.awaitingSync = { token, apiVersion: context.apiVersion };
  onMemberSynced(shard, group, member);
  if (group.state === "Stable") respondToSync(shard, group, member, ErrorCode.NONE);
  else if (group.isLeader(member.memberId)) persistAssignments(shard, group, request);
}

function validateSync(
  group: ClassicGroup | undefined,
  request: SyncGroupRequest,
  apiVersion: number,
): number {
  if (request.groupId === "") return ErrorCode.INVALID_GROUP_ID;
  if (
    apiVersion >= PROTOCOL_REQUIRED_FROM && (request.protocolType === null || request.protocolName === null)
  ) {
    return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  }
  if (group === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  if (group.state === "Dead") return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  const errorCode = validateGeneration(group, request, request.generationId);
  if (errorCode !== ErrorCode.NONE) return errorCode;
  if (
    differs(request.protocolType, group.protocolType) || differs(request.protocolName, group.protocolName)
  ) {
    return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  }
  return group.state === "PreparingRebalance" ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
}

/** Returns whether both values are set and differ. Older clients omit the value, so null matches anything. */
function differs(requested: string | null, known: string | null): boolean {
  return requested !== null && known !== null && requested !== known;
}

/** Stores the leader's assignments; once they are committed, the generation is stable. */
function persistAssignments(shard: GroupShardState, group: ClassicGroup, request: SyncGroupRequest): void {
  // The leader has retried while its first assignment is still being written to the log. The first assignment wins.
  if (group.assignmentAppendId !== 0) return;
  const assignments = new Map<string, Uint8Array>();
  for (const { memberId, assignment } of request.assignments) {
    if (group.members.has(memberId)) assignments.set(memberId, assignment);
  }
  // Checks the size before building the record. This keeps the cost low if a leader keeps retrying with oversized
  // assignments.
  const assignedBytes = [...assignments.values()].reduce((sum, { length }) => sum + length, 0);
  if (!shard.hasRoomFor(group, group.leastMetadataBytes + assignedBytes)) {
    return onAssignmentsSettled(shard, group, assignments, ErrorCode.MESSAGE_TOO_LARGE);
  }
  const appendId = shard.append({
    group,
    records: [groupMetadataRecord(group, assignments)],
    onSettled: (errorCode) => {
      // Another rebalance began meanwhile and has already responded to all members.
      if (group.assignmentAppendId !== appendId) return;
      group.assignmentAppendId = 0;
      onAssignmentsSettled(shard, group, assignments, errorCode);
    },
  });
  group.assignmentAppendId = appendId;
}

function onAssignmentsSettled(
  shard: GroupShardState,
  group: ClassicGroup,
  assignments: ReadonlyMap<string, Uint8Array>,
  errorCode: number,
): void {
  if (errorCode === ErrorCode.NONE) {
    shard.transition(group, "Stable", "assignments stored");
    return setAssignments(shard, group, assignments, errorCode);
  }
  const mayBeTooLarge =
    appendErrorToResponse(errorCode) === appendErrorToResponse(ErrorCode.MESSAGE_TOO_LARGE);
  if (mayBeTooLarge && dropSurplusMembers(shard, group, assignments)) {
    return prepareRebalance(shard, group, "the assignments of all members do not fit into one record");
  }
  setAssignments(shard, group, NO_ASSIGNMENTS, appendErrorToResponse(errorCode));
  prepareRebalance(shard, group, "assignments could not be stored");
}
