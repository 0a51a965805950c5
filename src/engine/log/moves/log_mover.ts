/**
 * Copies logs to their target data directories, a few at a time, and replaces each log with its copy when the copy is
 * complete (KIP-113). A copy is a prefix of its log, and is emptied and restarted whenever that is uncertain, such as
 * after a truncation, a repair or a broker restart.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { humanBytes } from "../../../common/core/text/amounts.ts";
import { BatchView } from "../../../common/records/batch.ts";
import { join } from "../files/paths.ts";
import type { LogDirectory } from "../log_directory.ts";
import type { LogManager } from "../log_manager.ts";
import type { PartitionLog } from "../partition_log.ts";
import { readSlice, readSliceNow } from "../read/read_slice.ts";
import { cutFilesOf } from "../recovery/cut_records.ts";
import { beginAnew } from "./future_logs.ts";

/** The settings and callbacks that the owner of the logs gives to the mover. */
export interface LogMoverSettings {
  /** How many logs are copied at the same time. */
  readonly atOnce: () => number;
  /** The quota that throttles the copying, in bytes. */
  readonly quota: { readonly waitMs: number; record(bytes: number): void };
  /** Returns how many bytes a copy may still write to the data directory. Throws DiskError. */
  readonly roomBytes: (directory: string) => number;
  /** Whether a log may be replaced now: it is in use, and not being truncated. */
  readonly isReady: (log: PartitionLog) => boolean;
  /** Called when a move has finished. From then on, `next` must be used instead of `log`. */
  readonly onMoved: (log: PartitionLog, next: PartitionLog) => void;
  /** Called when a move is aborted because the log or its copy cannot be used, or does not fit. The log stays. */
  readonly onGivenUp: (log: PartitionLog, reason: string) => void;
}

/** How long to wait for disk space, or for a log that is being truncated. */
const PAUSE_MS = 250;
/** The retry interval when a copy cannot replace its log yet. */
const RETRY_MS = 10;
/**
 * The maximum number of synchronous reads in the last step of a move. That step copies the records that arrived while
 * the copy was being flushed.
 */
const LAST_READS = 16;

export class LogMover {
  readonly #logs: LogManager;
  readonly #settings: LogMoverSettings;
  /** Logs that are being copied. */
  readonly #running = new Set<PartitionLog>();
  #stopped = false;

  constructor(logs: LogManager, settings: LogMoverSettings) {
    this.#logs = logs;
    this.#settings = settings;
  }

  /** Resumes the log moves that were unfinished when the broker last stopped. */
  start(): void {
    this.#startNext();
  }

  stop(): void {
    this.#stopped = true;
  }

  /**
   * Moves a log to a directory, replacing any earlier move request. If the log is already there, only cancels the
   * earlier move. Resolves when the move is queued, not when it has finished. Throws DiskError.
   */
  async move(log: PartitionLog, directory: LogDirectory): Promise<void> {
    const { futures } = this.#logs;
    const copy = futures.of(log);
    if (copy !== undefined) {
      if (this.#logs.directoryOf(copy) === directory.path) return;
      futures.drop(log.name);
    }
    if (this.#logs.directoryOf(log) === directory.path) return;
    await futures.begin(log, directory);
    this.#startNext();
  }

  #startNext(): void {
    for (const copy of this.#logs.futures.all()) {
      if (this.#stopped || this.#running.size >= this.#settings.atOnce()) return;
      const log = this.#logs.named(copy.name);
      if (log === undefined || this.#running.has(log) || copy.offline !== null) continue;
      // Skips closed logs. Otherwise their move would end at once and start again, in an endless loop.
      if (log.closed || copy.closed) continue;
      this.#running.add(log);
      void this.#run(log, copy).finally(() => {
        log.future = null;
        this.#running.delete(log);
        this.#startNext();
      });
    }
  }

  async #run(log: PartitionLog, copy: PartitionLog): Promise<void> {
    const { timers } = log.context;
    log.future = { copy, isPrefix: false };
    const { future } = log;
    let { repairs } = log.integrity;
    const isPrefix = () =>
      future.isPrefix && repairs === log.integrity.repairs &&
      copy.integrity.unreadableFrom(0) === undefined &&
      copy.logEndOffset >= log.logStartOffset;
    try {
      while (this.#isWanted(log, copy)) {
        if (!this.#settings.isReady(log)) {
          await timers.sleep(PAUSE_MS);
        } else if (this.#settings.quota.waitMs > 0) {
          await timers.sleep(this.#settings.quota.waitMs);
        } else if (!isPrefix()) {
          // Waits for a running compaction, which may still remove the tombstones of records that it has yet to remove.
          await log.rewrite(async () => {
            if (log.isBusy || !this.#isWanted(log, copy)) return;
            future.isPrefix = true;
            repairs = log.integrity.repairs;
            await beginAnew(copy, log);
          });
        } else if (copy.logEndOffset < log.logEndOffset) {
          this.#mustFit(copy, log.sizeBytes - copy.sizeBytes);
          await this.#copy(log, copy);
        } else if (await this.#copyCutFiles(log, copy) && await copy.flush()) {
          await copy.flusher.idle();
          copy.checkFiles();
          if (isPrefix() && this.#finish(log, copy)) return;
          await timers.sleep(RETRY_MS);
        }
      }
    } catch (error) {
      if (this.#isWanted(log, copy)) this.#giveUp(log, copy, messageOf(error));
      return;
    }
    if (copy.offline !== null || log.offline !== null) this.#giveUp(log, copy, "its disk has failed");
  }

  #isWanted(log: PartitionLog, copy: PartitionLog): boolean {
    return !this.#stopped && this.#logs.futures.of(log) === copy && !log.closed && !copy.closed &&
      log.offline === null && copy.offline === null;
  }

  #giveUp(log: PartitionLog, copy: PartitionLog, reason: string): void {
    if (this.#stopped) return;
    this.#settings.onGivenUp(log, reason);
    // A copy on a failed disk is kept, so that the next start can retry the move.
    if (copy.offline === null) this.#logs.futures.drop(log.name);
  }

  /**
   * Throws if `bytes` more do not fit. A copy that waited for free space would keep the disk too full for producers.
   */
  #mustFit(copy: PartitionLog, bytes: number): void {
    const directory = this.#logs.directoryOf(copy);
    const roomBytes = this.#settings.roomBytes(directory);
    if (bytes <= roomBytes) return;
    throw new Error(
      `it needs ${humanBytes(bytes)} more, and ${directory} has free space for ${humanBytes(roomBytes)}`,
    );
  }

  /** Copies the `.cut` files that the copy lacks. Returns false if the move has ended meanwhile. */
  async #copyCutFiles(log: PartitionLog, copy: PartitionLog): Promise<boolean> {
    for (const file of missingCutFiles(log, copy)) {
      this.#mustFit(copy, file.sizeBytes);
      await copyCutFile(log, copy, file);
      this.#settings.quota.record(file.sizeBytes);
      if (!this.#isWanted(log, copy)) return false;
    }
    return true;
  }

  /** Copies the next batches. */
  async #copy(log: PartitionLog, copy: PartitionLog): Promise<void> {
    const { truncations, context: { timers } } = log;
    const { compactedTo } = log.compaction;
    let bytes: Uint8Array;
    try {
      bytes = await readSlice(log, copy.logEndOffset, log.logEndOffset);
    } catch (error) {
      // Retention has deleted records that were not copied yet, so the copy restarts.
      if (copy.logEndOffset < log.logStartOffset) return;
      throw error;
    }
    if (truncations !== log.truncations || !this.#isWanted(log, copy)) return;
    const from = bytes.length === 0 ? copy.logEndOffset : new BatchView(bytes).baseOffset;
    // The log start offset is in the middle of a batch, so the copy must begin with that whole batch.
    if (from < copy.logEndOffset && copy.logEndOffset <= log.logStartOffset) {
      await beginAnew(copy, log, from);
      if (truncations !== log.truncations || !this.#isWanted(log, copy)) return;
    }
    if (!append(log, copy, bytes, { compactedTo })) return await timers.sleep(PAUSE_MS);
    this.#settings.quota.record(bytes.length);
    await copy.active.room();
    await timers.yield();
  }

  /**
   * Copies the last batches and replaces the log with its copy, all synchronously. Returns false if that is not
   * possible yet.
   */
  #finish(log: PartitionLog, copy: PartitionLog): boolean {
    if (!this.#isWanted(log, copy) || !this.#settings.isReady(log)) return false;
    for (let reads = 0; copy.logEndOffset < log.logEndOffset; reads++) {
      const bytes = reads < LAST_READS ? readSliceNow(log, copy.logEndOffset, log.logEndOffset) : null;
      if (bytes === null || !append(log, copy, bytes)) return false;
    }
    if (!this.#logs.futures.isReady(log) || missingCutFiles(log, copy).length > 0) return false;
    this.#settings.onMoved(log, this.#logs.futures.finish(log));
    return true;
  }
}

/**
 * Appends `bytes` to the copy. Returns false if the disk is full. Throws if the batches cannot follow the last batch of
 * the copy. `compactedTo` is how far the log was compacted before the batches were read.
 */
function append(log: PartitionLog, copy: PartitionLog, bytes: Uint8Array, { compactedTo = 0 } = {}): boolean {
  if (bytes.length === 0) {
    throw new Error(
      `cannot move the log: reading from offset ${copy.logEndOffset} returned no records, although the ` +
        "log ends at a later offset",
    );
  }
  copy.config = log.config;
  const bounds = { ...log.compaction, compactedTo };
  const result = copy.appendAsFollower(bytes, { highWatermark: log.highWatermark, leaderEpoch: -1, bounds });
  if (result.error === "no-space") return false;
  if (result.error !== null) throw new Error(result.message);
  copy.raiseLogStartOffset(log.logStartOffset);
  copy.highWatermark = log.highWatermark;
  return true;
}

// Copies the `.cut` files of a log that moves to another data directory. These files hold bytes that recovery, repair
// or truncation removed from the log, and may be the last copy of acknowledged records.

const COPY_BYTES = 1024 * 1024;

/** A `.cut` file of a log. */
interface CutFile {
  readonly name: string;
  readonly sizeBytes: number;
}

function cutFilesIn({ context: { disk }, directory }: PartitionLog): CutFile[] {
  return cutFilesOf(disk.list(directory).map(({ name }) => name))
    .map((name) => ({ name, sizeBytes: disk.fileSize(join(directory, name)) }));
}

/** Returns the `.cut` files of `log` that `copy` lacks, or has only in part. Throws DiskError. */
function missingCutFiles(log: PartitionLog, copy: PartitionLog): CutFile[] {
  const wanted = cutFilesIn(log);
  const copied = wanted.length === 0 ? [] : cutFilesIn(copy);
  return wanted.filter(({ name, sizeBytes }) =>
    !copied.some((one) => one.name === name && one.sizeBytes === sizeBytes)
  );
}

/** Copies one `.cut` file and syncs it. Throws DiskError. */
async function copyCutFile(log: PartitionLog, copy: PartitionLog, { name }: CutFile): Promise<void> {
  const source = log.context.disk.open(join(log.directory, name));
  try {
    const path = join(copy.directory, name);
    copy.context.disk.remove(path);
    const target = copy.context.disk.open(path, { create: true });
    try {
      const buffer = new Uint8Array(COPY_BYTES);
      for (let at = 0, length; (length = await source.read(buffer, at)) > 0; at += length) {
        target.write(buffer.subarray(0, length), at);
      }
      await target.sync();
    } finally {
      target.close();
    }
  } finally {
    source.close();
  }
}
