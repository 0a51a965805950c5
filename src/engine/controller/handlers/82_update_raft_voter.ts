/** UpdateRaftVoter (82), version 0: a voter reports its new endpoints or versions to the leader (KIP-853). */

import type { LeaderEpoch } from "../../../common/core/ids.ts";
import { updateRaftVoter } from "../../../common/protocol/messages/82_update_raft_voter.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { clusterProblem, keyOf, leaderOf } from "../quorum_partition.ts";
import { controllerApi } from "./declaration.ts";

export const updateRaftVoterApi = controllerApi(updateRaftVoter, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: (controller) => async (request) => {
    const problem = clusterProblem(controller, request.clusterId);
    if (problem !== null) return { errorCode: problem };
    const { minSupportedVersion, maxSupportedVersion } = request.kRaftVersionFeature;
    const { reply } = await controller.quorum.request({
      type: "updateVoter",
      currentLeaderEpoch: request.currentLeaderEpoch as LeaderEpoch,
      voter: {
        ...keyOf(request.voterId, request.voterDirectoryId),
        endpoints: request.listeners,
        minKRaftVersion: minSupportedVersion,
        maxKRaftVersion: maxSupportedVersion,
      },
    });
    const { host = "", port = 0 } = reply.leaderEndpoints[0] ?? {};
    return { errorCode: reply.errorCode, currentLeader: { ...leaderOf(reply), host, port } };
  },
});
