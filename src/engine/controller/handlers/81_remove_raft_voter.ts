/** RemoveRaftVoter (81), version 0: removes a controller from the voters (KIP-853). */

import { removeRaftVoter } from "../../../common/protocol/messages/81_remove_raft_voter.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { clusterProblem, keyOf } from "../quorum_partition.ts";
import { controllerApi } from "./declaration.ts";

/** A fixed timeout, because RemoveRaftVoter has no timeout field. It can be long, because removals are rare. */
const TIMEOUT_MS = 30_000;

export const removeRaftVoterApi = controllerApi(removeRaftVoter, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  audit: { resources: ({ voterId }, response) => succeeded([response], () => `voter ${voterId}`) },
  serve: (controller) => async (request) => {
    const problem = clusterProblem(controller, request.clusterId);
    if (problem !== null) return { errorCode: problem, errorMessage: null };
    const { reply } = await controller.quorum.request({
      type: "removeVoter",
      voterKey: keyOf(request.voterId, request.voterDirectoryId),
      timeoutMs: TIMEOUT_MS,
    });
    return { errorCode: reply.errorCode, errorMessage: "errorMessage" in reply ? reply.errorMessage : null };
  },
});
