/** Lists and purges the deleted topics that Sluice's brokers keep. Apache Kafka keeps none. */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { deletedTopics } from "../../common/protocol/own/backups.ts";
import type { Cluster } from "../cluster.ts";
import { mustSucceed, NotServedError } from "../errors.ts";

export interface DeletedTopic {
  readonly name: string;
  readonly topicId: string;
  readonly deletedMs: number;
  readonly expiresMs: number;
  readonly partitions: number;
  /** The partitions of which a running broker still has a replica. */
  readonly keptPartitions: number;
  /** The size of all kept replicas. */
  readonly sizeBytes: number;
  /** The running brokers that know the topic. */
  readonly brokerIds: readonly number[];
  /** The brokers that had a replica and are down, so that they may keep it too. */
  readonly downBrokerIds: readonly number[];
}

async function askAllBrokers(cluster: Cluster) {
  await cluster.refresh([]);
  return await Promise.all([...cluster.brokers.keys()].map(async (brokerId) => {
    const response = await cluster.send(brokerId, deletedTopics, { action: "list" }).catch((error) => {
      if (error instanceof NotServedError) {
        return { errorCode: ErrorCode.NONE, topics: [], roomBytes: Infinity };
      }
      throw error;
    });
    mustSucceed(`cannot list the deleted topics of broker ${brokerId}`, response);
    return { ...response, brokerId };
  }));
}

/** Returns how many bytes each running broker can store before it gives up deleted topics. */
export async function roomOfBrokers(cluster: Cluster): Promise<Map<number, number>> {
  return new Map((await askAllBrokers(cluster)).map(({ brokerId, roomBytes }) => [brokerId, roomBytes]));
}

/** Asks all running brokers, and returns the topics with the newest first. */
export async function listDeletedTopics(cluster: Cluster): Promise<DeletedTopic[]> {
  const lists = await askAllBrokers(cluster);
  const all = lists.flatMap(({ brokerId, topics }) => topics.map((topic) => ({ ...topic, brokerId })));
  return Array.from(Map.groupBy(all, ({ topicId }) => topicId), ([topicId, parts]) => ({
    name: parts[0]!.name,
    topicId,
    deletedMs: Math.min(...parts.map(({ deletedMs }) => Number(deletedMs))),
    expiresMs: Math.min(...parts.map(({ expiresMs }) => Number(expiresMs))),
    partitions: parts[0]!.partitionCount,
    keptPartitions: new Set(parts.flatMap(({ partitions }) => partitions)).size,
    sizeBytes: parts.reduce((sum, { sizeBytes }) => sum + Number(sizeBytes), 0),
    brokerIds: parts.map(({ brokerId }) => brokerId),
    downBrokerIds: parts[0]!.replicaBrokers.filter((id) => !lists.some(({ brokerId }) => brokerId === id)),
  })).sort((one, other) => other.deletedMs - one.deletedMs);
}

export async function purgeDeletedTopic(
  cluster: Cluster,
  { name, topicId, brokerIds }: DeletedTopic,
): Promise<void> {
  await Promise.all(brokerIds.map(async (brokerId) => {
    const response = await cluster.send(brokerId, deletedTopics, { action: "purge", topicId });
    if (response.errorCode === ErrorCode.UNKNOWN_TOPIC_ID) return;
    mustSucceed(`cannot purge topic "${name}" on broker ${brokerId}`, response);
  }));
}
