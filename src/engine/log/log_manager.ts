/**
 * The logs of a node: opens the logs in its data directories, creates and deletes logs, and maintains them until it is
 * closed. `manager/` holds its parts: {@link LogStartup}, {@link OpenLogs}, {@link startUpkeep} and
 * {@link closeDirectories}.
 */

import { assert } from "../../common/core/assert.ts";
import type { Uuid } from "../../common/core/ids.ts";
import { DiskError } from "../../common/platform/disk.ts";
import type { Timers } from "../../common/platform/platform.ts";
import { CompactionRunner, type CompactionRunnerSettings } from "./compaction/compaction_runner.ts";
import { Scrubber } from "./corruption/scrubber.ts";
import { parsePartitionDirectoryName, partitionDirectoryName } from "./files/file_names.ts";
import type { LogConfig } from "./log_config.ts";
import { createLogContext, type LogContext, type LogContextOptions } from "./log_context.ts";
import { LogDirectory } from "./log_directory.ts";
import { LogDisk } from "./files/log_disk.ts";
import { endOf, hadRecords } from "./manager/found_logs.ts";
import { KeptLogs } from "./manager/kept_logs.ts";
import { OpenLogs } from "./manager/open_logs.ts";
import { LogScheduler } from "./manager/scheduler.ts";
import { closeDirectories, type ShutdownOptions } from "./manager/shutdown.ts";
import { LogStartup, type StartupOptions } from "./manager/startup.ts";
import type { UncheckedLogs } from "./manager/unchecked_logs.ts";
import { startUpkeep, type UpkeepIntervals, writeCheckpoints } from "./manager/upkeep.ts";
import { FutureLogs } from "./moves/future_logs.ts";
import type { PartitionLog } from "./partition_log.ts";
import { areOtherTopics, namesTopic } from "./files/partition_metadata.ts";
import { baseName, join } from "./files/paths.ts";
import { createLog } from "./new_log.ts";
import { enforceRetention } from "./retention/retention.ts";
import { RetentionRunner } from "./retention/retention_runner.ts";
import { sum } from "../../common/core/collections/lists.ts";

export interface LogManagerOptions extends LogContextOptions, StartupOptions, UpkeepIntervals {
  /** `log.dirs`; created when absent. */
  readonly directories: readonly string[];
  /**
   * The configured directories that are on a missing disk. These directories are not created, and are treated as
   * failed.
   */
  readonly missing?: ReadonlySet<string>;
  /** Returns true for a cordoned directory, which takes no new logs (KIP-1066). By default no directory is cordoned. */
  readonly isCordoned?: (directory: string) => boolean;
}

/**
 * Node-wide retention settings, in addition to the topics' configurations. They decide when retention runs and how much
 * it removes.
 */
export interface RetentionSettings {
  /** `log.retention.check.interval.ms`; five minutes by default. */
  readonly checkIntervalMs?: number;
  /** Delay of the first check, if shorter than the interval. */
  readonly firstCheckMs?: number;
  /**
   * The current `log.retention.disk.percent`: the share of each disk that all logs may use; null or absent for no
   * limit.
   */
  readonly diskPercent?: () => number | null;
}

/**
 * How often the disk percentage limits are checked. The interval is short, because a disk can fill up within one
 * `log.retention.check.interval.ms`.
 */
const SHARE_INTERVAL_MS = 5000;
/** How often the scrubber checks for segments that are due for verification, in milliseconds. */
const SCRUB_CHECK_INTERVAL_MS = 1000;
/**
 * The maximum number of remembered directory preferences. The limit is needed because a preference may be for a
 * partition that is never created.
 */
const MAX_PREFERRED = 100_000;

export class LogManager {
  readonly context: LogContext;
  readonly directories: readonly LogDirectory[];
  readonly retention: RetentionRunner;
  readonly compaction: CompactionRunner;
  /** The future replicas: copies of logs that are being moved to another data directory. */
  readonly futures: FutureLogs;
  /** Logs that exist on disk but are not open yet, because they still need recovery. */
  readonly unchecked: UncheckedLogs;
  /** The logs of deleted topics that can still be undeleted. */
  readonly kept: KeptLogs;
  readonly #options: LogManagerOptions;
  readonly #scheduler: LogScheduler;
  readonly #logs: OpenLogs;
  /**
   * The queues that write the topic ids of new logs. There is one per directory, so that a hanging disk delays only its
   * own logs.
   */
  readonly #newTopicIds: ReadonlyMap<LogDirectory, NewTopicIds>;
  readonly #startup: LogStartup;
  /** The preferred directories of logs that do not exist yet, by log name. */
  readonly #preferred = new Map<string, LogDirectory>();
  #scrubbers: readonly Scrubber[] = [];
  #hasStarted = false;
  #forgetPool: (() => void) | undefined;
  /** The epoch of the broker that uses the directories; -1 before it is known. */
  #brokerEpoch = -1;

  private constructor(options: LogManagerOptions) {
    this.#options = options;
    const context = this.context = createLogContext(options);
    this.directories = options.directories.map((path) => new LogDirectory(context, path));
    assert(this.directories.length > 0, "a log manager has a directory");
    this.retention = new RetentionRunner(context, this.directories);
    this.compaction = new CompactionRunner(context, this.directories);
    const scheduler = this.#scheduler = new LogScheduler(context);
    const logs = this.#logs = new OpenLogs(context, scheduler);
    for (const each of this.directories) each.journal.onFailed = (error) => logs.onFailed(each, error);
    this.#newTopicIds = new Map(
      this.directories.map((each) => [each, new NewTopicIds(context.timers, scheduler)]),
    );
    this.futures = new FutureLogs(context, { logs, isClosed: () => scheduler.stopped });
    this.#startup = new LogStartup(context, { logs, futures: this.futures, scheduler }, options);
    this.unchecked = this.#startup.unchecked;
    this.unchecked.onDone = () => this.noteBrokerEpoch(this.#brokerEpoch);
    this.kept = new KeptLogs(context, {
      directories: this.directories,
      logs,
      scheduler,
      onSettled: (partition) => this.unchecked.onSettled(partition),
    });
    logs.closing.onFree = (path) => {
      const partition = parsePartitionDirectoryName(baseName(path));
      if (partition !== null) this.unchecked.onSettled(partition);
    };
    const { disk, pool } = context;
    this.#forgetPool = disk.onScarceFiles?.(() => pool.closeSome());
  }

  /** Opens all logs. Throws DiskError: "locked" when another process uses a directory. */
  static async open(options: LogManagerOptions): Promise<LogManager> {
    const manager = new LogManager(options);
    const present = manager.#present();
    for (const each of manager.directories) if (!present.includes(each)) manager.#logs.failed.add(each);
    try {
      await manager.#startup.open(present);
    } catch (error) {
      manager.abandon();
      throw error;
    }
    const { context } = manager;
    startUpkeep({ context, logs: manager.#logs, scheduler: manager.#scheduler }, present, options);
    return manager;
  }

  /** Returns the log directories, except those that were missing at startup. */
  #present(): readonly LogDirectory[] {
    const { missing } = this.#options;
    return missing === undefined
      ? this.directories
      : this.directories.filter(({ path }) => !missing.has(path));
  }

  /**
   * The broker epoch of the previous process, if all data that it wrote is certainly on disk; otherwise -1. The data is
   * certainly complete in two cases:
   * - The process shut down cleanly (KIP-966).
   * - The process was killed, but the machine was not rebooted.
   */
  get previousBrokerEpoch(): number {
    return this.#startup.previousBrokerEpoch;
  }

  /**
   * Saves the broker epoch in each data directory. If this process is killed, the next process reads the epoch as
   * {@link previousBrokerEpoch}.
   *
   * Skips directories whose logs still need recovery. The next process takes a saved epoch as proof that the
   * directory's logs are complete.
   */
  noteBrokerEpoch(brokerEpoch: number): void {
    this.#brokerEpoch = brokerEpoch;
    if (brokerEpoch < 0) return;
    const troubled = this.directoriesWithFailures;
    for (const directory of this.directories) {
      if (troubled.has(directory.path) || directory.unopened.size > 0) continue;
      if (directory.isHighWatermarkStale) {
        this.#scheduler.inBackground(
          directory.writeCheckpoint("highWatermarks").then(() => {
            directory.isHighWatermarkStale = false;
            if (!this.#scheduler.stopped) this.noteBrokerEpoch(this.#brokerEpoch);
          }),
        );
        continue;
      }
      try {
        directory.writeRunningMarker(brokerEpoch);
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        // This error is not fatal. If the marker file is missing, the next start only assumes that data may have been
        // lost.
        this.context.report({ kind: "failed", log: error.path, message: error.message });
      }
    }
  }

  /** The directories whose disk has failed. */
  get failedDirectories(): readonly string[] {
    return [...this.#logs.failed].map(({ path }) => path);
  }

  /** The failed directories, and the directories in which an individual log is unusable. */
  get directoriesWithFailures(): ReadonlySet<string> {
    return new Set([...this.failedDirectories, ...this.#logs.directoriesOfOffline()]);
  }

  /** All logs that are open. */
  logs(): Iterable<PartitionLog> {
    return this.#logs.values();
  }

  get count(): number {
    return this.#logs.size;
  }

  get(topic: string, partition: number): PartitionLog | undefined {
    return this.#logs.named(partitionDirectoryName(topic, partition));
  }

  /** Returns the open log with the name `topic-partition`. */
  named(name: string): PartitionLog | undefined {
    return this.#logs.named(name);
  }

  /**
   * Returns the offline data directory to which a partition's log has moved, if only its old log was found. That log
   * must not be used.
   */
  awaitedDirectory(topic: string, partition: number): string | undefined {
    const log = this.get(topic, partition);
    return log === undefined ? undefined : this.#logs.outdated.get(log)?.path;
  }

  /**
   * Whether the directory of a deleted log still has this partition's name, because open files delay its rename, or
   * a kept log is about to get the name. `unchecked.onSettled` is called when that has ended.
   */
  isNameTaken(topic: string, partition: number): boolean {
    const name = partitionDirectoryName(topic, partition);
    return this.kept.isReturning(name) ||
      this.directories.some(({ path }) => this.#logs.closing.has(join(path, name)));
  }

  /** The data directory that holds a log. */
  directoryOf(log: PartitionLog): string {
    return this.#logs.directoryOf(log).path;
  }

  /**
   * Returns the log of a partition, and creates the log if it is missing. Throws DiskError.
   *
   * Also writes the log's topic id file in the background, if the file does not exist yet or was lost in a crash. The
   * id distinguishes this topic from a later topic with the same name.
   *
   * If the checkpoints show that the partition had records but its directory has vanished, the new log is marked as
   * missing those records.
   */
  getOrCreate(topic: string, partition: number, options: { topicId: Uuid; config: LogConfig }): PartitionLog {
    const existing = this.get(topic, partition);
    const scheduler = this.#scheduler;
    if (existing !== undefined) {
      const { topicId } = existing;
      const isCorrupt = topicId !== null && topicId !== options.topicId &&
        namesTopic(topicId, options.topicId);
      if (isCorrupt) {
        const message = `corrected the corrupt topic id ${topicId} in ${existing.directory}`;
        this.context.report({ kind: "rebuilt", log: existing.name, message });
      }
      if (topicId === null || isCorrupt) {
        void scheduler.forLog(existing, () => existing.saveTopicId(options.topicId));
      }
      this.#confirm(existing);
      return existing;
    }
    assert(!scheduler.stopped, "no log is created after the log manager is closed");
    const name = partitionDirectoryName(topic, partition);
    assert(!this.unchecked.has(name), "no log takes the place of one that is not open yet");
    const directory = this.#directoryForNew(name);
    this.#logs.freeName(directory, name);
    const vanished = this.directories.map((each) => each.vanished.get(name)).find((saved) =>
      saved !== undefined && !areOtherTopics(saved.topicId, options.topicId)
    );
    // The entries of a lost log must count after a crash, until the inventory of its successor has the loss.
    const isSuccessor = vanished !== undefined && directory.vanished.get(name) === vanished;
    const isNamesake = isSuccessor || directory.beginNamesake(name);
    const disk = new LogDisk(this.context.disk);
    const log = createLog(directory.contextOf(this.context, disk), {
      directory: join(directory.path, name),
      config: options.config,
      topicId: options.topicId,
      startOffset: vanished?.logStartOffset ?? 0,
      isRepairable: true,
    });
    this.#logs.adopt(log, directory, disk);
    // A log that is created during startup may replace a lost log, so it is not marked as complete. Such a loss may go
    // unnoticed, because the old directory may have vanished before any checkpoint file listed it.
    if (!this.#hasStarted) log.repair.onEndLost();
    for (const each of this.directories) each.vanished.delete(name);
    if (vanished !== undefined) {
      log.repair.reportCorruption("its directory is missing");
      log.repair.expectEnd(endOf(vanished), vanished.committedEpochs);
      void scheduler.forLog(log, () => log.inventory.save());
    }
    this.#newTopicIds.get(directory)!.save(log);
    // The checkpoint files may still have entries for an earlier log with the same name, so the files are rewritten.
    // The write waits for the next event loop iteration, so that logs created at the same time share one write.
    if (isNamesake) {
      void scheduler.forLog(log, () => this.context.timers.yield().then(() => directory.endNamesake(log)));
    }
    return log;
  }

  /**
   * Drops the saved offsets of other topics with the name of `log`, now that the metadata has confirmed this log.
   * Throws DiskError.
   */
  #confirm(log: PartitionLog): void {
    for (const { vanished } of this.directories) vanished.delete(log.name);
    const directory = this.#logs.directoryOf(log);
    if (!directory.displaced.has(log)) return;
    const isNamesake = directory.beginNamesake(log.name);
    directory.displaced.delete(log);
    if (isNamesake) void this.#scheduler.forLog(log, () => directory.endNamesake(log));
  }

  /**
   * Chooses the directory for a new log: the preferred one, or else the one with the fewest logs. Uses a cordoned
   * directory only if there is no other. Throws DiskError if all directories have failed.
   */
  #directoryForNew(name: string): LogDirectory {
    const working = this.directories.filter((each) => !this.#logs.failed.has(each));
    const open = working.filter(({ path }) => this.#options.isCordoned?.(path) !== true);
    const usable = open.length > 0 ? open : working;
    let directory = usable[0];
    if (directory === undefined) {
      throw new DiskError("io", name, `cannot create log ${name}: every log directory is offline`);
    }
    for (const each of usable) if (each.logs.size < directory.logs.size) directory = each;
    const preferred = this.#preferred.get(name);
    this.#preferred.delete(name);
    return preferred !== undefined && usable.includes(preferred) ? preferred : directory;
  }

  /**
   * Called at the end of startup, when every replica of this node has a log. Drops the checkpoint entries of logs that
   * were not found on disk, because this node no longer hosts those partitions.
   */
  onStarted(): void {
    this.#hasStarted = true;
    for (const { vanished } of this.directories) vanished.clear();
  }

  /** Returns true if a log is offline but its data directory still works. Such a log can be opened again. */
  mayReopen(log: PartitionLog): boolean {
    return log.offline !== null && this.named(log.name) === log &&
      !this.#logs.failed.has(this.#logs.directoryOf(log));
  }

  /**
   * Reopens an offline log. Returns null if the log was deleted meanwhile. Throws DiskError, in which case the log
   * stays offline.
   */
  reopen(log: PartitionLog): Promise<PartitionLog | null> {
    this.futures.drop(log.name);
    return this.#logs.reopen(log);
  }

  /** Sets the preferred directory for a partition whose log does not exist on this node yet (KIP-113). */
  prefer(topic: string, partition: number, directory: LogDirectory): void {
    if (this.#preferred.size < MAX_PREFERRED) {
      this.#preferred.set(partitionDirectoryName(topic, partition), directory);
    }
  }

  /**
   * Deletes a partition's log. The directory is renamed as soon as its files are closed, so that the partition can be
   * created again. The renamed directory is removed after `file.delete.delay.ms`. Does nothing if there is no such log.
   * With `keptAs`, the id of its topic, the log stays among the {@link kept} ones. Throws DiskError.
   */
  delete(topic: string, partition: number, { keptAs }: { readonly keptAs?: Uuid | undefined } = {}): void {
    if (this.unchecked.delete(partitionDirectoryName(topic, partition))) return;
    const log = this.get(topic, partition);
    if (log === undefined) return;
    this.futures.forget(log.name);
    if (keptAs === undefined) this.#logs.remove(log);
    else this.kept.keep(log, keptAs);
  }

  /**
   * Gives a partition's directory a `-stray` name, so that startup never opens it. Used for partitions that the cluster
   * does not know. Returns the new path, or null if there is no such log. Throws DiskError.
   *
   * `isReplaced` says that the partition gets a new log at once, because this one has another topic id. If this log
   * has taken the place of the partition's real log, that one then counts as lost.
   */
  setAside(topic: string, partition: number, { isReplaced = false } = {}): string | null {
    const log = this.get(topic, partition);
    if (log === undefined) return null;
    this.futures.forget(log.name);
    const { vanished } = this.#logs.directoryOf(log);
    const saved = this.displacedBy(log);
    const target = this.#logs.setAside(log);
    if (isReplaced && saved !== undefined) vanished.set(log.name, saved);
    return target;
  }

  /**
   * Returns the checkpointed offsets under the name of `log` if they seem to belong to another log that had records,
   * for example because the directory was replaced while the node was down.
   */
  displacedBy(log: PartitionLog) {
    const saved = this.#logs.directoryOf(log).displaced.get(log) ?? this.#logs.unfitting.get(log);
    return saved !== undefined && hadRecords(saved) ? saved : undefined;
  }

  /** Saves a checkpoint file of every directory that works or that holds one of `required`. Throws DiskError. */
  async checkpoint(
    kind: "recoveryPoints" | "logStartOffsets" | "highWatermarks",
    required: readonly PartitionLog[] = [],
  ): Promise<void> {
    const holders = new Set(required.map((log) => this.#logs.directoryOf(log)));
    const directories = this.#present().filter((each) => holders.has(each) || !this.#logs.failed.has(each));
    await writeCheckpoints(directories, kind);
  }

  /**
   * Starts applying retention. Must be called only after every log has the configuration of its topic. Nothing is
   * removed before this call.
   */
  startRetention(options: RetentionSettings = {}): void {
    this.retention.diskPercent = options.diskPercent ?? this.retention.diskPercent;
    const { checkIntervalMs = 5 * 60_000, firstCheckMs = checkIntervalMs } = options;
    const firstMs = Math.min(firstCheckMs, checkIntervalMs);
    this.#scheduler.every(checkIntervalMs, () => this.retention.run(), firstMs);
    this.#scheduler.every(SHARE_INTERVAL_MS, () => this.retention.runShares());
  }

  /** Starts to compact logs, one at a time. Has the same precondition as {@link startRetention}. */
  startCompaction(settings: CompactionRunnerSettings = {}): void {
    this.compaction.settings = settings;
    this.#scheduler.every(() => this.compaction.backoffMs, () => this.compaction.run());
  }

  /**
   * Applies retention and compaction to a log now. Compaction includes the records of the active segment, which is
   * rolled for that. Throws DiskError.
   */
  async clean(log: PartitionLog): Promise<void> {
    const directory = this.#logs.directoryOf(log);
    if (log.config.cleanupCompact && log.active.sizeBytes > 0 && !log.isBusy) log.roll();
    await enforceRetention(log, this.retention.clock);
    if (!log.config.cleanupCompact) return;
    // Compaction stops at the recovery point, which advances after the flush.
    await log.cleaning.settle();
    await this.compaction.compactNow(log, directory);
  }

  /** Starts verifying closed segments, with one full pass per `intervalMs()`. An interval of 0 pauses scrubbing. */
  startScrubbing(intervalMs: () => number): void {
    const scheduler = this.#scheduler;
    this.#scrubbers = this.#present().map((directory) => new Scrubber(this.context, directory));
    for (const scrubber of this.#scrubbers) {
      scheduler.every(
        SCRUB_CHECK_INTERVAL_MS,
        () => scrubber.run({ intervalMs: intervalMs(), isStopped: () => scheduler.stopped }),
      );
    }
  }

  /** How many bytes the scrubber has verified. */
  get scrubbedBytes(): number {
    return this.#scrubbers.reduce((sum, { scrubbedBytes }) => sum + scrubbedBytes, 0);
  }

  /** The size of the deleted segments and logs whose files are still on the disks. */
  get pendingDeletionBytes(): number {
    const ofSegments = this.directories.flatMap(({ logs }) =>
      Array.from(logs.values(), (log) => log.segments.removedBytes)
    );
    return sum(ofSegments) + this.deletedLogBytes;
  }

  /** The part of {@link pendingDeletionBytes} that belongs to deleted logs. */
  get deletedLogBytes(): number {
    return sum([...this.#logs.deletedSizes.values()]);
  }

  /**
   * Closes all logs, so that the next start has nothing to recover. A directory gets the clean-shutdown marker if all
   * its logs were closed successfully.
   */
  async close(options: ShutdownOptions = {}): Promise<void> {
    if (this.#scheduler.stopped) return;
    const sinceMs = this.context.clock.monotonicMs();
    this.#scheduler.stop();
    await this.unchecked.stop();
    await this.kept.stop();
    await this.compaction.stop();
    if (options.isTemporary === true) return this.abandon();
    await this.#logs.closing.close();
    this.futures.close();
    await closeDirectories(this.context, this.#present(), { ...options, sinceMs });
    this.#releaseLocks();
  }

  /** Releases all files without closing the logs, like a crash. */
  abandon(): void {
    this.#scheduler.stop();
    void this.unchecked.stop();
    void this.kept.stop();
    this.#logs.closing.abandon();
    for (const { journal } of this.directories) journal.stop();
    this.futures.close();
    for (const { logs } of this.directories) for (const log of logs.values()) log.abandon();
    this.#releaseLocks();
  }

  #releaseLocks(): void {
    this.#forgetPool?.();
    for (const lock of this.#startup.locks.splice(0)) lock.release();
  }
}

// Writes the topic ids of new logs to disk.
//
// Thousands of logs may be created together. Each write of an id needs a sync, which blocks the creation of files. So
// the ids are written only after all these logs exist. They are written a few at a time, so that the event loop can
// also serve the network.

const SAVED_AT_ONCE = 8;

class NewTopicIds {
  readonly #timers: Pick<Timers, "yield">;
  readonly #scheduler: LogScheduler;
  #waiting: PartitionLog[] = [];
  #isSaving = false;

  constructor(timers: Pick<Timers, "yield">, scheduler: LogScheduler) {
    this.#timers = timers;
    this.#scheduler = scheduler;
  }

  /**
   * Saves the id that a log was created with, in the background. A temporary error such as a full disk is retried; any
   * other disk error takes the log offline.
   */
  save(log: PartitionLog): void {
    this.#waiting.push(log);
    if (!this.#isSaving) this.#scheduler.inBackground(this.#saveAll());
  }

  async #saveAll(): Promise<void> {
    this.#isSaving = true;
    for (let created = 0; created < this.#waiting.length;) {
      created = this.#waiting.length;
      await this.#timers.yield();
    }
    while (this.#waiting.length > 0) {
      await Promise.all(this.#waiting.splice(0, SAVED_AT_ONCE).map((log) => this.#saveOne(log)));
    }
    this.#isSaving = false;
  }

  #saveOne(log: PartitionLog): Promise<void> {
    return this.#scheduler.forLog(log, async () => await log.ensureTopicIdSaved());
  }
}
