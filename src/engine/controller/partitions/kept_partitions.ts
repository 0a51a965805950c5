/** Decides the replicas and the leader with which a partition of a deleted topic comes back. */

import type { LeaderEpoch, NodeId } from "../../../common/core/ids.ts";
import { directoryFor } from "../../../common/metadata/directories.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { UndeleteTopicRequest } from "../../../common/protocol/own/deleted_topics.ts";
import { type Refusal, refuse } from "../outcome.ts";
import type { ClusterView } from "./cluster_view.ts";

/** Leaves room for the elections that follow. */
const MAX_EPOCH = 2 ** 31 - 2 ** 20;

/**
 * The partition goes on as after an election among the replicas that have all its records. The others follow, and
 * truncate their logs by leader epoch. Of a reassignment that was running, the replicas with the records stay.
 */
export function returningPartition(
  view: ClusterView,
  { partitions, replicationFactor, leaderEpoch }: UndeleteTopicRequest,
  index: number,
): PartitionImage | Refusal {
  const last = partitions[index]!;
  const { brokers } = view.image;
  if ([leaderEpoch, last.partitionEpoch].some((epoch) => epoch < 0 || epoch > MAX_EPOCH)) {
    return refuse(
      ErrorCode.INVALID_REQUEST,
      `The epochs of partition ${index} must be from 0 to ${MAX_EPOCH}.`,
    );
  }
  const registered = [...new Set(last.replicas as readonly NodeId[])].filter((id) => brokers.has(id));
  const complete = [...new Set(last.complete as readonly NodeId[])]
    .filter((id) => registered.includes(id) && view.isActive(id));
  const chosen = [...new Set([...complete, ...registered])].slice(0, Math.max(1, replicationFactor));
  const replicas = registered.filter((id) => chosen.includes(id));
  const isr = complete.filter((id) => chosen.includes(id));
  if (isr.length === 0) {
    return refuse(
      ErrorCode.INVALID_REPLICA_ASSIGNMENT,
      `No running broker has the records of partition ${index}.`,
    );
  }
  return {
    replicas,
    directories: replicas.map((id) => directoryFor(brokers.get(id)!)),
    isr,
    removingReplicas: [],
    addingReplicas: [],
    elr: [],
    lastKnownElr: [],
    leader: isr[0]!,
    leaderRecoveryState: 0,
    leaderEpoch: leaderEpoch + 1 as LeaderEpoch,
    partitionEpoch: last.partitionEpoch + 1,
  };
}
