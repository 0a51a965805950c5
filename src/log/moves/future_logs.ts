/**
 * Logs that are moving between the data directories of a node (KIP-113). The copy of a log grows in a directory with
 * its own name (`TOPIC-PARTITION.ID-future`) and takes the log's name when it is complete. After a kill, the next
 * process finds the complete log in its old place, and the unfinished copy.
 */

import { DiskError } from "../../platform/disk.ts";
import { cutOffset } from "../divergence.ts";
import { isMarked, uniqueId } from "../files/directory_entries.ts";
import {
  FUTURE_DIRECTORY_SUFFIX,
  MOVED_MARKER,
  parsePartitionDirectoryName,
  type TopicPartition,
} from "../files/file_names.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory } from "../log_directory.ts";
import { LogDisk } from "../files/log_disk.ts";
import type { OpenLogs } from "../manager/open_logs.ts";
import type { PartitionLog } from "../partition_log.ts";
import { join } from "../files/paths.ts";
import { createLog } from "../recovery/log_loader.ts";

const LONGEST_NAME = 255;

/** The directory name of a copy; null when the topic name is too long for it. */
export function futureName(logName: string, id: string): string | null {
  const name = `${logName}.${id}${FUTURE_DIRECTORY_SUFFIX}`;
  return name.length > LONGEST_NAME ? null : name;
}

/** The partition whose copy is in a directory of that name, or null. */
export function partitionOfFuture(name: string): TopicPartition | null {
  if (!isMarked(name, FUTURE_DIRECTORY_SUFFIX)) return null;
  return parsePartitionDirectoryName(name.slice(0, name.lastIndexOf(".")));
}

export class FutureLogs {
  readonly #context: LogContext;
  readonly #logs: OpenLogs;
  readonly #isClosed: () => boolean;
  /** The copies, keyed by the name of the original log. */
  readonly #copies = new Map<string, PartitionLog>();
  /** Logs that have moved, and are still open for their readers. */
  readonly #left = new Set<PartitionLog>();

  /** `isClosed` is true once the log manager is closed. */
  constructor(
    context: LogContext,
    { logs, isClosed }: { readonly logs: OpenLogs; readonly isClosed: () => boolean },
  ) {
    this.#context = context;
    this.#logs = logs;
    this.#isClosed = isClosed;
  }

  /** The copies that are not complete yet. */
  all(): readonly PartitionLog[] {
    return [...this.#copies.values()];
  }

  /** The copy of a log that is on its way to another directory. */
  of(log: PartitionLog): PartitionLog | undefined {
    return this.#copies.get(log.name);
  }

  /** Begins a copy in `directory`. Throws DiskError. */
  async begin(current: PartitionLog, directory: LogDirectory): Promise<PartitionLog> {
    const context = this.#context;
    const { name, config, topicId, logStartOffset: startOffset } = current;
    const known = join(directory.path, name);
    const disk = new LogDisk(context.disk);
    disk.keepAt(known, join(directory.path, futureName(name, uniqueId(context.random))!));
    const log = createLog({ ...context, disk, latency: directory.latency }, {
      directory: known,
      config,
      topicId,
      startOffset,
      isRepairable: true,
    });
    this.#copies.set(name, log);
    this.#logs.attach(log, directory, disk);
    try {
      if (topicId !== null) await log.saveTopicId(topicId);
      // Rewrites the checkpoint files, because they may have entries of an earlier log with the same name.
      await directory.writeCheckpoints();
    } catch (error) {
      // Meanwhile the partition was deleted or its move got another target, so the copy's directory was removed.
      if (this.#copies.get(name) !== log) return log;
      // A repeated request for the move must not find an abandoned copy.
      this.drop(name);
      throw error;
    }
    return log;
  }

  /** Resumes a copy that an earlier process began. Throws DiskError. */
  async resume(copy: PartitionLog, current: PartitionLog): Promise<void> {
    this.#copies.set(copy.name, copy);
    this.#context.disk.remove(join(current.directory, MOVED_MARKER));
    // The copy belongs to an earlier topic of the same name, or is damaged.
    if (copy.topicId !== current.topicId || copy.damage !== null) await beginAnew(copy, current);
    else await matchLogs(copy, current);
    if (current.topicId !== null) await copy.saveTopicId(current.topicId);
  }

  /** Gives up the copy of a log. */
  drop(name: string): void {
    const copy = this.#copies.get(name);
    if (copy === undefined) return;
    this.#copies.delete(name);
    this.#remove(copy);
  }

  /**
   * Removes the leftovers of a deleted partition in other directories: its copy, and the old log of a finished move.
   * The next log with this name may be placed in either directory.
   */
  forget(name: string): void {
    this.drop(name);
    for (const log of this.#left) {
      if (log.name !== name) continue;
      this.#left.delete(log);
      this.#remove(log);
    }
  }

  /**
   * Files that a failed disk cannot remove are found at the next start. The log in the other directory is not affected.
   */
  #remove(log: PartitionLog): void {
    try {
      this.#logs.remove(log);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }

  /** Whether the copy of a log can replace it now. A log that moves back waits until its old directory is gone. */
  isReady(current: PartitionLog): boolean {
    const copy = this.#copies.get(current.name);
    return copy !== undefined && this.#logs.diskOf(copy).isQuiet &&
      ![...this.#left].some(({ directory }) => directory === copy.directory);
  }

  /**
   * Replaces a log with its complete copy. This is synchronous, so that nothing is appended in between. Throws
   * DiskError; then nothing has changed.
   */
  finish(current: PartitionLog): PartitionLog {
    const logs = this.#logs;
    const next = this.#copies.get(current.name)!;
    const [from, disk] = [logs.directoryOf(current), logs.diskOf(current)];
    // Until the old directory is marked as deleted, both directories have the log's name. The marker tells the next
    // start which directory is the old one.
    const marker = join(current.directory, MOVED_MARKER);
    disk.open(marker, { create: true }).close();
    try {
      logs.diskOf(next).renameTo(next.directory, next.directory);
    } catch (error) {
      disk.remove(marker);
      throw error;
    }
    next.succeed(current);
    this.#copies.delete(current.name);
    this.#left.add(current);
    logs.replace(current, next);
    void this.#leave(current, next, { from, to: logs.directoryOf(next) });
    return next;
  }

  /**
   * Removes the old log after a move. First waits until the new log is as durable as the old log was, and until reads
   * of the old log have had time to end.
   */
  async #leave(
    current: PartitionLog,
    next: PartitionLog,
    { from, to }: { readonly from: LogDirectory; readonly to: LogDirectory },
  ): Promise<void> {
    try {
      if (!await next.flushWithNames()) return;
      // Saves the log start offset, so that deleted records stay deleted. If the disk is full, the next checkpoints
      // save the offset.
      await to.writeCheckpoint("logStartOffsets").catch((error) => {
        if (!(error instanceof DiskError && error.isPassing)) throw error;
      });
      await next.context.timers.sleep(OPEN_READS_MS);
      if (this.#isClosed() || !this.#left.delete(current)) return;
      this.#logs.remove(current);
      await from.writeCheckpoints();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // The next start finds the remaining files.
      this.#context.report({ kind: "moved", log: current.name, message: error.message });
    }
  }

  /** Closes the logs that have moved. The directories are responsible for the copies. */
  close(): void {
    for (const log of this.#left) log.abandon();
    this.#left.clear();
  }
}

/** How long a read of a log that has moved may still take. */
const OPEN_READS_MS = 1_000;

/** Restarts a copy at `offset`, with the producer state that the original log had before that offset. */
export function beginAnew(
  copy: PartitionLog,
  current: PartitionLog,
  offset = current.logStartOffset,
): Promise<void> {
  return copy.truncateFullyAndStartAt(offset, current.producers.encodeBefore(offset));
}

/** Truncates a copy where it diverges from its log: the log may have been truncated since the copy was made. */
export async function matchLogs(copy: PartitionLog, current: PartitionLog): Promise<void> {
  const { epochs, logEndOffset, logStartOffset } = copy;
  // An empty copy may not have the producer state yet.
  if (logEndOffset === logStartOffset) return await beginAnew(copy, current);
  const common = epochs.latestEpoch < 0
    ? logEndOffset
    : cutOffset(current.epochs.endOffsetFor(epochs.latestEpoch, current.logEndOffset), epochs, logEndOffset);
  const end = Math.min(common, current.logEndOffset);
  if (end < current.logStartOffset) await beginAnew(copy, current);
  else if (end < logEndOffset) await copy.truncateTo(end);
}
