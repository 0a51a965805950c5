/**
 * FetchSnapshot (59): returns the producer state of a partition at the offset `snapshotId.endOffset`, always in one
 * response. A follower requests it from the leader before it empties its log and restarts at that offset. No KRaft
 * snapshot is involved.
 *
 * Kafka's brokers do not serve this API, so it is advertised only to Sluice's own clients.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  fetchSnapshot,
  type FetchSnapshotResponse,
} from "../../../common/protocol/messages/59_fetch_snapshot.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { brokerApi } from "./declaration.ts";

type PartitionResponse = FetchSnapshotResponse["topics"][number]["partitions"][number];

export const fetchSnapshotApi = brokerApi(fetchSnapshot, {
  needs: ({ access }) => access.onCluster(ClusterPermission.CLUSTER_ACTION),
  isOwn: true,
  serve: ({ replicas }) => ({ topics }) => ({
    errorCode: ErrorCode.NONE,
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(
        ({ partition: index, currentLeaderEpoch, snapshotId }): PartitionResponse => {
          const respond = (
            errorCode: number,
            producers: Uint8Array = new Uint8Array(0),
          ): PartitionResponse => (
            { index, errorCode, snapshotId, size: producers.length, position: 0, unalignedRecords: producers }
          );
          const partition = replicas.leaderOf(name, index);
          if (typeof partition === "number") return respond(partition);
          const epochError = partition.checkLeaderEpoch(currentLeaderEpoch);
          if (epochError !== ErrorCode.NONE) return respond(epochError);
          return respond(ErrorCode.NONE, partition.log.producers.encodeBefore(snapshotId.endOffset));
        },
      ),
    })),
  }),
});
