/**
 * Topics as Metadata responses have them. Every client asks again and again, and the answer seldom changes, so a topic
 * is described once, until it or a broker changes.
 */

import { isInternalTopic } from "../core/topic_names.ts";
import type { MetadataImage, PartitionImage, TopicImage } from "../metadata/image.ts";
import { ErrorCode } from "../protocol/error_codes.ts";
import type { MetadataResponse } from "../protocol/messages/03_metadata.ts";
import type { MetadataCache } from "./metadata_cache.ts";

export type TopicDescription = MetadataResponse["topics"][number];
type PartitionDescription = TopicDescription["partitions"][number];

/** The first version whose clients can handle offline replicas (KIP-112). */
const FIRST_OFFLINE_VERSION = 5;

export class TopicDescriptions {
  readonly #metadata: MetadataCache;
  /** The brokers by which the known descriptions tell which replicas are offline. */
  #brokers: MetadataImage["brokers"] | null = null;
  /** A topic that changes gets a new image, which is not in here. */
  #known = new WeakMap<TopicImage, TopicDescription>();

  constructor(metadata: MetadataCache) {
    this.#metadata = metadata;
  }

  /** The description for a response of `apiVersion`. Other responses share it. */
  of(topic: TopicImage, apiVersion: number): TopicDescription {
    const { brokers } = this.#metadata.image;
    if (brokers !== this.#brokers) {
      this.#brokers = brokers;
      this.#known = new WeakMap();
    }
    let described = this.#known.get(topic);
    if (described === undefined) this.#known.set(topic, described = this.#describe(topic));
    if (apiVersion >= FIRST_OFFLINE_VERSION) return described;
    return { ...described, partitions: described.partitions.map(withoutOffline) };
  }

  #describe({ name, id, partitions }: TopicImage): TopicDescription {
    return {
      errorCode: ErrorCode.NONE,
      name,
      topicId: id,
      isInternal: isInternalTopic(name),
      partitions: partitions.map((partition, index) => this.#describePartition(partition, index)),
    };
  }

  #describePartition(partition: PartitionImage, index: number): PartitionDescription {
    const { replicas, isr, leader, leaderEpoch } = partition;
    return {
      errorCode: leader < 0 ? ErrorCode.LEADER_NOT_AVAILABLE : ErrorCode.NONE,
      partitionIndex: index,
      leaderId: leader,
      leaderEpoch,
      replicaNodes: replicas,
      isrNodes: isr,
      offlineReplicas: this.#metadata.offlineReplicas(partition),
    };
  }
}

function withoutOffline(partition: PartitionDescription): PartitionDescription {
  const { replicaNodes, isrNodes, offlineReplicas = [] } = partition;
  if (offlineReplicas.length === 0) return partition;
  const isOnline = (id: number) => !offlineReplicas.includes(id);
  return { ...partition, replicaNodes: replicaNodes.filter(isOnline), isrNodes: isrNodes.filter(isOnline) };
}
