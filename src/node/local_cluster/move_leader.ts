/** Moves the leadership of a partition: makes another replica the preferred one, and elects it (KIP-460). */

import { electLeaders } from "../../tools/admin/cluster/elect.ts";
import { reassignPartitions } from "../../tools/admin/cluster/reassign.ts";
import type { Cluster, PartitionMetadata } from "../../client/cluster.ts";
import { isRetriable } from "../../client/errors.ts";
import { keyOf } from "../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../client/leaders.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { metadata } from "../../common/protocol/messages/03_metadata.ts";

/** How long the new leader may take to get in sync, for example after its restart. */
const TIMEOUT_MS = 60_000;

export interface LeaderMove extends TopicPartition {
  /** The id of the new leader. By default, it is another replica on a healthy node. */
  readonly to?: number | undefined;
}

/** Resolves with the id of the new leader, once all `healthy` nodes report it. Throws `UsageError` if none can lead. */
export async function moveLeader(
  cluster: Cluster,
  move: LeaderMove,
  healthy: readonly number[],
): Promise<number> {
  const place = { topic: move.topic, partition: move.partition };
  const state = (await cluster.topic(place.topic)).partitions[place.partition];
  if (state === undefined) throw new UsageError(`topic "${place.topic}" has no partition ${place.partition}`);
  const leaderId = chooseLeader(move, state, healthy);
  const replicas = [leaderId, ...state.replicas.filter((id) => id !== leaderId)];
  await reassignPartitions.run(cluster, { partitions: [{ ...place, replicas }] });

  const retries = new Retries(cluster.options, { timeoutMs: TIMEOUT_MS, maxBackoffMs: 200 });
  let reason;
  do {
    try {
      await electLeaders.run(cluster, { type: "preferred", partitions: [place] });
      const reported = await Promise.all(healthy.map((id) => leaderAccordingTo(cluster, id, place)));
      if (reported.every((id) => id === leaderId)) return leaderId;
      reason = `the nodes report the leaders ${reported.join(", ")}`;
    } catch (error) {
      if (!isRetriable(error)) throw error;
      reason = messageOf(error);
    }
  } while (await retries.next());
  throw new Error(`node ${leaderId} does not lead ${keyOf(place)} after ${TIMEOUT_MS / 1_000} s: ${reason}`);
}

function chooseLeader(move: LeaderMove, state: PartitionMetadata, healthy: readonly number[]): number {
  const candidates = state.replicas.filter((id) => healthy.includes(id));
  const chosen = move.to ?? candidates.find((id) => id !== state.leaderId);
  if (chosen !== undefined && candidates.includes(chosen)) return chosen;
  throw new UsageError(
    `cannot move the leader of ${keyOf(move)} to ${
      move.to === undefined ? "another node" : `node ${move.to}`
    }; ` +
      `the healthy nodes with a replica are: ${candidates.join(", ") || "none"}`,
  );
}

async function leaderAccordingTo(cluster: Cluster, nodeId: number, place: TopicPartition): Promise<number> {
  const request = { topics: [{ name: place.topic }], allowAutoTopicCreation: false };
  const { topics } = await cluster.send(nodeId, metadata, request);
  return topics[0]?.partitions.find((one) => one.partitionIndex === place.partition)?.leaderId ?? -1;
}
