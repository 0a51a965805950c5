/** The start and end offsets of a leader's log, requested by a follower (ListOffsets). */

import type { ClientConnection } from "../../../client/connection/connection.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { listOffsets } from "../../../common/protocol/messages/02_list_offsets.ts";
import type { FollowedPartition } from "./followed_partition.ts";

const LATEST = -1;
const EARLIEST = -2;

/**
 * Requests the leader's log start offset and log end offset. Rejects if the leader does not respond or returns an
 * error.
 */
export async function leaderOffsets(
  connection: ClientConnection,
  followed: FollowedPartition,
  replicaId: NodeId,
): Promise<{ readonly logStartOffset: number; readonly logEndOffset: number }> {
  const [logEndOffset, logStartOffset] = await Promise.all([
    leaderOffset(connection, followed, { replicaId, timestamp: LATEST }),
    leaderOffset(connection, followed, { replicaId, timestamp: EARLIEST }),
  ]);
  return { logStartOffset, logEndOffset };
}

async function leaderOffset(
  connection: ClientConnection,
  { partition, leaderEpoch }: FollowedPartition,
  { replicaId, timestamp }: { readonly replicaId: NodeId; readonly timestamp: number },
): Promise<number> {
  const response = await connection.send(listOffsets, {
    replicaId,
    isolationLevel: 0,
    topics: [{
      name: partition.topic,
      partitions: [{ partitionIndex: partition.index, currentLeaderEpoch: leaderEpoch, timestamp }],
    }],
  });
  const result = response.topics[0]?.partitions[0];
  const errorCode = result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
  if (result === undefined || errorCode !== ErrorCode.NONE) throw new Error(errorInfo(errorCode).name);
  return result.offset;
}
