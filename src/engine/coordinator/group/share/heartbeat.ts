/**
 * ShareGroupHeartbeat (KIP-932). A member uses this request to join, to send its subscription, to receive its
 * assignment, and to leave. Each step reads the committed state and produces records. The response and the group's next
 * step wait until these records are committed. The errors have Kafka's messages.
 *
 * A partition is assigned only after the share coordinator has initialized its state. The response's `initialize` field
 * tells the broker for which partitions to request that. This file also removes members whose session expires.
 */

import { Deadline } from "../../../../common/core/collections/deadlines.ts";
import type { Uuid } from "../../../../common/core/ids.ts";
import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { ShareGroupHeartbeatRequest } from "../../../../common/protocol/messages/76_share_group_heartbeat.ts";
import type { ShareGroupRecord } from "../../../../common/protocol/records/group_record_types.ts";
import type { OnSettled } from "../../in_flight.ts";
import { isRefusal, type Refusal, refuse } from "../../refusal.ts";
import { leftBy, sessionExpired } from "../activity/events.ts";
import { reassign, type RecordFormat, removalRecords } from "../assigned/engine.ts";
import { NO_PARTITIONS } from "../assigned/member.ts";
import { metadataHashOf, subscriptionOf, topicIdsOf } from "../assigned/subscriptions.ts";
import { sameAssignment } from "../assigned/targets.ts";
import { RETRY_MS } from "../assigned/timers.ts";
import type { GroupTimer } from "../classic/classic_group.ts";
import { heartbeatError } from "../consumer/heartbeat.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { Assignment, RequestOf } from "../types.ts";
import { assignShares } from "./assignor.ts";
import { blankMember, listOf, memberTombstones, type ShareGroup, type ShareMember } from "./share_group.ts";
import { findShareGroup, missingPartitions, startInitializing, writeChange } from "./state_changes.ts";
import type { ShareHeartbeatResponse, StateWork } from "./types.ts";

type Heartbeat = RequestOf<"shareHeartbeat">;

const SHARE_RECORDS: RecordFormat<Uuid> = {
  memberTombstones,
  targetRecord: (groupId, memberId, target) => (
    { type: "shareTarget", key: { groupId, memberId }, value: { topicPartitions: listOf(target) } }
  ),
  targetsRecord: (groupId, assignmentEpoch, assignmentTimestamp) => (
    { type: "shareTargets", key: { groupId }, value: { assignmentEpoch, assignmentTimestamp } }
  ),
};

export function* stepShareHeartbeat(shard: GroupShardState, event: Heartbeat): PlainSteps<void> {
  const { token, request, groupId } = event;
  const { memberId, memberEpoch } = request;
  const missing = memberEpoch < 0
    ? undefined
    : refuse(shard.errorForMemberOf(groupId), `Share group ${groupId} not found.`);
  const group = findShareGroup(shard, groupId, { creates: memberEpoch === 0, missing });
  const member = isRefusal(group) ? group : admit(shard, group, request);
  if (isRefusal(member)) return shard.reply(token, heartbeatError(member.errorCode, member.errorMessage));
  if (memberEpoch >= 0) return yield* stay(shard, group as ShareGroup, member, event);
  const left = { errorCode: ErrorCode.NONE, memberId, memberEpoch, heartbeatIntervalMs: 0 };
  shard.activity.departures.set(member, leftBy(member, event.context));
  removeShareMembers(
    shard,
    group as ShareGroup,
    [memberId],
    shard.replyWhenSettled(token, left, heartbeatError),
  );
}

/**
 * Validates the sender of a heartbeat. Returns its stored member state, a blank member if it is joining, or an error.
 */
function admit(
  shard: GroupShardState,
  { groupId, members }: ShareGroup,
  { memberId, memberEpoch }: ShareGroupHeartbeatRequest,
): ShareMember | Refusal {
  const member = members.get(memberId);
  const { maxSize } = shard.config.share;
  if (member === undefined) {
    if (memberEpoch >= 0 && members.size >= maxSize) {
      const message = `The share group has reached its maximum capacity of ${maxSize} members.`;
      return refuse(ErrorCode.GROUP_MAX_SIZE_REACHED, message);
    }
    if (memberEpoch === 0) return blankMember(memberId);
    return refuse(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${groupId}.`);
  }
  const { epoch, previousEpoch } = member;
  // Also accepts the previous epoch, because the last heartbeat response may have been lost.
  if (memberEpoch <= 0 || memberEpoch === epoch || memberEpoch === previousEpoch) return member;
  const [compared, more] = memberEpoch > epoch
    ? ["greater", ""]
    : ["smaller", `, and it does not match the previous member epoch (${previousEpoch})`];
  return refuse(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The share group member has a ${compared} member epoch (${memberEpoch}) than the one known by the group ` +
      `coordinator (${epoch})${more}. The member must abandon all its partitions and rejoin.`,
  );
}

/**
 * The result of planning a heartbeat: the group's target assignment, and any partitions whose share state must now be
 * initialized.
 */
interface Plan {
  readonly assignmentEpoch: number;
  readonly targets: ReadonlyMap<string, Assignment>;
  readonly initialize?: StateWork;
}

function* stay(
  shard: GroupShardState,
  group: ShareGroup,
  before: ShareMember,
  event: Heartbeat,
): PlainSteps<void> {
  const { token, groupId, request } = event;
  const { memberId } = before;
  const key = { groupId, memberId };
  const records: ShareGroupRecord[] = [];
  const member = updatedFrom(group, before, event);
  if (member !== before) {
    const { rackId, clientId, clientHost, topicNames } = member;
    const value = { rackId, clientId, clientHost, subscribedTopicNames: [...topicNames] };
    records.push({ type: "shareMember", key, value });
  }
  const isUnchanged = member === before && group.settledTopics === shard.topics;
  const plan: Plan = isUnchanged ? group : yield* planGroup(shard, group, member, records);
  const topicIds = topicIdsOf(shard.topics!, member.topicNames);
  const assigned = new Map(
    [...plan.targets.get(memberId) ?? []].filter(([topicId]) => topicIds.has(topicId)),
  );
  const memberEpoch = plan.assignmentEpoch;
  const isChanged = !sameAssignment(assigned, before.assigned);
  if (isChanged || memberEpoch !== before.epoch) {
    const previousMemberEpoch = memberEpoch === before.epoch ? before.previousEpoch : before.epoch;
    const value = { memberEpoch, previousMemberEpoch, state: 0, assignedPartitions: listOf(assigned) };
    records.push({ type: "shareCurrent", key, value });
  }
  // Also sends the assignment if the member's epoch is outdated, which means that the previous response was lost. Kafka
  // does not resend the assignment in this case, and the member keeps its old partitions.
  const sendsAssignment = isChanged || request.memberEpoch !== before.epoch ||
    request.subscribedTopicNames !== null;
  const response: ShareHeartbeatResponse = {
    errorCode: ErrorCode.NONE,
    memberId,
    memberEpoch,
    heartbeatIntervalMs: shard.config.share.heartbeatIntervalMs(groupId),
    assignment: sendsAssignment ? { topicPartitions: listOf(assigned) } : null,
    ...plan.initialize && { initialize: plan.initialize },
  };
  const session = group.sessions.get(memberId);
  if (session !== undefined) shard.armIn(session, shard.config.share.sessionTimeoutMs(groupId));
  const onSettled = shard.replyWhenSettled(token, response, heartbeatError);
  writeChange(shard, groupId, { records, busy: plan.initialize?.partitions ?? [], onSettled });
}

/** Returns the member updated from its heartbeat, or the same object if nothing has changed. */
function updatedFrom(
  group: ShareGroup,
  member: ShareMember,
  { request, context: { clientId, clientHost } }: Heartbeat,
): ShareMember {
  const names = request.subscribedTopicNames;
  const topicNames = names === null ? member.topicNames : subscriptionOf(names, { group, member });
  const fields = { rackId: request.rackId ?? member.rackId, clientId, clientHost, topicNames };
  const keys = Object.keys(fields) as (keyof typeof fields)[];
  return keys.every((key) => fields[key] === member[key]) ? member : { ...member, ...fields };
}

/**
 * Brings a share group up to date after a heartbeat. As needed, it bumps the group epoch, computes a new assignment and
 * starts initializing partitions. Adds the resulting records to `records`.
 */
function* planGroup(
  shard: GroupShardState,
  group: ShareGroup,
  member: ShareMember,
  records: ShareGroupRecord[],
): PlainSteps<Plan> {
  const { groupId } = group;
  const topics = shard.topics!;
  const members = new Map(group.members).set(member.memberId, member);
  const names = group.subscribed.of(members);
  const metadataHash = metadataHashOf(topics, names);
  const initialized = group.partitions?.initialized ?? NO_PARTITIONS;
  const isChanged = member.topicNames !== group.members.get(member.memberId)?.topicNames ||
    metadataHash !== group.metadataHash ||
    (group.assignmentEpoch >= group.epoch && hasUnassigned(group, names, topics));
  const epoch = group.epoch + (isChanged ? 1 : 0);
  if (isChanged) records.push({ type: "shareGroup", key: { groupId }, value: { epoch, metadataHash } });
  const assign = () => {
    const subscribers = Array.from(members.values(), (one) => ({
      memberId: one.memberId,
      topicIds: topicIdsOf(topics, one.topicNames),
      before: group.targets.get(one.memberId) ?? NO_PARTITIONS,
    }));
    return assignShares(subscribers, initialized);
  };
  const targets = yield* reassign(shard, group, { epoch, format: SHARE_RECORDS, records, assign });
  const plan: Plan = targets === null
    ? { assignmentEpoch: group.assignmentEpoch, targets: group.targets }
    : { assignmentEpoch: epoch, targets };
  const missing = missingPartitions(group, names, topics);
  const hasNewNames = !names.isSubsetOf(group.topicNames);
  if (missing.length === 0 && !hasNewNames && plan.assignmentEpoch >= epoch) {
    group.settledTopics = records.length === 0 ? topics : null;
  }
  const { monotonicMs } = shard.now;
  const partitions = missing.filter(({ topicId }) => (group.busyUntilMs.get(topicId) ?? 0) <= monotonicMs);
  if (partitions.length > 0 || hasNewNames) {
    records.push(startInitializing(group, partitions, { topics, subscribed: names }));
  }
  if (partitions.length === 0) return plan;
  return { ...plan, initialize: { stateEpoch: epoch, partitions } };
}

/** Whether a subscribed topic has a partition whose share state is initialized, but which no member is assigned. */
function hasUnassigned(
  { partitions, targets }: ShareGroup,
  names: ReadonlySet<string>,
  topics: TopicsImage,
): boolean {
  const assigned = new Map<Uuid, Set<number>>();
  for (const target of targets.values()) {
    for (const [topicId, indexes] of target) {
      const ofTopic = assigned.get(topicId) ?? new Set();
      assigned.set(topicId, ofTopic);
      for (const index of indexes) ofTopic.add(index);
    }
  }
  return [...partitions?.initialized ?? []].some(([topicId, initialized]) =>
    initialized.some((partition) => !assigned.get(topicId)?.has(partition)) &&
    names.has(topics.byId.get(topicId)?.name ?? "")
  );
}

/** Removes members. Their partitions are reassigned at the next heartbeat of a remaining member. */
export function removeShareMembers(
  shard: GroupShardState,
  group: ShareGroup,
  memberIds: readonly string[],
  onSettled: OnSettled,
): void {
  const { groupId } = group;
  const members = new Map(group.members);
  for (const memberId of memberIds) members.delete(memberId);
  const value = {
    epoch: group.epoch + 1,
    metadataHash: metadataHashOf(shard.topics!, group.subscribed.of(members)),
  };
  const nextEpoch = [{ type: "shareGroup", key: { groupId }, value } as const];
  shard.write(groupId, removalRecords(group, memberIds, { format: SHARE_RECORDS, nextEpoch }), onSettled);
}

/** Restarts a member's session timeout. If the member is no longer in the group, cancels the timeout instead. */
export function watchShareMember(shard: GroupShardState, group: ShareGroup, memberId: string): void {
  let session = group.sessions.get(memberId);
  if (!group.members.has(memberId)) {
    if (session !== undefined) shard.deadlines.disarm(session);
    return void group.sessions.delete(memberId);
  }
  session ??= new Deadline<GroupTimer>({ kind: "shareSession", group, memberId });
  group.sessions.set(memberId, session);
  shard.armIn(session, shard.config.share.sessionTimeoutMs(group.groupId));
}

export function onShareSessionDeadline(shard: GroupShardState, group: ShareGroup, memberId: string): void {
  // Sets the timer again, so that the removal is retried if the log append fails. A successful removal cancels the
  // timer.
  shard.armIn(group.sessions.get(memberId)!, RETRY_MS);
  if (shard.isWriting(group.groupId) || shard.topics === null) return;
  const timeoutMs = shard.config.share.sessionTimeoutMs(group.groupId);
  shard.activity.departures.set(group.members.get(memberId)!, sessionExpired(timeoutMs));
  removeShareMembers(shard, group, [memberId], () => {});
}
