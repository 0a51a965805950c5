/**
 * Caches the topic entries of Metadata responses. Clients request them often and they rarely change, so an entry is
 * kept until its topic or a broker changes.
 */

import { isInternalTopic } from "../../../common/core/topic_names.ts";
import type { MetadataImage, PartitionImage, TopicImage } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { MetadataResponse } from "../../../common/protocol/messages/03_metadata.ts";
import type { MetadataCache } from "./metadata_cache.ts";

export type TopicDescription = MetadataResponse["topics"][number];
type PartitionDescription = TopicDescription["partitions"][number];

/** As in Kafka, only version 0 omits offline replicas: its clients expect an address for each replica. */
const FIRST_OFFLINE_VERSION = 1;

export class TopicDescriptions {
  readonly #metadata: MetadataCache;
  /**
   * The broker list at the time when the entries were cached. The cache is cleared when the broker list changes,
   * because the offline replicas in each entry depend on that list.
   */
  #brokers: MetadataImage["brokers"] | null = null;
  /** The cached entries, keyed by topic image. A changed topic has a new image object, so it misses the cache. */
  #known = new WeakMap<TopicImage, TopicDescription>();

  constructor(metadata: MetadataCache) {
    this.#metadata = metadata;
  }

  /** Returns the description of a topic for a response of `apiVersion`. The object is shared with other responses. */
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
