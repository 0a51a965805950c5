/**
 * The logs of deleted topics that stay on the disk for an undelete. Such a log is closed, is in no checkpoint file, and
 * has the id of its topic in the name of its `-delete` directory. It is opened only for retention, and to come back.
 */

import { assert } from "../../../common/core/assert.ts";
import { hexOfUuid } from "../../../common/core/bytes/uuid.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { runSteps, Stopped } from "../../../common/core/work/runner.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { markedName } from "../files/directory_entries.ts";
import {
  DELETE_DIRECTORY_SUFFIX,
  DELETED_SUFFIX,
  NAMESAKE_MARKER,
  partitionDirectoryName,
  type TopicPartition,
} from "../files/file_names.ts";
import { LogDisk } from "../files/log_disk.ts";
import { join } from "../files/paths.ts";
import type { LogConfig } from "../log_config.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory } from "../log_directory.ts";
import type { PartitionLog } from "../partition_log.ts";
import { loadLog } from "../recovery/log_loader.ts";
import type { OpenLogs } from "./open_logs.ts";
import type { LogScheduler } from "./scheduler.ts";

/** Opening a log waits for several syncs, which the disk can combine with those of other logs. */
const RETURNING_AT_ONCE = 16;
const RETRY_MS = 2_000;
/** Opening a kept log scans its active segment. So a longer one is closed, with its indexes, when the log is deleted. */
export const QUICK_SCAN_BYTES = 8 * 1024 * 1024;

/** The partition under the name that its topic had at the deletion. */
export interface KeptPlace extends TopicPartition {
  readonly topicId: Uuid;
}

/** What the checkpoint files would say about a kept log. */
export interface KeptLog extends KeptPlace {
  readonly logStartOffset: number;
  readonly highWatermark: number;
  readonly recoveryPoint: number;
  readonly firstDirtyOffset: number;
  /** Whether the machine has run since the deletion, so that no power cut can have taken any of the log's writes. */
  readonly isOfThisBoot: boolean;
}

interface Return {
  readonly config: LogConfig;
  /** Whether the other replicas rely on this one to have all committed records. */
  readonly isInSync: boolean;
}

/** A task with exclusive access to the directory of a kept log. */
interface Use {
  readonly disk: LogDisk;
  log: PartitionLog | null;
  isCancelled: boolean;
}

interface KeptLogsParts {
  readonly directories: readonly LogDirectory[];
  readonly logs: OpenLogs;
  readonly scheduler: LogScheduler;
  /** Called when {@link KeptLogs.bringBack} has ended, with or without an open log. */
  readonly onSettled: (partition: TopicPartition) => void;
}

export class KeptLogs {
  readonly #context: LogContext;
  readonly #parts: KeptLogsParts;
  /** The end of the last task on each directory, by the directory's name. */
  readonly #turns = new Map<string, Promise<void>>();
  /** Like {@link #turns}, for the tasks that rename the directory. */
  readonly #renames = new Map<string, Promise<void>>();
  /** The data directories of the logs that are about to get their `-delete` name, by that name. */
  readonly #closing = new Map<string, LogDirectory>();
  readonly #uses = new Map<string, Set<Use>>();
  /** The names that logs are about to get. */
  readonly #returning = new Set<string>();
  readonly #returns = new LimitedRuns(RETURNING_AT_ONCE);

  constructor(context: LogContext, parts: KeptLogsParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /** Closes a log and renames its directory. Throws DiskError. */
  keep(log: PartitionLog, topicId: Uuid): void {
    const { logs, scheduler } = this.#parts;
    const directory = logs.directoryOf(log);
    const isSealed = log.active.sizeBytes > QUICK_SCAN_BYTES && !log.isBusy && log.tryRoll();
    const lastWork = isSealed ? log.cleaning.settle() : null;
    const { name, done } = logs.retireAs(log, { id: hexOfUuid(topicId), lastWork });
    this.#closing.set(name, directory);
    const kept = this.#inTurn(name, async () => {
      await done;
      this.#closing.delete(name);
      if (!scheduler.stopped) await logs.syncRetired(directory, name);
    });
    scheduler.inBackground(remember(this.#renames, name, kept));
  }

  /** The working data directory that has the log. */
  directoryOf(place: KeptPlace): LogDirectory | undefined {
    const { directories, logs } = this.#parts;
    return directories.find((one) => !logs.failed.has(one) && this.#has(one, folderOf(place)));
  }

  #has(directory: LogDirectory, folder: string): boolean {
    return this.#closing.get(folder) === directory || this.#context.disk.exists(join(directory.path, folder));
  }

  /** Resolves when the directory has the name that it was given last, durably. */
  async renamed(place: KeptPlace): Promise<void> {
    await this.#renames.get(folderOf(place));
  }

  /** Whether a kept log is about to become the log with this name. */
  isReturning(name: string): boolean {
    return this.#returning.has(name);
  }

  /** Removes the log from a data directory. Throws DiskError. */
  remove(place: KeptPlace, directory: LogDirectory): void {
    const { logs, scheduler } = this.#parts;
    const folder = folderOf(place);
    if (!this.#has(directory, folder)) return;
    const remove = () => {
      if (!scheduler.stopped && this.#has(directory, folder)) {
        logs.removeUnopened(place, { directory, name: folder });
      }
    };
    this.#cancel(folder);
    if (this.#turns.has(folder)) {
      scheduler.inBackground(this.#inTurn(folder, () => Promise.resolve(remove())));
    } else remove();
  }

  /**
   * Opens the log for `work`, and closes it cleanly. Resolves with null if the log is gone, or if it was needed for
   * something else meanwhile. Throws DiskError.
   */
  visit<T>(kept: KeptLog, config: LogConfig, work: (log: PartitionLog) => Promise<T>): Promise<T | null> {
    const folder = folderOf(kept);
    return this.#use(folder, async (use) => {
      const directory = this.directoryOf(kept);
      if (directory === undefined) return null;
      // The owner file gets the directory's present name, which no checkpoint may then contradict (retired_folders.ts).
      await directory.forgetRemoved();
      const { expiry } = this.#context;
      const name = partitionDirectoryName(kept.topic, kept.partition);
      const firstUnfinishedJob = () =>
        expiry.firstUnfinishedJob?.({ name, topicId: kept.topicId, isKept: true }) ?? Promise.resolve(null);
      const { latency, writeBack } = directory;
      const context = {
        ...this.#context,
        disk: use.disk,
        latency,
        writeBack,
        expiry: { ...expiry, firstUnfinishedJob },
      };
      const path = join(directory.path, folder);
      const log = await this.#open(use, { kept, context, directory, path, config });
      const result = await work(log);
      if (use.isCancelled || !await log.close()) return null;
      for (const { name } of use.disk.list(path)) {
        if (name.endsWith(DELETED_SUFFIX)) await use.disk.removeAside(join(path, name));
      }
      return result;
    });
  }

  /** Begins to make a kept log the log of its partition in `topic`, unless no data directory has it. */
  bringBack(kept: KeptLog, { topic, ...wanted }: Return & { readonly topic: string }): void {
    const { logs, scheduler, onSettled } = this.#parts;
    const name = partitionDirectoryName(topic, kept.partition);
    const directory = this.directoryOf(kept);
    if (directory === undefined || this.#returning.has(name)) return;
    const folder = folderOf(kept);
    const settle = () => {
      this.#returning.delete(name);
      if (!scheduler.stopped) onSettled({ topic, partition: kept.partition });
    };
    this.#cancel(folder);
    this.#returning.add(name);
    const open = (use: Use) =>
      this.#returns.run(() => this.#reopen(use, { kept, directory, name, ...wanted }));
    remember(this.#renames, folder, this.#use(folder, open)).then(settle, (error) => {
      if (!(error instanceof DiskError)) throw error;
      const message = `cannot open ${join(directory.path, folder)} for its undeleted topic: ${error.message}`;
      this.#context.report({ kind: "failed", log: name, message });
      if (error.code === "io") logs.onFailed(directory, error);
      if (!scheduler.stopped) scheduler.after(error.code === "io" ? 0 : RETRY_MS, settle);
    });
  }

  /** Cancels all tasks, and resolves when they have ended. */
  async stop(): Promise<void> {
    const used = [...this.#uses.keys()];
    for (const folder of used) this.#cancel(folder);
    await Promise.all(used.map((folder) => this.#turns.get(folder)));
  }

  /**
   * Opens the log under its new name while the directory still has the old one. So all that the next start needs is in
   * the directory before that start can find it.
   */
  async #reopen(
    use: Use,
    { kept, directory, name, config, isInSync }: Return & {
      readonly kept: KeptLog;
      readonly directory: LogDirectory;
      readonly name: string;
    },
  ): Promise<void> {
    const { logs, scheduler } = this.#parts;
    const { disk } = use;
    const path = join(directory.path, name);
    disk.keepAt(path, join(directory.path, folderOf(kept)));
    const context = directory.contextOf(this.#context, disk);
    const log = await this.#open(use, { kept, context, directory, path, config });
    if (isInSync) log.repair.expectEnd(kept.highWatermark);
    await log.removeDeletedSegments();
    await log.inventory.save();
    // The checkpoint files may have the offsets of another topic with this name.
    disk.open(join(path, NAMESAKE_MARKER), { create: true }).close();
    await disk.syncDirectory(path);
    await log.flusher.idle();
    log.segments.closeIdleFiles();
    await disk.quiet();
    if (use.isCancelled) return;
    assert(logs.named(name) === undefined, "no log is created in the place of one that comes back");
    logs.freeName(directory, name, { isForRename: true });
    disk.renameTo(path, path);
    use.log = null;
    this.#uses.get(folderOf(kept))!.delete(use);
    const renamed = this.#context.disk.syncDirectory(directory.path);
    log.flusher.flushAfter(renamed);
    logs.adopt(log, directory, disk);
    void scheduler.forLog(log, () => directory.endNamesake(log));
    await renamed;
  }

  async #open(
    use: Use,
    { kept, context, directory, path, config }: {
      readonly kept: KeptLog;
      readonly context: LogContext;
      readonly directory: LogDirectory;
      readonly path: string;
      readonly config: LogConfig;
    },
  ): Promise<PartitionLog> {
    // Loading would create a missing directory.
    use.disk.list(path);
    const loading = loadLog(context, {
      ...kept,
      directory: path,
      config,
      lastEnd: kept.isOfThisBoot ? "killed" : "unknown",
      lastWriter: directory.isAdopted ? "sluice" : "unknown",
      isRepairable: true,
      scansOnlyUnlisted: true,
    });
    use.log = await runSteps(loading, {
      loop: context,
      what: "log: open a kept log",
      hasShortTurns: true,
      isStopped: () => use.isCancelled,
    });
    return use.log;
  }

  /** Runs a task that may open the log, and closes its files afterwards. Resolves with null if it was cancelled. */
  #use<T>(folder: string, task: (use: Use) => Promise<T>): Promise<T | null> {
    const use: Use = { disk: new LogDisk(this.#context.disk), log: null, isCancelled: false };
    const uses = this.#uses.get(folder) ?? new Set();
    this.#uses.set(folder, uses.add(use));
    return this.#inTurn(folder, async () => {
      try {
        return use.isCancelled || this.#parts.scheduler.stopped ? null : await task(use);
      } catch (error) {
        if (use.isCancelled && (error instanceof Stopped || error instanceof DiskError)) return null;
        throw error;
      } finally {
        if (uses.delete(use)) {
          end(use);
          await use.disk.quiet();
        }
        if (uses.size === 0 && this.#uses.get(folder) === uses) this.#uses.delete(folder);
      }
    });
  }

  /** Ends the tasks that may have the log open, as a crash would. */
  #cancel(folder: string): void {
    for (const use of this.#uses.get(folder) ?? []) end(use);
  }

  #inTurn<T>(folder: string, task: () => Promise<T>): Promise<T> {
    return remember(this.#turns, folder, (this.#turns.get(folder) ?? Promise.resolve()).then(task));
  }
}

/** Stores a promise for the completion of `work` in `ends`, and removes it when `work` has settled. Returns `work`. */
function remember<T>(ends: Map<string, Promise<void>>, folder: string, work: Promise<T>): Promise<T> {
  const ended = Promise.allSettled([work]).then(() => {
    if (ends.get(folder) === ended) ends.delete(folder);
  });
  ends.set(folder, ended);
  return work;
}

function end(use: Use): void {
  use.isCancelled = true;
  use.log?.abandon();
  use.disk.end();
}

function folderOf(place: KeptPlace): string {
  return markedName(place, hexOfUuid(place.topicId), DELETE_DIRECTORY_SUFFIX);
}
