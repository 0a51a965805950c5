/**
 * Handles classic-protocol members in a consumer group (KIP-848). They join, sync, send heartbeats and leave as usual,
 * but the coordinator assigns their partitions. The coordinator asks a member to rejoin when that member's partitions
 * change.
 */

import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { HeartbeatRequest } from "../../../../common/protocol/messages/12_heartbeat.ts";
import { appendErrorToResponse } from "../../in_flight.ts";
import { isRefusal } from "../../refusal.ts";
import { recordRefusedJoin } from "../activity/refusals.ts";
import { findJoining, type FoundMember } from "../assigned/assigned_group.ts";
import { MemberState } from "../assigned/member.ts";
import { subscriptionOf } from "../assigned/subscriptions.ts";
import { awaitRejoin, keepAlive } from "../assigned/timers.ts";
import { CONSUMER_PROTOCOL_TYPE, type MemberProtocol, NO_BYTES } from "../classic/classic_group.ts";
import { joinError } from "../classic/rebalance.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { RequestOf } from "../types.ts";
import { downgrade, readSubscription, withIds, writeAssignment } from "./changeover.ts";
import type { ConsumerGroup, ConsumerMember } from "./consumer_group.ts";
import { planStep } from "./heartbeat.ts";

/**
 * Handles a classic JoinGroup request for a consumer group. `protocols` is the request's protocol list without
 * duplicates.
 */
export function* joinConsumerGroup(
  shard: GroupShardState,
  group: ConsumerGroup,
  { token, context, request }: RequestOf<"joinGroup">,
  protocols: readonly MemberProtocol[],
): PlainSteps<void> {
  const { groupId, groupInstanceId: instanceId } = request;
  const respond = (errorCode: number, memberId = request.memberId) =>
    shard.reply(token, joinError({ token, apiVersion: context.apiVersion }, errorCode, memberId));
  const { topics } = shard;
  const subscription = protocols[0] === undefined ? null : readSubscription(protocols[0].metadata);
  const isUnderstood = request.protocolType === CONSUMER_PROTOCOL_TYPE && subscription !== null;
  const { migrates } = shard.config.consumer;
  if (!isUnderstood || !(migrates.up || migrates.down) || !sharesProtocol(group, protocols)) {
    recordRefusedJoin(shard, { context, request }, ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    return respond(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  }
  if (topics === null) return respond(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  const memberId = request.memberId === "" ? shard.newMemberId(context.clientId) : request.memberId;
  // Gives the client a member id first (KIP-394). If a later response is lost, the client retries with that id and is
  // recognized.
  if (request.memberId === "" && instanceId === null && context.apiVersion >= 4) {
    return respond(ErrorCode.MEMBER_ID_REQUIRED, memberId);
  }
  const admitted = request.memberId !== "" && instanceId !== null
    ? findStatic(group, { memberId, instanceId })
    : findJoining(
      group,
      { memberId, instanceId },
      { maxSize: shard.config.consumer.maxSize, isClassic: true },
    );
  if (typeof admitted === "number") return respond(admitted);
  if (isRefusal(admitted)) return respond(admitted.errorCode);
  const held = withIds(subscription.ownedPartitions ?? [], topics);
  // Rejects an unknown member that still claims partitions. The member was removed from the group, so other members may
  // own these partitions now. It must revoke them before it joins again.
  if (admitted.isNew && admitted.replaces === null && held.length > 0) {
    return respond(ErrorCode.UNKNOWN_MEMBER_ID);
  }
  const before = admitted.member;
  const updated: ConsumerMember = {
    ...before,
    instanceId,
    clientId: context.clientId,
    clientHost: context.clientHost,
    pattern: "",
    rackId: subscription.rackId,
    topicNames: subscriptionOf(subscription.topics, { group, member: before }),
    rebalanceTimeoutMs: context.apiVersion < 1 ? request.sessionTimeoutMs : request.rebalanceTimeoutMs,
    classic: { sessionTimeoutMs: request.sessionTimeoutMs, protocols },
  };
  const { records, member } = yield* planStep(
    shard,
    { ...admitted, group, begins: [] },
    { updated, held, topics, matches: new Map() },
  );
  const onSettled = (errorCode: number) => {
    if (errorCode !== ErrorCode.NONE) return respond(appendErrorToResponse(errorCode));
    keepAlive(shard, group, member);
    shard.reply(token, {
      errorCode: ErrorCode.NONE,
      memberId: member.memberId,
      generationId: member.epoch,
      protocolType: CONSUMER_PROTOCOL_TYPE,
      protocolName: protocols[0]!.name,
      // There is no leader, because the broker assigns partitions.
      leader: "",
      members: [],
    });
  };
  if (records.length === 0) onSettled(ErrorCode.NONE);
  else shard.write(groupId, records, onSettled);
}

/** Whether a joining member supports a protocol that the group's classic members also support. */
function sharesProtocol(group: ConsumerGroup, protocols: readonly MemberProtocol[]): boolean {
  const offers = group.classicMembers.map(({ classic }) => classic!.protocols);
  return protocols.some(({ name }) => offers.every((offered) => offered.some((one) => one.name === name)));
}

/** Finds a static member by its instance id. Returns an error code if it is unknown or `memberId` does not match. */
function findStatic(
  group: ConsumerGroup,
  { memberId, instanceId }: { readonly memberId: string; readonly instanceId: string },
): FoundMember<ConsumerMember> | number {
  const member = group.ofInstance(instanceId);
  if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  if (member.memberId !== memberId) return ErrorCode.FENCED_INSTANCE_ID;
  return { member, isNew: false, replaces: null };
}

/**
 * Handles SyncGroup from a member that uses the classic protocol. The response contains the member's assigned
 * partitions.
 */
export function syncConsumerGroup(
  shard: GroupShardState,
  group: ConsumerGroup,
  { token, request }: RequestOf<"syncGroup">,
): void {
  const respond = (errorCode: number, assignment = NO_BYTES) => {
    const { protocolType, protocolName } = request;
    shard.reply(token, { errorCode, protocolType, protocolName, assignment });
  };
  const member = findMember(group, request);
  if (typeof member === "number") return respond(member);
  const { protocols } = member.classic!;
  const isOtherProtocol = (request.protocolType ?? CONSUMER_PROTOCOL_TYPE) !== CONSUMER_PROTOCOL_TYPE ||
    (request.protocolName ?? protocols[0]!.name) !== protocols[0]!.name;
  if (isOtherProtocol) return respond(ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
  if (group.assignmentEpoch > member.epoch && member.state !== MemberState.UNREVOKED) {
    awaitRejoin(shard, group, member);
    return respond(ErrorCode.REBALANCE_IN_PROGRESS);
  }
  if (shard.topics === null) return respond(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  keepAlive(shard, group, member);
  respond(ErrorCode.NONE, writeAssignment(member.assigned, shard.topics, protocols[0]!.metadata));
}

/**
 * Handles Heartbeat. The response says whether the member must join again in order to give up or receive partitions.
 */
export function beatInConsumerGroup(
  shard: GroupShardState,
  group: ConsumerGroup,
  request: HeartbeatRequest,
): number {
  const member = findMember(group, request);
  if (typeof member === "number") return member;
  keepAlive(shard, group, member);
  const isAllClassic = group.classicMembers.length === group.members.size;
  // Converts the group back to a classic group if all members use the classic protocol. This can happen when a static
  // member restarts and switches from the consumer protocol (KIP-848) to the classic protocol.
  if (isAllClassic && !shard.isWriting(group.groupId) && downgrade(shard, group, [])) {
    return ErrorCode.REBALANCE_IN_PROGRESS;
  }
  const isBehind = member.epoch < group.assignmentEpoch || member.state === MemberState.UNREVOKED ||
    (member.state === MemberState.UNRELEASED && !isWaiting(group, member)) ||
    // If a new assignment is due and all members are classic, the member must rejoin too. A new assignment is normally
    // triggered by a consumer-protocol heartbeat, and this group receives none.
    (isAllClassic && group.epoch > group.assignmentEpoch);
  if (!isBehind) return ErrorCode.NONE;
  awaitRejoin(shard, group, member);
  return ErrorCode.REBALANCE_IN_PROGRESS;
}

/** Returns whether other members still own partitions of this member's target assignment. */
function isWaiting(group: ConsumerGroup, { memberId, assigned }: ConsumerMember): boolean {
  for (const [topicId, partitions] of group.targets.get(memberId) ?? []) {
    for (const partition of partitions) {
      if (assigned.get(topicId)?.has(partition)) continue;
      if (group.ownerOf(topicId, partition) !== undefined) return true;
    }
  }
  return false;
}

/**
 * Finds the member that sent a classic-protocol request. Returns an error code if the member or its generation is
 * invalid.
 */
function findMember(
  group: ConsumerGroup,
  { memberId, groupInstanceId, generationId }: {
    readonly memberId: string;
    readonly groupInstanceId: string | null;
    readonly generationId: number;
  },
): ConsumerMember | number {
  const member = groupInstanceId === null ? group.members.get(memberId) : group.ofInstance(groupInstanceId);
  if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
  if (member.memberId !== memberId) return ErrorCode.FENCED_INSTANCE_ID;
  if (member.classic === null) return ErrorCode.UNKNOWN_MEMBER_ID;
  return member.epoch === generationId ? member : ErrorCode.ILLEGAL_GENERATION;
}
