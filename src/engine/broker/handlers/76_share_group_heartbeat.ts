/** ShareGroupHeartbeat (76): membership in a share group (KIP-932). The rules are in coordinator/group/share. */

import { heartbeatError } from "../../coordinator/group/consumer/heartbeat.ts";
import type { ShareHeartbeatResponse } from "../../coordinator/group/share/types.ts";
import { ErrorCode, type RequestError } from "../../../common/protocol/error_codes.ts";
import {
  shareGroupHeartbeat,
  type ShareGroupHeartbeatRequest,
} from "../../../common/protocol/messages/76_share_group_heartbeat.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { groupRequestContext } from "../groups/member_request.ts";
import { checkMember, failure, SHARE_PERMISSIONS } from "../shares/share_requests.ts";
import { brokerApi } from "./declaration.ts";

const PERMISSIONS = { ...SHARE_PERMISSIONS, topic: TopicPermission.DESCRIBE };

export const shareGroupHeartbeatApi = brokerApi(shareGroupHeartbeat, {
  permissions: PERMISSIONS,
  serve: (broker) => async (request, context) => {
    const refusal = checkMember(broker, request, context) ?? checkHeartbeat(broker, request, context);
    if (refusal !== null) return { ...heartbeatError(refusal.errorCode), ...refusal };
    const { groupId } = request;
    const asked = {
      type: "shareHeartbeat",
      groupId,
      context: groupRequestContext(context),
      request,
    } as const;
    const response = await broker.groups.ask<ShareHeartbeatResponse>(groupId, asked, heartbeatError);
    // Initializes the share state of new partitions in the background. The response does not wait; a later heartbeat
    // assigns these partitions.
    if (response.initialize !== undefined) {
      void broker.shares.changeStates(groupId, "initialize", { ...response.initialize, takesOver: true });
    }
    return response;
  },
});

/**
 * Validates the topic permissions and the fields of a share group heartbeat. The error messages are the same as
 * Kafka's.
 */
function checkHeartbeat(
  { access }: BrokerContext,
  { groupId, memberId, rackId, memberEpoch, subscribedTopicNames: names }: ShareGroupHeartbeatRequest,
  context: RequestContext,
): RequestError | null {
  if (names?.some((name) => !access.allows(context, PERMISSIONS.topic, name))) {
    return failure(ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  }
  const invalid = (message: string) => failure(ErrorCode.INVALID_REQUEST, message);
  for (const [name, text] of Object.entries({ MemberId: memberId, GroupId: groupId, RackId: rackId })) {
    if (text?.trim() === "") return invalid(`${name} can't be empty.`);
  }
  if (memberEpoch === 0 && !names?.length) {
    return invalid("SubscribedTopicNames must be set in first request.");
  }
  return memberEpoch < -1 ? invalid("MemberEpoch is invalid.") : null;
}
