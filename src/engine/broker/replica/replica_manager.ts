/**
 * Manages the partitions that have a replica on this broker, and keeps them up to date with the metadata log. It opens
 * and deletes their logs, applies topic configs, retries logs that fail to open, and sets stray logs aside. Request
 * handlers look partitions up here.
 *
 * A replica that a reassignment has removed has "moved away". It is "leaving" until no other replica needs its log.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import type { TopicConfig } from "../../../common/config/table.ts";
import { ByteQuota } from "../../../common/core/work/byte_quota.ts";
import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import {
  parsePartitionDirectoryName,
  partitionDirectoryName,
  type TopicPartition,
} from "../../log/files/file_names.ts";
import { namesTopic } from "../../log/files/partition_metadata.ts";
import type { LogConfig } from "../../log/log_config.ts";
import type { LogManager } from "../../log/log_manager.ts";
import type { KeptLog } from "../../log/manager/kept_logs.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { RetentionClock } from "../../log/retention/retention_clock.ts";
import type { MetadataChange, TopicChange } from "../../../common/metadata/change.ts";
import {
  isAlive,
  type MetadataImage,
  type PartitionImage,
  topicConfigs,
  type TopicImage,
} from "../../../common/metadata/image.ts";
import { directoryOf, isDirectoryOnline } from "../../../common/metadata/directories.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import { lastUndeleteOf } from "../../../common/metadata/replication_marks.ts";
import { neighboursOf } from "../../../common/metadata/machines.ts";
import { flushingOf } from "../../../common/metadata/durability.ts";
import { BrokerCounters } from "../../../common/metrics/traffic.ts";
import { Partition } from "./partition.ts";
import type { PartitionContext, PartitionSettings } from "./partition_context.ts";
import { type Admission, admissionOf, type PluginAdmission } from "../produce/admission.ts";
import { type ReplicationQuotas, throttledSides } from "../replication/replication_quota.ts";
import type { Platform, Timer } from "../../../common/platform/platform.ts";
import type { WriteMode } from "./write_mode.ts";

export interface ReplicaManagerParts extends Pick<Platform, "clock" | "timers"> {
  readonly nodeId: NodeId;
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly metadata: MetadataCache;
  readonly logs: LogManager;
  /** Returns whether the disk that holds the given log directory has failed. */
  readonly hasFailed: (directory: Uuid) => boolean;
  /** Resolves when the log of a replica that was moved away may be deleted, or when `isLeaving` returns false. */
  readonly untilUnneeded: (partition: Partition, isLeaving: () => boolean) => Promise<void>;
  /** See {@link PartitionContext.compactedElsewhere}. */
  readonly compactedElsewhere: (partition: Partition) => Promise<number>;
  /** Called when a log keeps failing to open, or its late check shows that it has moved to an offline directory. */
  readonly onAwaiting: (replica: Pick<Partition, "topicId" | "index">) => void;
  readonly keptTopics: () => KeptReplicas;
  readonly events: ReplicaEvents;
  readonly plugins: TopicRules;
}

/** The rules that the broker's plugins add to topics; see plugins.ts. */
export interface TopicRules {
  writeModeOf(topic: string, at: { readonly image: MetadataImage; readonly config: TopicConfig }): WriteMode;
  changesWriteModes(change: MetadataChange): boolean;
  admissionOf(topic: string): PluginAdmission | undefined;
  logConfigOf(config: TopicConfig): LogConfig;
}

/** The replicas of deleted topics that stay on the disk; see kept_topics.ts. */
interface KeptReplicas {
  isKept(topicId: Uuid | null, topic: string): boolean;
  askBack(topicId: Uuid, partition: number): KeptLog | undefined;
}

/** The callbacks through which the replica manager reports partition events to the rest of the broker. */
export interface ReplicaEvents {
  /** Called when a partition's leader needs an AlterPartition request, usually to change its ISR. */
  readonly onAlterPartitionNeeded: (partition: Partition) => void;
  /** Called when a partition is added or its state changes. */
  readonly onRole: (partition: Partition) => void;
  /**
   * Called when a replica pauses or resumes its role as leader or follower for a local reason, such as a log repair.
   * The metadata has not changed.
   */
  readonly onLateRole: (partition: Partition) => void;
  /**
   * Called when a partition is opened after a delay, because its log could not be opened when the metadata was applied.
   */
  readonly onOpenedLate: (partition: Partition) => void;
  /** Called when a partition is removed from this broker. */
  readonly onGone: (partition: Partition) => void;
  /** Called when a partition's log is corrupt or has gone offline. */
  readonly onCorruptionFound: (partition: Partition) => void;
  /** Called when retention has removed records of a partition. */
  readonly onExpired: (partition: Partition) => void;
  /** Called when a partition has moved to another log directory. */
  readonly onMoved: (partition: Partition) => void;
}

/** A topic with its resolved configs and its partitions on this broker. */
interface HostedTopic {
  readonly id: Uuid;
  readonly name: string;
  config: TopicConfig;
  writeMode: WriteMode;
  admission: Admission;
  /** The topic's partitions by index. An entry is undefined if this broker has no replica of that partition. */
  readonly partitions: (Partition | undefined)[];
  /** The topic's partitions whose logs are not open, keyed by partition number. */
  readonly unopened: Map<number, Unopened>;
  /** The partitions that have moved away, as long as other replicas may need their logs. Each move has a new entry. */
  readonly leaving: Map<number, { readonly partition: Partition }>;
}

/**
 * A partition of this broker whose log is not open. The log still awaits its check at startup, has failed to open, is
 * in an offline directory, or waits for the deletion of an old log with the same name.
 */
interface Unopened {
  /** The partition's leader, replicas and ISR from the metadata. */
  readonly state: PartitionImage;
  /** When opening first failed, in monotonic milliseconds; absent if the log is not retried. */
  readonly failedMs?: number;
  /** Set once the failure has lasted, so that the other replicas should go on without this one. */
  readonly error?: DiskError;
  /** Whether this process has seen the replica being assigned, and has never had a log for it. */
  readonly isNew?: boolean;
}

/** A replica that is offline because it has no open log. */
export interface UnopenedReplica extends TopicPartition {
  /** Why the log cannot be opened; null if its whole log directory is offline. */
  readonly error: DiskError | null;
}

/** A log that still fails to open after this time, in milliseconds, is reported as lost. */
const LASTING_MS = 1_000;
/** The delays before a failed open is retried: at first, and once the log is lost. */
const FIRST_REOPEN_MS = 2_000;
const REOPEN_MS = 5_000;

export class ReplicaManager {
  readonly counters = new BrokerCounters();
  /** The replication quotas, which throttle replicas that are not in sync. */
  readonly quotas: ReplicationQuotas;
  /** The logs of all partitions, with their directories. */
  readonly logs: LogManager;
  /** The topics whose deletion this broker has read in the metadata log while it was starting. */
  readonly deletedTopics = new Set<Uuid>();
  readonly #parts: ReplicaManagerParts;
  readonly #byName = new Map<string, HostedTopic>();
  readonly #byId = new Map<Uuid, HostedTopic>();
  readonly #context: PartitionContext;
  /** Once closed, no log is opened or deleted. */
  isClosed = false;
  /** When each follower last fetched. */
  readonly #heardMs = new Map<NodeId, number>();
  /** The brokers on this machine, according to the image that is being applied. */
  #neighbours: ReadonlySet<NodeId> = new Set();
  /** The image that is being applied, or was applied last. */
  #image: MetadataImage;
  #reopenTimer: Timer | null = null;
  /**
   * True once the initial metadata is applied. Only then can the broker recognize stray logs, which are logs that the
   * metadata does not assign to this broker.
   */
  #knowsStrays = false;
  readonly events: ReplicaEvents;

  constructor(parts: ReplicaManagerParts) {
    this.#parts = parts;
    this.logs = parts.logs;
    this.events = parts.events;
    this.#image = parts.metadata.image;
    const {
      nodeId,
      clock,
      config,
      events: { onAlterPartitionNeeded, onLateRole, onCorruptionFound, onExpired },
    } = parts;
    this.quotas = replicationQuotas(config, clock);
    this.#context = {
      nodeId,
      clock,
      timers: parts.timers,
      counters: this.counters,
      maxLagMs: config.get("replica.lag.time.max.ms"),
      isEligible: (id, brokerEpoch, directory) => this.#isEligible(id, brokerEpoch, directory),
      isAlive: (id) => isAlive(parts.metadata.image, id),
      isOnThisMachine: (id) => id === nodeId || this.#neighbours.has(id),
      heardMs: (id) => this.#heardMs.get(id) ?? -Infinity,
      brokerEpochOf: (id) => parts.metadata.image.brokers.get(id)?.epoch ?? -1,
      compactedElsewhere: parts.compactedElsewhere,
      onAlterPartitionNeeded,
      onLateRole,
      onCorruptionFound,
      onExpired,
    };
    parts.config.onChange(() => {
      for (const name of this.#byName.keys()) this.#refreshTopic(parts.metadata.image, name);
    });
    parts.logs.unchecked.onSettled = (partition) => this.#onSettled(partition);
  }

  /** The log directories. */
  get directories(): readonly string[] {
    return this.logs.directories.map((directory) => directory.path);
  }

  /**
   * Writes the log start offsets of all partitions to a checkpoint, so that they survive a crash. Resolves with false
   * on a disk error. An offline directory is skipped, unless it holds one of the `changed` partitions.
   */
  async saveLogStartOffsets(changed: readonly { topic: string; index: number }[]): Promise<boolean> {
    const logs = changed.flatMap(({ topic, index }) => this.logs.get(topic, index) ?? []);
    try {
      await this.logs.checkpoint("logStartOffsets", logs);
      return true;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#parts.logger.error("could not save log start offsets", { reason: error.message });
      return false;
    }
  }

  /** The log directory that a partition is in. */
  directoryOf(partition: Partition): string {
    return this.logs.directoryOf(partition.log);
  }

  /** The offline log directory to which a replica of this broker has moved, if only its old log is here. */
  awaitedDirectory(topic: string, index: number): string | undefined {
    return this.#byName.get(topic)?.unopened.has(index)
      ? this.logs.awaitedDirectory(topic, index)
      : undefined;
  }

  /** Describes a replica whose log keeps failing to open; undefined for any other. */
  openFailure(topic: string, index: number): { readonly isNew: boolean } | undefined {
    const unopened = this.#byName.get(topic)?.unopened.get(index);
    return unopened?.error === undefined ? undefined : { isNew: unopened.isNew === true };
  }

  /** The replicas without an open log, except those that only wait for their check or for a first retry. */
  unopened(): UnopenedReplica[] {
    const { hasFailed, nodeId } = this.#parts;
    const found: UnopenedReplica[] = [];
    for (const { name: topic, unopened } of this.#byName.values()) {
      for (const [partition, { state, error = null }] of unopened) {
        const isOffline = error !== null || hasFailed(directoryOf(state, nodeId)) ||
          this.awaitedDirectory(topic, partition) !== undefined;
        if (isOffline) found.push({ topic, partition, error });
      }
    }
    return found;
  }

  /** The clock that retention uses. */
  get retentionClock(): RetentionClock {
    return this.logs.retention.clock;
  }

  /** Returns the partition that `log` belongs to; undefined if no partition uses the log yet. */
  using(log: PartitionLog): Partition | undefined {
    const name = parsePartitionDirectoryName(log.name);
    const partition = name === null ? undefined : this.find(name.topic, name.partition);
    return partition?.log === log ? partition : undefined;
  }

  *partitions(): Generator<Partition> {
    for (const topic of this.#byName.values()) {
      for (const partition of topic.partitions) if (partition !== undefined) yield partition;
    }
  }

  /** Returns the partition if this broker has a replica of it, as leader or follower. */
  find(topic: string, index: number): Partition | undefined {
    return this.#byName.get(topic)?.partitions[index];
  }

  findById(topicId: Uuid, index: number): Partition | undefined {
    return this.#byId.get(topicId)?.partitions[index];
  }

  /** Returns a partition that has moved away, as long as other replicas may still copy from it. */
  findLeaving(topicId: Uuid, index: number): Partition | undefined {
    return this.#byId.get(topicId)?.leaving.get(index)?.partition;
  }

  /** Resolves when no successor needs records of this broker any more. */
  async handedOver(): Promise<void> {
    const leaving = [...this.#byId.values()].flatMap((topic) => [...topic.leaving.values()])
      .map(({ partition }) => partition);
    await Promise.all([...this.partitions(), ...leaving].flatMap(({ role }) => role.handedOver ?? []));
  }

  /** Returns the partition if this broker leads it. Otherwise returns the error code for the client. */
  leaderOf(topic: string, index: number): Partition | number {
    const partition = this.find(topic, index);
    if (partition?.isLeader === true) return partition;
    if (this.#parts.metadata.topic(topic)?.partitions[index] === undefined) {
      return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    }
    return this.#notServedError(this.#byName.get(topic), index);
  }

  leaderById(topicId: Uuid, index: number): Partition | number {
    const partition = this.findById(topicId, index);
    if (partition?.isLeader === true) return partition;
    const topic = this.#parts.metadata.topicById(topicId);
    if (topic === undefined) return ErrorCode.UNKNOWN_TOPIC_ID;
    if (topic.partitions[index] === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    return this.#notServedError(this.#byId.get(topicId), index);
  }

  /**
   * Returns true if this broker is the partition's elected leader, but the log still awaits its check at startup. In
   * that case, this call also gives the check priority.
   */
  isAwaited(topic: string, index: number): boolean {
    const unopened = this.#byName.get(topic)?.unopened.get(index);
    return unopened?.state.leader === this.#parts.nodeId &&
      this.logs.unchecked.want(partitionDirectoryName(topic, index));
  }

  /** Records a fetch from a follower. */
  onHeard(id: NodeId): void {
    this.#heardMs.set(id, this.#parts.clock.monotonicMs());
  }

  /** The configs of a topic that has partitions here. */
  configOf(topic: string): TopicConfig | undefined {
    return this.#byName.get(topic)?.config;
  }

  /**
   * Updates logs and roles to match `image`, one partition per step. `change` is the difference from the previous
   * image. The caller may do other work between the steps. {@link close} cancels the remaining steps.
   * `keep` is called before a topic is dropped, and returns whether its logs stay on the disk.
   */
  *apply(
    image: MetadataImage,
    change: MetadataChange,
    keep: (topic: TopicChange) => boolean = () => false,
  ): Generator<void> {
    this.#image = image;
    if (change.brokers.size > 0) this.#findNeighbours(image);
    // One change may delete a topic and create it again under the same name, so old logs are removed first.
    for (const topic of change.topics.values()) {
      if (topic.after === null) yield* this.#drop(topic.id, keep(topic) ? topic.id : undefined);
      // This broker has missed the deletion, and the topic was undeleted under another name.
      else if (topic.name !== (topic.before ?? topic).name) yield* this.#drop(topic.id, undefined);
    }
    // A replica must know that its topic has become writable before a later change makes it the leader.
    if (this.#parts.plugins.changesWriteModes(change)) this.#refreshWriteModes(image);
    for (const topic of change.topics.values()) {
      if (topic.after !== null) yield* this.#update(image, topic.after, topic.partitions);
    }
    for (const { type, name } of change.configs) {
      if (type === ConfigResourceType.TOPIC) this.#refreshTopic(image, name);
    }
  }

  #findNeighbours(image: MetadataImage): void {
    const { nodeId, config } = this.#parts;
    const before = this.#neighbours;
    this.#neighbours = neighboursOf(image, nodeId, config.get("inter.broker.listener.name"));
    if (before.symmetricDifference(this.#neighbours).size === 0) return;
    for (const name of this.#byName.keys()) this.#refreshTopic(image, name);
  }

  /**
   * Renames stray logs, which are logs that the metadata does not assign to this broker. As in Kafka, they are
   * kept on disk, because the metadata might be from a disk snapshot or another cluster. A log is deleted instead if
   * its topic has a recorded deletion, or if a reassignment has removed the replica and no other replica needs it.
   */
  setStraysAside(): void {
    this.#knowsStrays = true;
    this.logs.onStarted();
    for (const log of [...this.logs.logs()]) this.#setStrayAside(log);
    // The topic of a log that awaits its check is not known yet.
    if (!this.logs.unchecked.isEmpty) return;
    const remaining = new Set(Array.from(this.logs.logs(), ({ topicId }) => topicId));
    for (const id of this.deletedTopics) if (!remaining.has(id)) this.deletedTopics.delete(id);
  }

  #setStrayAside(log: PartitionLog): void {
    const partition = this.using(log) === undefined ? parsePartitionDirectoryName(log.name) : null;
    if (partition === null || this.#byName.get(partition.topic)?.leaving.has(partition.partition)) return;
    if (this.awaitedDirectory(partition.topic, partition.partition) !== undefined) return;
    if (this.#leaveLate(log, partition)) return;
    try {
      this.#discard(partition.topic, partition.partition);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#parts.logger.error(
        "failed to rename the directory of a partition that is not in the cluster metadata",
        {
          log: log.name,
          reason: error.message,
        },
      );
    }
  }

  /**
   * Lets a replica leave that was moved away while this broker was down. Returns false if the log is no such replica.
   */
  #leaveLate(log: PartitionLog, { topic: name, partition: index }: TopicPartition): boolean {
    const { metadata: { image }, nodeId } = this.#parts;
    const topic = image.topics.byName.get(name);
    const state = topic?.partitions[index];
    if (state === undefined || topic!.id !== log.topicId || state.replicas.includes(nodeId)) return false;
    // Metadata from a disk snapshot may not know of the move that brought the log here.
    if (log.epochs.latestEpoch >= state.leaderEpoch) return false;
    const hosted = this.#host(image, topic!);
    this.#open(hosted, index, state);
    this.#moveAway(hosted, index, state);
    return true;
  }

  #discard(topic: string, partition: number, { isReplaced = false } = {}): void {
    const log = this.logs.get(topic, partition)!;
    // A crash may have come between the note of a kept topic and the renames of its directories.
    const keptAs = this.#parts.keptTopics().isKept(log.topicId, topic) ? log.topicId! : undefined;
    const isDeleted = keptAs !== undefined || log.topicId !== null && this.deletedTopics.has(log.topicId);
    if (isDeleted && this.logs.displacedBy(log) === undefined) {
      return this.logs.delete(topic, partition, { keptAs });
    }
    const directory = this.logs.setAside(topic, partition, { isReplaced });
    const name = `${topic}-${partition}`;
    this.#parts.logger.warn(
      "renamed the directory of a stray partition, which is not in the cluster metadata",
      {
        log: name,
        directory,
      },
    );
  }

  /** Completes all requests that wait for a partition. The log manager closes the logs. */
  close(): void {
    this.isClosed = true;
    this.#reopenTimer?.cancel();
    for (const partition of this.partitions()) partition.close();
    for (const { leaving } of this.#byId.values()) {
      for (const { partition } of leaving.values()) partition.close();
    }
  }

  /**
   * Returns whether a replica may be in the ISR. It may not if:
   *
   * - its broker is fenced or stopping,
   * - its broker has restarted since the replica's last fetch, or
   * - its log directory is full or offline.
   */
  #isEligible(id: NodeId, brokerEpoch: number, directory: Uuid): boolean {
    const broker = this.#parts.metadata.image.brokers.get(id);
    if (broker === undefined || broker.fenced || broker.inControlledShutdown) return false;
    if (broker.fullLogDirs.includes(directory) || !isDirectoryOnline(broker, directory)) return false;
    return brokerEpoch < 0 || brokerEpoch === broker.epoch;
  }

  /**
   * Returns the error code for a partition that exists but that this broker does not serve. `hosted` is the partition's
   * topic, or undefined if this broker has no partition of that topic.
   */
  #notServedError(hosted: HostedTopic | undefined, index: number): number {
    if (hosted === undefined) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const { unchecked } = this.logs;
    if (unchecked.want(partitionDirectoryName(hosted.name, index))) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    if (this.logs.isNameTaken(hosted.name, index)) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    // A log that cannot be opened is treated like a log on a failed disk.
    const isLost = hosted.unopened.has(index) || (hosted.partitions[index]?.log.offline ?? null) !== null;
    return isLost ? ErrorCode.KAFKA_STORAGE_ERROR : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  *#update(image: MetadataImage, topic: TopicImage, indexes: readonly number[]): Generator<void> {
    const hosted = this.#host(image, topic);
    for (const index of indexes) {
      yield;
      if (this.isClosed) return;
      const state = topic.partitions[index];
      if (state === undefined) continue;
      const isReplica = state.replicas.includes(this.#parts.nodeId);
      const known = hosted.partitions[index];
      if (!isReplica) {
        this.#moveAway(hosted, index, state);
      } else if (known !== undefined) {
        known.update(state);
        this.events.onRole(known);
      } else if (!this.#moveBack(hosted, index, state)) {
        this.#open(hosted, index, state);
      }
    }
  }

  /** Removes a replica that a reassignment has taken away. Its log stays until no other replica needs it. */
  #moveAway(hosted: HostedTopic, index: number, state: PartitionImage): void {
    const partition = hosted.partitions[index];
    if (partition === undefined) {
      const isAwaited = hosted.unopened.has(index) &&
        this.logs.unchecked.has(partitionDirectoryName(hosted.name, index));
      if (this.awaitedDirectory(hosted.name, index) !== undefined) this.#deleteLog(hosted.name, index);
      // A log that awaits its check leaves when it is open.
      if (isAwaited) hosted.unopened.set(index, { state });
      else hosted.unopened.delete(index);
      return;
    }
    partition.update(state);
    const entry = { partition };
    hosted.partitions[index] = undefined;
    hosted.leaving.set(index, entry);
    this.logs.futures.forget(partition.log.name);
    this.events.onGone(partition);
    const isLeaving = () => !this.isClosed && hosted.leaving.get(index) === entry;
    void Promise.all([partition.role.handedOver, this.#parts.untilUnneeded(partition, isLeaving)]).then(
      () => {
        if (isLeaving()) this.#endLeaving(hosted, index);
      },
    );
  }

  /** Lets a replica that is still leaving go on with its log. Returns false if there is no such replica. */
  #moveBack(hosted: HostedTopic, index: number, state: PartitionImage): boolean {
    const partition = hosted.leaving.get(index)?.partition;
    if (partition === undefined) return false;
    hosted.leaving.delete(index);
    hosted.partitions[index] = partition;
    partition.update(state);
    this.events.onRole(partition);
    return true;
  }

  #endLeaving(hosted: HostedTopic, index: number): void {
    const partition = hosted.leaving.get(index)?.partition;
    if (partition === undefined) return;
    hosted.leaving.delete(index);
    partition.close();
    this.#deleteLog(hosted.name, index);
  }

  #open(hosted: HostedTopic, index: number, state: PartitionImage): void {
    const { logs, logger, nodeId, hasFailed } = this.#parts;
    const { name, id } = hosted;
    const before = hosted.unopened.get(index);
    if (logs.unchecked.has(partitionDirectoryName(name, index))) {
      return this.#awaitCheck(hosted, index, state);
    }
    const isNew = before === undefined
      ? this.#knowsStrays && logs.get(name, index) === undefined
      : before.isNew === true;
    hosted.unopened.set(index, { state, isNew });
    try {
      const existing = logs.get(name, index);
      // The partition's log directory has failed, but its disk may come back. A new log in another directory would then
      // only waste space, so none is created.
      if (existing === undefined && hasFailed(directoryOf(state, nodeId))) return;
      // Moves an existing log aside if it has another topic id. The log of a deleted topic must not become the data of
      // a new topic with the same name (KIP-516).
      if (existing !== undefined && existing.topicId !== null && !namesTopic(existing.topicId, id)) {
        this.#discard(name, index, { isReplaced: true });
      }
      const config = this.#parts.plugins.logConfigOf(hosted.config);
      if (logs.awaitedDirectory(name, index) !== undefined) {
        // Retention runs on the old log too, and its records count again if the new disk never returns.
        existing!.config = config;
        return;
      }
      const log = logs.get(name, index) === undefined
        ? this.#firstLog(hosted, index, { state, config })
        : logs.getOrCreate(name, index, { topicId: id, config });
      if (log === null) return;
      log.config = config;
      const start = { state, settings: this.#settingsOf(hosted, index) };
      const partition = new Partition({ topic: name, topicId: id, index }, log, this.#context, start);
      hosted.partitions[index] = partition;
      hosted.unopened.delete(index);
      if (before?.error !== undefined) {
        logger.info("opened a partition that had failed", { topic: name, partition: index });
      }
      this.events.onRole(partition);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#onOpenFailed(hosted, index, { ...before, state, isNew }, error);
    }
  }

  /**
   * Creates the log of a partition that has none. Returns null if {@link #onSettled} will follow instead, because the
   * name is still taken or a kept log comes back. Throws DiskError.
   */
  #firstLog(
    { id, name: topic }: HostedTopic,
    index: number,
    { state, config }: { readonly state: PartitionImage; readonly config: LogConfig },
  ): PartitionLog | null {
    const { logs, nodeId } = this.#parts;
    if (logs.isNameTaken(topic, index)) return null;
    const kept = this.#parts.keptTopics().askBack(id, index);
    const isInSync = state.isr.includes(nodeId);
    if (kept !== undefined) logs.kept.bringBack(kept, { topic, config, isInSync });
    if (logs.isNameTaken(topic, index)) return null;
    const log = logs.getOrCreate(topic, index, { topicId: id, config });
    // An undeleted partition goes on with those replicas in sync that had their logs a moment ago.
    if (isInSync && this.#undeletedEpoch(id, index) !== undefined) {
      log.repair.onEndLost();
      log.repair.expectEnd(kept?.highWatermark ?? 0);
    }
    return log;
  }

  /**
   * Waits for a log that needs recovery. The recovery has its own retries, and a failed disk is reported as a whole.
   */
  #awaitCheck(hosted: HostedTopic, index: number, state: PartitionImage): void {
    const { logs, nodeId, hasFailed } = this.#parts;
    const before = hosted.unopened.get(index);
    const error = logs.unchecked.failureOf(partitionDirectoryName(hosted.name, index));
    if (error === undefined || hasFailed(directoryOf(state, nodeId))) hosted.unopened.set(index, { state });
    else this.#reportOffline(hosted, index, { ...before, state }, error);
  }

  /** Plans the next attempt, and reports the failure if it has lasted. */
  #onOpenFailed(hosted: HostedTopic, index: number, before: Unopened, error: DiskError): void {
    const { clock, timers } = this.#parts;
    const nowMs = clock.monotonicMs();
    const { failedMs = nowMs, ...rest } = before;
    // An I/O error gets no timer, because each attempt on a dying disk may block the process.
    if (error.code === "io") return this.#reportOffline(hosted, index, rest, error);
    const hasLasted = before.error !== undefined || nowMs - failedMs >= LASTING_MS;
    this.#reopenTimer ??= timers.after(
      hasLasted ? REOPEN_MS : FIRST_REOPEN_MS,
      () => this.#retryFailedOpens(),
    );
    if (hasLasted) this.#reportOffline(hosted, index, { ...rest, failedMs }, error);
    else hosted.unopened.set(index, { ...rest, failedMs });
  }

  /** Tells the operator once. The controller is told each time, because another replica may be able to lead by now. */
  #reportOffline(hosted: HostedTopic, index: number, before: Unopened, error: DiskError): void {
    const { logger, onAwaiting } = this.#parts;
    hosted.unopened.set(index, { ...before, error });
    if (before.error === undefined) {
      logger.error("could not open a partition", {
        topic: hosted.name,
        partition: index,
        reason: error.message,
      });
    }
    onAwaiting({ topicId: hosted.id, index });
  }

  #retryFailedOpens(): void {
    this.#reopenTimer = null;
    for (const hosted of this.#byId.values()) {
      for (const [index, { failedMs }] of [...hosted.unopened]) {
        if (failedMs !== undefined) this.#openLate(hosted, index);
      }
    }
  }

  #openLate(hosted: HostedTopic, index: number): void {
    const { state } = hosted.unopened.get(index)!;
    this.#open(hosted, index, state);
    const partition = hosted.partitions[index];
    if (!state.replicas.includes(this.#parts.nodeId)) this.#moveAway(hosted, index, state);
    else if (partition !== undefined) this.events.onOpenedLate(partition);
    else if (this.awaitedDirectory(hosted.name, index) !== undefined) {
      this.#parts.onAwaiting({ topicId: hosted.id, index });
    }
  }

  /** Called when a log has been checked and opened, or when a log has been deleted and its name is free again. */
  #onSettled({ topic, partition: index }: TopicPartition): void {
    if (this.isClosed) return;
    const hosted = this.#byName.get(topic);
    if (hosted?.unopened.has(index) === true) return this.#openLate(hosted, index);
    const log = this.logs.get(topic, index);
    if (log !== undefined && this.#knowsStrays) this.#setStrayAside(log);
  }

  #host(image: MetadataImage, topic: TopicImage): HostedTopic {
    let hosted = this.#byId.get(topic.id);
    if (hosted === undefined) {
      hosted = {
        id: topic.id,
        name: topic.name,
        ...this.#resolve(image, topic.name),
        partitions: [],
        unopened: new Map(),
        leaving: new Map(),
      };
      this.#byId.set(topic.id, hosted);
      this.#byName.set(topic.name, hosted);
    }
    return hosted;
  }

  *#drop(id: Uuid, keptAs: Uuid | undefined): Generator<void> {
    const hosted = this.#byId.get(id);
    if (hosted === undefined) return;
    this.#byId.delete(id);
    if (this.#byName.get(hosted.name) === hosted) this.#byName.delete(hosted.name);
    for (const index of [...hosted.leaving.keys()]) this.#endLeaving(hosted, index);
    for (const index of [...hosted.partitions.keys(), ...hosted.unopened.keys()]) {
      if (this.isClosed) return;
      this.#dropPartition(hosted, index, keptAs);
      yield;
    }
  }

  #dropPartition(hosted: HostedTopic, index: number, keptAs?: Uuid): void {
    const partition = hosted.partitions[index];
    const isOutdated = hosted.unopened.has(index) &&
      this.logs.awaitedDirectory(hosted.name, index) !== undefined;
    const isUnchecked = hosted.unopened.delete(index) &&
      this.logs.unchecked.has(partitionDirectoryName(hosted.name, index));
    if (partition !== undefined) {
      hosted.partitions[index] = undefined;
      partition.close();
      this.events.onGone(partition);
    }
    if (partition !== undefined || isUnchecked || isOutdated) this.#deleteLog(hosted.name, index, keptAs);
  }

  #deleteLog(topic: string, partition: number, keptAs?: Uuid): void {
    try {
      this.logs.delete(topic, partition, { keptAs });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#parts.logger.error("could not delete a partition", { topic, partition, reason: error.message });
    }
  }

  #resolve(image: MetadataImage, name: string): Pick<HostedTopic, "config" | "writeMode" | "admission"> {
    const { plugins } = this.#parts;
    const config = this.#parts.config.topic(topicConfigs(image, name));
    // `image` may be the published one, which is behind while a change is applied. A write mode must not go back.
    const writeMode = plugins.writeModeOf(name, { image: this.#image, config });
    const admission = admissionOf(name, config, { writeMode, plugin: plugins.admissionOf(name) });
    return { config, writeMode, admission };
  }

  #refreshWriteModes(image: MetadataImage): void {
    for (const { name, config, writeMode } of this.#byName.values()) {
      const { kind, refusal } = this.#parts.plugins.writeModeOf(name, { image, config });
      if (kind !== writeMode.kind || refusal !== writeMode.refusal) this.#refreshTopic(image, name);
    }
  }

  #refreshTopic(image: MetadataImage, name: string): void {
    const hosted = this.#byName.get(name);
    if (hosted === undefined) return;
    Object.assign(hosted, this.#resolve(image, name));
    const logConfig = this.#parts.plugins.logConfigOf(hosted.config);
    for (const index of hosted.unopened.keys()) {
      if (this.awaitedDirectory(name, index) !== undefined) this.logs.get(name, index)!.config = logConfig;
    }
    for (
      const partition of [
        ...hosted.partitions,
        ...[...hosted.leaving.values()].map((one) => one.partition),
      ]
    ) {
      if (partition === undefined) continue;
      partition.log.config = logConfig;
      partition.settings = this.#settingsOf(hosted, partition.index);
    }
  }

  #undeletedEpoch(topicId: Uuid, index: number): number | undefined {
    const { leaderEpoch, partitionCount } = lastUndeleteOf(this.#image, topicId);
    return index < partitionCount ? leaderEpoch : undefined;
  }

  #settingsOf({ id, config, writeMode, admission }: HostedTopic, index: number): PartitionSettings {
    return {
      minInSyncReplicas: config["min.insync.replicas"],
      flushing: flushingOf(config),
      admission,
      writeMode,
      undeletedEpoch: this.#undeletedEpoch(id, index),
      throttled: throttledSides(config, index, this.#parts.nodeId),
    };
  }
}

/** Creates the replication quotas. Their rates follow changes of the broker's configs. */
export function replicationQuotas(config: BrokerConfig, clock: ReplicaManagerParts["clock"]) {
  return {
    leader: new ByteQuota(clock, () => config.get("leader.replication.throttled.rate") ?? Infinity),
    follower: new ByteQuota(clock, () => config.get("follower.replication.throttled.rate") ?? Infinity),
    rebalance: new ByteQuota(clock, () => {
      const rate = config.get("rebalance.throttle.bytes.per.second");
      return rate < 0 ? Infinity : rate;
    }),
  };
}
