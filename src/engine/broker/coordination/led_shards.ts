/**
 * Manages the shards of one coordinator, such as the group coordinator, on this broker. A shard holds the state of one
 * partition of the coordinator's internal topic. The broker runs a shard for each such partition that it leads.
 *
 * This module also maps a name, such as a group id, to its partition, in the same way as Kafka.
 */

import { NO_NODE, type NodeId } from "../../../common/core/ids.ts";
import { partitionForName } from "../../../common/core/bytes/java_hash.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { AutoTopics, TopicToCreate } from "../auto_topics.ts";
import type { Partition } from "../replica/partition.ts";

/** The services that every coordinator of a broker uses. */
export interface CoordinatorParts extends Pick<Platform, "clock" | "timers"> {
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly metadata: MetadataCache;
  readonly replicas: ReplicaManager;
  readonly autoTopics: AutoTopics;
}

export interface LedShardsParts<Runner>
  extends Pick<CoordinatorParts, "metadata" | "replicas" | "autoTopics"> {
  /** The internal topic, with the settings for its creation. */
  readonly topic: () => TopicToCreate;
  readonly start: (partition: Partition) => Runner;
}

/** A coordinator shard that this broker leads, with its partition. */
interface Led {
  readonly partition: Partition;
  load(): Promise<void>;
  unload(): void;
}

export class LedShards<Runner extends Led> implements Iterable<Runner> {
  readonly topic: string;
  readonly #parts: LedShardsParts<Runner>;
  readonly #shards = new Map<number, Runner>();

  constructor(topic: string, parts: LedShardsParts<Runner>) {
    this.topic = topic;
    this.#parts = parts;
  }

  [Symbol.iterator](): Iterator<Runner> {
    return this.#shards.values();
  }

  /** Loads the shards that this broker now leads and unloads the others. Called after the replicas are updated. */
  onMetadata(change: MetadataChange): void {
    for (const topic of change.topics.values()) {
      if (topic.name === this.topic) { for (const index of topic.partitions) this.#refresh(index); }
    }
  }

  /**
   * Loads or unloads a partition's shard when this broker's role changes without a metadata update. For example, a
   * broker that was already elected may start to act as the leader only after its log is repaired.
   */
  onLateRole(partition: Partition): void {
    if (partition.topic === this.topic) this.#refresh(partition.index);
  }

  /** Returns the partition of the internal topic that `name` maps to, or undefined if the topic does not exist yet. */
  partitionFor(name: string): number | undefined {
    const count = this.#parts.metadata.topic(this.topic)?.partitions.length;
    return count === undefined ? undefined : partitionForName(name, count);
  }

  /** Returns the broker that coordinates `name`, or an error code. Creates the internal topic if it does not exist. */
  async locate(name: string): Promise<NodeId | { readonly errorCode: number }> {
    const { metadata, autoTopics } = this.#parts;
    if (metadata.topic(this.topic) === undefined) {
      const errorCode = await autoTopics.create(this.#parts.topic());
      if (errorCode !== ErrorCode.NONE) return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE };
    }
    return this.leaderFor(name) ?? { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE };
  }

  /** Returns the broker that coordinates `name`, or null if no broker currently does. */
  leaderFor(name: string): NodeId | null {
    const topic = this.#parts.metadata.topic(this.topic);
    if (topic === undefined) return null;
    const leader = topic.partitions[partitionForName(name, topic.partitions.length)]?.leader;
    return leader === undefined || leader === NO_NODE ? null : leader;
  }

  /** Returns the shard for `name`, or undefined if this broker does not lead that shard. */
  shardOf(name: string): Runner | undefined {
    const index = this.partitionFor(name);
    if (index === undefined || this.#parts.replicas.isAwaited(this.topic, index)) return undefined;
    return this.#shards.get(index);
  }

  /**
   * True if a shard of this broker cannot be loaded yet, because the broker has not finished checking the shard's log.
   */
  get isIncomplete(): boolean {
    const { metadata, replicas } = this.#parts;
    const { partitions = [] } = metadata.topic(this.topic) ?? {};
    return partitions.some((_, index) => replicas.isAwaited(this.topic, index));
  }

  stop(): void {
    for (const shard of this.#shards.values()) shard.unload();
    this.#shards.clear();
  }

  #refresh(index: number): void {
    const partition = this.#parts.replicas.find(this.topic, index);
    const running = this.#shards.get(index);
    const isLed = partition?.isLeader === true;
    if (running !== undefined && (!isLed || running.partition !== partition)) {
      running.unload();
      this.#shards.delete(index);
    }
    if (!isLed || this.#shards.has(index)) return;
    const runner = this.#parts.start(partition);
    this.#shards.set(index, runner);
    void runner.load();
  }
}
