/**
 * Creates, promotes and removes the future logs of moves between a node's data directories (KIP-113). `LogMover` copies
 * the records.
 *
 * A log is first copied into a directory named `TOPIC-PARTITION.ID-future`. The finished copy is renamed to
 * `TOPIC-PARTITION`. A crash during the copy is safe, because the original log is still complete.
 *
 * The old log gets a `.moved` marker file, and stays until the metadata names the new directory. Until then, nothing
 * else shows a broker that starts without the new disk that the log has moved there.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import { isMarked, uniqueId } from "../files/directory_entries.ts";
import {
  FUTURE_DIRECTORY_SUFFIX,
  MOVED_MARKER,
  parsePartitionDirectoryName,
  type TopicPartition,
} from "../files/file_names.ts";
import { mustHaveOwnDirectory } from "../files/letter_case.ts";
import { LogDisk } from "../files/log_disk.ts";
import { join } from "../files/paths.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory } from "../log_directory.ts";
import type { OpenLogs } from "../manager/open_logs.ts";
import { createLog } from "../new_log.ts";
import type { PartitionLog } from "../partition_log.ts";

const LONGEST_NAME = 255;

/** Returns the directory name for a future replica, or null if the name would be too long. */
export function futureName(logName: string, id: string): string | null {
  const name = `${logName}.${id}${FUTURE_DIRECTORY_SUFFIX}`;
  return name.length > LONGEST_NAME ? null : name;
}

/** Parses the partition from the directory name of a future replica. Returns null for other names. */
export function partitionOfFuture(name: string): TopicPartition | null {
  if (!isMarked(name, FUTURE_DIRECTORY_SUFFIX)) return null;
  return parsePartitionDirectoryName(name.slice(0, name.lastIndexOf(".")));
}

export class FutureLogs {
  readonly #context: LogContext;
  readonly #logs: OpenLogs;
  readonly #isClosed: () => boolean;
  /**
   * The future logs, which are the copies being written in the target directories. The key is the name of the original
   * log.
   */
  readonly #copies = new Map<string, PartitionLog>();
  /** The old logs of finished moves. Each has a function that allows its removal. */
  readonly #oldLogs = new Map<PartitionLog, () => void>();

  /** `isClosed` is true once the log manager is closed. */
  constructor(
    context: LogContext,
    { logs, isClosed }: { readonly logs: OpenLogs; readonly isClosed: () => boolean },
  ) {
    this.#context = context;
    this.#logs = logs;
    this.#isClosed = isClosed;
  }

  /** Returns the future logs of all moves that are still in progress. */
  all(): readonly PartitionLog[] {
    return [...this.#copies.values()];
  }

  /** Returns the copy of `log` in its target directory, if the log is being moved. */
  of(log: PartitionLog): PartitionLog | undefined {
    return this.#copies.get(log.name);
  }

  /** Starts to move the log `current`: creates an empty future log in `directory` and returns it. Throws DiskError. */
  async begin(current: PartitionLog, directory: LogDirectory): Promise<PartitionLog> {
    const context = this.#context;
    const { name, config, topicId, logStartOffset: startOffset } = current;
    const known = join(directory.path, name);
    if (context.disk.exists(known)) mustHaveOwnDirectory(context.disk, directory.path, name);
    const disk = new LogDisk(context.disk);
    disk.keepAt(known, join(directory.path, futureName(name, uniqueId(context.random))!));
    const log = createLog(directory.contextOf(context, disk), {
      directory: known,
      config,
      topicId,
      startOffset,
      isRepairable: true,
    });
    log.isFuture = true;
    this.#copies.set(name, log);
    this.#logs.attach(log, directory, disk);
    try {
      if (topicId !== null) await log.saveTopicId(topicId);
      // Rewrites the checkpoint files, because they may have entries of an earlier log with the same name.
      await directory.writeCheckpoints();
    } catch (error) {
      // Ignores the error if the move was cancelled meanwhile, because cancelling removes the copy's directory. A move
      // is cancelled when the partition is deleted or gets another target.
      if (this.#copies.get(name) !== log) return log;
      // Drops the failed copy, so that a repeated move request starts a new one.
      this.drop(name);
      throw error;
    }
    return log;
  }

  /**
   * Takes up a move that an earlier process began. The copy is emptied, because nothing proves that the log was not
   * compacted, repaired or restored since. Throws DiskError.
   */
  async resume(copy: PartitionLog, current: PartitionLog): Promise<void> {
    copy.isFuture = true;
    this.#copies.set(copy.name, copy);
    await beginAnew(copy, current);
    if (current.topicId !== null) await copy.saveTopicId(current.topicId);
  }

  /** Cancels the move of the log `name`, and deletes its copy. */
  drop(name: string): void {
    const copy = this.#copies.get(name);
    if (copy === undefined) return;
    this.#copies.delete(name);
    this.#remove(copy);
  }

  /**
   * Called when a partition is deleted. Removes any files from a move of that partition: the unfinished copy, or the
   * old log. They are removed at once, because a new partition with the same name may be created in the same data
   * directory.
   */
  forget(name: string): void {
    this.drop(name);
    for (const log of this.#oldLogs.keys()) {
      if (log.name !== name) continue;
      this.#oldLogs.delete(log);
      this.#remove(log);
    }
  }

  /**
   * Deletes a copy or an old log, and ignores disk errors. The next start finds any files that remain. The partition's
   * current log is not affected.
   */
  #remove(log: PartitionLog): void {
    try {
      this.#logs.remove(log);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }

  /**
   * Returns true if the copy can replace the log `current` now. The copy must wait if its data directory still holds an
   * old log of this partition from an earlier move. Closes the copy's idle files, because its directory gets a new
   * name.
   */
  isReady(current: PartitionLog): boolean {
    const copy = this.#copies.get(current.name);
    if (copy === undefined) return false;
    copy.segments.closeIdleFiles();
    return this.#logs.diskOf(copy).isQuiet && !this.#logs.closing.has(copy.directory) &&
      ![...this.#oldLogs.keys()].some(({ directory }) => directory === copy.directory);
  }

  /**
   * Replaces a log with its complete copy. This is synchronous, so that nothing is appended in between. Throws
   * DiskError; then nothing has changed.
   */
  finish(current: PartitionLog): PartitionLog {
    const logs = this.#logs;
    const next = this.#copies.get(current.name)!;
    const disk = logs.diskOf(current);
    // After the rename below, two data directories hold a log with the same name. The marker shows the old one.
    markMoved(disk, current.directory, logs.diskOf(next).realPath(next.directory));
    try {
      logs.diskOf(next).renameTo(next.directory, next.directory);
    } catch (error) {
      disk.remove(join(current.directory, MOVED_MARKER));
      throw error;
    }
    next.takeOverFrom(current);
    this.#copies.delete(current.name);
    logs.replace(current, next);
    this.keep(current, next);
    return next;
  }

  /** Keeps the marked log `old`, which `next` has replaced, until {@link release}. */
  keep(old: PartitionLog, next: PartitionLog): void {
    const from = this.#logs.directoryOf(old);
    const to = this.#logs.directoryOf(next);
    const released = new Promise<void>((resolve) => this.#oldLogs.set(old, resolve));
    void this.#removeOldLog(old, next, { from, to, released });
  }

  /** Allows the removal of the old logs of `name`. Call it when the metadata names the directory of the current log. */
  release(name: string): void {
    for (const [log, allow] of this.#oldLogs) if (log.name === name) allow();
  }

  /**
   * Removes the old log after a move. First waits until the new log is flushed, so that no durable record is lost. Then
   * waits briefly, so that running reads of the old log can finish, and until the log is released.
   */
  async #removeOldLog(
    current: PartitionLog,
    next: PartitionLog,
    { from, to, released }: {
      readonly from: LogDirectory;
      readonly to: LogDirectory;
      readonly released: Promise<void>;
    },
  ): Promise<void> {
    try {
      // A power cut must not keep records of the new log and lose the marker.
      const disk = this.#logs.diskOf(current);
      const marked = disk.syncDirectory(current.directory).then(() => disk.syncDirectory(from.path));
      next.flusher.flushAfter(marked);
      const [, isFlushed] = await Promise.all([marked, next.flushWithNames()]);
      if (!isFlushed) return;
      // Saves the log start offset, so that deleted records stay deleted. A full disk is not an error here, because a
      // later checkpoint saves the offset too.
      await to.writeCheckpoint("logStartOffsets").catch((error) => {
        if (!(error instanceof DiskError && error.isTransient)) throw error;
      });
      await next.context.timers.sleep(OPEN_READS_MS);
      await released;
      if (this.#isClosed() || !this.#oldLogs.delete(current)) return;
      this.#logs.remove(current);
      await from.writeCheckpoints();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // Only reports the error. The next start finds the files that remain.
      this.#context.report({ kind: "moved", log: current.name, message: error.message });
    }
  }

  /**
   * Closes the old logs of finished moves. Unfinished copies are closed with the other logs of their data directory.
   */
  close(): void {
    for (const log of this.#oldLogs.keys()) log.abandon();
    this.#oldLogs.clear();
  }
}

/** How long the old log stays open after a move, so that running reads can finish. */
const OPEN_READS_MS = 1_000;

/**
 * Empties a copy and lets it start at `offset`. Gives the copy the producer state that the source log had before that
 * offset.
 */
export function beginAnew(
  copy: PartitionLog,
  current: PartitionLog,
  offset = current.logStartOffset,
): Promise<void> {
  return copy.truncateFullyAndStartAt(offset, current.producers.encodeBefore(offset));
}

// The marker file in the old log of a move between data directories. It holds the path of the copy that replaces the
// log. It is written just before that copy is renamed, so the move has not ended if the copy still has this name.

/**
 * Marks the log in `directory`. On a full disk the marker stays empty, so that logs can still be moved off that disk.
 * Throws DiskError.
 */
function markMoved(disk: Disk, directory: string, copyPath: string): void {
  const file = disk.open(join(directory, MOVED_MARKER), { create: true });
  try {
    file.write(encodeUtf8(copyPath), 0);
  } catch (error) {
    if (error instanceof DiskError && error.isTransient) return;
    disk.remove(join(directory, MOVED_MARKER));
    throw error;
  } finally {
    file.close();
  }
}

export function isMoved(disk: Disk, directory: string): boolean {
  return disk.exists(join(directory, MOVED_MARKER));
}

/** The path in a marker. Null after a full disk, a power cut, or a move by an earlier release. Throws DiskError. */
export function copyPathOf(disk: Disk, directory: string): string | null {
  const path = new TextDecoder().decode(disk.readFile(join(directory, MOVED_MARKER)));
  return path.endsWith(FUTURE_DIRECTORY_SUFFIX) ? path : null;
}

/** Removes the marker durably. Throws DiskError. */
export async function unmarkMoved(disk: Disk, directory: string): Promise<void> {
  disk.remove(join(directory, MOVED_MARKER));
  await disk.syncDirectory(directory);
}
