/**
 * A metadata image with the queries that the controller needs to plan a change: which brokers may lead, whether a
 * broker epoch is current, and the settings of topics.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { brokerTable, definitionIn } from "../../../common/config/table.ts";
import {
  asksForTiering,
  NO_TIERED_STORAGE,
  tieringProblem,
} from "../../../common/config/changes/tiered_topic.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { ELIGIBLE_LEADER_REPLICAS_VERSION } from "../../../common/metadata/features.ts";
import {
  brokerConfigs,
  type BrokerImage,
  type MetadataImage,
  metadataVersionOf,
  type PartitionImage,
  topicConfigs,
  type TopicImage,
} from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { type Refusal, refuse } from "../outcome.ts";
import type { ChangeContext } from "./partition_change.ts";
import {
  directoryFor,
  directoryOf,
  isCordoned,
  isDirectoryOnline,
} from "../../../common/metadata/directories.ts";
import { replicaPlaces } from "../../../common/metadata/machines.ts";
import {
  type ClusterSettings,
  type ReplicationDefaults,
  replicationDefaults,
} from "./replication_defaults.ts";

export class ClusterView {
  readonly image: MetadataImage;
  readonly isElrEnabled: boolean;
  readonly metadataVersion: number;
  readonly #config: BrokerConfig;

  constructor(image: MetadataImage, config: BrokerConfig) {
    this.image = image;
    this.#config = config;
    this.isElrEnabled = (image.features.get(ELIGIBLE_LEADER_REPLICAS_VERSION) ?? 0) >= 1;
    this.metadataVersion = metadataVersionOf(image);
  }

  /** The inter-broker listener; null means the first listener of each broker. */
  get listener(): string | null {
    return this.#config.get("inter.broker.listener.name");
  }

  /**
   * Returns the value of the numeric broker config `name`, or null if there is no such config. Used to read the minimum
   * and maximum values that are allowed for group configs.
   */
  groupBound(name: string): number | null {
    return definitionIn(brokerTable, name) === undefined
      ? null
      : Number(this.#config.get(name as "group.max.size"));
  }

  /**
   * Validates a topic's tiered storage settings. Returns the error message, or null. `before` is null for a new topic.
   */
  tieringProblem(
    settings: ReadonlyMap<string, string | null>,
    before: ReadonlyMap<string, string> | null,
  ): string | null {
    const isSetAnew = asksForTiering(settings) && !asksForTiering(before);
    if (this.#config.get("remote.storage.url") === null) return isSetAnew ? NO_TIERED_STORAGE : null;
    const set = new Map(
      [...settings].flatMap(([key, value]) => value === null ? [] : [[key, value] as const]),
    );
    return tieringProblem(this.#config.topic(set), before && this.#config.topic(before));
  }

  /** Returns a view of another metadata image, with the same broker config. */
  with(image: MetadataImage): ClusterView {
    return new ClusterView(image, this.#config);
  }

  /**
   * Checks the epoch in a broker's request against the broker's registration. Returns the rejection, or null if the
   * epochs match. An earlier process of the broker has a different epoch (KIP-631).
   */
  staleBroker(id: number, epoch: number): Refusal | null {
    const broker = this.image.brokers.get(id as NodeId);
    if (broker?.epoch === epoch) return null;
    return refuse(
      ErrorCode.STALE_BROKER_EPOCH,
      broker === undefined
        ? `No broker registration found for broker id ${id}.`
        : `Expected broker epoch ${broker.epoch} of broker ${id}, but got broker epoch ${epoch}.`,
    );
  }

  /** Whether a broker may lead and be in sync: registered, not fenced, not stopping. */
  isActive(id: NodeId): boolean {
    const broker = this.image.brokers.get(id);
    return broker !== undefined && !broker.fenced && !broker.inControlledShutdown;
  }

  /** Whether a broker may lead a partition: it is active and the directory of its replica is online. */
  isOnline(id: NodeId, partition: PartitionImage, isActive = this.isActive(id)): boolean {
    const broker = this.image.brokers.get(id);
    return broker !== undefined && isActive && isDirectoryOnline(broker, directoryOf(partition, id));
  }

  /** Whether the disk of a broker's replica is nearly full. */
  isFull(id: NodeId, partition: PartitionImage): boolean {
    return this.image.brokers.get(id)?.fullLogDirs.includes(directoryOf(partition, id)) === true;
  }

  /** `min.insync.replicas` of a topic. */
  minIsr(topic: string): number {
    return Number(this.#setting(topic, "min.insync.replicas") ?? this.defaultMinIsr);
  }

  /** The default `min.insync.replicas`, for topics without a value in the metadata log. */
  get defaultMinIsr(): number {
    return this.#config.get("min.insync.replicas");
  }

  /** Which replication values the controller chooses, now or once the cluster has `settings`. */
  replicationDefaults(settings?: ClusterSettings): ReplicationDefaults {
    return replicationDefaults(this.image, this.#config, settings);
  }

  /** Whether a broker may get replicas: it is active and has a directory that is not cordoned (KIP-1066). */
  mayReceive(broker: BrokerImage): boolean {
    return this.isActive(broker.id) && !isCordoned(broker);
  }

  /** The number of machines that can take a replica now. */
  get replicaPlaces(): number {
    const receivers = [...this.image.brokers.values()].filter((one) => this.mayReceive(one));
    return replicaPlaces(receivers, this.#config.values);
  }

  /** `unclean.leader.election.enable` of a topic. */
  isUncleanElectionEnabled(topic: string): boolean {
    const name = "unclean.leader.election.enable";
    const text = this.#setting(topic, name);
    return text === undefined ? this.#config.get(name) : text.trim().toLowerCase() === "true";
  }

  /** Calls `change` for each partition of the cluster, and collects up to `max` of the returned records. */
  changes(
    change: (partition: PartitionImage, topic: TopicImage, partitionId: number) => MetadataRecordDraft | null,
    max = Infinity,
  ): MetadataRecordDraft[] {
    const records: MetadataRecordDraft[] = [];
    for (const topic of this.image.topics.byId.values()) {
      for (const [partitionId, partition] of topic.partitions.entries()) {
        const record = change(partition, topic, partitionId);
        if (record !== null) records.push(record);
        if (records.length === max) return records;
      }
    }
    return records;
  }

  /** Builds the {@link ChangeContext} of a partition. By default, any online replica is an acceptable leader. */
  partition(
    topic: TopicImage,
    partitionId: number,
    isAcceptableLeader: (id: NodeId) => boolean = (id) => this.isOnline(id, topic.partitions[partitionId]!),
  ): ChangeContext {
    return {
      topicId: topic.id,
      partitionId,
      isAcceptableLeader,
      metadataVersion: this.metadataVersion,
      isElrEnabled: this.isElrEnabled,
      minIsr: this.minIsr(topic.name),
      directoryFor: (id) => directoryFor(this.image.brokers.get(id)),
    };
  }

  /** The topic's setting, or else the cluster-wide broker setting with the same name. */
  #setting(topic: string, name: string): string | undefined {
    return topicConfigs(this.image, topic).get(name) ?? brokerConfigs(this.image).get(name);
  }
}
