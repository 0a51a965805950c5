/** OffsetDelete (47): deletes a group's committed offsets for topics that the group does not subscribe to (KIP-496). */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  offsetDelete,
  type OffsetDeleteRequest,
  type OffsetDeleteResponse,
} from "../../../common/protocol/messages/47_offset_delete.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { succeededOffsets } from "../../server/access/audit_log.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

const PERMISSIONS = { group: GroupPermission.DELETE, topic: TopicPermission.READ };

export const offsetDeleteApi = brokerApi(offsetDelete, {
  audit: {
    deletesData: true,
    resources: ({ groupId }, { topics }, before) => succeededOffsets(groupId, topics, before),
  },
  permissions: PERMISSIONS,
  serve: (broker) => async (request, context) => {
    const { access } = broker;
    const refuse = (errorCode: number): OffsetDeleteResponse => ({ errorCode, topics: [] });
    if (!access.allows(context, PERMISSIONS.group, request.groupId)) {
      return refuse(ErrorCode.GROUP_AUTHORIZATION_FAILED);
    }
    if (request.groupId === "") return refuse(ErrorCode.INVALID_GROUP_ID);
    const protectedTopic = broker.plugins.protectedTopicOf(request.groupId);
    if (request.topics.some(({ name }) => name === protectedTopic)) return refuse(ErrorCode.POLICY_VIOLATION);
    const { known, refused } = splitTopics(broker, request, context);
    const asked = { type: "offsetDelete", request: { ...request, topics: known } } as const;
    const response = await broker.groups.ask<OffsetDeleteResponse>(request.groupId, asked, refuse);
    return response.errorCode === ErrorCode.NONE
      ? { ...response, topics: [...response.topics, ...refused] }
      : response;
  },
});

/**
 * Splits the requested partitions into `known` (they exist and the client may read them) and `refused` (error results
 * for the rest).
 */
function splitTopics(broker: BrokerContext, { topics }: OffsetDeleteRequest, context: RequestContext) {
  const known: OffsetDeleteRequest["topics"][number][] = [];
  const refused: OffsetDeleteResponse["topics"][number][] = [];
  for (const { name, partitions } of topics) {
    const mayRead = broker.access.allows(context, PERMISSIONS.topic, name);
    const count = mayRead ? broker.metadata.topic(name)?.partitions.length ?? 0 : 0;
    const exists = ({ partitionIndex }: { readonly partitionIndex: number }) =>
      partitionIndex >= 0 && partitionIndex < count;
    const errorCode = mayRead ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    const missing = partitions.filter((one) => !exists(one));
    if (missing.length > 0) {
      refused.push({
        name,
        partitions: missing.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
      });
    }
    if (missing.length < partitions.length) known.push({ name, partitions: partitions.filter(exists) });
  }
  return { known, refused };
}
