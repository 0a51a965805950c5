/**
 * The registry of a node's open logs, with the data directory and disk of each. It also deletes logs, renames them as
 * stray, reopens offline logs, and takes a whole data directory offline after an I/O error.
 *
 * A deleted or stray log leaves the registry at once. The rename of its directory may have to wait for open files.
 */

import { runSteps } from "../../../common/core/work/runner.ts";
import { mapInGroups } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { Timers } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import { type DirectoryMark, markedName, uniqueId } from "../files/directory_entries.ts";
import {
  DELETE_DIRECTORY_SUFFIX,
  LOG_SUFFIX,
  offsetOfName,
  parsePartitionDirectoryName,
  STRAY_DIRECTORY_SUFFIX,
  type TopicPartition,
} from "../files/file_names.ts";
import { mustHaveOwnDirectory } from "../files/letter_case.ts";
import type { LogDisk } from "../files/log_disk.ts";
import { baseName, join } from "../files/paths.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory, SavedOffsets } from "../log_directory.ts";
import type { PartitionLog } from "../partition_log.ts";
import { openLog } from "../recovery/log_loader.ts";
import { removeDirectoryGradually } from "../retention/gradual_removal.ts";
import type { FoundLog } from "./found_logs.ts";
import type { LogScheduler } from "./scheduler.ts";

/** A log whose directory is marked as deleted. */
interface DeletedLog {
  readonly directory: LogDirectory;
  /** The path of the renamed directory. */
  readonly target: string;
}

interface Retirement {
  /** The id in the directory's new name. */
  readonly id: string;
  readonly lastWork: Promise<void> | null;
}

/** A new topic with the same name waits no longer than this for the last work of a log. */
const LAST_WORK_MS = 5_000;

export class OpenLogs {
  /** The sizes of the deleted logs whose files are still to be removed, by path. */
  readonly deletedSizes = new Map<string, number>();
  /** The directories whose disk has failed. They stay offline until the next start. */
  readonly failed = new Set<LogDirectory>();
  /**
   * Maps a log that ended before its checkpointed offsets at startup to those offsets. Only checkpoints without a topic
   * id, such as Kafka's, are listed: they may describe an earlier log with the same name.
   */
  readonly unfitting = new WeakMap<PartitionLog, SavedOffsets>();
  /**
   * Logs that must not be used, because the partition has moved to another data directory and startup found only the
   * old log. The value is the offline directory that probably holds the new log.
   */
  readonly outdated = new WeakMap<PartitionLog, LogDirectory>();
  readonly closing: ClosingFolders;
  readonly #context: LogContext;
  readonly #scheduler: LogScheduler;
  readonly #byName = new Map<string, PartitionLog>();
  readonly #directoryOf = new Map<PartitionLog, LogDirectory>();
  readonly #diskOf = new Map<PartitionLog, LogDisk>();
  /** The logs that went offline after a disk error. Some of them may have been replaced since. */
  readonly #offline = new Set<PartitionLog>();
  /** Deleted logs whose files are due for removal. */
  readonly #due: DeletedLog[] = [];
  #isRemoving = false;

  constructor(context: LogContext, scheduler: LogScheduler) {
    this.#context = context;
    this.#scheduler = scheduler;
    this.closing = new ClosingFolders(context.timers);
  }

  get size(): number {
    return this.#byName.size;
  }

  values(): Iterable<PartitionLog> {
    return this.#byName.values();
  }

  /** Returns the open log with the name `topic-partition`. */
  named(name: string): PartitionLog | undefined {
    return this.#byName.get(name);
  }

  directoryOf(log: PartitionLog): LogDirectory {
    return this.#directoryOf.get(log)!;
  }

  diskOf(log: PartitionLog): LogDisk {
    return this.#diskOf.get(log)!;
  }

  /** Registers a log with its data directory, but does not yet make it available by name. */
  attach(log: PartitionLog, directory: LogDirectory, disk: LogDisk): void {
    directory.logs.set(log.name, log);
    directory.unopened.delete(log.name);
    this.#directoryOf.set(log, directory);
    this.#diskOf.set(log, disk);
    log.listen({
      onCut: async () => {
        await directory.writeCheckpoint("recoveryPoints");
        await directory.writeCheckpoint("logStartOffsets");
        await directory.writeCheckpoint("highWatermarks");
        if (log.config.cleanupCompact) await directory.writeCheckpoint("cleanerOffsets");
      },
      saveStart: () => directory.writeCheckpoint("logStartOffsets"),
      onFailed: (error) => {
        this.#offline.add(log);
        this.onFailed(directory, error);
      },
    });
  }

  /** The paths of the directories with a log that cannot be used. */
  *directoriesOfOffline(): Generator<string> {
    for (const log of this.#offline) if (this.named(log.name) === log) yield this.directoryOf(log).path;
  }

  /** Registers an opened or created log like {@link attach}, and also makes it available by name. */
  adopt(log: PartitionLog, directory: LogDirectory, disk: LogDisk): void {
    this.attach(log, directory, disk);
    this.#publish(log);
  }

  #publish(log: PartitionLog): void {
    this.#byName.set(log.name, log);
    const { activity } = this.#context;
    activity.highWatermarkChanges++;
    activity.configChanges++;
    activity.busyLogs.add(log.name);
  }

  /**
   * Makes lookups by name return `next` instead of `current`. `next` must already be registered with {@link attach}.
   * `current` stays open, so that reads in progress can finish.
   */
  replace(current: PartitionLog, next: PartitionLog): void {
    this.directoryOf(current).logs.delete(current.name);
    this.#publish(next);
  }

  /**
   * Reopens an offline log from its files, and replaces it with the reopened log. Returns null if the log was deleted
   * meanwhile. Throws DiskError; then the log stays offline.
   */
  async reopen(log: PartitionLog): Promise<PartitionLog | null> {
    await log.settle();
    const isCurrent = () => this.#byName.get(log.name) === log && !this.#scheduler.stopped;
    if (!isCurrent()) return null;
    const { directory, config, recoveryPoint, logStartOffset, highWatermark, firstDirtyOffset, topicId } =
      log;
    const next = await openLog(log.context, {
      directory,
      config,
      recoveryPoint,
      logStartOffset,
      highWatermark,
      firstDirtyOffset,
      lastEnd: "unknown",
      // A data directory is "adopted" once Sluice has saved a segment inventory for each of its logs. This is unrelated
      // to `OpenLogs.adopt`.
      lastWriter: this.directoryOf(log).isAdopted ? "sluice" : "other",
      isRepairable: true,
    });
    try {
      const formerEpochs = log.isShort ? log.integrity.formerEpochs : log.epochs.entries;
      next.repair.inheritEnd(log.integrity, log.logEndOffset, formerEpochs);
      if (next.topicId === null && topicId !== null) await next.saveTopicId(topicId);
      await next.inventory.save();
      if (!isCurrent()) return null;
      next.takePlaceOf(log);
      this.adopt(next, this.directoryOf(log), this.diskOf(log));
      this.#forget(log);
      return next;
    } finally {
      if (this.#byName.get(log.name) !== next) next.abandon();
    }
  }

  #forget(log: PartitionLog): void {
    this.#diskOf.delete(log);
    this.#directoryOf.delete(log);
    this.#offline.delete(log);
  }

  /** Deletes a log. Its files are removed after `file.delete.delay.ms`. Throws DiskError. */
  remove(log: PartitionLog): void {
    const directory = this.directoryOf(log);
    const sizeBytes = log.segments.sizeBytes + log.segments.removedBytes;
    const { target } = this.#retire(log, DELETE_DIRECTORY_SUFFIX, (target) => {
      this.#scheduler.after(log.config.fileDeleteDelayMs, () => this.#queueRemoval({ directory, target }));
    });
    this.deletedSizes.set(target, sizeBytes);
  }

  /**
   * Like {@link remove}, but the directory has `id` in its new name, and stays. `done` resolves when it has that name
   * and the journal has none of its records. The log stays open for `lastWork`, and its name is taken meanwhile.
   * Throws DiskError.
   */
  retireAs(
    log: PartitionLog,
    options: Retirement,
  ): { readonly name: string; readonly done: Promise<unknown> } {
    const { target, done } = this.#retire(log, DELETE_DIRECTORY_SUFFIX, () => {}, options);
    return { name: baseName(target), done };
  }

  /**
   * Renames a log's directory to a `-stray` name, which startup never opens. Returns the new path. Throws DiskError.
   */
  setAside(log: PartitionLog): string {
    const directory = this.directoryOf(log);
    return this.#retire(log, STRAY_DIRECTORY_SUFFIX, (target) => {
      this.#scheduler.inBackground(this.syncRetired(directory, baseName(target)));
    }).target;
  }

  /**
   * Makes the directory name `name` available for a new log. If a failed deletion has left a directory with this name
   * and with segments in it, renames that directory with the suffix `-stray`. With `isForRename`, no directory at all
   * may stay. Throws DiskError.
   */
  freeName({ path }: LogDirectory, name: string, { isForRename = false } = {}): void {
    const { disk, random } = this.#context;
    const left = join(path, name);
    this.closing.renameNow(left);
    if (!disk.exists(left)) return;
    mustHaveOwnDirectory(disk, path, name);
    if (!isForRename && !disk.list(left).some((file) => offsetOfName(file.name, LOG_SUFFIX) !== null)) return;
    const partition = parsePartitionDirectoryName(name)!;
    disk.rename(left, join(path, markedName(partition, uniqueId(random), STRAY_DIRECTORY_SUFFIX)));
  }

  /** Deletes one of the directories of a partition whose log is not open. Throws DiskError. */
  removeUnopened(partition: TopicPartition, { directory, name }: Pick<FoundLog, "directory" | "name">): void {
    const { disk, random } = this.#context;
    if (this.closing.has(join(directory.path, name))) return;
    const target = join(directory.path, markedName(partition, uniqueId(random), DELETE_DIRECTORY_SUFFIX));
    disk.rename(join(directory.path, name), target);
    this.#queueRemoval({ directory, target });
  }

  /**
   * Closes a log and renames its directory with the suffix `mark`, which frees its name. `onRenamed` follows,
   * perhaps later. Returns the new path, and the end of the work. Throws DiskError.
   */
  #retire(
    log: PartitionLog,
    mark: DirectoryMark,
    onRenamed: (target: string) => void,
    { id, lastWork }: Retirement = { id: uniqueId(this.#context.random), lastWork: null },
  ): { readonly target: string; readonly done: Promise<unknown> } {
    const directory = this.directoryOf(log);
    const disk = this.diskOf(log);
    const partition = parsePartitionDirectoryName(log.name)!;
    const target = join(directory.path, markedName(partition, id, mark));
    const { timers } = this.#context;
    const closed = lastWork && within(timers, LAST_WORK_MS, lastWork);
    // All logs of a deleted topic are retired in one go, and share this checkpoint.
    const erasing = (closed ?? timers.yield()).then(() => directory.journal.erase(log.name));
    this.#scheduler.inBackground(erasing);
    this.#forget(log);
    if (this.#byName.get(log.name) === log) this.#byName.delete(log.name);
    if (directory.logs.get(log.name) === log) directory.logs.delete(log.name);
    directory.noteRetired(log.name);
    const renaming = this.closing.rename({ log, disk }, target, closed);
    // Rewrites the cleaner checkpoint, so that a new log with this name does not count as already compacted.
    if (log.firstDirtyOffset > 0) this.#scheduler.inBackground(directory.writeCheckpoint("cleanerOffsets"));
    if (renaming === null) onRenamed(target);
    else {
      this.#scheduler.inBackground(
        renaming.then(() => this.#scheduler.stopped ? undefined : onRenamed(target)),
      );
    }
    return { target, done: Promise.allSettled([erasing, renaming]) };
  }

  /**
   * Syncs the segments of a log that stays under another name, because no later flush covers that log. If an earlier
   * process was killed, the data may still be only in the page cache.
   */
  async syncRetired({ path }: LogDirectory, folder: string): Promise<void> {
    const { disk } = this.#context;
    const target = join(path, folder);
    for (const { name } of disk.list(target)) {
      if (!name.endsWith(LOG_SUFFIX)) continue;
      const file = disk.open(join(target, name));
      await file.sync().finally(() => file.close());
    }
    await disk.syncDirectory(target);
    await disk.syncDirectory(path);
  }

  /** Queues the files of a deleted log for removal. The queue is processed in order, in the background. */
  #queueRemoval(deleted: DeletedLog): void {
    this.#due.push(deleted);
    if (!this.#isRemoving) this.#scheduler.inBackground(this.#removeDue());
  }

  /**
   * Removes the files of deleted logs, a few logs at a time. Thousands may be due at once, and removing them together
   * would delay all other disk work.
   */
  async #removeDue(): Promise<void> {
    const work = { loop: this.#context, what: "log: remove deleted logs" };
    this.#isRemoving = true;
    while (this.#due.length > 0) {
      for (const [directory, logs] of Map.groupBy(this.#due.splice(0), ({ directory }) => directory)) {
        // Syncs the `-delete` renames before any file is removed. Otherwise a power cut could bring back a log with
        // missing files.
        if (!await isDone(this.#context.disk.syncDirectory(directory.path))) continue;
        if (!await isDone(directory.forgetRemoved())) continue;
        await runSteps(mapInGroups(logs, ({ target }) => isDone(this.#removeFiles(target))), work);
        if (!this.#scheduler.stopped) await isDone(directory.forgetUnusedNames());
      }
    }
    this.#isRemoving = false;
  }

  async #removeFiles(path: string): Promise<void> {
    if (!this.#scheduler.stopped) await removeDirectoryGradually(this.#context, path);
    this.deletedSizes.delete(path);
  }

  /**
   * Handles a disk error of one log. An I/O error takes all logs of that data directory offline. Logs in other
   * directories continue.
   */
  onFailed(directory: LogDirectory, error: DiskError): void {
    // The running marker tells the next start that the disk has lost no writes. After any error other than a missing
    // file, that is no longer certain.
    if (error.code === "not-found") directory.noteLostFile();
    else directory.removeRunningMarker();
    // During shutdown, an error does not take the other logs offline, so that they can still be closed cleanly.
    if (error.code !== "io" || this.#scheduler.stopped || this.failed.has(directory)) return;
    this.failed.add(directory);
    directory.journal.stop();
    for (const log of directory.logs.values()) log.takeOffline(error);
    const count = directory.logs.size + directory.unopened.size;
    const message = `log directory ${directory.path} is offline with its ${count} logs: ${error.message}`;
    this.#context.report({ kind: "offline", log: directory.path, message });
  }
}

/**
 * Awaits one step of removing a log. Returns false if the step fails with a DiskError. The remaining files are then
 * removed when the node next starts.
 */
async function isDone(work: Promise<void>): Promise<boolean> {
  try {
    await work;
    return true;
  } catch (error) {
    if (error instanceof DiskError) return false;
    throw error;
  }
}

/** After this wait the rename is tried anyway. A consumer that does not read its response can hold a file for long. */
const CLOSE_WAIT_MS = 1_000;

interface Closing {
  /** Throws DiskError. */
  rename(): void;
  /** Closes the log's files. */
  end(): void;
  readonly done: Promise<void>;
}

/**
 * Renames the directories of deleted and stray logs. Windows refuses that while a file in the directory is open, and a
 * flush or a read keeps its file open after the log is closed. Such a directory keeps its name until its files are
 * closed, on every platform. After a second, the rename is tried anyway.
 */
class ClosingFolders {
  /** Called with the former path of a directory whose rename had to wait. */
  onFree: (path: string) => void = () => {};
  readonly #timers: Timers;
  readonly #byPath = new Map<string, Closing>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Whether the directory at `path` still waits for its new name. */
  has(path: string): boolean {
    return this.#byPath.has(path);
  }

  /**
   * Closes a log, at once or when `after` has resolved, and renames its directory. Returns null if that is done, and
   * else a promise that settles when it is. Throws DiskError.
   */
  rename(
    { log, disk }: { readonly log: PartitionLog; readonly disk: LogDisk },
    target: string,
    after: Promise<unknown> | null,
  ): Promise<void> | null {
    const known = log.directory;
    const path = disk.realPath(known);
    const end = () => {
      log.abandon();
      disk.end();
    };
    if (after === null) {
      end();
      if (disk.isQuiet) return disk.renameTo(known, target), null;
    }
    const isWaiting = () => this.#byPath.get(path) === closing;
    const rename = () => {
      if (!isWaiting()) return;
      end();
      disk.renameTo(known, target);
      this.#byPath.delete(path);
    };
    const renameWhenQuiet = () => this.#renameWhenQuiet(disk, rename);
    const done = (after?.then(end).then(renameWhenQuiet) ?? renameWhenQuiet()).finally(() => {
      if (isWaiting()) this.#byPath.delete(path);
      this.onFree(path);
    });
    const closing = { rename, end, done };
    this.#byPath.set(path, closing);
    return done;
  }

  async #renameWhenQuiet(disk: LogDisk, rename: () => void): Promise<void> {
    await within(this.#timers, CLOSE_WAIT_MS, disk.quiet());
    try {
      rename();
    } catch (error) {
      if (!(error instanceof DiskError) || disk.isQuiet) throw error;
      await disk.quiet();
      rename();
    }
  }

  /** Frees `path` without waiting. Throws DiskError. */
  renameNow(path: string): void {
    this.#byPath.get(path)?.rename();
  }

  /** Gives the waiting renames a moment to end, and cancels the rest. */
  async close(): Promise<void> {
    const waiting = Array.from(this.#byPath.values(), ({ done }) => done);
    if (waiting.length > 0) await within(this.#timers, CLOSE_WAIT_MS, Promise.allSettled(waiting));
    this.abandon();
  }

  /** Cancels all renames. The next start finds the directories as it would after a crash. */
  abandon(): void {
    this.onFree = () => {};
    for (const { end } of this.#byPath.values()) end();
    this.#byPath.clear();
  }
}
