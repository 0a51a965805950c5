/**
 * RestoreOffsets (1044, Sluice's own): gives a group its offsets in a deleted topic back. Offsets count only while their
 * topic id exists, so an undelete sends this first, and no consumer ever finds the topic without them.
 */

import type { Uuid } from "../../../common/core/ids.ts";
import { lastUndeleteOf } from "../../../common/metadata/replication_marks.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { restoreOffsets } from "../../../common/protocol/own/deleted_topics.ts";
import { ClusterPermission, GroupPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { brokerApi } from "./declaration.ts";

export const restoreOffsetsApi = brokerApi(restoreOffsets, {
  isOwn: true,
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  audit: { resources: ({ groupId, topic }, response) => succeeded([response], () => `${groupId} ${topic}`) },
  serve: ({ access, groups, metadata }) => (request, context) => {
    const { groupId, topic, undeletedEpoch } = request;
    const topicId = request.topicId as Uuid;
    if (!access.allows(context, GroupPermission.READ, groupId)) {
      return { errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
    }
    // This broker has yet to learn of the deletion, and would then remove the offsets again.
    if (
      metadata.topicById(topicId) && lastUndeleteOf(metadata.image, topicId).leaderEpoch <= undeletedEpoch
    ) {
      return { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS };
    }
    if ((metadata.topic(topic)?.id ?? topicId) !== topicId) {
      return { errorCode: ErrorCode.TOPIC_ALREADY_EXISTS };
    }
    const asked = { type: "restoreOffsets", groupId, topic, topicId, offsets: request.offsets } as const;
    return groups.ask(groupId, asked, (errorCode) => ({ errorCode }));
  },
});
