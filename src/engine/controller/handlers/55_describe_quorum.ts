/** DescribeQuorum (55), versions 0 to 2: the leader, the voters and observers, and their progress (KIP-836). */

import { isRemoved } from "../../../common/metadata/removed_nodes.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  describeQuorum,
  type DescribeQuorumRequest,
} from "../../../common/protocol/messages/55_describe_quorum.ts";
import { METADATA_TOPIC } from "../../quorum/files/metadata_log.ts";
import type { ReplicaProgress } from "../../raft/types.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { onlyPartition } from "../quorum_partition.ts";
import { controllerApi } from "./declaration.ts";

export const describeQuorumApi = controllerApi(describeQuorum, {
  needs: ({ access }) => access.onCluster(ClusterPermission.DESCRIBE),
  serve(controller) {
    const { quorum, platform: { clock } } = controller;
    return (request) => {
      if (onlyPartition(request.topics) === undefined) {
        return { errorCode: ErrorCode.NONE, errorMessage: null, topics: request.topics.map(unknownTopic) };
      }
      const { leaderId, leaderEpoch, highWatermark, voters, observers } = quorum.describe();
      const isLeader = leaderId === controller.meta.nodeId;
      const offsetMs = clock.wallMs() - clock.monotonicMs();
      // Converts raft's monotonic times to Unix time for clients.
      const wallTime = (ms: number) => ms < 0 ? -1 : Math.round(ms + offsetMs);
      // Raft remembers an observer for minutes. A decommissioned node is left out as soon as it stops fetching.
      const isRemovedAndSilent = ({ id, lastFetchMs }: ReplicaProgress) =>
        isRemoved(quorum.image, id) &&
        clock.monotonicMs() - lastFetchMs > controller.config.get("controller.quorum.fetch.timeout.ms");
      const state = (replica: ReplicaProgress) => ({
        replicaId: replica.id,
        replicaDirectoryId: replica.directoryId,
        logEndOffset: replica.logEndOffset,
        lastFetchTimestamp: replica.id === leaderId ? clock.wallMs() : wallTime(replica.lastFetchMs),
        lastCaughtUpTimestamp: replica.id === leaderId ? clock.wallMs() : wallTime(replica.lastCaughtUpMs),
        isRemoved: isRemoved(quorum.image, replica.id),
      });
      return {
        errorCode: ErrorCode.NONE,
        errorMessage: null,
        topics: [{
          topicName: METADATA_TOPIC,
          partitions: [{
            partitionIndex: 0,
            errorCode: isLeader ? ErrorCode.NONE : ErrorCode.NOT_LEADER_OR_FOLLOWER,
            errorMessage: null,
            leaderId,
            leaderEpoch,
            highWatermark,
            currentVoters: voters.map(state),
            observers: observers.filter((one) => !isRemovedAndSilent(one)).map(state),
          }],
        }],
        nodes: quorum.voters.map(({ id, endpoints }) => ({ nodeId: id, listeners: endpoints })),
      };
    };
  },
});

function unknownTopic({ topicName, partitions }: DescribeQuorumRequest["topics"][number]) {
  const errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  const nothing = {
    errorCode,
    leaderId: 0,
    leaderEpoch: 0,
    highWatermark: 0,
    currentVoters: [],
    observers: [],
  };
  return { topicName, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, ...nothing })) };
}
