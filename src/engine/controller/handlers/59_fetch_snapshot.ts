/**
 * FetchSnapshot (59), versions 0 and 1: returns a part of a snapshot (KIP-630). A replica needs the snapshot if its
 * next offset is no longer in the log.
 */

import type { LeaderEpoch, Offset } from "../../../common/core/ids.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { fetchSnapshot } from "../../../common/protocol/messages/59_fetch_snapshot.ts";
import { METADATA_TOPIC } from "../../quorum/files/metadata_log.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { keyOf, leaderOf, nodeEndpoints, partitionIn } from "../quorum_partition.ts";
import { controllerApi } from "./declaration.ts";

export const fetchSnapshotApi = controllerApi(fetchSnapshot, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: (controller) => async (request) => {
    const topics = request.topics.map(({ name, partitions }) => ({
      topicName: name,
      partitions: partitions.map((one) => ({ ...one, partitionIndex: one.partition })),
    }));
    const partition = partitionIn(controller, request.clusterId, topics);
    if (typeof partition === "number") return { errorCode: partition, topics: [] };
    const { snapshotId, position } = partition;
    const { reply, bytes, snapshotSize } = await controller.quorum.request({
      type: "fetchSnapshot",
      replicaKey: keyOf(request.replicaId, partition.replicaDirectoryId),
      currentLeaderEpoch: partition.currentLeaderEpoch as LeaderEpoch,
      snapshotId: { offset: snapshotId.endOffset as Offset, epoch: snapshotId.epoch as LeaderEpoch },
      position,
    }, Math.min(request.maxBytes, controller.config.get("controller.quorum.fetch.snapshot.max.bytes")));
    return {
      errorCode: ErrorCode.NONE,
      topics: [{
        name: METADATA_TOPIC,
        partitions: [{
          index: 0,
          errorCode: reply.errorCode,
          snapshotId,
          currentLeader: leaderOf(reply),
          size: snapshotSize,
          position,
          unalignedRecords: bytes ?? new Uint8Array(0),
        }],
      }],
      nodeEndpoints: nodeEndpoints(reply),
    };
  },
});
