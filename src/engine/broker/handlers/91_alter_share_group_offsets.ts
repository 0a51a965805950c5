/**
 * AlterShareGroupOffsets (91): sets the start offsets of a share group and resets its delivery counts in those
 * partitions (KIP-932). The group must have no members. A missing group is created. `topic undelete` also sets the
 * state of the records from the start offset on.
 */

import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { alterShareGroupOffsets } from "../../../common/protocol/messages/91_alter_share_group_offsets.ts";
import type { ShareProgress } from "../../../common/protocol/records/deleted_topic.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeededOffsets } from "../../server/access/audit_log.ts";
import { NO_ERROR } from "../shares/led_share.ts";
import { partitionKey } from "../shares/sessions.ts";
import {
  checkOffsetsChange,
  failure,
  SHARE_PERMISSIONS,
  topicToChange,
  UNKNOWN_PARTITION,
} from "../shares/share_requests.ts";
import { brokerApi } from "./declaration.ts";

export const alterShareGroupOffsetsApi = brokerApi(alterShareGroupOffsets, {
  audit: {
    isRoutineOfBrokers: true,
    resources: ({ groupId }, { responses }, before) => succeededOffsets(groupId, responses, before),
  },
  permissions: SHARE_PERMISSIONS,
  serve: (broker) => async ({ groupId, topics }, context) => {
    const refusal = checkOffsetsChange(broker, { groupId, permission: SHARE_PERMISSIONS.group }, context);
    if (refusal !== null) return { ...refusal, responses: [] };
    const hasProgress = topics.some(({ partitions }) => partitions.some(({ progress }) => progress !== null));
    if (hasProgress && !broker.access.allows(context, ClusterPermission.ALTER)) {
      return { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, responses: [] };
    }
    const checked = topics.map(({ topicName, partitions }) => {
      const topic = topicToChange(broker, topicName, context);
      const topicId = "id" in topic ? topic.id : ZERO_UUID;
      const errorOf = (partition: number, startOffset: number) => {
        if (!("id" in topic)) return topic;
        if (broker.plugins.originOf(context.clientId, topicName) === "former importer") {
          return failure(ErrorCode.POLICY_VIOLATION, "the topic is no longer imported");
        }
        if (topic.partitions[partition] === undefined) return UNKNOWN_PARTITION;
        return startOffset < -1
          ? failure(ErrorCode.INVALID_REQUEST, `invalid start offset ${startOffset}`)
          : NO_ERROR;
      };
      // A state that is initialized with a start offset would claim the current leader epoch for all later records.
      const startOf = (partition: number, startOffset: number, progress: ShareProgress | null) => {
        const leaderEpoch = "id" in topic ? topic.partitions[partition]?.leaderEpoch : undefined;
        return progress === null || leaderEpoch === undefined || startOffset < 0
          ? { startOffset }
          : { startOffset: -1, restored: { ...progress, startOffset, leaderEpoch } };
      };
      const places = partitions.map(({ partitionIndex: partition, startOffset, progress }) => ({
        topicId,
        partition,
        ...startOf(partition, startOffset, progress),
        key: partitionKey(topicId, partition),
        error: errorOf(partition, startOffset),
      }));
      return { topicName, topicId, places };
    });
    const valid = checked.flatMap(({ places }) => places.filter(({ error }) => error === NO_ERROR));
    const partitions = [...new Map(valid.map((one) => [one.key, one])).values()];
    const { errorCode, errorMessage, ...work } = await broker.shares.askGroup(groupId, {
      type: "alter",
      partitions,
    });
    if (errorCode !== ErrorCode.NONE) return { errorCode, errorMessage, responses: [] };
    const results = await broker.shares.changeStates(groupId, "initialize", work);
    const resultOf = new Map(partitions.map(({ key }, index) => [key, results[index]!]));
    const responses = checked.map(({ topicName, topicId, places }) => ({
      topicName,
      topicId,
      partitions: places.map(({ partition, key, error }) => ({
        partitionIndex: partition,
        ...error === NO_ERROR ? resultOf.get(key)! : error,
      })),
    }));
    return { errorCode, responses };
  },
});
