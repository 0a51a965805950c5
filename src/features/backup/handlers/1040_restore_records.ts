/**
 * RestoreRecords (1040, Sluice's own): appends the batches of a backup with their own offsets, and responds when all
 * in-sync replicas have them. Only their checksums are verified, so it needs the permission that a mirror needs.
 */

import { isInternalTopic } from "../../../common/core/topic_names.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { restoreRecords } from "../../../common/protocol/own/backups.ts";
import { APPLICATIONS_TOPIC } from "../../../common/protocol/records/stream_applications.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { BrokerContext } from "../../../engine/broker/context.ts";
import type { Partition } from "../../../engine/broker/replica/partition.ts";
import { brokerApi } from "../../../engine/broker/handlers/declaration.ts";

type Request = Decoded<typeof restoreRecords.request>;

const REPLICATION_WAIT_MS = 10_000;

export const restoreRecordsApi = brokerApi(restoreRecords, {
  isOwn: true,
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  serve(broker) {
    const { access, metadata, replicas } = broker;
    return async (request, context) => {
      const topic = metadata.image.topics.byId.get(request.topicId)?.name;
      if (topic === undefined) return { errorCode: ErrorCode.UNKNOWN_TOPIC_ID };
      if (!access.allows(context, TopicPermission.WRITE, topic)) {
        return { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
      }
      // The brokers vouch for the records of these topics.
      if (isInternalTopic(topic) || topic === APPLICATIONS_TOPIC) {
        return { errorCode: ErrorCode.INVALID_TOPIC_EXCEPTION };
      }
      const partition = replicas.leaderOf(topic, request.partition);
      if (typeof partition === "number") return { errorCode: partition };
      if (!partition.settings.writeMode.isIncomplete) return { errorCode: ErrorCode.POLICY_VIOLATION };
      return { errorCode: await restore(broker, partition, request) };
    };
  },
});

async function restore(
  { diskGuard, replicas, platform }: BrokerContext,
  partition: Partition,
  { startOffset, offset, records, isLast }: Request,
): Promise<number> {
  const { log, leaderEpoch } = partition;
  if (log.logEndOffset === 0 && startOffset > 0 && !log.isBusy && partition.tier?.isEndUnknown !== true) {
    await partition.role.pause(() => log.truncateFullyAndStartAt(Number(startOffset)));
    partition.fetches.finish();
  }
  const isLeader = partition.isLeader && partition.leaderEpoch === leaderEpoch;
  if (!isLeader || log.isBusy || partition.tier?.isEndUnknown === true) {
    return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }
  if (!partition.settings.writeMode.isIncomplete) return ErrorCode.POLICY_VIOLATION;
  if (log.logEndOffset < offset) return ErrorCode.OFFSET_OUT_OF_RANGE;
  if (!partition.hasEnoughInSync) return ErrorCode.NOT_ENOUGH_REPLICAS;
  if (!diskGuard.admits(replicas.directoryOf(partition), records.length)) {
    return ErrorCode.KAFKA_STORAGE_ERROR;
  }
  const batch = new BatchCursor(records);
  let storedBytes = 0;
  while (batch.next() && batch.nextOffset <= log.logEndOffset) storedBytes = batch.nextAt;
  const error = storedBytes < records.length
    ? partition.appendImported(records.subarray(storedBytes)).error
    : null;
  if (error !== null) {
    return error === "no-space" || log.offline !== null
      ? ErrorCode.KAFKA_STORAGE_ERROR
      : ErrorCode.INVALID_RECORD;
  }
  const endOffset = log.logEndOffset;
  const replicated = partition.replicated(endOffset);
  if (replicated !== true && !await within(platform.timers, REPLICATION_WAIT_MS, replicated)) {
    return ErrorCode.REQUEST_TIMED_OUT;
  }
  return !isLast || await partition.flushed(endOffset) ? ErrorCode.NONE : ErrorCode.KAFKA_STORAGE_ERROR;
}
