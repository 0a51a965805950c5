/**
 * DescribeShareGroupOffsets (90): returns the start offsets of share groups (KIP-932). v1 adds the lag, which is the
 * number of unfinished offsets (KIP-1226). The start offset and the lag are -1 until a member has fetched from the
 * partition.
 */

import { hasKnownProgress, shareLag } from "../../coordinator/share/lag.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { eachOnce } from "../../../common/core/collections/lists.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { mapInGroups, type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  describeShareGroupOffsets,
  type DescribeShareGroupOffsetsRequest,
  type DescribeShareGroupOffsetsResponse,
} from "../../../common/protocol/messages/90_describe_share_group_offsets.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { eachGroup } from "../../server/refusals.ts";
import type { BrokerContext } from "../context.ts";
import { LATEST } from "../shares/leader_calls.ts";
import { brokerApi } from "./declaration.ts";

type AskedGroup = DescribeShareGroupOffsetsRequest["groups"][number];
type Group = DescribeShareGroupOffsetsResponse["groups"][number];
type Offsets = Group["topics"][number]["partitions"][number];

const PERMISSIONS = { group: GroupPermission.DESCRIBE, topic: TopicPermission.DESCRIBE };

export const describeShareGroupOffsetsApi = brokerApi(describeShareGroupOffsets, {
  refusal: ({ groups }, error) => ({ groups: eachGroup(groups.map(({ groupId }) => groupId), error) }),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context) {
      const groups: Group[] = [];
      for (const group of eachOnce(request.groups, JSON.stringify)) {
        groups.push(yield* describe(broker, group, context));
      }
      return { groups };
    },
});

function* describe(
  broker: BrokerContext,
  { groupId, topics: asked }: AskedGroup,
  context: RequestContext,
): Steps<Group> {
  const { shares, access, metadata } = broker;
  const refuse = (errorCode: number) => ({ groupId, topics: [], errorCode });
  if (!shares.isEnabled) return refuse(ErrorCode.UNSUPPORTED_VERSION);
  if (!access.allows(context, PERMISSIONS.group, groupId)) {
    return refuse(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }
  const named = asked ?? (yield* waitFor(topicsOf(broker, groupId, context)));
  if (typeof named === "number") return refuse(named);
  const topics: Group["topics"][number][] = [];
  for (const { topicName, partitions: indexes } of eachOnce(named, JSON.stringify)) {
    const isAllowed = access.allows(context, PERMISSIONS.topic, topicName);
    const topicId = (isAllowed ? metadata.topic(topicName)?.id : undefined) ?? ZERO_UUID;
    const partitions = yield* mapInGroups(eachOnce(indexes), (index) => {
      if (topicId !== ZERO_UUID) return offsetsOf(broker, { groupId, topicId, partition: index });
      return isAllowed ? unknown(index) : {
        ...unknown(index),
        errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED,
        errorMessage: "Topic authorization failed.",
      };
    });
    topics.push({ topicName, topicId, partitions });
  }
  return { groupId, topics, errorCode: ErrorCode.NONE };
}

/**
 * Returns the share group's partitions by topic, or an error code. Topics that the client may not describe are left
 * out.
 */
async function topicsOf(
  { shares, access, metadata }: BrokerContext,
  groupId: string,
  context: RequestContext,
) {
  const { errorCode, partitions } = await shares.askGroup(groupId, { type: "list" });
  if (errorCode !== ErrorCode.NONE) return errorCode;
  return [...Map.groupBy(partitions, ({ topicId }) => metadata.topicById(topicId)?.name)].flatMap((
    [topicName, own],
  ) =>
    topicName !== undefined && access.has(context, PERMISSIONS.topic, topicName)
      ? [{ topicName, partitions: own.map(({ partition }) => partition) }]
      : []
  );
}

function unknown(partitionIndex: number): Offsets {
  return { partitionIndex, startOffset: -1, leaderEpoch: 0, lag: -1, errorCode: ErrorCode.NONE };
}

async function offsetsOf(
  { shares, metadata }: BrokerContext,
  key: { readonly groupId: string; readonly topicId: Uuid; readonly partition: number },
): Promise<Offsets> {
  const topic = metadata.topicById(key.topicId);
  const offsets = unknown(key.partition);
  if (topic?.partitions[key.partition] === undefined || key.groupId === "") return offsets;
  const { errorCode, errorMessage, startOffset, leaderEpoch, deliveryCompleteCount } = await shares.states
    .ask(key, { type: "summary" });
  // Reports the share coordinator's error to the client. Kafka hides this error, so in Kafka an unreachable coordinator
  // looks like a group without offsets.
  if (errorCode !== ErrorCode.NONE) return { ...offsets, errorCode, errorMessage };
  const progress = { startOffset, deliveryCompleteCount };
  if (!hasKnownProgress(progress)) return { ...offsets, startOffset, leaderEpoch };
  const end = await shares.leaders.offsetAt(topic, key.partition, LATEST);
  if (typeof end !== "number") return { ...offsets, startOffset, leaderEpoch, ...end };
  return {
    ...offsets,
    startOffset,
    leaderEpoch,
    lag: shareLag(progress, end) ?? -1,
  };
}
