/** EndQuorumEpoch (54), versions 0 and 1: a leader resigns and names its preferred successors (KIP-595, KIP-853). */

import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import type { LeaderEpoch, NodeId } from "../../../common/core/ids.ts";
import { endQuorumEpoch } from "../../../common/protocol/messages/54_end_quorum_epoch.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { epochResponse, keyOf, partitionIn } from "../quorum_partition.ts";
import { controllerApi } from "./declaration.ts";

export const endQuorumEpochApi = controllerApi(endQuorumEpoch, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: (controller) => async (request) => {
    const partition = partitionIn(controller, request.clusterId, request.topics);
    if (typeof partition === "number") return { errorCode: partition, topics: [] };
    const candidates = partition.preferredCandidates.map((key) =>
      keyOf(key.candidateId, key.candidateDirectoryId)
    );
    const successors = partition.preferredSuccessors.map((id) => keyOf(id, ZERO_UUID));
    const { reply } = await controller.quorum.request({
      type: "endQuorumEpoch",
      leaderId: partition.leaderId as NodeId,
      leaderEpoch: partition.leaderEpoch as LeaderEpoch,
      leaderEndpoints: request.leaderEndpoints,
      preferredCandidates: candidates.length > 0 ? candidates : successors,
    });
    return epochResponse(reply);
  },
});
