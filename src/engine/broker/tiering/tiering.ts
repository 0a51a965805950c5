/**
 * Schedules a broker's tiered storage work (KIP-405). A partition that this broker leads gets one of these tasks:
 * - With tiered storage enabled, a `PartitionTier` uploads closed segments, applies retention and serves reads.
 * - On a read-only node, a `StoreFollower` instead appends another cluster's uploads to the local log.
 * - After tiered storage was disabled with deletion, a `StoredRemoval` deletes the partition's remote segments.
 *
 * Each task runs every `remote.log.manager.task.interval.ms`, or after a growing backoff if it has failed. The class
 * also owns the scheduler in which the tasks take turns, the read memory, the quotas, the cleanup of deleted topics and the change list for read-only nodes.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { MetadataChange } from "../../../common/metadata/change.ts";
import { backoffMs } from "../../../common/platform/time/backoff.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { Platform, Timer } from "../../../common/platform/platform.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import type { StorePermissions } from "../../tier/history/store_permissions.ts";
import { isLocalError, type ObjectStore, StoreError } from "../../tier/store/object_store.ts";
import { type StoreWarning, storeWarning } from "../../tier/store/store_warnings.ts";
import type { TieredPartition } from "../../tier/catalogue/object_keys.ts";
import { PartitionTier, type TierContext, type TierOwner } from "../../tier/partition_tier.ts";
import { ReadMemory } from "../../tier/read/read_memory.ts";
import { TIER_TIMES, type TierTimes } from "../../tier/tier_times.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { Partition } from "../replica/partition.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { KeptTopics } from "../replica/kept_topics.ts";
import { StoreFollower } from "./follow_store.ts";
import { Leftovers } from "./leftovers.ts";
import { ChangesWriter } from "./store_changes.ts";
import { StoredRemoval } from "./stored_removal.ts";
import { StoreLimits } from "./store_limits.ts";
import { isAboutRemoved } from "../../log/segments/segment.ts";
import { StoreScheduler } from "../../tier/store_scheduler.ts";

/** The parts of a broker that tiered storage uses. */
export interface TieringServices {
  readonly nodeId: NodeId;
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly platform: Platform;
  readonly replicas: ReplicaManager;
  readonly metadata: MetadataCache;
  readonly keptTopics: Pick<KeptTopics, "stored" | "keepMs" | "noteOf">;
  /** Returns true if this broker has not missed heartbeats, so that it certainly still leads its partitions. */
  readonly hasLease: () => boolean;
  /** Sends a heartbeat at once. */
  readonly tellController: () => void;
}

export interface TieringParts extends Omit<TieringServices, "tellController"> {
  readonly store: ObjectStore;
  /** Decides whether this node may change the object store. On a read-only node it is a {@link StoreFollower}. */
  readonly permissions: StorePermissions;
  /** The intervals of tiered storage work. Default: {@link TIER_TIMES}. */
  readonly times?: TierTimes | undefined;
}

/** The work on one partition. */
interface Task {
  readonly partition: Partition;
  readonly tier: PartitionTier | StoredRemoval;
  failures: number;
  /** Why the object store has failed since the last success; null if it has not. */
  reason: string | null;
  readonly warning: StoreWarning;
  /** The timer for the next run; null while the task is running. */
  timer: Timer | null;
}

/** A broker that has lost its lease checks for it at this interval, and lets its tasks decide anew after the longer time. */
const LEASE_POLL_MS = 50;
const LEASE_WAIT_MS = 1_000;

export class Tiering {
  readonly #parts: TieringParts;
  readonly #context: TierContext;
  readonly #limits: StoreLimits;
  readonly #tasks = new Map<Partition, Task>();
  /**
   * Maps a partition to the leader epoch in which its tiered storage was last seen to be disabled. Only partitions that
   * this broker leads are recorded. The map shows whether tiered storage was enabled during the current leader epoch.
   */
  readonly #untieredEpochs = new WeakMap<Partition, number>();
  /**
   * Partitions that appear to have tiered storage disabled while a metadata update is being applied. A config change in
   * the same update may enable tiered storage, so these partitions are checked again after the config changes.
   */
  readonly #maybeUntiered = new Set<Partition>();
  /**
   * For each partition that this broker leads, the job that removes its data from tiered storage. The job may be
   * running or finished.
   */
  readonly #removals = new WeakMap<Partition, StoredRemoval>();
  readonly #leftovers: Leftovers;
  readonly #keptWarning: StoreWarning;
  readonly #changes: ChangesWriter;
  /** The wait for the lease, which all partitions share. */
  #leaseWait: Promise<void> | null = null;
  #timer: Timer;
  #isStopped = false;

  constructor(parts: TieringParts) {
    this.#parts = parts;
    const { nodeId, config, logger, platform, store, permissions, times = TIER_TIMES } = parts;
    const scheduler = new StoreScheduler(config);
    const memory = new ReadMemory(platform, {
      scheduler,
      waiting: () => config.get("remote.log.reader.max.pending.tasks"),
      isThrottled: () => this.#limits.reads.waitMs > 0,
    });
    const limits = this.#limits = new StoreLimits(parts, memory.buffers);
    const throttleUpload = (bytes: number) => limits.copies.take(bytes);
    const { retentionClock } = parts.replicas;
    this.#context = {
      store,
      permissions,
      times,
      platform,
      retentionClock,
      logger,
      memory,
      scheduler,
      brokerId: nodeId,
      throttleUpload,
      cachedStore: limits.store,
      isFollowing: permissions instanceof StoreFollower,
      isEncoding: config.get("rsm.config.compression.enabled") || config.get("rsm.config.encryption.enabled"),
    };
    this.#leftovers = new Leftovers(parts, scheduler);
    this.#keptWarning = storeWarning(
      parts,
      "failed to apply the retention of a deleted topic in remote storage",
    );
    parts.keptTopics.stored = {
      expire: (place, owner) => this.#expireKept({ ...place, index: place.partition }, owner),
      release: (place) => this.#leftovers.release({ ...place, index: place.partition }),
    };
    this.#changes = new ChangesWriter(parts);
    this.#timer = this.#startUpdates();
  }

  /**
   * Starts or stops the task of a partition. Called when the partition is added to this broker, or its role or configs
   * change.
   */
  onRole(partition: Partition): void {
    const task = this.#tasks.get(partition);
    const { config } = partition.log;
    const isTiered = partition.isLeader && (config.tier ?? null) !== null;
    const isRemoving = task?.tier instanceof StoredRemoval;
    const needsRemoval = partition.isLeader && !isTiered && (isRemoving || config.deletesStored === true);
    if (partition.isLeader && !isTiered) this.#maybeUntiered.add(partition);
    if (this.#isStopped) return;
    const isTaskWanted = isRemoving ? needsRemoval : isTiered;
    if (task !== undefined && !isTaskWanted) this.#stopTask(task);
    if (this.#tasks.has(partition) || !(isTiered || needsRemoval)) return;
    const tier = isTiered ? partition.tier = this.#tierOf(partition) : this.#removalOf(partition);
    const warning = storeWarning(
      this.#parts,
      "remote storage is failing: segments stay on the local disk until they are uploaded",
    );
    const newTask: Task = { partition, tier, warning, failures: 0, reason: null, timer: null };
    this.#tasks.set(partition, newTask);
    void this.#run(newTask);
  }

  #removalOf(partition: Partition): StoredRemoval {
    const { platform: { clock, random } } = this.#context;
    const isWanted = () => partition.isLeader && this.#parts.hasLease() && partition.log.config.tier === null;
    const removal = new StoredRemoval({ ...this.#context, clock, random, isWanted }, partition);
    this.#removals.set(partition, removal);
    return removal;
  }

  #tierOf(partition: Partition): PartitionTier {
    const isNew = this.#untieredEpochs.get(partition) === partition.leaderEpoch;
    this.#untieredEpochs.delete(partition);
    return new PartitionTier(this.#context, partition, {
      get log() {
        return partition.log;
      },
      isLeader: () => partition.isLeader && this.#parts.hasLease(),
      doubt: () =>
        partition.isLeader && !this.#parts.hasLease() ? this.#leaseWait ??= this.#awaitLease() : null,
      isNew,
      mayBeLost: hasNoRecords(partition.log) && partition.leaderEpoch > 0,
      onReadFinished: () => partition.fetches.onStored(),
      onStale: () => this.#runSoon(partition),
    });
  }

  /** Applies retention to the objects of a deleted topic that is kept. The next check repeats what has failed. */
  async #expireKept(partition: TieredPartition, owner: Pick<TierOwner, "log" | "isLeader">): Promise<void> {
    if (this.#isStopped || this.#context.isFollowing) return;
    const unused = { doubt: () => null, onReadFinished() {}, onStale() {} };
    const tier = new PartitionTier(this.#context, partition, {
      ...owner,
      ...unused,
      isNew: false,
      mayBeLost: false,
    });
    try {
      await tier.removeExpired();
      this.#keptWarning.onSuccess();
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#keptWarning.onFailure(error, { partition: `${partition.topic}-${partition.index}` });
    } finally {
      tier.close();
    }
  }

  async #awaitLease(): Promise<void> {
    const { platform: { timers }, hasLease } = this.#parts;
    for (let waitedMs = 0; waitedMs < LEASE_WAIT_MS; waitedMs += LEASE_POLL_MS) {
      await timers.sleep(LEASE_POLL_MS);
      if (this.#isStopped || hasLease()) break;
    }
    this.#leaseWait = null;
  }

  /** Called when a partition leaves this broker, because it was deleted or has moved to other brokers. */
  onGone(partition: Partition): void {
    this.#leftovers.onGone(partition);
    const task = this.#tasks.get(partition);
    if (task !== undefined) this.#stopTask(task);
  }

  onMetadata(change: MetadataChange): void {
    this.#leftovers.onMetadata(change);
    if (change.configs.length > 0) this.#updateTasks();
    for (const partition of this.#maybeUntiered) {
      if (partition.isLeader && partition.tier === null) {
        this.#untieredEpochs.set(partition, partition.leaderEpoch);
      }
    }
    this.#maybeUntiered.clear();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
    for (const { tier, timer } of this.#tasks.values()) {
      timer?.cancel();
      // `partition.tier` must stay set after the close. If it were null, fetches that wait for tiered storage would
      // report that the records no longer exist.
      tier.close();
    }
    this.#context.memory.close();
    this.#limits.close();
    this.#leftovers.stop();
    this.#changes.stop();
  }

  #stopTask({ partition, tier, timer }: Task): void {
    timer?.cancel();
    tier.close();
    partition.tier = null;
    this.#tasks.delete(partition);
  }

  /**
   * Runs a partition's task without waiting for its timer, because tiered storage has changed. A task whose last run
   * failed keeps waiting for its timer.
   */
  #runSoon(partition: Partition): void {
    const task = this.#tasks.get(partition);
    if (task === undefined || task.timer === null || task.failures > 0) return;
    task.timer.cancel();
    void this.#run(task);
  }

  /** Re-evaluates which task each partition needs, because the configs of a topic may have changed. */
  #updateTasks(): void {
    for (const partition of this.#parts.replicas.partitions()) this.onRole(partition);
  }

  /** Starts the periodic check of all partitions, which picks up changes of broker configs. */
  #startUpdates(): Timer {
    const { config, platform } = this.#parts;
    return every(platform, { intervalMs: () => config.get("remote.log.manager.task.interval.ms") }, () => {
      this.#updateTasks();
      this.#limits.fit();
    });
  }

  async #run(task: Task): Promise<void> {
    task.timer = null;
    try {
      if (task.tier instanceof PartitionTier) await this.#removals.get(task.partition)?.whenIdle;
      if (this.#isCurrent(task)) {
        await this.#work(task);
        this.#onDone(task);
      }
    } catch (error) {
      this.#onFailed(task, error);
    }
    if (task.tier instanceof PartitionTier) task.tier.onWorked(task.reason);
    if (task.failures === 0 && !this.#context.isFollowing) this.#changes.onWorked();
    if (this.#isCurrent(task)) this.#runLater(task);
  }

  #work(task: Task): Promise<void> {
    const { partition, tier } = task;
    const { permissions, cachedStore, scheduler } = this.#context;
    const isFollowing = tier instanceof PartitionTier && permissions instanceof StoreFollower;
    if (!isFollowing) return tier.work();
    return scheduler.run("upkeep", tier, async () => {
      if (this.#isCurrent(task)) await permissions.follow(partition, tier, cachedStore);
    });
  }

  #runLater(task: Task): void {
    const { config, platform: { timers, random } } = this.#parts;
    const waitMs = task.failures === 0
      ? config.get("remote.log.manager.task.interval.ms")
      : backoffMs(task.failures, {
        firstMs: config.get("remote.log.manager.task.retry.backoff.ms"),
        maxMs: config.get("remote.log.manager.task.retry.backoff.max.ms"),
      }, random);
    task.timer = timers.after(waitMs, () => void this.#run(task));
  }

  #isCurrent(task: Task): boolean {
    return !this.#isStopped && this.#tasks.get(task.partition) === task;
  }

  #onDone(task: Task): void {
    task.warning.onSuccess("remote storage is available again");
    task.failures = 0;
    task.reason = null;
  }

  /** Counts the failure of a task. Metrics and `sluice doctor` show it unless its cause is local. */
  #onFailed(task: Task, error: unknown): void {
    if (!(error instanceof StoreError || error instanceof DiskError)) throw error;
    task.failures++;
    // Retention may delete a segment during its upload.
    if (!this.#isCurrent(task) || error instanceof DiskError && isAboutRemoved(error)) return;
    if (!isLocalError(error)) task.reason = error.message;
    task.warning.onFailure(error, { partition: nameOf(task) });
  }
}

/**
 * Returns true if a log has no records, because it is new or has lost all of them. In the second case, the log's
 * offsets may suggest otherwise, because the end offset comes from the last checkpoint.
 */
function hasNoRecords({ integrity, logStartOffset, logEndOffset }: Partition["log"]): boolean {
  const missing = integrity.unreadableFrom(logStartOffset);
  return logEndOffset === 0 ||
    missing !== undefined && missing.from <= logStartOffset && missing.to >= logEndOffset;
}

function nameOf({ partition }: Task): string {
  return `${partition.topic}-${partition.index}`;
}
