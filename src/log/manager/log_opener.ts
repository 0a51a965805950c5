/**
 * Opens the log of a partition from the files that the previous process left. A partition usually has one directory. It
 * has two if the process was killed just as a move between data directories was finishing. Such a move may also have
 * left an unfinished copy.
 */

import type { Steps } from "../../core/work/steps.ts";
import { DiskError } from "../../platform/disk.ts";
import { MOVED_MARKER, PARTITION_METADATA } from "../files/file_names.ts";
import type { LogConfig } from "../log_config.ts";
import type { LogContext } from "../log_context.ts";
import { LogDisk } from "../files/log_disk.ts";
import type { FutureLogs } from "../moves/future_logs.ts";
import type { PartitionLog } from "../partition_log.ts";
import { join } from "../files/paths.ts";
import { loadLog, type OpenLogOptions } from "../recovery/log_loader.ts";
import type { FoundLog, FoundPartition } from "./found_logs.ts";
import type { OpenLogs } from "./open_logs.ts";
import type { LogScheduler } from "./scheduler.ts";

export interface LogOpenerParts {
  readonly logs: OpenLogs;
  readonly futures: FutureLogs;
  readonly scheduler: LogScheduler;
  /** The configuration of a topic's logs, as far as it is known when the logs are opened. */
  readonly configOf: (topic: string) => LogConfig;
  /** Called when a log is missing records, and a normal kill or power cut does not explain the loss. */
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
   * Opens the log of a partition, and returns a function that registers the log as open. Retention does not see the log
   * until it is registered. The caller can therefore register the log and set its topic configuration in one
   * synchronous step. Throws DiskError.
   */
  *open(found: FoundPartition): Steps<() => void> {
    const opened: Opened[] = [];
    try {
      for (const one of found.logs) opened.push(yield* this.#open(found, one));
      const current = opened.sort(compareLogs).at(-1);
      for (const one of opened.slice(0, -1)) {
        this.#giveUp(one, current!.log);
        found.logs.splice(found.logs.indexOf(one.found), 1);
      }
      for (const copy of found.copies) yield* this.#resumeMove(found, copy, current);
      return () => {
        if (current !== undefined) this.#adopt(current);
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
    // Ignores the saved offsets if this directory is left over from a finished move to another data directory. The
    // offsets may belong to a newer copy of the log that was being moved back here. The `.moved` marker file identifies
    // a leftover directory. A power cut can lose that marker, so a copy in the same data directory is accepted as
    // evidence too.
    const hasCopy = found.copies.some((copy) => copy.directory === directory);
    const isLeft = found.logs.length > 1 && (hasCopy || disk.exists(join(path, MOVED_MARKER)));
    const saved = isLeft ? { ...one.saved, highWatermark: 0, recoveryPoint: 0 } : one.saved;
    const log = yield* this.#openFiles({ ...one, saved }, disk, {
      directory: path,
      config: this.#parts.configOf(found.topic),
      // After a data loss, removes the marker file that tells the next start that no data was lost. A replica that has
      // lost records must not count as in sync.
      onLoss: () => {
        this.#parts.onLoss();
        directory.removeRunningMarker();
      },
    });
    // If the saved high watermark is beyond the log end, marks its checkpoint for rewriting. Otherwise the next start
    // would conclude that records are missing.
    if (one.saved.highWatermark > log.logEndOffset) directory.isHighWatermarkAhead = true;
    if (log.isShort) {
      directory.unopened.set(name, log);
      yield directory.writeCheckpoints().catch((error) => {
        if (!(error instanceof DiskError && error.isPassing)) throw error;
      });
    }
    return { found: one, log, disk };
  }

  #openFiles(
    { directory, saved, lastEnd }: FoundLog,
    disk: LogDisk,
    options: Pick<OpenLogOptions, "directory" | "config" | "onLoss">,
  ): Steps<PartitionLog> {
    return loadLog({ ...this.#context, disk, latency: directory.latency }, {
      ...options,
      ...saved,
      isStartUnknown: directory.unread.has("logStartOffsets"),
      cleanShutdown: lastEnd === "closed",
      isAllWritten: lastEnd === "killed",
      isRepairable: true,
    });
  }

  #adopt({ found: { directory, isNamesake }, log, disk }: Opened): void {
    const { logs, scheduler } = this.#parts;
    logs.adopt(log, directory, disk);
    if (isNamesake) void scheduler.forLog(log, () => directory.endNamesake(log));
  }

  /**
   * Takes a duplicate log of a partition out of use, and keeps the log `better`. A duplicate that is left from a
   * finished move is deleted. Any other duplicate is renamed as stray.
   */
  #giveUp({ found, log, disk }: Opened, better: PartitionLog): void {
    const { logs } = this.#parts;
    logs.attach(log, found.directory, disk);
    if (hasMoved({ log, disk })) return logs.remove(log);
    const target = logs.setAside(log);
    const message = `using ${better.directory}; renamed ${log.directory} to ${target}`;
    this.#context.report({ kind: "moved", log: better.name, message });
  }

  /**
   * Resumes a move between data directories that the previous process began. Ignores the copy if it has no source log
   * in another directory.
   */
  *#resumeMove(found: FoundPartition, copy: FoundLog, current: Opened | undefined): Steps<void> {
    const { logs, futures } = this.#parts;
    const { directory, name } = copy;
    const path = join(directory.path, name);
    const isTaken = current?.found.directory === directory;
    if (current === undefined || isTaken || futures.of(current.log) !== undefined) {
      if (!isTaken) directory.unopened.delete(found.name);
      const message = `ignoring ${path}: it is not a copy of a log in another directory`;
      return this.#context.report({ kind: "moved", log: name, message });
    }
    const known = join(directory.path, found.name);
    const disk = new LogDisk(this.#context.disk);
    disk.keepAt(known, path);
    // Disables retention and compaction for the copy, until the real topic configuration is taken over from the source
    // log.
    const config = { ...current.log.config, cleanupDelete: false, cleanupCompact: false };
    const log = yield* this.#openFiles(copy, disk, { directory: known, config });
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
 */
function compareLogs(a: Opened, b: Opened): number {
  const [idOfA, idOfB] = [a.log.topicId, b.log.topicId];
  if (idOfA !== null && idOfB !== null && idOfA !== idOfB) return topicSavedMs(a) - topicSavedMs(b);
  return a.log.epochs.latestEpoch - b.log.epochs.latestEpoch || a.log.logEndOffset - b.log.logEndOffset ||
    Number(hasMoved(b)) - Number(hasMoved(a));
}

/** Returns the modification time of the file with the log's topic id. */
function topicSavedMs({ log, disk }: Opened): number {
  return disk.modifiedMs(join(log.directory, PARTITION_METADATA));
}

/** Returns true if the log's directory has the marker of a finished move to another data directory. */
function hasMoved({ log, disk }: Pick<Opened, "log" | "disk">): boolean {
  return disk.exists(join(log.directory, MOVED_MARKER));
}
