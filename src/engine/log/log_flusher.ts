/**
 * Makes the records of a log durable, in one of two ways:
 * - A commit hands them to the journal of the data directory, which decides whether their segment must be synced.
 * - A sync writes the segments themselves to disk. Concurrent callers share one sync.
 *
 * Callers wait only for the records. The indexes, producer snapshots and leader epoch checkpoint are saved after a
 * sync, because recovery can rebuild them. Then the recovery point advances.
 */

import { assert } from "../../common/core/assert.ts";
import type { Uuid } from "../../common/core/ids.ts";
import { SharedRuns } from "../../common/core/work/shared_runs.ts";
import { type Disk, DiskError } from "../../common/platform/disk.ts";
import { CLEANED_SUFFIX, LEADER_EPOCH_CHECKPOINT, offsetPath, SNAPSHOT_SUFFIX } from "./files/file_names.ts";
import type { LeaderEpochCache } from "./files/leader_epoch_cache.ts";
import { join, parentOf } from "./files/paths.ts";
import type { JournalWriter, PendingAppends } from "./journal/journal.ts";
import { encodeLabel, RecentBytes } from "./journal/journal_format.ts";
import { isAboutRemoved, type Segment } from "./segments/segment.ts";
import type { LogContext } from "./log_context.ts";

/** The delay before a flush is retried after a full disk or too many open files, in milliseconds. */
const RETRY_MS = 1_000;

/** The parts of a log that its flusher uses. */
interface FlushableLog {
  readonly directory: string;
  readonly name: string;
  /** The topic id, once its file is durable. */
  readonly savedTopicId: Uuid | null;
  /** Makes the topic id durable, unless it is already. Throws DiskError. */
  ensureTopicIdSaved(): Promise<void> | undefined;
  readonly logEndOffset: number;
  readonly active: Segment;
  readonly closed: boolean;
  /** Takes the log offline. */
  fail(error: DiskError): void;
  /** While the log has known corruption, its producer state may be incomplete. */
  readonly repair: { readonly corruption: string | null };
  readonly inventory: { save(): Promise<void> };
}

interface FlusherOptions {
  readonly epochs: LeaderEpochCache;
  readonly recoveryPoint: number;
  /** Called when {@link LogFlusher.flushedOffset} has advanced. */
  readonly onFlushed: () => void;
}

/** A segment that is complete but not yet settled, and the producer state at its end. */
interface SealedSegment {
  readonly segment: Segment;
  readonly endOffset: number;
  isSynced: boolean;
  /**
   * The encoded producer snapshot; null if the log was corrupt when the segment was rolled, or has been repaired since.
   */
  snapshot: UnsavedSnapshot | null;
}

function release({ segment, snapshot }: SealedSegment): void {
  assert(segment.indexPins > 0, "the indexes of a sealed segment stay pinned until it is released");
  segment.indexPins--;
  snapshot?.discard();
}

/** The place up to which a log is durable. The segment's name and all earlier segments are durable too. */
interface DurableEnd {
  readonly segment: Segment;
  position: number;
  /** The segment's name in the journal, once it was needed. */
  label?: Uint8Array;
  /** The segment's last bytes, once the journal has needed any. */
  recent?: RecentBytes;
}

interface Waiter {
  readonly offset: number;
  /** True if an entry in the journal is not enough. */
  readonly needsSync: boolean;
  readonly settle: (durable: boolean) => void;
}

/** A view of a flusher that can wait for it or delay it. Only the log itself changes its offsets. */
export type FlushState = Readonly<
  Pick<LogFlusher, "idle" | "settle" | "flushAfter" | "lastSyncMs" | "syncedOffset" | "unsavedSnapshot">
>;

export class LogFlusher implements JournalWriter {
  /** Everything below this offset survives a crash, in the segments or in the journal. */
  flushedOffset: number;
  /** Everything below this offset survives a crash in the segments. */
  syncedOffset: number;
  /** Everything below this offset survives a crash together with its indexes, so recovery need not check it. */
  recoveryPoint: number;
  /** The closed segments below this offset are synced to disk, and so are their indexes and leader epochs. */
  settledOffset: number;
  /** The time of the log's last sync, on the monotonic clock. */
  lastSyncMs: number;

  readonly #context: LogContext;
  readonly #log: FlushableLog;
  readonly #options: FlusherOptions;
  #sealed: SealedSegment[] = [];
  #waiters: Waiter[] = [];
  /** The offsets up to which a commit and a sync were requested. */
  #commitTo = 0;
  #syncTo = 0;
  /** Null until the first sync, and whenever the next flush needs more than the bytes of the active segment. */
  #durableEnd: DurableEnd | null = null;
  /** The last appends that were copied for the journal, until a sync of their segment begins. */
  #copied: PendingAppends | null = null;
  /** The value of `#generation` when appends were last copied for the journal. */
  #copiedGeneration = 0;
  #copiedSync: Promise<void> = Promise.resolve();
  #syncing: Promise<void> | null = null;
  /** Stops waiting for the paced write-back of a sealed segment, so that its sync begins at once. */
  #endDrain: (() => void) | null = null;
  #saving: Promise<void> | null = null;
  /** Whether a sync has ended since the derived files were last saved. */
  #mustSave = false;
  #isStopped = false;
  /** Counts truncations. */
  #generation = 0;
  /** The directories that need a sync because files were created in them. */
  readonly #unsyncedDirectories = new Set<string>();
  #directorySyncs: SharedRuns | null = null;
  /** The number of files that were created, and how many of them have a durable directory entry. */
  #createdFiles = 0;
  #durableFiles = 0;
  /** Work on another disk that must end before further records count as durable. */
  #prerequisite: Promise<unknown> | null = null;

  constructor(context: LogContext, log: FlushableLog, options: FlusherOptions) {
    this.#context = context;
    this.#log = log;
    this.#options = options;
    this.flushedOffset = options.recoveryPoint;
    this.syncedOffset = options.recoveryPoint;
    this.recoveryPoint = options.recoveryPoint;
    this.settledOffset = options.recoveryPoint;
    this.lastSyncMs = context.clock.monotonicMs();
  }

  get name(): string {
    return this.#log.name;
  }

  /**
   * Schedules a sync of the log's directory because a file was created in it. With `newDirectory`, also schedules a
   * sync of the parent directory.
   */
  onFileCreated(options: { readonly newDirectory: boolean }): void {
    this.#durableEnd = null;
    this.#createdFiles++;
    this.#unsyncedDirectories.add(this.#log.directory);
    if (options.newDirectory) this.#unsyncedDirectories.add(parentOf(this.#log.directory));
  }

  /** Lets flushes wait until `work` has ended. The caller handles its error. */
  flushAfter(work: Promise<void>): void {
    this.#durableEnd = null;
    this.#prerequisite = Promise.allSettled([this.#prerequisite, work]);
  }

  /** Adds a rolled segment, and syncs it in the background. */
  onSealed(segment: Segment, endOffset: number, producers: Uint8Array): void {
    assert(endOffset > (this.#sealed.at(-1)?.endOffset ?? -1), "segments are sealed in order");
    segment.indexPins++;
    const path = offsetPath(this.#log.directory, endOffset, SNAPSHOT_SUFFIX);
    const snapshot = this.#log.repair.corruption === null
      ? new UnsavedSnapshot(this.#context.disk, path, producers)
      : null;
    this.#sealed.push({ segment, endOffset, snapshot, isSynced: false });
    const memoryBytes = this.#sealed.reduce((sum, each) => sum + (each.snapshot?.memoryBytes ?? 0), 0);
    if (memoryBytes > UNSAVED_SNAPSHOTS_BYTES) snapshot?.spill();
    this.#startSync();
  }

  /** Called when `bytes` were appended to the active segment at `position`. */
  onAppended(bytes: Uint8Array, position: number): void {
    const end = this.#durableEnd;
    end?.recent?.add(bytes, position, end.position);
  }

  /** Starts to make everything below `offset` durable. */
  commit(offset: number): void {
    if (offset <= this.flushedOffset || this.#isStopped) return;
    this.#commitTo = Math.max(this.#commitTo, offset);
    const { journal } = this.#context;
    // The metadata log has no journal: it is the only log that its quorum waits for.
    if (journal === undefined) this.syncPending();
    else journal.commit(this);
  }

  /** Resolves true once everything below `offset` is durable, or false if that can no longer happen. */
  flushedTo(offset: number): Promise<boolean> {
    if (offset <= this.flushedOffset) return DONE;
    this.commit(offset);
    return this.#wait(offset, { needsSync: false });
  }

  /** Like {@link flushedTo}, but syncs the segments, so that the recovery point can advance. */
  syncedTo(offset: number): Promise<boolean> {
    if (offset <= this.syncedOffset) return DONE;
    this.#syncTo = Math.max(this.#syncTo, offset);
    this.#startSync();
    return this.#wait(offset, { needsSync: true });
  }

  #wait(offset: number, { needsSync }: Pick<Waiter, "needsSync">): Promise<boolean> {
    if (this.#isStopped) return Promise.resolve(false);
    return new Promise((settle) => this.#waiters.push({ offset, needsSync, settle }));
  }

  pendingAppends(): PendingAppends | null {
    const end = this.#durableEnd;
    if (end === null || this.#commitTo <= this.flushedOffset) return null;
    const { savedTopicId: topicId, name: log, logEndOffset: endOffset } = this.#log;
    const { segment, position: from } = end;
    if (topicId === null || from === segment.sizeBytes) return null;
    assert(segment === this.#log.active, "the journal gets only appends to the active segment");
    assert(
      this.#sealed.at(-1)?.isSynced !== false,
      "the journal gets appends only after all earlier segments are durable",
    );
    assert(from < segment.sizeBytes, "the durable part of a segment lies within it");
    const label = end.label ??= encodeLabel({ topicId, log, baseOffset: segment.baseOffset });
    const recent = end.recent ??= new RecentBytes();
    return { segment, label, recent, from, to: segment.sizeBytes, endOffset };
  }

  syncPending(): void {
    if (this.#commitTo <= this.flushedOffset) return;
    this.#syncTo = Math.max(this.#syncTo, this.#commitTo);
    this.#startSync();
  }

  onCopied(appends: PendingAppends): void {
    this.#copied = appends;
    this.#copiedGeneration = this.#generation;
  }

  onJournaled({ segment, to, endOffset }: PendingAppends): void {
    if (this.#copiedGeneration !== this.#generation || this.#isStopped) return;
    assert(to <= segment.sizeBytes, "journaled bytes count only while their segment has them");
    const end = this.#durableEnd;
    if (end?.segment === segment) end.position = Math.max(end.position, to);
    this.#onFlushed(endOffset);
  }

  syncCopied(): Promise<void> {
    const copied = this.#copied;
    if (copied === null || copied.endOffset <= this.syncedOffset) return this.#copiedSync;
    this.#copied = null;
    return this.#copiedSync = copied.segment.sync().catch((error) => {
      if (!(error instanceof DiskError)) throw error;
      if (isAboutRemoved(error)) return;
      // Journal entries cannot restore a segment file that another program has removed, so only this log fails.
      if (error.code === "not-found") return this.#log.fail(error);
      if (error.code !== "too-many-files") throw this.#context.journal!.failWith(error);
      // A closed log cannot try again. It was deleted, or another sync of its files follows.
      if (this.#log.closed) return;
      this.#copied ??= copied;
      this.#copiedSync = Promise.resolve();
      throw error;
    });
  }

  /**
   * Resolves when the journal has no entries of this log, or none of the segments that `isMeant` selects. Throws
   * DiskError.
   */
  async eraseEntries(isMeant?: (segment: Segment) => boolean): Promise<void> {
    await this.#context.journal?.erase(this.name, isMeant);
  }

  /** Prepares a truncation: finishes the requested commits without the journal, and erases the log's entries. */
  async leaveJournal(): Promise<void> {
    this.syncPending();
    await this.idle();
    this.#durableEnd = null;
    await this.eraseEntries();
  }

  /** True if the flusher has not yet written the indexes and the producer snapshot of every closed segment. */
  get isBehind(): boolean {
    return this.#sealed.length > 0;
  }

  /** Resolves when no sync is running, including background syncs. A log with steady appends may never be idle. */
  async idle(): Promise<void> {
    while (this.#syncing !== null || this.#saving !== null) await (this.#syncing ?? this.#saving);
  }

  /** Resolves when the segments that are closed now and their indexes are durable, or the attempt has failed. */
  async settle(): Promise<void> {
    // A run that has already begun may miss the last segment, but the next one does not.
    await this.#syncing;
    await this.#syncing;
    await this.#saving;
    await this.#saving;
  }

  /**
   * Called after the log was truncated to `endOffset`. Lowers the flushed offsets. Callers that wait for a higher
   * offset get the result false.
   */
  onTruncated(endOffset: number): void {
    this.#generation++;
    this.#durableEnd = this.#copied = null;
    this.flushedOffset = Math.min(this.flushedOffset, endOffset);
    this.syncedOffset = Math.min(this.syncedOffset, endOffset);
    this.recoveryPoint = Math.min(this.recoveryPoint, endOffset);
    this.settledOffset = Math.min(this.settledOffset, endOffset);
    this.#commitTo = Math.min(this.#commitTo, this.flushedOffset);
    this.#syncTo = Math.min(this.#syncTo, endOffset);
    this.#sealed = this.#sealed.filter((sealed) => {
      if (sealed.endOffset <= endOffset) return true;
      release(sealed);
      return false;
    });
    this.#settleWaiters((waiter) => waiter.offset > endOffset, false);
  }

  /** Called when the log is empty and begins at `offset`. Nothing below that offset needs a flush any more. */
  restartAt(offset: number): void {
    this.flushedOffset = offset;
    this.syncedOffset = offset;
    this.recoveryPoint = offset;
    this.settledOffset = offset;
    this.onFileCreated({ newDirectory: false });
  }

  /**
   * Stops flushing, because the log is closed or offline. All waiting callers get the result false.
   *
   * The recovery point does not advance, so the next recovery rebuilds any unsaved producer snapshots and indexes,
   * including the aborted-transaction indexes.
   */
  stop(): void {
    this.#isStopped = true;
    this.#durableEnd = null;
    // The next checkpoint of the journal awaits this sync, but could not begin it, because the segment is closed by then.
    if (this.#context.journal?.isStopped === false) this.syncCopied().catch(() => {});
    this.#settleWaiters(() => true, false);
    this.#sealed.forEach(release);
    this.#sealed = [];
  }

  #settleWaiters(which: (waiter: Waiter) => boolean, durable: boolean): void {
    if (this.#waiters.length === 0) return;
    const rest: Waiter[] = [];
    for (const waiter of this.#waiters) {
      if (which(waiter)) waiter.settle(durable);
      else rest.push(waiter);
    }
    this.#waiters = rest;
  }

  #onFlushed(offset: number): void {
    const hasAdvanced = offset > this.flushedOffset;
    if (hasAdvanced) this.flushedOffset = offset;
    assert(this.flushedOffset <= this.#log.logEndOffset, "a flush ends within the log");
    assert(
      this.recoveryPoint <= this.syncedOffset && this.syncedOffset <= this.flushedOffset,
      "the recovery point follows the synced offset, and that follows the flushed offset",
    );
    const reached = (waiter: Waiter) => waiter.needsSync ? this.syncedOffset : this.flushedOffset;
    this.#settleWaiters((waiter) => waiter.offset <= reached(waiter), true);
    if (hasAdvanced) this.#options.onFlushed();
  }

  #startSync(): void {
    if (this.#isSyncAwaited) this.#endDrain?.();
    const isDue = this.#isSyncAwaited || this.#sealed.at(-1)?.isSynced === false;
    if (this.#syncing !== null || this.#isStopped || !isDue) return;
    this.#syncing = this.#context.pool.flushes.run(() => this.#sync()).then((mayGoOn) => {
      this.#syncing = null;
      if (mayGoOn) this.#startSync();
    });
  }

  #startSave(): void {
    if (this.#saving !== null || this.#isStopped || !this.#mustSave) return;
    this.#saving = this.#context.pool.flushes.run(() => this.#save()).then((mayGoOn) => {
      this.#saving = null;
      if (mayGoOn) this.#startSave();
    });
  }

  /** Syncs the closed segments, and the active one if that was requested. Returns false if a retry is scheduled. */
  async #sync(): Promise<boolean> {
    let hasBegun = false;
    let isSynced = false;
    try {
      // Waits for the next event-loop iteration, so that all requests that have arrived by then share one sync.
      await this.#context.timers.yield(true);
      if (this.#isStopped) return true;
      // After a crash, a later topic with the same name would adopt the records of a log without an id.
      const saving = this.#log.ensureTopicIdSaved();
      if (saving !== undefined) await saving;
      if (this.#isStopped) return true;
      hasBegun = true;
      const generation = this.#generation;
      const sealed = this.#sealed.filter(({ isSynced }) => !isSynced);
      const active = this.#isSyncAwaited ? this.#log.active : null;
      const endOffset = active === null ? sealed.at(-1)?.endOffset ?? 0 : this.#log.logEndOffset;
      const position = active?.sizeBytes ?? 0;
      const createdFiles = this.#createdFiles;
      await this.#syncSegments(sealed, active);
      isSynced = true;
      await this.syncDirectories();
      for (let work; (work = this.#prerequisite) !== null;) {
        await work;
        if (work === this.#prerequisite) this.#prerequisite = null;
      }
      // If the log was truncated during the sync, new records may have replaced the synced ones at the same offsets.
      // The new records are not durable until the next sync.
      if (generation !== this.#generation || this.#isStopped) return true;
      assert(
        this.#durableFiles >= createdFiles,
        "records count as synced only when their file's name is durable",
      );
      for (const each of sealed) each.isSynced = true;
      if (active === this.#log.active && this.#unsyncedDirectories.size === 0) {
        const end = this.#durableEnd ??= { segment: active, position };
        end.position = Math.max(end.position, position);
      }
      this.#onSynced(endOffset);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // Ignores errors about files that were removed during this sync. The next sync does not include those files.
      if (isAboutRemoved(error)) return true;
      // Waiting is harmless while no sync has failed, because the records are already in the file.
      if (hasBegun ? error.code === "too-many-files" : error.isTransient) {
        return this.#retryLater(() => this.#startSync());
      }
      // After a failed sync, the operating system may have discarded the unsynced records. So the log goes offline.
      const hasEntries = !isSynced && this.flushedOffset > this.syncedOffset && error.code !== "not-found";
      this.#log.fail(hasEntries ? this.#context.journal!.failWith(error) : error);
    }
    return true;
  }

  #retryLater(start: () => void): false {
    this.#context.timers.after(RETRY_MS, start);
    return false;
  }

  async #syncSegments(sealed: readonly SealedSegment[], active: Segment | null): Promise<void> {
    // Each sync is timed by itself. A saturated disk takes long for all of them, but is not failing.
    const { latency } = this.#context;
    for (const { segment } of sealed) {
      if (!this.#isSyncAwaited) await this.#drain(segment);
      // The log may have been deleted meanwhile. Its closed segments would then look like a failing disk.
      if (this.#isStopped) return;
      await latency.time(segment.sync());
    }
    if (this.#isStopped) return;
    if (active !== null) await latency.time(active.sync());
  }

  /** Whether a caller waits for a sync. */
  get #isSyncAwaited(): boolean {
    return this.#syncTo > this.syncedOffset;
  }

  /** Lets the paced write-back finish first, so that a sync does not flood the disk. Ends when a caller waits. */
  #drain(segment: Segment): Promise<void> {
    return new Promise((resolve) => {
      this.#endDrain = resolve;
      void Promise.resolve(segment.drained()).then(resolve);
    });
  }

  /** Makes the names of new files durable. Throws DiskError. */
  async syncDirectories(): Promise<void> {
    if (this.#directorySyncs === null && this.#unsyncedDirectories.size === 0) return;
    await (this.#directorySyncs ??= new SharedRuns(() => this.#syncDirectories())).run();
  }

  async #syncDirectories(): Promise<void> {
    const createdFiles = this.#createdFiles;
    for (const directory of this.#unsyncedDirectories) {
      this.#unsyncedDirectories.delete(directory);
      try {
        await this.#context.disk.syncDirectory(directory);
      } catch (error) {
        this.#unsyncedDirectories.add(directory);
        throw error;
      }
    }
    this.#durableFiles = createdFiles;
  }

  #onSynced(offset: number): void {
    this.lastSyncMs = this.#context.clock.monotonicMs();
    this.syncedOffset = Math.max(this.syncedOffset, offset);
    this.#mustSave = true;
    this.#startSave();
    this.#onFlushed(offset);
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

  /** Runs beside the next sync, so that no acknowledgement waits for it. Returns false if a retry is scheduled. */
  async #save(): Promise<boolean> {
    this.#mustSave = false;
    try {
      if (!this.#isStopped) await this.#saveDerivedFiles(this.#sealed.filter(({ isSynced }) => isSynced));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#mustSave = true;
      if (isAboutRemoved(error)) return true;
      if (error.isTransient) return this.#retryLater(() => this.#startSave());
      this.#log.fail(error);
    }
    return true;
  }

  /**
   * Saves the indexes, producer snapshots and leader epochs for the synced part of the log. Then advances the recovery
   * point.
   */
  async #saveDerivedFiles(sealed: readonly SealedSegment[]): Promise<void> {
    const target = this.syncedOffset;
    const { epochs } = this.#options;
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
      this.settledOffset = Math.max(this.settledOffset, Math.min(target, this.syncedOffset));
      // Saves the inventory file (the list of closed segments) before the recovery point advances. Startup would ignore
      // an inventory that lacks a segment below the recovery point.
      if (this.recoveryPoint <= this.#log.active.baseOffset) await this.#log.inventory.save();
      if (this.#isStopped) return;
      this.recoveryPoint = Math.max(this.recoveryPoint, Math.min(target, this.syncedOffset));
    }
    activity.settledBytes += settledBytes;
  }
}

const DONE = Promise.resolve(true);

/** The memory for the unsaved snapshots of one log. A snapshot takes 46 bytes for each producer. */
const UNSAVED_SNAPSHOTS_BYTES = 256 * 1024;

/**
 * Frees the memory of a large snapshot at once, because the garbage collector would let dozens accumulate. A small
 * snapshot may share its buffer with other data, and is left alone.
 */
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
