/** Finds the partitions of a topic, and describes their replicas, offsets and sizes. */

import { describePartitions } from "../../../client/admin/partitions.ts";
import { isUnderReplicated } from "../../../client/admin/topics.ts";
import type { Cluster, PartitionMetadata, TopicMetadata } from "../../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../../client/errors.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { partitionIndex } from "../fields.ts";
import { boolean, type Infer, integer, list, named, nullable, string, struct } from "../schema.ts";

const brokerIds = (description: string) => list(integer(), { description });

export const tieredStorage = named(
  "RemoteStorage",
  struct({
    sizeBytes: integer({ description: "The size in tiered storage." }),
    copyLagBytes: integer({
      description: "The size of the closed segments that are not yet in tiered storage.",
    }),
    failure: nullable(string({ description: "The error of the last request to tiered storage, or null." })),
  }),
);

export const partitionState = named(
  "Partition",
  struct({
    partition: partitionIndex,
    leader: integer({ description: "The id of a broker; -1 for none." }),
    leaderEpoch: integer(),
    replicas: brokerIds("Brokers, the preferred leader first."),
    isr: brokerIds("The replicas that are in sync."),
    offlineReplicas: brokerIds("The replicas that are offline."),
    isUnderReplicated: boolean(),
    startOffset: nullable(
      integer({ description: "The first offset; null when the leader does not respond." }),
    ),
    endOffset: nullable(
      integer({ description: "The offset of the next record; null when the leader does not respond." }),
    ),
    sizeBytes: nullable(
      integer({ description: "The size on the leader's disk; null when the leader does not respond." }),
    ),
    localStartOffset: nullable(
      integer({
        description:
          "The first offset on the disk; earlier ones are in tiered storage. Null when the leader does not respond.",
      }),
    ),
    remote: nullable(
      tieredStorage,
    ),
    replicaStates: list(
      named(
        "Replica",
        struct({
          broker: integer(),
          sizeBytes: integer(),
          offsetLag: integer({ description: "How many records it is behind." }),
          logDir: string(),
        }),
      ),
      { description: "The replicas on the disks of the brokers that respond." },
    ),
  }),
);

/** Describes some partitions of a topic. */
export async function partitionStates(
  cluster: Cluster,
  topic: string,
  partitions: readonly PartitionMetadata[],
): Promise<Infer<typeof partitionState>[]> {
  const described = await describePartitions(cluster, topic, partitions);
  return described.map(({ index, leaderId, stored, ...one }) => ({
    partition: index,
    leader: leaderId,
    ...one,
    isUnderReplicated: isUnderReplicated(one),
    replicaStates: stored.map(({ brokerId, sizeBytes, offsetLag, logDir }) => ({
      broker: brokerId,
      sizeBytes,
      offsetLag,
      logDir,
    })),
  }));
}

/** Fetches the current metadata of a topic. Throws `BrokerError` if the topic does not exist. */
export async function freshTopic(cluster: Cluster, name: string): Promise<TopicMetadata> {
  cluster.expire(name);
  return await cluster.topic(name, { timeoutMs: cluster.options.connectTimeoutMs });
}

/** Fetches the current metadata of a partition. Throws `BrokerError` if the partition does not exist. */
export async function freshPartition(
  cluster: Cluster,
  name: string,
  index: number,
): Promise<PartitionMetadata> {
  const { partitions } = await freshTopic(cluster, name);
  const found = partitions[index];
  if (found !== undefined) return found;
  throw new BrokerError(
    `${name}-${index}`,
    ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    `there is no such partition; the topic has ${partitions.length}`,
  );
}

/**
 * Returns all partitions of a topic, or only those listed in `only`. Throws `BrokerError` if a partition is missing.
 */
export async function partitionsOf(
  cluster: Cluster,
  topic: string,
  only: readonly number[] = [],
): Promise<TopicPartition[]> {
  const { partitions } = await freshTopic(cluster, topic);
  const missing = only.find((index) => index >= partitions.length);
  if (missing !== undefined) {
    const detail = `topic "${topic}" has no partition ${missing}; its last one is ${partitions.length - 1}`;
    throw new BrokerError(`${topic}-${missing}`, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, detail);
  }
  const indexes = only.length > 0 ? [...new Set(only)] : partitions.map(({ index }) => index);
  return indexes.map((partition) => ({ topic, partition }));
}

/**
 * Returns true if the client is not authorized to describe the topic. Brokers return that error whether or not the
 * topic exists.
 */
export async function isHidden(cluster: Cluster, topic: string): Promise<boolean> {
  const { topics } = await cluster.refresh([topic]);
  return topics.some(({ name, errorCode }) =>
    name === topic && errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED
  );
}

/**
 * Throws `BrokerError` if the client is not authorized to describe one of the topics. Used where a result that silently
 * omits the topic would be misleading.
 */
export async function mustSeeTopics(cluster: Cluster, names: readonly string[]): Promise<void> {
  const { topics } = await cluster.refresh(names);
  const hidden = topics.find(({ errorCode }) => errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED);
  if (hidden !== undefined) mustSucceed(`topic "${hidden.name}"`, hidden);
}
