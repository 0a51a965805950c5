/** Vote (52), versions 0 to 2: a candidate requests a vote or a pre-vote (KIP-595, KIP-996). */

import type { LeaderEpoch, Offset } from "../../../common/core/ids.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { vote } from "../../../common/protocol/messages/52_vote.ts";
import { METADATA_TOPIC } from "../../quorum/files/metadata_log.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { keyOf, leaderOf, nodeEndpoints, partitionIn } from "../quorum_partition.ts";
import { controllerApi } from "./declaration.ts";

export const voteApi = controllerApi(vote, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  serve: (controller) => async (request) => {
    const partition = partitionIn(controller, request.clusterId, request.topics);
    if (typeof partition === "number") return { errorCode: partition, topics: [] };
    const { reply } = await controller.quorum.request({
      type: "vote",
      preVote: partition.preVote,
      replicaKey: keyOf(partition.replicaId, partition.replicaDirectoryId),
      replicaEpoch: partition.replicaEpoch as LeaderEpoch,
      voterKey: keyOf(request.voterId, partition.voterDirectoryId),
      lastOffsetEpoch: partition.lastOffsetEpoch as LeaderEpoch,
      lastOffset: partition.lastOffset as Offset,
    });
    const { errorCode } = reply;
    const voteGranted = reply.type === "vote" && reply.voteGranted;
    return {
      errorCode: ErrorCode.NONE,
      topics: [{
        topicName: METADATA_TOPIC,
        partitions: [{ partitionIndex: 0, errorCode, ...leaderOf(reply), voteGranted }],
      }],
      nodeEndpoints: nodeEndpoints(reply),
    };
  },
});
