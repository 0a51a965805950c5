/**
 * AddRaftVoter (80), versions 0 and 1: makes an observing controller a voter (KIP-853, KIP-1186). An administrator's
 * request also readmits a decommissioned node.
 */

import { isRemoved, letIn } from "../../../common/metadata/removed_nodes.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { addRaftVoter } from "../../../common/protocol/messages/80_add_raft_voter.ts";
import { SUPPORTED_KRAFT_VERSIONS } from "../../raft/types.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { succeeded } from "../../server/access/audit_log.ts";
import { clusterProblem, keyOf } from "../quorum_partition.ts";
import { controllerApi } from "./declaration.ts";

export const addRaftVoterApi = controllerApi(addRaftVoter, {
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  audit: { resources: ({ voterId }, response) => succeeded([response], () => `voter ${voterId}`) },
  serve: (controller) => async (request) => {
    const problem = clusterProblem(controller, request.clusterId);
    if (problem !== null) return { errorCode: problem, errorMessage: null };
    if (isRemoved(controller.quorum.image, request.voterId)) {
      // A node that was removed from the cluster may not rejoin automatically; an administrator must add it. An
      // automatic join has `ackWhenCommitted` set to false (KIP-1186).
      if (!request.ackWhenCommitted) {
        const errorMessage = `Node ${request.voterId} was removed from the cluster.`;
        return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage };
      }
      await controller.write(({ image }) => ({ records: letIn(image, request.voterId), result: null }));
    }
    const { reply } = await controller.quorum.request({
      type: "addVoter",
      voter: {
        ...keyOf(request.voterId, request.voterDirectoryId),
        endpoints: request.listeners,
        ...SUPPORTED_KRAFT_VERSIONS,
      },
      timeoutMs: request.timeoutMs,
      ackWhenCommitted: request.ackWhenCommitted,
    });
    return { errorCode: reply.errorCode, errorMessage: "errorMessage" in reply ? reply.errorMessage : null };
  },
});
