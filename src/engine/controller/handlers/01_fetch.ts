/**
 * Fetch (1) on the controller listener, versions 4 to 18: replicates the metadata log to followers and observers
 * (KIP-595). It serves this one partition only, without sessions (KIP-227).
 *
 * Sluice extension: on request, the active controller's response also has the keys that sign gossip messages, with
 * which nodes detect each other's failures.
 */

import { METADATA_TOPIC_ID } from "../../../common/core/bytes/uuid.ts";
import type { LeaderEpoch, NodeId, Offset } from "../../../common/core/ids.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { fetch, type FetchRequest } from "../../../common/protocol/messages/01_fetch.ts";
import { METADATA_TOPIC } from "../../quorum/files/metadata_log.ts";
import type { OffsetAndEpoch } from "../../raft/types.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { refuseFetch } from "../../server/refusals.ts";
import type { ControllerContext } from "../context.ts";
import { clusterProblem, keyOf, leaderOf, nodeEndpoints } from "../quorum_partition.ts";
import { controllerApi } from "./declaration.ts";

/** The first version with the follower's high watermark (KIP-1166). */
const HAS_HIGH_WATERMARK = 18;
/** Means that the request's version has no such field. */
const NO_HIGH_WATERMARK = -2;
/** The first version that names topics by id only. */
const HAS_TOPIC_IDS = 13;

export const fetchApi = controllerApi(fetch, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  refusal: refuseFetch,
  serve: (controller) => async (request, { apiVersion }) => {
    const problem = clusterProblem(controller, request.clusterId);
    if (problem !== null) return { errorCode: problem, responses: [] };
    const partition = metadataPartition(request, apiVersion);
    if (partition === undefined) return { errorCode: ErrorCode.INVALID_REQUEST, responses: [] };
    const replicaId = apiVersion >= 15 ? request.replicaState.replicaId : request.replicaId;
    controller.detector.onFetch(replicaId as NodeId);
    const { reply, bytes } = await controller.quorum.request({
      type: "fetch",
      replicaKey: keyOf(replicaId, partition.replicaDirectoryId),
      currentLeaderEpoch: partition.currentLeaderEpoch as LeaderEpoch,
      fetchOffset: partition.fetchOffset as Offset,
      lastFetchedEpoch: partition.lastFetchedEpoch as LeaderEpoch,
      highWatermark: apiVersion >= HAS_HIGH_WATERMARK ? partition.highWatermark : NO_HIGH_WATERMARK,
      maxWaitMs: request.maxWaitMs,
    }, Math.min(request.maxBytes, controller.config.get("controller.quorum.fetch.max.bytes")));
    const fetched = reply.type === "fetch" ? reply : null;
    return {
      errorCode: ErrorCode.NONE,
      responses: [{
        topic: METADATA_TOPIC,
        topicId: METADATA_TOPIC_ID,
        partitions: [{
          partitionIndex: 0,
          errorCode: reply.errorCode,
          highWatermark: fetched?.highWatermark ?? -1,
          logStartOffset: fetched?.logStartOffset ?? -1,
          divergingEpoch: endOf(fetched?.divergingEpoch),
          snapshotId: endOf(fetched?.snapshotId),
          currentLeader: leaderOf(reply),
          abortedTransactions: null,
          records: bytes ?? new Uint8Array(0),
        }],
      }],
      nodeEndpoints: nodeEndpoints(reply),
      ...(request.wantsGossipKeys && controller.isActive && { gossipKeys: keysOf(controller) }),
    };
  },
});

/** The keys that sign gossip in this cluster; empty when gossip is off. */
function keysOf({ gossipKeys, platform }: ControllerContext): readonly Uint8Array[] {
  return gossipKeys?.handOut(platform.clock.monotonicMs()) ?? [];
}

function metadataPartition(request: FetchRequest, apiVersion: number) {
  const [topic, ...more] = request.topics;
  if (topic === undefined || more.length > 0 || topic.partitions.length !== 1) return undefined;
  const isMetadata = apiVersion >= HAS_TOPIC_IDS
    ? topic.topicId === METADATA_TOPIC_ID
    : topic.topic === METADATA_TOPIC;
  return isMetadata && topic.partitions[0]?.partition === 0 ? topic.partitions[0] : undefined;
}

/** Converts an offset and epoch to the response format. Returns undefined if `id` is missing. */
function endOf(id: OffsetAndEpoch | null | undefined): { endOffset: number; epoch: number } | undefined {
  return id ? { endOffset: id.offset, epoch: id.epoch } : undefined;
}
