/**
 * Starts, cancels, validates and lists partition reassignments ("moves", KIP-455). Also computes the replication
 * factors of topics, which a running reassignment would otherwise inflate.
 */

import { alterPartitionReassignments as alterApi } from "../../../common/protocol/messages/45_alter_partition_reassignments.ts";
import { listPartitionReassignments as listApi } from "../../../common/protocol/messages/46_list_partition_reassignments.ts";
import { type Cluster, type PartitionMetadata, type TopicMetadata } from "../../cluster.ts";
import { mustSucceed } from "../../errors.ts";
import { comparePlaces, requestTopics, type TopicPartition } from "../../leaders.ts";
import { callController, type Outcome } from "../call.ts";
import { describeCluster } from "../cluster.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { keyOf } from "../../group/topic_partitions.ts";
import { within } from "../../../common/platform/time/within.ts";
import { asError } from "../../../common/core/errors.ts";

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

/**
 * Starts or cancels moves. Outcomes are named `topic-partition`, in the controller's order. With `lacksBrokers`, a
 * lower number of replicas does not count as a named replication factor.
 */
export async function alterReassignments(
  cluster: Cluster,
  wanted: readonly ReplicasWanted[],
  { lacksBrokers = false } = {},
): Promise<Outcome[]> {
  const request = {
    lacksBrokers,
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
 * Detects unknown partitions, unknown brokers, brokers that are listed twice, and cancellations without a move.
 */
export async function checkReassignments(
  cluster: Cluster,
  wanted: readonly ReplicasWanted[],
): Promise<Outcome[]> {
  const { topics } = await cluster.refresh([...new Set(wanted.map(({ topic }) => topic))]);
  const byName = new Map(topics.map((one) => [one.name, one]));
  const brokers = new Set((await describeCluster(cluster, { fenced: true })).brokers.map(({ id }) => id));
  const running = new Set(
    (wanted.some(({ replicas }) => replicas === null) ? await listReassignments(cluster) : []).map(keyOf),
  );
  return wanted.map(({ topic, partition, replicas }) => {
    const outcome = (errorCode: number, errorMessage: string | null = null) => ({
      name: `${topic}-${partition}`,
      errorCode,
      errorMessage,
    });
    const { errorCode = ErrorCode.NONE, partitions = [] } = byName.get(topic) ?? {};
    if (partition >= partitions.length) return outcome(errorCode || ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
    if (replicas === null && !running.has(keyOf({ topic, partition }))) {
      return outcome(ErrorCode.NO_REASSIGNMENT_IN_PROGRESS);
    }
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

/** How long a reader of metadata waits for the controller's list of moves. */
const LOOKUP_MS = 2_000;

/**
 * Returns all running reassignments by `topic-partition`. Sends no request, and returns none, if all of `partitions`
 * are fully in sync. If the request fails or times out, `moves` is empty and `failure` has the reason; nothing is
 * thrown.
 */
export async function movesAmong(
  cluster: Cluster,
  partitions: readonly PartitionMetadata[],
): Promise<{ readonly moves: ReadonlyMap<string, Reassignment>; readonly failure: string | null }> {
  // A move ends when all new replicas are in sync, so the controller is not needed otherwise.
  if (partitions.every(({ isr, replicas }) => isr.length >= replicas.length)) {
    return { moves: new Map(), failure: null };
  }
  const found = await within(
    cluster.options.timers,
    LOOKUP_MS,
    listReassignments(cluster.forSlowRequests).catch(asError),
  );
  if (Array.isArray(found)) return { moves: new Map(found.map((one) => [keyOf(one), one])), failure: null };
  return { moves: new Map(), failure: found?.message ?? "the controller does not respond" };
}

/**
 * Returns the different replica counts among the partitions of each topic, the highest last. A partition that is moving
 * counts with the replicas that it will keep.
 */
export async function replicationFactors(
  cluster: Cluster,
  topics: readonly TopicMetadata[],
): Promise<
  { readonly factors: ReadonlyMap<string, readonly number[]>; readonly warning: string | undefined }
> {
  const { moves, failure } = await movesAmong(cluster, topics.flatMap(({ partitions }) => partitions));
  const factors = new Map(topics.map(({ name: topic, partitions }) => {
    const counts = partitions.map(({ index, replicas }) =>
      replicas.filter((id) => !moves.get(keyOf({ topic, partition: index }))?.removing.includes(id)).length
    );
    return [topic, [...new Set(counts)].sort((a, b) => a - b)];
  }));
  return {
    factors,
    warning: failure === null
      ? undefined
      : `the replication factor of a topic that is moving may be too high: ${failure}`,
  };
}
