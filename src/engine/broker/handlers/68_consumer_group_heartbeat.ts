/**
 * ConsumerGroupHeartbeat (68): membership in a group whose partitions the broker assigns (KIP-848). The rules are in
 * coordinator/group/consumer.
 */

import { type Matcher, matcherOf } from "../../../common/core/text/patterns.ts";
import { AWAY_EPOCH } from "../../coordinator/group/assigned/member.ts";
import { heartbeatError } from "../../coordinator/group/consumer/heartbeat.ts";
import type { Later } from "../../../common/core/work/later.ts";
import { mapSteps, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  consumerGroupHeartbeat,
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
} from "../../../common/protocol/messages/68_consumer_group_heartbeat.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { groupRequestContext, isBlank } from "../groups/member_request.ts";
import { brokerApi } from "./declaration.ts";

const LEAVING_EPOCH = -1;
/** From this version on, members generate their own ids (KIP-1082). */
const OWN_ID_FROM = 1;

const PERMISSIONS = { group: GroupPermission.READ, topic: TopicPermission.DESCRIBE };

export const consumerGroupHeartbeatApi = brokerApi(consumerGroupHeartbeat, {
  permissions: PERMISSIONS,
  serve: (broker) => (request, context) => {
    const refusal = heartbeatRefusal(broker, request, context);
    return refusal ?? heartbeat(broker, request, context);
  },
});

function* heartbeat(
  broker: BrokerContext,
  request: ConsumerGroupHeartbeatRequest,
  context: RequestContext,
): Steps<ConsumerGroupHeartbeatResponse | Later<ConsumerGroupHeartbeatResponse>> {
  const { groupId } = request;
  const { topicsVersion } = broker.groups;
  const runner = request.memberEpoch < 0 ? undefined : broker.groups.shards.shardOf(groupId);
  const patterns = runner?.shard.patternsToMatch(request, topicsVersion, broker.platform.clock.wallMs()) ??
    [];
  const matches = yield* matchTopics(broker, patterns, context);
  if ("problem" in matches) {
    return heartbeatError(
      ErrorCode.INVALID_REGULAR_EXPRESSION,
      `SubscribedTopicRegex \`${matches.pattern}\` is not a valid regular expression: ${matches.problem}.`,
    );
  }
  const asked = {
    type: "consumerHeartbeat",
    context: groupRequestContext(context),
    request,
    matches,
    topicsVersion,
  } as const;
  return broker.groups.ask<ConsumerGroupHeartbeatResponse>(
    groupId,
    asked,
    (errorCode) => heartbeatError(errorCode),
  );
}

/**
 * Validates the parts of a heartbeat that do not depend on the group's state. Returns an error response with Kafka's
 * message, or null if the heartbeat is valid.
 */
function heartbeatRefusal(
  { access, config }: BrokerContext,
  request: ConsumerGroupHeartbeatRequest,
  context: RequestContext,
): ConsumerGroupHeartbeatResponse | null {
  if (!config.get("group.coordinator.rebalance.protocols").includes("consumer")) {
    return heartbeatError(ErrorCode.UNSUPPORTED_VERSION);
  }
  if (!access.allows(context, PERMISSIONS.group, request.groupId)) {
    return heartbeatError(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }
  if (request.subscribedTopicNames?.some((name) => !access.allows(context, PERMISSIONS.topic, name))) {
    return heartbeatError(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }
  const problem = problemOf(request, context.apiVersion);
  if (problem !== null) return heartbeatError(ErrorCode.INVALID_REQUEST, problem);
  const assignors = config.get("group.consumer.assignors");
  const { serverAssignor } = request;
  if (serverAssignor === null || assignors.includes(serverAssignor)) return null;
  return heartbeatError(
    ErrorCode.UNSUPPORTED_ASSIGNOR,
    `ServerAssignor ${serverAssignor} is not supported. Supported assignors: ${assignors.join(", ")}.`,
  );
}

function problemOf(request: ConsumerGroupHeartbeatRequest, apiVersion: number): string | null {
  const { memberEpoch, topicPartitions } = request;
  const isIdNeeded = apiVersion >= OWN_ID_FROM || memberEpoch > 0 || memberEpoch === LEAVING_EPOCH;
  if (isIdNeeded && isBlank(request.memberId)) return "MemberId can't be empty.";
  if (isBlank(request.groupId)) return "GroupId can't be empty.";
  if (isBlank(request.instanceId)) return "InstanceId can't be empty.";
  if (isBlank(request.rackId)) return "RackId can't be empty.";
  if (memberEpoch === AWAY_EPOCH && request.instanceId === null) return "InstanceId can't be null.";
  if (memberEpoch < AWAY_EPOCH) return "MemberEpoch is invalid.";
  if (memberEpoch !== 0) return null;
  if (request.rebalanceTimeoutMs === -1) return "RebalanceTimeoutMs must be provided in first request.";
  if (topicPartitions === null || topicPartitions.length > 0) {
    return "TopicPartitions must be empty when (re-)joining.";
  }
  return request.subscribedTopicNames === null && request.subscribedTopicRegex === null
    ? "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining."
    : null;
}

// Finds the topics that match a consumer group member's subscription pattern (KIP-848). Only topics that the member may
// describe are considered.

interface InvalidPattern {
  readonly pattern: string;
  readonly problem: string;
}

/**
 * Returns, for each pattern, the sorted names of the matching topics. If any pattern is invalid, returns the first
 * invalid pattern instead.
 */
function* matchTopics(
  broker: BrokerContext,
  patterns: readonly string[],
  context: RequestContext,
): Steps<ReadonlyMap<string, readonly string[]> | InvalidPattern> {
  if (patterns.length === 0) return new Map();
  const matchers: (readonly [string, Matcher])[] = [];
  for (const pattern of patterns) {
    const matcher = yield* waitFor(matcherOf(pattern));
    if (typeof matcher !== "function") return { pattern, ...matcher };
    matchers.push([pattern, matcher]);
  }
  const names = [...broker.metadata.image.topics.byName.keys()].sort();
  const matching = yield* mapSteps(names, (name) => {
    const found = matchers.filter(([, matches]) => matches(name)).map(([pattern]) => pattern);
    return found.length > 0 && broker.access.has(context, PERMISSIONS.topic, name) ? found : [];
  });
  return new Map(patterns.map((pattern) => [
    pattern,
    names.filter((_, index) => matching[index]!.includes(pattern)),
  ]));
}
