/**
 * Opens the log of a partition from the files that the last process left. There is usually one directory, but a kill at
 * the very end of a move leaves two. There may also be a copy that was being moved to another data directory.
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
  /** Called when a log has lost more data than the way the process ended can explain. */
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
   * Opens the log of a partition. Returns a function that adds the log to the open logs, where retention finds it. This
   * lets the caller add the log and set its topic's configuration in the same turn. Throws DiskError.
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
    // If the log has moved away, the checkpoints in this directory may belong to a copy that was moving back here.
    const isLeft = found.logs.length > 1 && disk.exists(join(path, MOVED_MARKER));
    const saved = isLeft ? { ...one.saved, highWatermark: 0, recoveryPoint: 0 } : one.saved;
    const log = yield* this.#openFiles({ ...one, saved }, disk, {
      directory: path,
      config: this.#parts.configOf(found.topic),
      // A replica that lost records must not count as in sync, no matter how the process stopped.
      onLoss: () => {
        this.#parts.onLoss();
        directory.removeRunningMarker();
      },
    });
    // Otherwise the next start would read the offsets in the checkpoint files as a sign of missing records.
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

  /** Gives up one of two logs of the same partition in different directories. The longer log is kept. */
  #giveUp({ found, log, disk }: Opened, better: PartitionLog): void {
    const { logs } = this.#parts;
    logs.attach(log, found.directory, disk);
    if (hasMoved({ log, disk })) return logs.remove(log);
    const target = logs.setAside(log);
    const message = `using ${better.directory}; renamed ${log.directory} to ${target}`;
    this.#context.report({ kind: "moved", log: better.name, message });
  }

  /** Opens a copy that an earlier process began for a move, if there is still something to copy. */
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
    // Nothing is removed from the copy until it gets the topic's configuration from its log.
    const config = { ...current.log.config, cleanupDelete: false, cleanupCompact: false };
    const log = yield* this.#openFiles(copy, disk, { directory: known, config });
    logs.attach(log, directory, disk);
    yield futures.resume(log, current.log);
  }
}

/**
 * Compares two logs of the same partition; the result is positive when the first has more data. In a tie, the log that
 * was not closed with the others is the one that moved away. If the topic was deleted and recreated while a disk was
 * missing, the log of the newer topic wins.
 */
function compareLogs(a: Opened, b: Opened): number {
  const [idOfA, idOfB] = [a.log.topicId, b.log.topicId];
  if (idOfA !== null && idOfB !== null && idOfA !== idOfB) return topicSavedMs(a) - topicSavedMs(b);
  return a.log.epochs.latestEpoch - b.log.epochs.latestEpoch || a.log.logEndOffset - b.log.logEndOffset ||
    Number(hasMoved(b)) - Number(hasMoved(a));
}

/** When the id of a log's topic was written. */
function topicSavedMs({ log, disk }: Opened): number {
  return disk.modifiedMs(join(log.directory, PARTITION_METADATA));
}

/** Whether a log has gone to another directory. */
function hasMoved({ log, disk }: Pick<Opened, "log" | "disk">): boolean {
  return disk.exists(join(log.directory, MOVED_MARKER));
}
