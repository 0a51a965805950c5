/**
 * DescribeProducers (61): returns the state that a partition keeps for its idempotent and transactional producers
 * (KIP-664).
 */

import { eachOnce, eachOnceInSteps } from "../../../common/core/collections/lists.ts";
import { isValidTopicName } from "../../../common/core/topic_names.ts";
import { mapSteps } from "../../../common/core/work/steps.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import {
  describeProducers,
  type DescribeProducersResponse,
} from "../../../common/protocol/messages/61_describe_producers.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import { brokerApi } from "./declaration.ts";

type PartitionResponse = DescribeProducersResponse["topics"][number]["partitions"][number];

const PERMISSIONS = { topic: TopicPermission.READ };

export const describeProducersApi = brokerApi(describeProducers, {
  refusal: ({ topics }, error) => ({
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, ...error })),
    })),
  }),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context) {
      const distinct = yield* eachOnceInSteps(request.topics, JSON.stringify);
      const topics = yield* mapSteps(distinct, ({ name, partitionIndexes }) => ({
        name,
        partitions: eachOnce(partitionIndexes).map((partitionIndex): PartitionResponse => {
          const partition = !isValidTopicName(name)
            ? ErrorCode.INVALID_TOPIC_EXCEPTION
            : broker.access.allows(context, PERMISSIONS.topic, name)
            // Followers respond too, because tools that look for hanging transactions may request a specific replica.
            ? broker.replicas.find(name, partitionIndex) ?? broker.replicas.leaderOf(name, partitionIndex)
            : ErrorCode.TOPIC_AUTHORIZATION_FAILED;
          if (typeof partition === "number") {
            const errorMessage = `describe producers of ${name}-${partitionIndex}: ${
              errorInfo(partition).name
            }`;
            return { partitionIndex, errorCode: partition, errorMessage, activeProducers: [] };
          }
          const activeProducers = [...partition.log.producers.entries()].map((entry) => ({
            producerId: entry.producerId,
            producerEpoch: entry.producerEpoch,
            lastSequence: entry.lastSequence,
            lastTimestamp: entry.lastTimestampMs,
            coordinatorEpoch: entry.coordinatorEpoch,
            currentTxnStartOffset: entry.currentTxnFirstOffset,
          }));
          return { partitionIndex, errorCode: ErrorCode.NONE, activeProducers };
        }),
      }));
      return { topics };
    },
});
