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
import { succeededOffsets } from "../../server/access/audit_log.ts";
import { eachPartition } from "../../server/refusals.ts";
import { groupRequestContext } from "../groups/member_request.ts";
import { COMMIT_PERMISSIONS, merge, refuseTopic, splitTopics } from "../groups/requested_topics.ts";
import { brokerApi } from "./declaration.ts";

type RequestedTopic = OffsetCommitRequest["topics"][number];

const FIRST_TOPIC_ID_VERSION = 10;

export const offsetCommitApi = brokerApi(offsetCommit, {
  refusal: ({ topics }, error) => ({ topics: eachPartition(topics, error) }),
  audit: {
    // A commit from outside the group resets its offsets.
    isChange: ({ memberId }) => !memberId,
    isRoutineOfBrokers: true,
    resources: ({ groupId }, { topics }, before) => succeededOffsets(groupId, topics, before),
  },
  permissions: COMMIT_PERMISSIONS,
  serve: (broker) => (request, context) => {
    const refuseAll = (topics: readonly RequestedTopic[], errorCode: number) =>
      topics.map((topic) => refuseTopic(topic, errorCode));
    if (!broker.access.allows(context, COMMIT_PERMISSIONS.group, request.groupId)) {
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
    const response = broker.groups.ask<OffsetCommitResponse>(
      request.groupId,
      asked,
      (errorCode) => ({ topics: refuseAll(known, errorCode) }),
    );
    if (refused.length === 0) return response;
    return Promise.resolve(response).then(({ topics }) => ({ topics: merge(topics, refused) }));
  },
});
