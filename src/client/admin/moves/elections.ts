/** Requests elections of partition leaders (KIP-460). */

import { electLeaders as electApi } from "../../../common/protocol/messages/43_elect_leaders.ts";
import type { Cluster } from "../../cluster.ts";
import { mustSucceed } from "../../errors.ts";
import { partitionsByTopic, type TopicPartition } from "../../leaders.ts";
import { callController, type Outcome } from "../call.ts";

/**
 * "preferred" elects the first replica, if it is in sync. "unclean" applies to a partition without a leader, and elects
 * any live replica. An unclean election may lose records.
 */
export type ElectionKind = "preferred" | "unclean";

/**
 * Elects partition leaders. Each outcome is named `topic-partition`.
 * - If `places` lists partitions, those that need no election get ELECTION_NOT_NEEDED.
 * - If `places` is null, the result has only the partitions of the cluster that needed an election.
 */
export async function electLeaders(
  cluster: Cluster,
  kind: ElectionKind,
  places: readonly TopicPartition[] | null,
): Promise<(Outcome & TopicPartition)[]> {
  const request = {
    electionType: kind === "preferred" ? 0 : 1,
    topicPartitions: places && partitionsByTopic(places),
    timeoutMs: cluster.options.requestTimeoutMs,
  };
  const response = await callController(cluster, electApi, request);
  mustSucceed("cannot elect leaders", response);
  return response.replicaElectionResults.flatMap(({ topic, partitionResult }) =>
    partitionResult.map(({ partitionId: partition, errorCode, errorMessage }) => ({
      topic,
      partition,
      name: `${topic}-${partition}`,
      errorCode,
      errorMessage,
    }))
  );
}
