/**
 * ConsumerGroupHeartbeat (KIP-848). A member uses this request to join, to report its subscription and partitions, to
 * receive its assignment, and to leave. Each step reads the committed state and produces records. The response and the
 * group's next step wait until these records are committed.
 */

import type { PlainSteps } from "../../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { ConsumerGroupHeartbeatResponse } from "../../../../common/protocol/messages/68_consumer_group_heartbeat.ts";
import { appendErrorToResponse } from "../../append_error.ts";
import { subscriptionOf } from "../assigned/subscriptions.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { ConsumerHeartbeat } from "../types.ts";
import { AWAY_EPOCH, awayMember, type Owned, sameOwned, withHeartbeat } from "../assigned/member.ts";
import type { ConsumerMember } from "./consumer_group.ts";
import { admit, type Admitted, findLeaving } from "./membership.ts";
import { currentRecord } from "./records/records.ts";
import { isRefusal, type Refusal } from "../../refusal.ts";
import { keepAlive } from "../assigned/timers.ts";
import { removeMembers } from "./removal.ts";
import { planStep } from "./step.ts";
import { leftBy } from "../activity/departures.ts";

export function* stepConsumerHeartbeat(shard: GroupShardState, event: ConsumerHeartbeat): PlainSteps<void> {
  const { token, request } = event;
  const { topics } = shard;
  if (topics === null) return shard.reply(token, heartbeatError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS));
  if (request.memberEpoch < 0) return leave(shard, event);
  const admitted = admit(shard, request);
  if (isRefusal(admitted)) return shard.reply(token, refused(admitted));
  const updated = updatedFrom(admitted, event);
  const { topicPartitions: held } = request;
  const { records, member } = yield* planStep(shard, admitted, {
    updated,
    held,
    topics,
    matches: event.matches,
  });
  const { groupId } = request;
  const isFullRequest = request.rebalanceTimeoutMs !== -1 && request.topicPartitions !== null &&
    (request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null);
  const sendsAssignment = request.memberEpoch === 0 || isFullRequest ||
    !sameOwned(admitted.member.assigned, member.assigned);
  const response: ConsumerGroupHeartbeatResponse = {
    errorCode: ErrorCode.NONE,
    memberId: member.memberId,
    memberEpoch: member.epoch,
    heartbeatIntervalMs: shard.config.consumer.heartbeatIntervalMs(groupId),
    assignment: sendsAssignment ? { topicPartitions: namedPartitions(member.assigned) } : null,
  };
  const respond = () => {
    const group = shard.groupOf(groupId, "consumer")!;
    group.seenTopics = topics;
    for (const pattern of event.matches.keys()) {
      const matched = group.patterns.get(pattern);
      if (matched === undefined) continue;
      matched.timestampMs = shard.now.wallMs;
      matched.topicsVersion = event.topicsVersion;
    }
    keepAlive(shard, group, member);
    shard.reply(token, response);
  };
  if (records.length === 0) return respond();
  shard.write(groupId, records, (errorCode) => {
    if (errorCode === ErrorCode.NONE) respond();
    else shard.reply(token, heartbeatError(appendErrorToResponse(errorCode)));
  });
}

/** Builds a ConsumerGroupHeartbeat error response. */
export function heartbeatError(errorCode: number, errorMessage?: string): ConsumerGroupHeartbeatResponse {
  const nothing = { memberEpoch: 0, heartbeatIntervalMs: 0 };
  return errorMessage === undefined ? { errorCode, ...nothing } : { errorCode, errorMessage, ...nothing };
}

function refused({ errorCode, errorMessage }: Refusal): ConsumerGroupHeartbeatResponse {
  return heartbeatError(errorCode, errorMessage);
}

/** Returns the member updated from its heartbeat, or the same object if nothing has changed. */
function updatedFrom({ group, member }: Admitted, event: ConsumerHeartbeat): ConsumerMember {
  const { subscribedTopicNames: names, subscribedTopicRegex, serverAssignor } = event.request;
  return withHeartbeat(member, event, {
    topicNames: names === null ? member.topicNames : subscriptionOf(names, { group, member }),
    pattern: subscribedTopicRegex ?? member.pattern,
    assignor: serverAssignor ?? member.assignor,
  });
}

/** Removes the member. A static member that leaves temporarily (epoch -2) stays and keeps its partitions. */
function leave(shard: GroupShardState, event: ConsumerHeartbeat): void {
  const { token, request } = event;
  const { groupId, memberEpoch } = request;
  const found = findLeaving(shard, request);
  if (isRefusal(found)) return shard.reply(token, refused(found));
  const { group, member } = found;
  const left = { errorCode: ErrorCode.NONE, memberId: member.memberId, memberEpoch, heartbeatIntervalMs: 0 };
  const onSettled = shard.replyWhenSettled(token, left, heartbeatError);
  if (memberEpoch !== AWAY_EPOCH || request.instanceId === null) {
    shard.activity.departures.set(member, leftBy(member, event.context));
    return removeMembers(shard, group, [member.memberId], onSettled);
  }
  shard.write(groupId, [currentRecord(groupId, awayMember(member))], onSettled);
}

function namedPartitions(owned: Owned) {
  return Array.from(owned, ([topicId, partitions]) => ({
    topicId,
    partitions: [...partitions.keys()].sort((one, other) => one - other),
  }));
}
