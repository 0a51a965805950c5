/**
 * Syncs a log to disk. Concurrent callers share one sync.
 *
 * Callers wait only for the records. The indexes, producer snapshots and leader epoch checkpoint are synced afterwards,
 * because recovery can rebuild them. Then the recovery point advances.
 */

import { assert } from "../../common/core/assert.ts";
import { type Disk, DiskError } from "../../common/platform/disk.ts";
import { CLEANED_SUFFIX, LEADER_EPOCH_CHECKPOINT, offsetPath, SNAPSHOT_SUFFIX } from "./files/file_names.ts";
import type { LeaderEpochCache } from "./files/leader_epoch_cache.ts";
import { join, parentOf } from "./files/paths.ts";
import { isAboutRemoved, type Segment } from "./segments/segment.ts";
import type { LogContext } from "./log_context.ts";

/** The delay before a flush is retried after a full disk or too many open files, in milliseconds. */
const RETRY_MS = 1_000;

/** The parts of a log that its flusher uses. */
interface FlushableLog {
  readonly directory: string;
  readonly logEndOffset: number;
  readonly active: Segment;
  /** Takes the log offline. */
  fail(error: DiskError): void;
  /** While the log has known corruption, its producer state may be incomplete. */
  readonly repair: { readonly damage: string | null };
  readonly inventory: { save(): Promise<void> };
}

/** A segment that is complete but not yet durable, and the producer state at its end. */
interface SealedSegment {
  readonly segment: Segment;
  readonly endOffset: number;
  /**
   * The encoded producer snapshot; null if the log was corrupt when the segment was rolled, or has been repaired since.
   */
  snapshot: UnsavedSnapshot | null;
}

function release({ segment, snapshot }: SealedSegment): void {
  segment.indexPins--;
  snapshot?.discard();
}

interface Waiter {
  readonly offset: number;
  readonly settle: (durable: boolean) => void;
}

/** A view of a flusher that can wait for it or delay it. Only the log itself changes its offsets. */
export type FlushState = Readonly<
  Pick<LogFlusher, "idle" | "flushAfter" | "lastFlushMs" | "unsavedSnapshot">
>;

export class LogFlusher {
  /** Everything below this offset survives a crash. */
  flushedOffset: number;
  /** Everything below this offset survives a crash together with its indexes, so recovery need not check it. */
  recoveryPoint: number;
  /** The closed segments below this offset are synced to disk, and so are their indexes and leader epochs. */
  settledOffset: number;
  /** The time of the log's last flush, on the monotonic clock. */
  lastFlushMs: number;

  readonly #context: LogContext;
  readonly #log: FlushableLog;
  readonly #epochs: LeaderEpochCache;
  #sealed: SealedSegment[] = [];
  #waiters: Waiter[] = [];
  #running: Promise<void> | null = null;
  #isStopped = false;
  /** Whether the next flush round is delayed because the disk was full or no file could be opened. */
  #isAwaitingRetry = false;
  /** Counts truncations. */
  #generation = 0;
  /** The directories that need a sync because files were created in them. */
  readonly #unsyncedDirectories = new Set<string>();
  /** Work on another disk that must end before further records count as durable. */
  #prerequisite: Promise<unknown> | null = null;

  constructor(
    context: LogContext,
    log: FlushableLog,
    { epochs, recoveryPoint }: { readonly epochs: LeaderEpochCache; readonly recoveryPoint: number },
  ) {
    this.#context = context;
    this.#log = log;
    this.#epochs = epochs;
    this.flushedOffset = recoveryPoint;
    this.recoveryPoint = recoveryPoint;
    this.settledOffset = recoveryPoint;
    this.lastFlushMs = context.clock.monotonicMs();
  }

  /**
   * Schedules a sync of the log's directory because a file was created in it. With `newDirectory`, also schedules a
   * sync of the parent directory.
   */
  onFileCreated(options: { readonly newDirectory: boolean }): void {
    this.#unsyncedDirectories.add(this.#log.directory);
    if (options.newDirectory) this.#unsyncedDirectories.add(parentOf(this.#log.directory));
  }

  /** Lets flushes wait until `work` has ended. The caller handles its error. */
  flushAfter(work: Promise<void>): void {
    this.#prerequisite = Promise.allSettled([this.#prerequisite, work]);
  }

  /** Adds a rolled segment, and syncs it in the background. */
  onSealed(segment: Segment, endOffset: number, producers: Uint8Array): void {
    assert(endOffset > (this.#sealed.at(-1)?.endOffset ?? -1), "segments are sealed in order");
    segment.indexPins++;
    const path = offsetPath(this.#log.directory, endOffset, SNAPSHOT_SUFFIX);
    const snapshot = this.#log.repair.damage === null
      ? new UnsavedSnapshot(this.#context.disk, path, producers)
      : null;
    this.#sealed.push({ segment, endOffset, snapshot });
    const memoryBytes = this.#sealed.reduce((sum, each) => sum + (each.snapshot?.memoryBytes ?? 0), 0);
    if (memoryBytes > UNSAVED_SNAPSHOTS_BYTES) snapshot?.spill();
    this.#startFlush();
  }

  /** Resolves true once everything below `offset` is durable, or false if that can no longer happen. */
  flushedTo(offset: number): Promise<boolean> {
    if (offset <= this.flushedOffset) return DONE;
    const { promise, resolve } = Promise.withResolvers<boolean>();
    this.#waiters.push({ offset, settle: resolve });
    this.#startFlush();
    return promise;
  }

  /** True if the flusher has not yet written the indexes and the producer snapshot of every closed segment. */
  get isBehind(): boolean {
    return this.#sealed.length > 0;
  }

  /** Resolves when no flush is running, including background flushes. */
  async idle(): Promise<void> {
    while (this.#running !== null) await this.#running;
  }

  /**
   * Called after the log was truncated to `endOffset`. Lowers the flushed offsets. Callers that wait for a higher
   * offset get the result false.
   */
  onTruncated(endOffset: number): void {
    this.#generation++;
    this.flushedOffset = Math.min(this.flushedOffset, endOffset);
    this.recoveryPoint = Math.min(this.recoveryPoint, endOffset);
    this.settledOffset = Math.min(this.settledOffset, endOffset);
    this.#sealed = this.#sealed.filter((sealed) => {
      if (sealed.endOffset <= endOffset) return true;
      release(sealed);
      return false;
    });
    this.#settle((waiter) => waiter.offset > endOffset, false);
  }

  /** Called when the log is empty and begins at `offset`. Nothing below that offset needs a flush any more. */
  restartAt(offset: number): void {
    this.flushedOffset = offset;
    this.recoveryPoint = offset;
    this.settledOffset = offset;
    this.onFileCreated({ newDirectory: false });
  }

  /**
   * Stops flushing, because the log is closed or offline. All pending {@link flushedTo} calls resolve to false.
   *
   * The recovery point does not advance, so the next recovery rebuilds any unsaved producer snapshots and indexes,
   * including the aborted-transaction indexes.
   */
  stop(): void {
    this.#isStopped = true;
    this.#settle(() => true, false);
    this.#sealed.forEach(release);
    this.#sealed = [];
  }

  #settle(which: (waiter: Waiter) => boolean, durable: boolean): void {
    const rest: Waiter[] = [];
    for (const waiter of this.#waiters) {
      if (which(waiter)) waiter.settle(durable);
      else rest.push(waiter);
    }
    this.#waiters = rest;
  }

  #startFlush(): void {
    if (this.#running !== null || this.#isStopped) return;
    this.#isAwaitingRetry = false;
    this.#running = this.#context.pool.flushes.run(() => this.#run()).finally(() => {
      this.#running = null;
      if (!this.#isAwaitingRetry && (this.#waiters.length > 0 || this.#sealed.length > 0)) this.#startFlush();
    });
  }

  /**
   * Retries the flush after a delay. Waiting is harmless, because the records are already in the file and can be read.
   */
  #retryLater(): void {
    this.#isAwaitingRetry = true;
    this.#context.timers.after(RETRY_MS, () => this.#startFlush());
  }

  async #run(): Promise<void> {
    let isSynced = false;
    try {
      // Waits for the next event-loop iteration, so that all requests that have arrived by then share one sync.
      await this.#context.timers.yield(true);
      if (this.#isStopped) return;
      const generation = this.#generation;
      const sealed = [...this.#sealed];
      // The active segment is synced only if a caller is waiting. Otherwise only rolled segments are synced.
      const active = this.#waiters.length > 0 ? this.#log.active : null;
      const endOffset = active === null ? sealed.at(-1)?.endOffset ?? 0 : this.#log.logEndOffset;
      await this.#syncSegments(sealed, active);
      isSynced = true;
      if (this.#prerequisite !== null) await this.#prerequisite;
      // If the log was truncated during the sync, new records may have replaced the synced ones at the same offsets.
      // The new records are not durable until the next sync.
      if (generation !== this.#generation) return;
      assert(endOffset <= this.#log.logEndOffset, "a flush ends within the log");
      this.#onDurable(endOffset);
      await this.#saveDerivedFiles(sealed);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // Ignores errors about files that were removed during this flush. The next flush does not include those files.
      if (isAboutRemoved(error)) return;
      // After a failed sync, the operating system may have discarded the unsynced records. So the log goes offline. The
      // flush is retried only in these cases:
      // - The sync succeeded, and a later step failed with a temporary error.
      // - A file could not be opened because too many files are open.
      if (isSynced ? error.isTransient : error.code === "too-many-files") this.#retryLater();
      else this.#log.fail(error);
    }
  }

  async #syncSegments(sealed: readonly SealedSegment[], active: Segment | null): Promise<void> {
    // Each sync is timed by itself. A saturated disk takes long for all of them, but is not failing.
    const { latency } = this.#context;
    for (const { segment } of sealed) {
      // Unless a caller is waiting, lets the paced write-back finish first, so that the sync does not flood the disk.
      if (active === null) await segment.drained();
      await latency.time(segment.sync());
    }
    if (active !== null) await latency.time(active.withFile((file) => file.sync()));
    await this.syncDirectories();
  }

  /** Makes the names of new files durable. Throws DiskError. */
  async syncDirectories(): Promise<void> {
    for (const directory of this.#unsyncedDirectories) {
      this.#unsyncedDirectories.delete(directory);
      try {
        await this.#context.disk.syncDirectory(directory);
      } catch (error) {
        this.#unsyncedDirectories.add(directory);
        throw error;
      }
    }
  }

  #onDurable(offset: number): void {
    this.lastFlushMs = this.#context.clock.monotonicMs();
    if (offset > this.flushedOffset) this.flushedOffset = offset;
    this.#settle((waiter) => waiter.offset <= this.flushedOffset, true);
  }

  /**
   * Returns the producer snapshot of the closed segment that ends at `endOffset`, if that snapshot is not saved yet.
   * Otherwise returns null. Throws DiskError.
   */
  unsavedSnapshot(endOffset: number): Uint8Array | null {
    return this.#sealed.find((each) => each.endOffset === endOffset)?.snapshot?.read() ?? null;
  }

  /** Drops the producer snapshots that are not saved yet, because a repair may have outdated them. */
  dropSnapshots(): void {
    for (const each of this.#sealed) {
      each.snapshot?.discard();
      each.snapshot = null;
    }
  }

  /**
   * Saves the indexes, producer snapshots and leader epochs for the durable part of the log. Then advances the recovery
   * point.
   */
  async #saveDerivedFiles(sealed: readonly SealedSegment[]): Promise<void> {
    const target = this.flushedOffset;
    const epochs = this.#epochs;
    const { directory } = this.#log;
    const { activity, disk } = this.#context;
    let settledBytes = 0;
    for (const each of sealed) {
      if (!this.#sealed.includes(each)) continue;
      if (!each.segment.deleted) await each.segment.saveIndexes({ sync: true });
      if (each.snapshot !== null && this.#sealed.includes(each)) await each.snapshot.save();
      if (!this.#sealed.includes(each)) continue;
      this.#sealed.splice(this.#sealed.indexOf(each), 1);
      release(each);
      settledBytes += each.segment.sizeBytes;
    }
    if (epochs.isUnsaved()) {
      const entries = epochs.entries.slice();
      await disk.writeFileAtomic(join(directory, LEADER_EPOCH_CHECKPOINT), epochs.encode());
      epochs.noteSaved(entries);
    }
    if (this.#isStopped) return;
    if (this.#sealed.length === 0 || this.#sealed[0]!.endOffset > target) {
      this.settledOffset = Math.max(this.settledOffset, Math.min(target, this.flushedOffset));
      // Saves the inventory file (the list of closed segments) before the recovery point advances. Startup would ignore
      // an inventory that lacks a segment below the recovery point.
      if (this.recoveryPoint <= this.#log.active.baseOffset) await this.#log.inventory.save();
      if (this.#isStopped) return;
      this.recoveryPoint = Math.max(this.recoveryPoint, Math.min(target, this.flushedOffset));
    }
    activity.settledBytes += settledBytes;
  }
}

const DONE = Promise.resolve(true);

/** The memory for the unsaved snapshots of one log. A snapshot takes 46 bytes for each producer. */
const UNSAVED_SNAPSHOTS_BYTES = 256 * 1024;

/** The garbage collector would let dozens of large snapshots pile up. Small ones may share their buffer. */
function free(bytes: Uint8Array): void {
  if (bytes.length > UNSAVED_SNAPSHOTS_BYTES) (bytes.buffer as ArrayBuffer).transfer(0);
}

/**
 * The producer snapshot of a rolled segment, until the segment is durable and the snapshot may be saved. A log can roll
 * much faster than its disk syncs, so the snapshots beyond a small budget wait in temporary files.
 */
class UnsavedSnapshot {
  readonly #disk: Disk;
  readonly #path: string;
  /** Null while the snapshot is in its temporary file. */
  #bytes: Uint8Array | null;

  /** `path` is the snapshot's final name. The snapshot takes over `bytes`. */
  constructor(disk: Disk, path: string, bytes: Uint8Array) {
    this.#disk = disk;
    this.#path = path;
    this.#bytes = bytes;
  }

  get memoryBytes(): number {
    return this.#bytes?.length ?? 0;
  }

  /** Both Sluice and Kafka remove files with this suffix when they open a log. */
  get #temporaryPath(): string {
    return this.#path + CLEANED_SUFFIX;
  }

  /** Moves the snapshot to its temporary file. It stays in memory if that fails; {@link save} then meets the error. */
  spill(): void {
    try {
      const file = this.#disk.open(this.#temporaryPath, { create: true, exclusive: true });
      try {
        file.write(this.read(), 0);
      } finally {
        file.close();
      }
      free(this.read());
      this.#bytes = null;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }

  /** Throws DiskError. */
  read(): Uint8Array {
    return this.#bytes ?? this.#disk.readFile(this.#temporaryPath);
  }

  /** Writes the snapshot durably under its final name. Throws DiskError. */
  async save(): Promise<void> {
    const bytes = this.read();
    await this.#disk.writeFileAtomic(this.#path, bytes);
    if (this.#bytes === null) free(bytes);
  }

  /** Removes the temporary file. A file that cannot be removed now is removed when the log is next opened. */
  discard(): void {
    try {
      if (this.#bytes === null) this.#disk.remove(this.#temporaryPath);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
    }
  }
}
