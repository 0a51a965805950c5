/**
 * OffsetCommit (8): stores the committed offsets of a group. v10: topics by id (KIP-848). This handler rejects each
 * unknown topic or partition, and passes the other offsets to the group coordinator.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  offsetCommit,
  type OffsetCommitRequest,
  type OffsetCommitResponse,
} from "../../../common/protocol/messages/08_offset_commit.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { groupRequestContext } from "../groups/request_context.ts";
import { merge, refuseTopic, splitTopics } from "../groups/requested_topics.ts";

type RequestedTopic = OffsetCommitRequest["topics"][number];

const FIRST_TOPIC_ID_VERSION = 10;

export function offsetCommitHandler(broker: BrokerContext): Handler {
  return handler(offsetCommit, async (request, context) => {
    const refuseAll = (topics: readonly RequestedTopic[], errorCode: number) =>
      topics.map((topic) => refuseTopic(topic, errorCode));
    if (!broker.access.allows(context, GroupPermission.READ, request.groupId)) {
      return { topics: refuseAll(request.topics, ErrorCode.GROUP_AUTHORIZATION_FAILED) };
    }
    const { known, refused } = splitTopics(broker, request, {
      context,
      byTopicId: context.apiVersion >= FIRST_TOPIC_ID_VERSION,
    });
    if (known.length === 0) return { topics: refused };
    const asked = {
      type: "offsetCommit",
      context: groupRequestContext(context),
      request: { ...request, topics: known },
    } as const;
    const response = await broker.groups.ask<OffsetCommitResponse>(
      request.groupId,
      asked,
      (errorCode) => ({ topics: refuseAll(known, errorCode) }),
    );
    return refused.length === 0 ? response : { topics: merge(response.topics, refused) };
  });
}
