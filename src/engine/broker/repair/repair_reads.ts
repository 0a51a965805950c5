/**
 * Serves repair fetches: Fetch requests with `isRepair` set, in which a corrupt replica requests its missing records.
 *
 * Both leaders and followers respond, with records up to their log end offset. The response includes their leader
 * epochs, so that the corrupt replica can check that the two logs have not diverged. A new leader uses the same request
 * to copy the end of the log, and names its leader epoch in it. A replica that a reassignment has removed (`leavingId`)
 * uses it to learn whether it may delete its log.
 *
 * The request can change this replica's state. A newer leader epoch makes it stop leading, and a `leavingId` makes it
 * check its own files.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import { isReported } from "../../log/corruption/health.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { FetchRequest, FetchResponse } from "../../../common/protocol/messages/01_fetch.ts";
import { NO_RECORDS } from "../../log/read/log_read.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import type { Access } from "../../server/access/access.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";

interface RepairReadParts {
  readonly access: Access;
  readonly replicas: ReplicaManager;
}

/** The maximum size of a response. The first batch may exceed it. */
export const REPAIR_BYTES = 2 * 1024 * 1024;

/**
 * Serves a repair fetch; only the first partition of the request is read. An error response tells the sender to retry.
 */
export async function handleRepair(
  { access, replicas }: RepairReadParts,
  request: FetchRequest,
  context: RequestContext,
): Promise<FetchResponse> {
  const refuse = (errorCode: number) => ({ errorCode, sessionId: 0, responses: [] });
  if (!access.allows(context, ClusterPermission.CLUSTER_ACTION)) {
    return refuse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
  }
  const [topic] = request.topics;
  const wanted = topic?.partitions[0];
  if (topic === undefined || wanted === undefined) return refuse(ErrorCode.INVALID_REQUEST);
  const { partition: index, fetchOffset, partitionMaxBytes } = wanted;
  const partition = replicas.findById(topic.topicId, index) ?? replicas.findLeaving(topic.topicId, index) ??
    replicas.leaderById(topic.topicId, index);
  if (typeof partition === "number") return refuse(partition);
  partition.role.onSuccessorAsks(wanted.currentLeaderEpoch, fetchOffset);
  const { log } = partition;
  if (request.leavingId >= 0) {
    partition.formerReplicas.add(request.leavingId as NodeId);
    log.checkFiles();
    // The leaving replica may have records that this one has lost.
    replicas.events.onCorruptionFound(partition);
  }
  const [missing] = log.integrity.within({ from: fetchOffset, to: fetchOffset + 1 }, "missing");
  const isThere = missing === undefined && fetchOffset >= log.logStartOffset &&
    fetchOffset < log.logEndOffset;
  const options = { upTo: log.logEndOffset, minOneBatch: true, checkEpochs: true };
  const { compactedTo } = log.compaction;
  const first = isThere && partitionMaxBytes > 0 && !log.isBusy
    ? log.read(fetchOffset, Math.min(partitionMaxBytes, REPAIR_BYTES), options)
    : NO_RECORDS;
  const read = first.kind === "cold" ? await first.load() : first;
  if (read.kind !== "records" || log.isBusy) return refuse(ErrorCode.KAFKA_STORAGE_ERROR);
  const { highWatermark, logStartOffset, logEndOffset, epochs } = log;
  const response = { partitionIndex: index, errorCode: ErrorCode.NONE, highWatermark, logStartOffset };
  const deletionsEnd = log.mayBeCompacted ? log.compaction.deletionsEnd : 0;
  const compaction = { compactedTo, deletionsEnd };
  return {
    ...refuse(ErrorCode.NONE),
    responses: [{
      topicId: topic.topicId,
      partitions: [{ ...response, abortedTransactions: null, records: read.records, compaction }],
    }],
    logEndOffset,
    // If this replica has no batches at the fetch offset, the offset at which that gap ends; otherwise -1. The cause of
    // a gap is corruption or compaction.
    missingTo: missing?.to ??
      (read === NO_RECORDS && isThere && partitionMaxBytes > 0
        ? log.integrity.unreadableFrom(fetchOffset)?.from ?? logEndOffset
        : -1),
    deletionsEnd,
    isLossAccepted: log.integrity.within({ from: fetchOffset, to: fetchOffset + 1 }, "accepted").length > 0,
    lacksRecords: log.isShort || log.integrity.ranges.some(isReported),
    acceptedLosses: request.leavingId < 0
      ? null
      : log.integrity.within({ from: logStartOffset, to: logEndOffset }, "accepted"),
    epochs: epochs.entries.slice(),
  };
}
