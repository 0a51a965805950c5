/**
 * OffsetFetch (9): returns the committed offsets of groups.
 * - v7+: `requireStable` withholds the offsets of open transactions (KIP-447).
 * - v8+: a request can name several groups instead of one (KIP-709).
 * - v10: topics are identified by id.
 */

import type { OffsetFetchGroup, OffsetFetchGroupResult } from "../../coordinator/group/types.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { eachOnceInSteps } from "../../../common/core/collections/lists.ts";
import { mapInGroups, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  offsetFetch,
  type OffsetFetchRequest,
  type OffsetFetchResponse,
} from "../../../common/protocol/messages/09_offset_fetch.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

const FIRST_BATCHED_VERSION = 8;
const FIRST_TOPIC_ID_VERSION = 10;

const PERMISSIONS = { group: GroupPermission.DESCRIBE, topic: TopicPermission.DESCRIBE };

export const offsetFetchApi = brokerApi(offsetFetch, {
  refusal: ({ topics, groups }, error) => ({
    ...error,
    topics: (topics ?? []).map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        committedOffset: -1,
        metadata: "",
        ...error,
      })),
    })),
    groups: groups.map(({ groupId }) => ({ groupId, topics: [], ...error })),
  }),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context): Steps<OffsetFetchResponse> {
      const { apiVersion } = context;
      const { requireStable } = request;
      if (apiVersion < FIRST_BATCHED_VERSION) {
        const asked = { group: singleGroup(request), requireStable, context };
        const response = yield* waitFor(fetchGroup(broker, asked));
        const { errorCode = ErrorCode.NONE } = response;
        // Version 1 has error codes only for partitions.
        if (apiVersion < 2 && errorCode !== ErrorCode.NONE) {
          return { errorCode, topics: request.topics!.map((topic) => refuseNamed(topic, errorCode)) };
        }
        return {
          errorCode,
          topics: response.topics.map(({ name = "", partitions }) => ({ name, partitions })),
        };
      }
      const byTopicId = apiVersion >= FIRST_TOPIC_ID_VERSION;
      const fetchOne = (group: OffsetFetchGroup) => {
        const asked = { group, requireStable, context };
        return byTopicId ? fetchGroupById(broker, asked) : fetchGroup(broker, asked);
      };
      const distinct = yield* eachOnceInSteps(request.groups, JSON.stringify);
      return { groups: yield* mapInGroups(distinct, fetchOne) };
    },
});

function singleGroup({ groupId, topics }: OffsetFetchRequest): OffsetFetchGroup {
  return {
    groupId,
    memberId: null,
    memberEpoch: -1,
    topics: topics === null ? null : topics.map((topic) => ({ ...topic, topicId: ZERO_UUID })),
  };
}

/** A request for one group, and its sender. */
interface Asked {
  readonly group: OffsetFetchGroup;
  readonly requireStable: boolean;
  readonly context: RequestContext;
}

async function fetchGroup(
  broker: BrokerContext,
  { group, requireStable, context }: Asked,
): Promise<OffsetFetchGroupResult> {
  const { access } = broker;
  const refuse = (errorCode: number) => ({ groupId: group.groupId, topics: [], errorCode });
  if (!access.allows(context, PERMISSIONS.group, group.groupId)) {
    return refuse(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }
  const isAll = group.topics === null;
  // A request for all topics leaves out those that the client may not describe.
  const maySee = ({ name = "" }: { readonly name?: string | undefined }) =>
    isAll ? access.has(context, PERMISSIONS.topic, name) : access.allows(context, PERMISSIONS.topic, name);
  const hidden = new Set(group.topics?.filter((topic) => !maySee(topic)));
  const topics = group.topics?.filter((topic) => !hidden.has(topic)) ?? null;
  const asked = { type: "offsetFetch", group: { ...group, topics }, requireStable } as const;
  const response = await broker.groups.ask<OffsetFetchGroupResult>(group.groupId, asked, refuse);
  if (response.errorCode) return response;
  return {
    ...response,
    topics: [
      ...isAll ? response.topics.filter(maySee) : response.topics,
      ...Array.from(hidden, (topic) => refuseTopic(topic, ErrorCode.TOPIC_AUTHORIZATION_FAILED)),
    ],
  };
}

/**
 * Fetches a group's offsets for a request that identifies topics by id. The group coordinator uses names, so ids are
 * translated both ways. An unknown id gets UNKNOWN_TOPIC_ID.
 */
async function fetchGroupById(
  broker: BrokerContext,
  { group, requireStable, context }: Asked,
): Promise<OffsetFetchGroupResult> {
  const unknown: OffsetFetchGroupResult["topics"][number][] = [];
  const topics = group.topics?.flatMap((topic) => {
    const name = broker.metadata.topicById(topic.topicId)?.name;
    if (name !== undefined) return [{ ...topic, name }];
    unknown.push(refuseTopic(topic, ErrorCode.UNKNOWN_TOPIC_ID));
    return [];
  }) ?? null;
  const response = await fetchGroup(broker, { group: { ...group, topics }, requireStable, context });
  const named = response.topics.flatMap((topic) => {
    const topicId = broker.metadata.topic(topic.name ?? "")?.id;
    // Omits deleted topics, because this response version identifies topics by id and their ids are no longer known.
    return topicId === undefined ? [] : [{ ...topic, topicId }];
  });
  return { ...response, topics: response.errorCode ? [] : [...named, ...unknown] };
}

function refuseNamed(
  { name, partitionIndexes }: NonNullable<OffsetFetchRequest["topics"]>[number],
  errorCode: number,
) {
  const { partitions } = refuseTopic({ name, topicId: ZERO_UUID, partitionIndexes }, errorCode);
  return { name, partitions };
}

type RequestedTopic = NonNullable<OffsetFetchGroup["topics"]>[number];

function refuseTopic(
  { name, topicId, partitionIndexes }: RequestedTopic,
  errorCode: number,
): OffsetFetchGroupResult["topics"][number] {
  const partitions = partitionIndexes.map((partitionIndex) => ({
    partitionIndex,
    committedOffset: -1,
    metadata: "",
    errorCode,
  }));
  return { name, topicId, partitions };
}
