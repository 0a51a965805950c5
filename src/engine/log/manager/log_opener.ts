/**
 * Opens the log of a partition from the files that the previous broker process left on disk.
 *
 * A partition usually has one directory. An interrupted move between data directories can leave more: an unfinished
 * copy, or a second complete log. {@link compareLogs} chooses the log to use. The old log of a move is kept until the
 * metadata names the new directory; other duplicates are discarded. An unfinished copy starts again from the beginning.
 */

import type { Steps } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { PARTITION_METADATA } from "../files/file_names.ts";
import { areOtherTopics } from "../files/partition_metadata.ts";
import type { LogConfig } from "../log_config.ts";
import type { LogContext } from "../log_context.ts";
import { LogDisk } from "../files/log_disk.ts";
import { copyPathOf, type FutureLogs, isMoved, unmarkMoved } from "../moves/future_logs.ts";
import type { PartitionLog } from "../partition_log.ts";
import { join, parentOf } from "../files/paths.ts";
import { releaseName } from "../files/retired_folders.ts";
import { loadLog, type OpenLogOptions } from "../recovery/log_loader.ts";
import { type FoundLog, type FoundPartition, hadRecords, unfittingOffsets } from "./found_logs.ts";
import type { OpenLogs } from "./open_logs.ts";
import type { LogScheduler } from "./scheduler.ts";

export interface LogOpenerParts {
  readonly logs: OpenLogs;
  readonly futures: FutureLogs;
  readonly scheduler: LogScheduler;
  /** The configuration of a topic's logs, as far as it is known when the logs are opened. */
  readonly configOf: (topic: string) => LogConfig;
  /** Called when a log has lost records that should have survived a killed process or a power cut. */
  readonly onLoss: () => void;
}

interface Opened {
  readonly found: FoundLog;
  readonly log: PartitionLog;
  readonly disk: LogDisk;
}

export class LogOpener {
  readonly #context: LogContext;
  readonly #parts: LogOpenerParts;

  constructor(context: LogContext, parts: LogOpenerParts) {
    this.#context = context;
    this.#parts = parts;
  }

  /**
   * Opens the log of a partition. Throws DiskError.
   *
   * Returns a function that registers the log. Retention can run on the log from then on, so the caller sets the
   * topic's config at the same time as it calls that function.
   */
  *open(found: FoundPartition): Steps<() => void> {
    const opened: Opened[] = [];
    try {
      for (const one of found.logs) opened.push(yield* this.#open(found, one));
      const current = opened.sort(compareLogs).at(-1);
      const others = opened.slice(0, -1);
      const left = others.filter((one) =>
        hasMoved(one) && !areOtherTopics(one.log.topicId, current!.log.topicId)
      );
      if (current !== undefined && hasMoved(current)) yield* this.#resolveMovedMarker(found, current, others);
      for (const one of others) {
        yield* this.#inherit(current!, one);
        if (left.includes(one)) continue;
        this.#discard(one, current!.log);
        found.logs.splice(found.logs.indexOf(one.found), 1);
      }
      for (const { log, disk, found: { directory } } of left) {
        this.#parts.logs.attach(log, directory, disk);
        directory.logs.delete(log.name);
      }
      for (const copy of found.copies) yield* this.#resumeMove(found, copy, current);
      return () => {
        if (current === undefined) return;
        this.#adopt(current);
        for (const { log } of left) this.#parts.futures.keep(log, current.log);
        for (const one of others) this.#noteOtherTopic(one.found, current.log);
      };
    } catch (error) {
      for (const { log } of opened) log.abandon();
      throw error;
    }
  }

  *#open(found: FoundPartition, one: FoundLog): Steps<Opened> {
    const { directory, name } = one;
    const disk = new LogDisk(this.#context.disk);
    const path = join(directory.path, name);
    // A finished move between data directories can leave the old log behind. `isOldLogOfMove` is true for such a log.
    // Its checkpointed offsets are ignored, because they may belong to a newer copy that was being moved back here.
    //
    // An old log is recognized by its `.moved` marker file. A power cut can lose that file, so an unfinished copy in
    // the same data directory also counts as proof.
    const hasCopy = found.copies.some((copy) => copy.directory === directory);
    const isOldLogOfMove = found.logs.length > 1
      ? hasCopy || isMoved(disk, path)
      : isMoved(disk, path) && !this.#isInterrupted(found, path);
    const saved = isOldLogOfMove ? { ...one.saved, highWatermark: 0, recoveryPoint: 0 } : one.saved;
    // After a data loss, removes the "running" marker file. At the next start, that file would mean that no data was
    // lost, and this replica could wrongly count as in sync.
    const onLoss = () => {
      this.#parts.onLoss();
      directory.removeRunningMarker();
    };
    const log = yield* this.#openFiles({ ...one, saved }, disk, {
      directory: path,
      config: this.#parts.configOf(found.topic),
      // An old log was not closed, and the checkpoint no longer has its start offset. Its deleted segments would seem
      // missing.
      ...isOldLogOfMove ? { lastWriter: "other" } : {},
      onLoss,
    });
    if (areOtherTopics(saved.topicId, log.topicId)) {
      directory.displaced.set(log, saved);
      if (hadRecords(saved)) onLoss();
      return { found: one, log, disk };
    }
    // If the saved high watermark is beyond the log's end, the checkpoint file must be rewritten. Otherwise the next
    // start would conclude that the log has lost records.
    if (one.saved.highWatermark > log.logEndOffset) directory.isHighWatermarkStale = true;
    if (log.isShort) {
      directory.unopened.set(name, log);
      yield directory.writeCheckpoints().catch((error) => {
        if (!(error instanceof DiskError && error.isTransient)) throw error;
      });
    }
    return { found: one, log, disk };
  }

  #openFiles(
    { directory, saved, lastEnd, isNamesake }: FoundLog,
    disk: LogDisk,
    options: Pick<OpenLogOptions, "directory" | "config"> & Partial<OpenLogOptions>,
  ): Steps<PartitionLog> {
    return loadLog(directory.contextOf(this.#context, disk), {
      ...saved,
      lastEnd,
      lastWriter: isNamesake && directory.lastWriter === "sluice" ? "unknown" : directory.lastWriter,
      isRepairable: true,
      ...options,
    });
  }

  /** Whether the marked log at `path` is still the current one, because its copy was not renamed. Throws DiskError. */
  #isInterrupted({ copies }: FoundPartition, path: string): boolean {
    const copyPath = copyPathOf(this.#context.disk, path);
    if (copyPath !== null) return copies.some(({ name }) => copyPath.endsWith(name));
    return this.#parts.logs.failed.size === 0 &&
      copies.some(({ directory }) => directory.path !== parentOf(path));
  }

  /**
   * Handles a chosen log that has the `.moved` marker. If the move did not finish, or its new log is behind this one,
   * the marker is removed. If the new log is missing, the log waits for the offline directories. If there are none, it
   * goes on as a log that has lost its end. Throws DiskError.
   */
  *#resolveMovedMarker(
    found: FoundPartition,
    { log, disk, found: { directory } }: Opened,
    others: readonly Opened[],
  ): Steps<void> {
    const { logs, onLoss } = this.#parts;
    const hasSuccessor = others.some((one) =>
      !hasMoved(one) && !areOtherTopics(one.log.topicId, log.topicId)
    );
    if (hasSuccessor || this.#isInterrupted(found, log.directory)) {
      yield unmarkMoved(disk, log.directory);
      return;
    }
    const target = parentOf(copyPathOf(disk, log.directory) ?? log.directory);
    const offline = [...logs.failed];
    const awaited = offline.find(({ path }) => path === target) ?? offline[0];
    if (awaited !== undefined) {
      logs.outdated.set(log, awaited);
      const message = `${log.directory} is the old log of a move; the partition waits for ${awaited.path}`;
      return this.#context.report({ kind: "offline", log: log.name, message });
    }
    log.repair.reportCorruption(
      `it had moved to a disk that is gone; any records from offset ${log.logEndOffset} on were there`,
    );
    // The number of lost records is unknown. One missing offset makes the replica query the others for all of them.
    log.repair.expectEnd(log.logEndOffset + 1);
    onLoss();
    directory.removeRunningMarker();
    yield log.inventory.save().then(() => unmarkMoved(disk, log.directory)).catch((error) => {
      // A full disk must not prevent the start. The marker stays, so the next start finds the loss again.
      if (!(error instanceof DiskError && error.isTransient)) throw error;
    });
  }

  #adopt({ found, log, disk }: Opened): void {
    const { directory, isNamesake } = found;
    const { logs, scheduler } = this.#parts;
    logs.adopt(log, directory, disk);
    const unfitting = unfittingOffsets(found, log);
    if (unfitting !== null) logs.unfitting.set(log, unfitting);
    if (isNamesake) void scheduler.forLog(log, () => directory.endNamesake(log));
  }

  /** Keeps the offsets of a log that gave way to another topic's log, in case the metadata names its topic. */
  #noteOtherTopic({ directory, saved }: FoundLog, better: PartitionLog): void {
    if (!areOtherTopics(saved.topicId, better.topicId) || !hadRecords(saved)) return;
    directory.vanished.set(better.name, saved);
    this.#parts.onLoss();
  }

  /**
   * Gives a log that somebody has put into another data directory the start and the end of the log that it replaces.
   * Throws DiskError.
   */
  *#inherit({ found, log }: Opened, replaced: Opened): Steps<void> {
    const { topicId, logStartOffset, integrity, isShort } = replaced.log;
    if (found.isListed || !replaced.found.isListed || hasMoved(replaced)) return;
    if (topicId !== null && topicId !== log.topicId) return;
    if (logStartOffset > log.logEndOffset) yield log.truncateFullyAndStartAt(logStartOffset);
    else log.raiseLogStartOffset(logStartOffset);
    if (isShort && integrity.expectedEnd > log.logEndOffset) {
      log.repair.expectEnd(integrity.expectedEnd, integrity.formerEpochs);
      this.#parts.onLoss();
    }
    yield log.inventory.save();
  }

  /**
   * Discards one of two logs of the same partition; `better` is the log that stays. The discarded log is deleted if it
   * has the `.moved` marker. Otherwise its directory is renamed as stray.
   */
  #discard({ found, log, disk }: Opened, better: PartitionLog): void {
    const { logs } = this.#parts;
    logs.attach(log, found.directory, disk);
    if (hasMoved({ log, disk })) return logs.remove(log);
    const target = logs.setAside(log);
    // Its offsets stay until the metadata arrives, in case the next start lacks the directory of the better log.
    if (hadRecords(found.saved)) {
      found.directory.vanished.set(log.name, found.saved);
      releaseName(this.#context.disk, target);
    }
    const message = `using ${better.directory}; renamed ${log.directory} to ${target}`;
    this.#context.report({ kind: "unused", log: better.name, message });
  }

  /**
   * Resumes a move between data directories that was interrupted by a restart. `copy` is the unfinished copy in the
   * target directory. The copy is ignored if its source log is not found in another data directory.
   */
  *#resumeMove(found: FoundPartition, copy: FoundLog, current: Opened | undefined): Steps<void> {
    const { logs, futures } = this.#parts;
    const { directory, name } = copy;
    const path = join(directory.path, name);
    const isTaken = current?.found.directory === directory;
    if (
      current === undefined || logs.outdated.has(current.log) || isTaken ||
      futures.of(current.log) !== undefined
    ) {
      if (!isTaken) directory.unopened.delete(found.name);
      const message = `ignoring ${path}: it is not a copy of a log in another directory`;
      return this.#context.report({ kind: "unused", log: name, message });
    }
    const known = join(directory.path, found.name);
    const disk = new LogDisk(this.#context.disk);
    disk.keepAt(known, path);
    const log = yield* this.#openFiles(copy, disk, { directory: known, config: current.log.config });
    logs.attach(log, directory, disk);
    yield futures.resume(log, current.log);
  }
}

/**
 * Compares two logs of the same partition. The result is positive if `a` should be kept. The criteria, in this order:
 * - The newer topic. The topic ids differ if the topic was recreated while a disk was missing.
 * - The higher leader epoch.
 * - The higher end offset.
 * - The directory that has no `.moved` marker file.
 * - The one that the checkpoint files of its data directory name.
 */
function compareLogs(a: Opened, b: Opened): number {
  const idOfA = a.log.topicId;
  const idOfB = b.log.topicId;
  if (idOfA !== null && idOfB !== null && idOfA !== idOfB) return topicSavedMs(a) - topicSavedMs(b);
  return a.log.epochs.latestEpoch - b.log.epochs.latestEpoch || a.log.logEndOffset - b.log.logEndOffset ||
    Number(hasMoved(b)) - Number(hasMoved(a)) || Number(a.found.isListed) - Number(b.found.isListed);
}

/** Returns the modification time of the file with the log's topic id. */
function topicSavedMs({ log, disk }: Opened): number {
  return disk.modifiedMs(join(log.directory, PARTITION_METADATA));
}

/** Returns true if the log's directory has the marker of a finished move to another data directory. */
function hasMoved({ log, disk }: Pick<Opened, "log" | "disk">): boolean {
  return isMoved(disk, log.directory);
}
