/** The requests about the deleted topics that Sluice's brokers keep. Apache Kafka keeps none. */

import { textOf } from "../../common/core/bytes/bytes.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import {
  deletedTopics,
  restoreOffsets,
  type RestoreOffsetsRequest,
} from "../../common/protocol/own/deleted_topics.ts";
import type { DeletedTopicNote } from "../../common/protocol/records/deleted_topic.ts";
import type { Cluster } from "../cluster.ts";
import { mustSucceed, NotServedError } from "../errors.ts";
import { CoordinatorClient } from "../group/coordinator_client.ts";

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
  /** Whether an undelete has created the topic again, and has not finished. */
  readonly isBack: boolean;
  /** The running brokers that know the topic. */
  readonly brokerIds: readonly number[];
  /** The brokers that had a replica and are down, so that they may keep it too. */
  readonly downBrokerIds: readonly number[];
}

export type BrokerNote = DeletedTopicNote & { readonly brokerId: number };

/** Asks all running brokers, and returns the topics with the newest first. */
export async function listDeletedTopics(cluster: Cluster): Promise<DeletedTopic[]> {
  await cluster.refresh([]);
  const running = [...cluster.brokers.keys()];
  const lists = await Promise.all(running.map(async (brokerId) => {
    const response = await cluster.send(brokerId, deletedTopics, { action: "list" }).catch((error) => {
      if (error instanceof NotServedError) return { errorCode: ErrorCode.NONE, topics: [] };
      throw error;
    });
    mustSucceed(`cannot list the deleted topics of broker ${brokerId}`, response);
    return response.topics.map((topic) => ({ ...topic, brokerId }));
  }));
  return Array.from(Map.groupBy(lists.flat(), ({ topicId }) => topicId), ([topicId, parts]) => ({
    name: parts[0]!.name,
    topicId,
    deletedMs: Math.min(...parts.map(({ deletedMs }) => Number(deletedMs))),
    expiresMs: Math.min(...parts.map(({ expiresMs }) => Number(expiresMs))),
    partitions: parts[0]!.partitionCount,
    keptPartitions: new Set(parts.flatMap(({ partitions }) => partitions)).size,
    sizeBytes: sum(parts.map(({ sizeBytes }) => Number(sizeBytes))),
    isBack: parts.some(({ isBack }) => isBack),
    brokerIds: parts.map(({ brokerId }) => brokerId),
    downBrokerIds: parts[0]!.replicaBrokers.filter((id) => !running.includes(id)),
  })).sort((one, other) => other.deletedMs - one.deletedMs);
}

/** Returns what each broker has noted at the last deletion of a topic. */
export async function notesOf(
  cluster: Cluster,
  { name, topicId, brokerIds }: DeletedTopic,
): Promise<BrokerNote[]> {
  const notes = await Promise.all(brokerIds.map(async (brokerId) => {
    const response = await cluster.send(brokerId, deletedTopics, { action: "describe", topicId });
    mustSucceed(`cannot undelete topic "${name}"`, response);
    return { ...JSON.parse(textOf(response.content)!) as DeletedTopicNote, brokerId };
  }));
  // While the topic is back, a broker that was down may still have the note of an earlier deletion.
  const last = Math.max(...notes.map(({ undeletedEpoch }) => undeletedEpoch));
  return notes.filter(({ undeletedEpoch }) => undeletedEpoch === last);
}

/** Gives a consumer group its offsets in a deleted topic back. Once the topic is back, it gets only those that it lacks. */
export async function restoreKeptOffsets(cluster: Cluster, request: RestoreOffsetsRequest): Promise<void> {
  const coordinator = new CoordinatorClient(cluster, request.groupId, { shared: true });
  const response = await coordinator.ask(restoreOffsets, request).finally(() => coordinator.close());
  mustSucceed(`cannot restore the offsets of group "${request.groupId}"`, response);
}

/** Makes the running brokers forget a topic: "purge" frees its space, and "finish" ends its undelete. */
export async function forgetDeletedTopic(
  cluster: Cluster,
  { name, topicId, brokerIds }: DeletedTopic,
  action: "purge" | "finish",
): Promise<void> {
  const what = action === "purge" ? "purge" : "finish the undelete of";
  await Promise.all(brokerIds.map(async (brokerId) => {
    const response = await cluster.send(brokerId, deletedTopics, { action, topicId });
    if (response.errorCode === ErrorCode.UNKNOWN_TOPIC_ID) return;
    mustSucceed(`cannot ${what} topic "${name}" on broker ${brokerId}`, response);
  }));
}
