/** DescribeTopicPartitions (75): partitions of topics with their eligible leaders, page by page (KIP-966). */

import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { isInternalTopic, isValidTopicName } from "../../../common/core/topic_names.ts";
import type { TopicImage } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  describeTopicPartitions,
  type DescribeTopicPartitionsRequest,
  type DescribeTopicPartitionsResponse,
} from "../../../common/protocol/messages/75_describe_topic_partitions.ts";
import { ResourceType } from "../../../common/security/acl/names.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import { eachTopic } from "../../server/refusals.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

type Cursor = NonNullable<DescribeTopicPartitionsResponse["nextCursor"]>;
type Topic = DescribeTopicPartitionsResponse["topics"][number];

export const describeTopicPartitionsApi = brokerApi(describeTopicPartitions, {
  refusal: ({ topics }, error) => ({ topics: eachTopic(topics, error) }),
  serve: (broker) => (request, context) => {
    const { access } = broker;
    const { image } = broker.metadata;
    if (!isCursorValid(request)) return refuseAll(request);
    const names = request.topics.length > 0
      ? [...new Set(request.topics.map((topic) => topic.name))]
      : [...image.topics.byName.keys()];
    const { cursor } = request;
    const [wanted, hidden] = partition(
      names.sort().filter((name) => cursor === null || name >= cursor.topicName),
      (name) => access.has(context, TopicPermission.DESCRIBE, name),
    );
    // A request for all topics leaves out those that the client may not describe.
    const refused = request.topics.length > 0 ? hidden.map(unauthorizedTopic) : [];
    const respond = (nextCursor: Cursor | null) => ({
      topics: [
        ...topics.map((topic) => ({
          ...topic,
          topicAuthorizedOperations: access.operations(context, ResourceType.TOPIC, topic.name!),
        })),
        ...refused,
      ],
      nextCursor,
    });
    const most = broker.config.get("max.request.partition.size.limit");
    let left = Math.max(Math.min(request.responsePartitionLimit, most), 1);
    const topics: Topic[] = [];
    for (const name of wanted) {
      const topic = image.topics.byName.get(name);
      if (topic === undefined) {
        topics.push(unknownTopic(name));
        continue;
      }
      const first = cursor?.topicName === name ? Math.max(cursor.partitionIndex, 0) : 0;
      if (left === 0) return respond({ topicName: name, partitionIndex: first });
      const described = describeTopic(broker, topic, first, left);
      topics.push(described);
      left -= described.partitions.length;
      const next = first + described.partitions.length;
      if (next < topic.partitions.length) {
        return respond({ topicName: name, partitionIndex: next });
      }
    }
    return respond(null);
  },
});

/** A request with a cursor must list the cursor's topic, unless it requests all topics. */
function isCursorValid({ cursor, topics }: DescribeTopicPartitionsRequest): boolean {
  if (cursor === null) return true;
  const isAsked = topics.length === 0 || topics.some(({ name }) => name === cursor.topicName);
  return isAsked && cursor.partitionIndex >= 0;
}

function refuseAll({ topics }: DescribeTopicPartitionsRequest): DescribeTopicPartitionsResponse {
  const refuse = ({ name }: { readonly name: string }): Topic => ({
    ...unknownTopic(name),
    errorCode: ErrorCode.INVALID_REQUEST,
  });
  return { topics: topics.map(refuse), nextCursor: null };
}

/** Splits `items` into two lists: those that pass `test`, and those that fail it. */
function partition<T>(items: readonly T[], test: (item: T) => boolean): readonly [T[], T[]] {
  const yes: T[] = [];
  const no: T[] = [];
  for (const item of items) (test(item) ? yes : no).push(item);
  return [yes, no];
}

function unauthorizedTopic(name: string): Topic {
  const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  return { errorCode, name, topicId: ZERO_UUID, isInternal: false, partitions: [] };
}

function unknownTopic(name: string): Topic {
  const errorCode = isValidTopicName(name)
    ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    : ErrorCode.INVALID_TOPIC_EXCEPTION;
  return { errorCode, name, topicId: ZERO_UUID, isInternal: isInternalTopic(name), partitions: [] };
}

function describeTopic(broker: BrokerContext, topic: TopicImage, first: number, count: number): Topic {
  return {
    errorCode: ErrorCode.NONE,
    name: topic.name,
    topicId: topic.id,
    isInternal: isInternalTopic(topic.name),
    partitions: topic.partitions.slice(first, first + count).map((partition, index) => ({
      errorCode: partition.leader < 0 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE,
      partitionIndex: first + index,
      leaderId: partition.leader,
      leaderEpoch: partition.leaderEpoch,
      replicaNodes: partition.replicas,
      isrNodes: partition.isr,
      eligibleLeaderReplicas: partition.elr,
      lastKnownElr: partition.lastKnownElr,
      offlineReplicas: broker.metadata.offlineReplicas(partition),
    })),
  };
}
