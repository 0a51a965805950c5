/**
 * Fetches from the leader the producer state at a given offset (FetchSnapshot).
 *
 * A follower whose log begins at that offset cannot compute the state from its own records. It needs the state to
 * detect duplicate batches if it later becomes the leader. Kafka's followers get this state from remote storage.
 */

import type { ClientConnection } from "../../../client/connection/connection.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { fetchSnapshot } from "../../../common/protocol/messages/59_fetch_snapshot.ts";
import type { FollowedPartition } from "./followed_partition.ts";

/**
 * Resolves with a producer snapshot; empty when there is none. Rejects when the leader does not respond or returns an
 * error.
 */
export async function leaderProducers(
  connection: ClientConnection,
  { partition, leaderEpoch }: FollowedPartition,
  { replicaId, offset }: { readonly replicaId: NodeId; readonly offset: number },
): Promise<Uint8Array> {
  // Returns an empty snapshot if the leader does not support FetchSnapshot, as may happen during a rolling upgrade.
  if (connection.versionsOf(fetchSnapshot) === undefined) return new Uint8Array(0);
  const response = await connection.send(fetchSnapshot, {
    replicaId,
    topics: [{
      name: partition.topic,
      partitions: [{
        partition: partition.index,
        currentLeaderEpoch: leaderEpoch,
        snapshotId: { endOffset: offset, epoch: -1 },
        position: 0,
      }],
    }],
  });
  const result = response.topics[0]?.partitions[0];
  const errorCode = result?.errorCode ?? response.errorCode;
  if (result === undefined || errorCode !== ErrorCode.NONE) throw new Error(errorInfo(errorCode).name);
  return result.unalignedRecords ?? new Uint8Array(0);
}
