/**
 * DeleteRecords (21): raises the log start offset of partitions, so that earlier records are no longer read and their
 * segments can be deleted (KIP-107). -1 means the high watermark. The response is sent when all live replicas have
 * raised their log start offset and the controller has recorded it, or on timeout. If every replica, live or not, has
 * raised it, the controller is awaited only briefly.
 */

import { isInternalTopic } from "../../../common/core/topic_names.ts";
import { begin, waitFor } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  deleteRecords,
  type DeleteRecordsResponse,
} from "../../../common/protocol/messages/21_delete_records.ts";
import { TopicPermission } from "../../../common/security/acl/permissions.ts";
import { succeededPartitions } from "../../server/access/audit_log.ts";
import { eachPartition } from "../../server/refusals.ts";
import type { BrokerContext } from "../context.ts";
import { trimPartition } from "../replica/trim.ts";
import { brokerApi } from "./declaration.ts";

type PartitionResponse = DeleteRecordsResponse["topics"][number]["partitions"][number];

const HIGH_WATERMARK = -1;

const PERMISSIONS = { topic: TopicPermission.DELETE };

export const deleteRecordsApi = brokerApi(deleteRecords, {
  refusal: ({ topics }, error) => ({ topics: eachPartition(topics, error) }),
  audit: {
    deletesData: true,
    isRoutineOfBrokers: true,
    resources: (_, { topics }, before) => succeededPartitions(topics, before),
  },
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context) {
      const { timeoutMs } = request;
      const places = request.topics.flatMap((topic) => {
        const mayDelete = broker.access.allows(context, PERMISSIONS.topic, topic.name) &&
          broker.plugins.originOf(context.clientId, topic.name) !== "former importer";
        // As in Kafka, the last entry for a partition wins.
        const asked = [...new Map(topic.partitions.map((one) => [one.partitionIndex, one])).values()];
        return asked.map(({ partitionIndex, offset }) => ({ topic, mayDelete, partitionIndex, offset }));
      });
      const deletions = yield* begin(
        places,
        async ({ topic, mayDelete, partitionIndex, offset }) =>
          mayDelete
            ? await deleteBelow(broker, topic.name, { partitionIndex, offset, timeoutMs })
            : { partitionIndex, lowWatermark: -1, errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED },
      );
      const responses = yield* waitFor(deletions);
      const byTopic = Map.groupBy(responses, (_, index) => places[index]!.topic);
      const topics = request.topics.map((topic) => ({
        name: topic.name,
        partitions: byTopic.get(topic) ?? [],
      }));
      // Saves the new log start offsets before responding, so that deleted records do not reappear after a crash.
      const deleted = places.filter((_, at) => responses[at]!.errorCode === ErrorCode.NONE)
        .map(({ topic, partitionIndex }) => ({ topic: topic.name, index: partitionIndex }));
      if (deleted.length === 0) return { topics };
      if (yield* waitFor(broker.replicas.saveLogStartOffsets(deleted))) return { topics };
      return {
        topics: topics.map(({ name, partitions }) => ({ name, partitions: partitions.map(notSaved) })),
      };
    },
});

/**
 * Turns a successful result into KAFKA_STORAGE_ERROR. Called when the log start offset could not be saved. The error is
 * retriable, because a full disk may have room later.
 */
function notSaved(response: PartitionResponse): PartitionResponse {
  if (response.errorCode !== ErrorCode.NONE) return response;
  return { ...response, lowWatermark: -1, errorCode: ErrorCode.KAFKA_STORAGE_ERROR };
}

async function deleteBelow(
  broker: BrokerContext,
  topic: string,
  { partitionIndex, offset, timeoutMs }: { partitionIndex: number; offset: number; timeoutMs: number },
): Promise<PartitionResponse> {
  const refuse = (errorCode: number): PartitionResponse => ({ partitionIndex, lowWatermark: -1, errorCode });
  if (isInternalTopic(topic)) return refuse(ErrorCode.INVALID_TOPIC_EXCEPTION);
  const flushing = broker.replicas.find(topic, partitionIndex)?.untilAcknowledgedIsFlushed();
  if (flushing) await flushing;
  const partition = broker.replicas.leaderOf(topic, partitionIndex);
  if (typeof partition === "number") return refuse(partition);
  if (partition.log.offline !== null) return refuse(ErrorCode.KAFKA_STORAGE_ERROR);
  // As in Kafka, DeleteRecords is rejected if the topic's `cleanup.policy` is only `compact`. Such a topic needs its
  // old records.
  const { cleanupDelete, cleanupCompact } = partition.log.config;
  if (cleanupCompact && !cleanupDelete) return refuse(ErrorCode.POLICY_VIOLATION);
  const target = offset === HIGH_WATERMARK ? partition.highWatermark : offset;
  if (target < 0 || target > partition.highWatermark) return refuse(ErrorCode.OFFSET_OUT_OF_RANGE);
  const errorCode = await trimPartition(partition, {
    offset: target,
    timeoutMs,
    timers: broker.platform.timers,
  });
  if (errorCode !== ErrorCode.NONE) return refuse(errorCode);
  // The reported low watermark is never below `target`. The actual low watermark can be lower, if a replica that was
  // offline during the deletion has just come back.
  const lowWatermark = Math.max(target, partition.tier?.startOffset ?? partition.lowWatermark);
  return { partitionIndex, lowWatermark, errorCode: ErrorCode.NONE };
}
