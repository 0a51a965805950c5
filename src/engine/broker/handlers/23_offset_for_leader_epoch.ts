/**
 * OffsetForLeaderEpoch (23): the end offset of an epoch. Consumers and followers use it to detect divergence (KIP-101,
 * KIP-320).
 */

import { mapSteps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  offsetForLeaderEpoch,
  type OffsetForLeaderEpochRequest,
  type OffsetForLeaderEpochResponse,
} from "../../../common/protocol/messages/23_offset_for_leader_epoch.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

type Asked = OffsetForLeaderEpochRequest["topics"][number]["partitions"][number];
type PartitionResponse = OffsetForLeaderEpochResponse["topics"][number]["partitions"][number];

export const offsetForLeaderEpochApi = brokerApi(offsetForLeaderEpoch, {
  refusal: ({ topics }, error) => ({
    topics: topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition }) => ({ partition, ...error })),
    })),
  }),
  serve(broker) {
    const { access } = broker;
    return function* (request, context) {
      const topics: OffsetForLeaderEpochResponse["topics"][number][] = [];
      for (const { topic, partitions } of request.topics) {
        const maySee = access.has(context, ClusterPermission.CLUSTER_ACTION) ||
          access.allows(context, TopicPermission.DESCRIBE, topic);
        const responseFor = (asked: Asked) =>
          maySee
            ? handlePartition(broker, topic, asked)
            : refuse(asked, ErrorCode.TOPIC_AUTHORIZATION_FAILED);
        topics.push({ topic, partitions: yield* mapSteps(partitions, responseFor) });
        yield;
      }
      return { topics };
    };
  },
});

function handlePartition({ replicas }: BrokerContext, topic: string, asked: Asked): PartitionResponse {
  const partition = replicas.leaderOf(topic, asked.partition);
  if (typeof partition === "number") return refuse(asked, partition);
  const epochError = partition.checkLeaderEpoch(asked.currentLeaderEpoch);
  if (epochError !== ErrorCode.NONE) return refuse(asked, epochError);
  const { epoch, endOffset } = partition.endOfEpoch(asked.leaderEpoch);
  return { errorCode: ErrorCode.NONE, partition: asked.partition, leaderEpoch: epoch, endOffset };
}

function refuse({ partition }: Asked, errorCode: number): PartitionResponse {
  return { errorCode, partition, leaderEpoch: -1, endOffset: -1 };
}
