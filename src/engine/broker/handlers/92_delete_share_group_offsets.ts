/**
 * DeleteShareGroupOffsets (92): deletes a share group's state for some topics (KIP-932). The group must have no
 * members.
 */

import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { eachOnce } from "../../../common/core/collections/lists.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { deleteShareGroupOffsets } from "../../../common/protocol/messages/92_delete_share_group_offsets.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { NO_ERROR } from "../shares/led_share.ts";
import { checkOffsetsChange, failure, SHARE_PERMISSIONS, topicToChange } from "../shares/share_requests.ts";
import { brokerApi } from "./declaration.ts";

/** The error that is returned if the group has no offsets for a topic. The message is the same as Kafka's. */
const NO_STATE = failure(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, "There is no offset information to delete.");

const PERMISSIONS = { ...SHARE_PERMISSIONS, group: GroupPermission.DELETE };

export const deleteShareGroupOffsetsApi = brokerApi(deleteShareGroupOffsets, {
  audit: {
    deletesData: true,
    resources: ({ groupId }, { responses }) =>
      succeeded(responses ?? [], ({ topicName }) => `${topicName} of ${groupId}`),
  },
  permissions: PERMISSIONS,
  serve: (broker) => async ({ groupId, topics }, context) => {
    const refusal = checkOffsetsChange(broker, { groupId, permission: PERMISSIONS.group }, context);
    if (refusal !== null) return { ...refusal, responses: [] };
    const checked = eachOnce(topics.map(({ topicName }) => topicName))
      .map((topicName) => ({ topicName, topic: topicToChange(broker, topicName, context) }));
    const topicIds = checked.flatMap(({ topic }) => "id" in topic ? [topic.id] : []);
    const { errorCode, errorMessage, droppedNames, ...work } = await broker.shares.askGroup(groupId, {
      type: "delete",
      topicIds,
    });
    if (errorCode !== ErrorCode.NONE) return { errorCode, errorMessage, responses: [] };
    const results = await broker.shares.changeStates(groupId, "delete", work);
    const resultsOf = Map.groupBy(results, (_, index) => work.partitions[index]!.topicId);
    const responses = checked.map(({ topicName, topic }) => {
      if (!("id" in topic)) return { topicName, topicId: ZERO_UUID, ...topic };
      const own = resultsOf.get(topic.id) ?? (droppedNames?.has(topicName) ? [] : undefined);
      if (own === undefined) return { topicName, topicId: ZERO_UUID, ...NO_STATE };
      return {
        topicName,
        topicId: topic.id,
        ...own.find((one) => one.errorCode !== ErrorCode.NONE) ?? NO_ERROR,
      };
    });
    return { errorCode, responses };
  },
});
