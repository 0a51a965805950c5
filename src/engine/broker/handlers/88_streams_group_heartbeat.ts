/**
 * StreamsGroupHeartbeat (88): membership in a group whose Kafka Streams tasks the broker assigns (KIP-1071). The rules
 * are in coordinator/group/streams. This handler creates the missing internal topics, with the member's permissions.
 * v1: the status for missing client tags, and a recovery lag of 64 bits.
 */

import { streamsHeartbeatError } from "../../coordinator/group/streams/heartbeat.ts";
import { Status, topicsOf } from "../../coordinator/group/streams/topology.ts";
import type { StreamsHeartbeatResponse } from "../../coordinator/group/streams/types.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  streamsGroupHeartbeat,
  type StreamsGroupHeartbeatRequest,
} from "../../../common/protocol/messages/88_streams_group_heartbeat.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { groupRequestContext } from "../groups/member_request.ts";
import {
  createInternalTopics,
  heartbeatRefusal,
  servesStreams,
  topicsRefusal,
  withCreationFailures,
} from "../groups/streams_requests.ts";
import { brokerApi } from "./declaration.ts";

const PERMISSIONS = { group: GroupPermission.READ, topic: TopicPermission.DESCRIBE };

export const streamsGroupHeartbeatApi = brokerApi(streamsGroupHeartbeat, {
  permissions: PERMISSIONS,
  serve: (broker) => async (request, context) => {
    const refusal = refusalOf(broker, request, context);
    if (refusal !== null) return streamsHeartbeatError(refusal.errorCode, refusal.errorMessage);
    const { missingTopics = [], ...response } = await broker.groups.ask<StreamsHeartbeatResponse>(
      request.groupId,
      { type: "streamsHeartbeat", context: groupRequestContext(context), request },
      streamsHeartbeatError,
    );
    if (missingTopics.length === 0) return response;
    createInternalTopics(broker, missingTopics, context);
    const status = response.status!.map((one) =>
      one.statusCode === Status.MISSING_INTERNAL_TOPICS
        ? { ...one, statusDetail: withCreationFailures(one.statusDetail, missingTopics) }
        : one
    );
    return { ...response, status };
  },
});

function refusalOf(
  broker: BrokerContext,
  request: StreamsGroupHeartbeatRequest,
  context: RequestContext,
): { readonly errorCode: number; readonly errorMessage?: string } | null {
  const { access } = broker;
  if (!servesStreams(broker)) return { errorCode: ErrorCode.UNSUPPORTED_VERSION };
  if (!access.allows(context, PERMISSIONS.group, request.groupId)) {
    return { errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
  }
  if (request.topology !== null) {
    const refusal = topicsRefusal(request.topology);
    if (refusal !== null) return refusal;
    if (
      topicsOf(request.topology.subtopologies).some((name) =>
        !access.allows(context, PERMISSIONS.topic, name)
      )
    ) {
      return { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
    }
  }
  return heartbeatRefusal(request);
}
