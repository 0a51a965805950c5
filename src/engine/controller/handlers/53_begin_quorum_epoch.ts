/** BeginQuorumEpoch (53), versions 0 and 1: a new leader announces itself (KIP-595, KIP-853). */

import type { LeaderEpoch, NodeId } from "../../../common/core/ids.ts";
import { beginQuorumEpoch } from "../../../common/protocol/messages/53_begin_quorum_epoch.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { epochResponse, keyOf, partitionIn } from "../quorum_partition.ts";
import { controllerApi } from "./declaration.ts";

export const beginQuorumEpochApi = controllerApi(beginQuorumEpoch, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: (controller) => async (request) => {
    const partition = partitionIn(controller, request.clusterId, request.topics);
    if (typeof partition === "number") return { errorCode: partition, topics: [] };
    const { reply } = await controller.quorum.request({
      type: "beginQuorumEpoch",
      leaderId: partition.leaderId as NodeId,
      leaderEpoch: partition.leaderEpoch as LeaderEpoch,
      leaderEndpoints: request.leaderEndpoints,
      voterKey: keyOf(request.voterId, partition.voterDirectoryId),
    });
    return epochResponse(reply);
  },
});
