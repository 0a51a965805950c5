/** Creates, lists, grows, trims and deletes topics. */

import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { createTopics as createTopicsApi } from "../../common/protocol/messages/19_create_topics.ts";
import { deleteTopics as deleteTopicsApi } from "../../common/protocol/messages/20_delete_topics.ts";
import { deleteRecords as deleteRecordsApi } from "../../common/protocol/messages/21_delete_records.ts";
import { createPartitions as createPartitionsApi } from "../../common/protocol/messages/37_create_partitions.ts";
import { type Cluster, type PartitionMetadata, type TopicMetadata, topicMetadataOf } from "../cluster.ts";
import { BrokerError, mustSucceed } from "../errors.ts";
import { askLeaders, partitionFinder, requestTopics, type TopicPartition } from "../leaders.ts";
import { callController, type Outcome, withinMutationQuota } from "./call.ts";
import { mapConcurrently } from "../../common/core/work/concurrently.ts";

/** A topic to create. */
export interface NewTopic {
  readonly name: string;
  /** The number of partitions; -1 for the cluster's default. */
  readonly partitions: number;
  /** The number of replicas of each partition; -1 for the cluster's default. */
  readonly replicationFactor: number;
  readonly configs: readonly (readonly [name: string, value: string])[];
}

/** Creates topics. `validateOnly` only checks whether it would work. */
export async function createTopics(
  cluster: Cluster,
  topics: readonly NewTopic[],
  options: { readonly validateOnly?: boolean } = {},
): Promise<(Outcome & Pick<NewTopic, "partitions" | "replicationFactor"> & { readonly topicId: string })[]> {
  const request = {
    topics: topics.map(({ name, partitions, replicationFactor, configs }) => ({
      name,
      numPartitions: partitions,
      replicationFactor,
      assignments: [],
      configs: configs.map(([name, value]) => ({ name, value })),
    })),
    timeoutMs: cluster.options.requestTimeoutMs,
    validateOnly: options.validateOnly ?? false,
  };
  const created = await withinMutationQuota(cluster, request.topics, async (topics) => {
    const response = await callController(cluster, createTopicsApi, { ...request, topics });
    return { results: response.topics, throttleTimeMs: response.throttleTimeMs };
  });
  return created.map((
    { name, topicId, errorCode, errorMessage, numPartitions, replicationFactor },
  ) => ({
    name,
    topicId,
    errorCode,
    errorMessage,
    partitions: numPartitions,
    replicationFactor,
  }));
}

/** The partitions and configs that a topic would get by default; null if it cannot be created. Changes nothing. */
export async function defaultsOfNewTopic(
  cluster: Cluster,
  name: string,
): Promise<{ readonly partitions: number; readonly configs: Map<string, string | null> } | null> {
  const { topics: [topic] } = await callController(cluster, createTopicsApi, {
    topics: [{ name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] }],
    timeoutMs: cluster.options.requestTimeoutMs,
    validateOnly: true,
  });
  if (topic?.errorCode !== ErrorCode.NONE || topic.numPartitions <= 0) return null;
  return {
    partitions: topic.numPartitions,
    configs: new Map(topic.configs?.map(({ name, value }) => [name, value])),
  };
}

/** Creates the topics that do not exist yet, and waits until they are in the metadata. Throws `BrokerError`. */
export async function createMissingTopics(cluster: Cluster, topics: readonly NewTopic[]): Promise<void> {
  for (const outcome of await createTopics(cluster, topics)) {
    if (outcome.errorCode === ErrorCode.TOPIC_ALREADY_EXISTS) continue;
    mustSucceed(`cannot create topic "${outcome.name}"`, outcome);
  }
  // Kafka responds before its brokers know a new topic. With `allowAutoCreate`, the client waits for an unknown topic.
  await mapConcurrently(
    topics,
    ({ name }) =>
      cluster.topic(name, { allowAutoCreate: true }).catch((error) => {
        // A user can be allowed to create a topic, but not to describe it.
        if (
          !(error instanceof BrokerError && error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
        ) throw error;
      }),
  );
}

/**
 * Deletes topics with everything in them. A topic whose id is given is deleted by that id: a request that was sent
 * twice may arrive late, and must not delete a newer topic of the same name.
 */
export async function deleteTopics(
  cluster: Cluster,
  names: readonly string[],
  ids: readonly (string | null)[] = [],
): Promise<Outcome[]> {
  const topics = names.map((name, index) => ({ name, topicId: ids[index] ?? ZERO_UUID }));
  const namesById = new Map(topics.map(({ name, topicId }) => [topicId, name]));
  return await withinMutationQuota(cluster, topics, async (left) => {
    const { responses, throttleTimeMs } = await callController(cluster, deleteTopicsApi, {
      topics: left.map(({ name, topicId }) => ({ name: topicId === ZERO_UUID ? name : null, topicId })),
      topicNames: left.map(({ name }) => name),
      timeoutMs: cluster.options.requestTimeoutMs,
    });
    for (const { name } of left) cluster.forget(name);
    const results = responses.map(({ name, topicId, errorCode, errorMessage }) => ({
      name: name ?? namesById.get(topicId) ?? "",
      errorCode: errorCode === ErrorCode.UNKNOWN_TOPIC_ID ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : errorCode,
      errorMessage,
    }));
    return { results, throttleTimeMs };
  });
}

/** Increases the number of a topic's partitions to `count`. */
export async function growTopic(
  cluster: Cluster,
  name: string,
  count: number,
  { validateOnly = false } = {},
): Promise<Outcome> {
  const request = {
    topics: [{ name, count, assignments: null }],
    timeoutMs: cluster.options.requestTimeoutMs,
    validateOnly,
  };
  const results = await withinMutationQuota(
    cluster,
    request.topics,
    () => callController(cluster, createPartitionsApi, request),
  );
  cluster.expire(name);
  return results[0] ?? { name, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: null };
}

/** All topics, or the named topics, sorted by name. Throws `BrokerError` for a missing topic. */
export async function listTopics(
  cluster: Cluster,
  names: readonly string[] | null = null,
): Promise<TopicMetadata[]> {
  const response = await cluster.refresh(names);
  const found: TopicMetadata[] = [];
  // The cache is not used, because another caller may have removed a topic from it by now.
  for (const topic of response.topics) {
    const { name, errorCode } = topic;
    if (name === null) continue;
    if (errorCode === ErrorCode.NONE) found.push(topicMetadataOf(name, topic));
    else {
      const isMissing = errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      throw new BrokerError(`topic "${name}"`, errorCode, isMissing ? "there is no such topic" : null);
    }
  }
  return found.sort((a, b) => a.name < b.name ? -1 : 1);
}

export function isUnderReplicated({ isr, replicas }: Pick<PartitionMetadata, "isr" | "replicas">): boolean {
  return isr.length < replicas.length;
}

/** A partition and its new first offset; -1 removes all records. */
export interface TrimTo extends TopicPartition {
  readonly offset: number;
}

/** Removes the records before an offset. Returns the new log start offsets, in the order of `places`. */
export function trimPartitions(cluster: Cluster, places: readonly TrimTo[]): Promise<number[]> {
  // The leader gives up first, so that a trim which waits does not look like a broker that cannot be reached.
  const timeoutMs = Math.ceil(cluster.options.requestTimeoutMs * 0.9);
  return askLeaders<TrimTo, number>(cluster, places, {
    action: "trim the records",
    async ask(brokerId, led) {
      const topics = requestTopics(led, ({ partition, offset }) => ({ partitionIndex: partition, offset }));
      const response = await cluster.send(brokerId, deleteRecordsApi, { topics, timeoutMs });
      return led.map(partitionFinder(response.topics)).map((found, index) => {
        if (found?.errorCode === ErrorCode.POLICY_VIOLATION) throw compactedError(led[index]!);
        if (found?.errorCode === ErrorCode.REQUEST_TIMED_OUT) throw unconfirmedError(led[index]!);
        return found && { errorCode: found.errorCode, result: found.lowWatermark };
      });
    },
  });
}

function unconfirmedError({ topic, partition }: TopicPartition): BrokerError {
  const reason =
    "the leader has deleted the records, but a replica or the controller has not confirmed it; " +
    "repeat the trim when they run";
  return new BrokerError(
    `the trim of ${topic}-${partition} is incomplete`,
    ErrorCode.REQUEST_TIMED_OUT,
    reason,
  );
}

/** The refusal to trim a partition of a topic that is only compacted. */
export function compactedError({ topic, partition }: TopicPartition): BrokerError {
  const reason = "a compacted topic can be trimmed only if its cleanup.policy includes delete";
  return new BrokerError(`cannot trim ${topic}-${partition}`, ErrorCode.POLICY_VIOLATION, reason);
}
