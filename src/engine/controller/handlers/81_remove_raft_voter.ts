/** RemoveRaftVoter (81), version 0: removes a controller from the voters (KIP-853). */

import { removeRaftVoter } from "../../../common/protocol/messages/81_remove_raft_voter.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { ControllerContext } from "../context.ts";
import { clusterProblem, keyOf } from "../quorum_partition.ts";

/** A fixed timeout, because RemoveRaftVoter has no timeout field. It can be long, because removals are rare. */
const TIMEOUT_MS = 30_000;

export function removeRaftVoterHandler(controller: ControllerContext): Handler {
  return handler(removeRaftVoter, async (request) => {
    const problem = clusterProblem(controller, request.clusterId);
    if (problem !== null) return { errorCode: problem, errorMessage: null };
    const { reply } = await controller.quorum.request({
      type: "removeVoter",
      voterKey: keyOf(request.voterId, request.voterDirectoryId),
      timeoutMs: TIMEOUT_MS,
    });
    return { errorCode: reply.errorCode, errorMessage: "errorMessage" in reply ? reply.errorMessage : null };
  }, { needs: controller.access.onCluster(ClusterPermission.ALTER) });
}
