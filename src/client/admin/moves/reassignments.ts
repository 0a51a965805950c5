/** Moves of partitions to other brokers (KIP-455). */

import { alterPartitionReassignments as alterApi } from "../../../protocol/messages/45_alter_partition_reassignments.ts";
import { listPartitionReassignments as listApi } from "../../../protocol/messages/46_list_partition_reassignments.ts";
import type { Cluster } from "../../cluster.ts";
import { mustSucceed } from "../../errors.ts";
import { comparePlaces, requestTopics, type TopicPartition } from "../../leaders.ts";
import { callController, type Outcome } from "../call.ts";
import { describeCluster } from "../cluster.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";

/** The wanted replicas of a partition: broker ids, the preferred leader first. Null cancels a running move. */
export interface ReplicasWanted extends TopicPartition {
  readonly replicas: readonly number[] | null;
}

/** A partition that is being reassigned. */
export interface Reassignment extends TopicPartition {
  /** All replicas during the move, including those being added and removed. */
  readonly replicas: readonly number[];
  readonly adding: readonly number[];
  readonly removing: readonly number[];
}

/** Starts or cancels moves. Outcomes are named `topic-partition`, in the controller's order. */
export async function alterReassignments(
  cluster: Cluster,
  wanted: readonly ReplicasWanted[],
): Promise<Outcome[]> {
  const request = {
    timeoutMs: cluster.options.requestTimeoutMs,
    topics: requestTopics(wanted, ({ partition, replicas }) => ({ partitionIndex: partition, replicas })),
  };
  const response = await callController(cluster, alterApi, request);
  mustSucceed("cannot reassign partitions", response);
  return response.responses.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex, errorCode, errorMessage }) => ({
      name: `${name}-${partitionIndex}`,
      errorCode,
      errorMessage,
    }))
  );
}

/**
 * Predicts the outcomes of {@link alterReassignments} from the metadata, because Kafka has no dry run for that request.
 * Detects unknown partitions, unknown brokers, and brokers that are listed twice.
 */
export async function checkReassignments(
  cluster: Cluster,
  wanted: readonly ReplicasWanted[],
): Promise<Outcome[]> {
  const { topics } = await cluster.refresh([...new Set(wanted.map(({ topic }) => topic))]);
  const byName = new Map(topics.map((one) => [one.name, one]));
  const brokers = new Set((await describeCluster(cluster, { fenced: true })).brokers.map(({ id }) => id));
  return wanted.map(({ topic, partition, replicas }) => {
    const outcome = (errorCode: number, errorMessage: string | null = null) => ({
      name: `${topic}-${partition}`,
      errorCode,
      errorMessage,
    });
    const { errorCode = ErrorCode.NONE, partitions = [] } = byName.get(topic) ?? {};
    if (partition >= partitions.length) return outcome(errorCode || ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    const invalid = replicas?.find((id, index) => !brokers.has(id) || replicas.indexOf(id) !== index);
    if (invalid === undefined) return outcome(ErrorCode.NONE);
    const reason = brokers.has(invalid) ? `broker ${invalid} is listed twice` : `unknown broker ${invalid}`;
    return outcome(ErrorCode.INVALID_REPLICA_ASSIGNMENT, reason);
  });
}

/** Lists the running reassignments, sorted by topic and partition. */
export async function listReassignments(cluster: Cluster): Promise<Reassignment[]> {
  const request = { timeoutMs: cluster.options.requestTimeoutMs, topics: null };
  const response = await callController(cluster, listApi, request);
  mustSucceed("cannot list reassignments", response);
  return response.topics.flatMap(({ name, partitions }) =>
    partitions.map((one): Reassignment => ({
      topic: name,
      partition: one.partitionIndex,
      replicas: one.replicas,
      adding: one.addingReplicas,
      removing: one.removingReplicas,
    }))
  ).sort(comparePlaces);
}
