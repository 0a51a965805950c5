/**
 * The log of one partition: segments of record batches in Kafka's on-disk format, appended at the end.
 *
 * How to use it:
 * - Appends, reads of recent records and the offset getters are synchronous, so they need no lock.
 * - `append` checks every batch (format, CRC, counts, sizes, producer sequences), and sets the offsets and the leader
 *   epoch in the caller's buffer. It then writes all batches with one write, or none. The caller may reuse the buffer
 *   afterwards.
 * - `read` returns the records at once if they are in memory. Otherwise it returns a cold read, whose `load()` reads
 *   the file without blocking the event loop. A read returns whole batches, starting with the batch that holds the
 *   requested offset. The reader must skip the records before that offset.
 * - Nothing is durable until it is flushed. {@link PartitionLog.commit} and {@link PartitionLog.flushedTo} do that for
 *   an acknowledgement, through the journal of the data directory. {@link PartitionLog.flush} syncs the segments.
 * - The broker's replica manager sets {@link PartitionLog.highWatermark}, and the log manager saves it. Retention and
 *   the last stable offset depend on the high watermark.
 * - Appends and reads return their errors: {@link AppendRefused}, {@link ReadRefused}. Other methods may throw.
 *   A disk failure takes the log offline, and all later appends and reads are refused. A transient error, such as a
 *   full disk, fails only the operation.
 * - Reads of corrupt offsets are refused until a repair (`corruption/`) restores the batches or declares them lost.
 *   {@link PartitionLog.readsPastGaps} is the exception.
 * - `truncateTo` and `truncateFullyAndStartAt` are asynchronous; nothing may be appended until they resolve.
 *
 * Compaction and repair have their own parts of the log: `cleaning` and `repair`.
 *
 * Open a log with {@link openLog}, or through the log manager.
 */

import { assert } from "../../common/core/assert.ts";
import type { Long } from "../../common/core/bytes/long.ts";
import type { Uuid } from "../../common/core/ids.ts";
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from "../../common/core/topic_names.ts";
import { LimitedRuns } from "../../common/core/work/limited_runs.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import type { Steps } from "../../common/core/work/steps.ts";
import { DiskError } from "../../common/platform/disk.ts";
import type { AppendOptions, AppendRefused, AppendResult } from "./append/append_result.ts";
import { LogAppender, refuseFailure } from "./append/log_appender.ts";
import { type BatchSource, CompactionBounds, type SavedBounds } from "./compaction/compaction_bounds.ts";
import { LogCleaning } from "./compaction/log_cleaning.ts";
import type { KnownIntegrity } from "./corruption/integrity.ts";
import { Inventory } from "./corruption/inventory.ts";
import { LogRepair } from "./corruption/log_repair.ts";
import {
  LEADER_EPOCH_CHECKPOINT,
  offsetPath,
  PARTITION_METADATA,
  SNAPSHOT_SUFFIX,
} from "./files/file_names.ts";
import type { EpochEntry, KnownEpochs } from "./files/leader_epoch_cache.ts";
import { saveOwner } from "./files/owner_file.ts";
import { encodePartitionMetadata } from "./files/partition_metadata.ts";
import { baseName, join } from "./files/paths.ts";
import type { KnownProducers, VerificationGuard, VerificationOptions } from "./producers/producer_state.ts";
import type { LogRead, ReadOptions } from "./read/log_read.ts";
import { readLog } from "./read/log_reader.ts";
import { LogTail, type RecentRecords } from "./read/tail_cache.ts";
import { retentionRollBytes } from "./retention/segment_limits.ts";
import type { SegmentList } from "./segments/log_segments.ts";
import type { Segment } from "./segments/segment.ts";
import type { LogConfig } from "./log_config.ts";
import type { LogContext } from "./log_context.ts";
import { type FlushState, LogFlusher } from "./log_flusher.ts";
import { type LoadedLog, type LogHooks, type LogParts, LogState, NO_HOOKS } from "./log_parts.ts";
import { LogTruncation } from "./log_truncation.ts";
import { rangeText } from "./offset_range.ts";

/**
 * A new coordinator reads its whole log, and the active segment is never compacted. Small segments keep that time in
 * proportion to the live state.
 */
const COORDINATOR_SEGMENT_BYTES = 2 * 1024 * 1024;

/** Bounds the size of the checkpoint file that holds {@link PartitionLog.committedEpochs} for all logs. */
const MAX_COMMITTED_EPOCHS = 16;

export class PartitionLog {
  readonly context: LogContext;
  readonly directory: string;
  /** The name of the directory: topic and partition. */
  readonly name: string;
  readonly #isCoordinatorLog: boolean;
  /**
   * Whether corruption in this log can be repaired. If so, an inventory file lists the log's segments and corrupt
   * offset ranges.
   *
   * False for the metadata log, which Raft manages. Recovery truncates the metadata log at the first corruption.
   */
  readonly isRepairable: boolean;
  readonly integrity: KnownIntegrity;
  readonly inventory: Inventory;
  readonly repair: LogRepair;
  readonly cleaning: LogCleaning;
  /**
   * If true, a read skips a batch with corrupt offsets instead of failing, so consumers may miss records. This is used
   * for a log whose corruption will not be repaired.
   */
  readsPastGaps = false;
  /**
   * With tiered storage: the offset up to which segments are copied to tiered storage. Retention may delete the local
   * segments below it.
   */
  copiedTo = 0;
  /**
   * With tiered storage, retention calls this function instead of {@link expireTo}. The function deletes local segments
   * only after checking that tiered storage still has them.
   */
  expireTieredTo: ((offset: number) => void) | null = null;
  /**
   * A second limit for the size of a segment, set by retention. The lower of this limit and `segment.bytes` applies.
   */
  segmentBytesLimit = Infinity;
  /**
   * True while this log is the unfinished copy of a move between data directories. Retention and compaction skip such a
   * log.
   */
  isFuture = false;
  /**
   * The copy that a move is writing now. `isPrefix` turns false when a truncation reaches the copied records.
   * Compaction keeps the tombstones and markers that the copy lacks.
   */
  future: { readonly copy: PartitionLog; isPrefix: boolean } | null = null;
  readonly #parts: LogParts;
  readonly #state: LogState;
  readonly #appender: LogAppender;
  readonly #truncation: LogTruncation;
  #topicId: Uuid | null;
  #savedTopicId: Uuid | null;
  #savingTopicId: Promise<void> | null = null;
  #config: LogConfig;
  #offline: DiskError | null = null;
  #rewrites: LimitedRuns | null = null;
  #closed = false;
  /**
   * Set when a clean close begins. The start offset is then fixed, because the next start compares its checkpoint with
   * the leader epoch file that the close saves.
   */
  #isClosing = false;

  constructor(context: LogContext, loaded: LoadedLog) {
    const { segments, epochs, producers, recoveryPoint, integrity } = loaded;
    this.context = context;
    this.directory = segments.directory;
    this.name = baseName(segments.directory);
    this.#isCoordinatorLog = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC].includes(this.name.replace(/-\d+$/, ""));
    this.isRepairable = loaded.isRepairable;
    this.integrity = integrity;
    this.#topicId = loaded.topicId;
    this.#savedTopicId = loaded.savedTopicId;
    this.#config = loaded.config;
    const state = this.#state = new LogState(loaded, producers, loaded);
    const tail = new LogTail(context.tailCache, () => state.truncations);
    const onFlushed = () => this.#parts.hooks.onFlushed();
    const flusher = new LogFlusher(context, this, { epochs, recoveryPoint, onFlushed });
    const inventory = this.inventory = new Inventory(this, flusher, loaded.inventory);
    const parts = this.#parts = {
      segments,
      epochs,
      producers,
      flusher,
      tail,
      state,
      inventory,
      integrity,
      hooks: NO_HOOKS,
    };
    segments.beforeRemoval = async (removed) => {
      await inventory.save();
      await flusher.eraseEntries((segment) => removed.includes(segment));
    };
    this.#appender = new LogAppender(this, parts);
    this.#truncation = new LogTruncation(this, parts);
    this.repair = new LogRepair(this, parts);
    this.cleaning = new LogCleaning(this, parts, this.#truncation);
    if (loaded.namesMayBeLost) flusher.onFileCreated({ newDirectory: true });
  }

  /** Adds hooks; a new hook replaces an existing one of the same name. */
  listen(hooks: Partial<LogHooks>): void {
    this.#parts.hooks = { ...this.#parts.hooks, ...hooks };
  }

  get segments(): SegmentList {
    return this.#parts.segments;
  }
  get epochs(): KnownEpochs {
    return this.#parts.epochs;
  }
  /**
   * The last leader epochs that have committed records, including records that are missing at the end. They are saved
   * outside the log's directory, so that they outlast it. Recovery detects an outdated log by a saved epoch above its
   * latest one. Epoch 0 can never be higher, so it is omitted.
   */
  get committedEpochs(): readonly EpochEntry[] {
    const { formerEpochs, expectedEnd } = this.integrity;
    const [entries, end] = this.isShort
      ? [formerEpochs, expectedEnd]
      : [this.epochs.entries, this.highWatermark];
    return entries.filter(({ epoch, startOffset }) => epoch > 0 && startOffset < end).slice(
      -MAX_COMMITTED_EPOCHS,
    );
  }
  get producers(): KnownProducers {
    return this.#parts.producers;
  }
  get flusher(): FlushState {
    return this.#parts.flusher;
  }
  get tail(): RecentRecords {
    return this.#parts.tail;
  }
  /** The topic id. A log from before Kafka had topic ids (KIP-516) returns null until {@link saveTopicId} is called. */
  get topicId(): Uuid | null {
    return this.#topicId;
  }
  /** The topic id in `partition.metadata`; null until that file is written. */
  get savedTopicId(): Uuid | null {
    return this.#savedTopicId;
  }
  /** The first offset that can be read. */
  get logStartOffset(): number {
    return this.#state.logStartOffset;
  }
  /** The offset of the next record. */
  get logEndOffset(): number {
    return this.#state.logEndOffset;
  }
  /** All records below this offset are compacted. It is saved in `cleaner-offset-checkpoint`. */
  get firstDirtyOffset(): number {
    return this.#state.firstDirtyOffset;
  }
  /**
   * No record from this offset on is a delayed job. A leader learns that when it validates records, and tells its
   * followers. It is not saved, so nothing is known about the records that the log had when it was opened.
   */
  get undelayedFrom(): number {
    return this.#state.undelayedFrom;
  }
  get compaction(): SavedBounds {
    return this.#state.compaction.now;
  }
  /**
   * Whether compaction may have removed records, including tombstones and transaction markers. That still holds after
   * the topic has changed to another cleanup policy.
   */
  get mayBeCompacted(): boolean {
    // Compaction has removed records only below `replacementsEnd`.
    return this.config.cleanupCompact || this.compaction.replacementsEnd > this.logStartOffset;
  }
  /** Whether compaction or a repair may have left batches without records. */
  get mayHaveEmptyBatches(): boolean {
    return this.mayBeCompacted || this.integrity.ranges.length > 0;
  }
  /** Counts truncations, so that a read in progress can detect that the log was truncated. */
  get truncations(): number {
    return this.#state.truncations;
  }
  /**
   * True if the saved indexes, producer snapshot and leader epochs are up to date. An append or a truncation sets it to
   * false.
   */
  get clean(): boolean {
    return this.#state.clean;
  }
  get config(): LogConfig {
    return this.#config;
  }
  set config(config: LogConfig) {
    this.#config = config;
    this.#appender.useConfig(config);
    this.context.activity.configChanges++;
    this.context.activity.busyLogs.add(this.name);
  }
  /** The active segment, which receives the appends. */
  get active(): Segment {
    return this.#parts.segments.active;
  }
  /** The size of all segments in bytes, without their indexes. */
  get sizeBytes(): number {
    return this.#parts.segments.sizeBytes;
  }
  /** Returns the exclusive end offset of a segment: the base offset of the next segment, or else the log end offset. */
  endOf(segment: Segment): number {
    return this.#parts.segments.after(segment)?.baseOffset ?? this.logEndOffset;
  }
  /** The disk error that took the log offline; null while the log is online. */
  get offline(): DiskError | null {
    return this.#offline;
  }
  /** True if the log's newest records are missing: the log ends before an offset that it is known to have reached. */
  get isShort(): boolean {
    return this.integrity.expectedEnd > this.#state.logEndOffset;
  }
  /** True during a truncation, and once the log is closed or offline. */
  get isBusy(): boolean {
    return this.#truncation.isUnderWay || this.#closed || this.#offline !== null;
  }
  get closed(): boolean {
    return this.#closed;
  }
  /** Recovery scans from this offset, because the records and the indexes below it are durable. */
  get recoveryPoint(): number {
    return this.#parts.flusher.recoveryPoint;
  }
  /** The records below this offset are durable, in their segments or in the journal. */
  get flushedOffset(): number {
    return this.#parts.flusher.flushedOffset;
  }
  /** The offset below which all records are replicated. The broker sets it; after a start it has the saved value. */
  get highWatermark(): number {
    return this.#state.highWatermark;
  }
  set highWatermark(offset: number) {
    if (offset !== this.#state.highWatermark) this.context.activity.highWatermarkChanges++;
    this.#state.highWatermark = offset;
  }
  /**
   * The offset at which a read_committed reader must stop. This is the first offset of an undecided transaction, or the
   * high watermark.
   */
  get lastStableOffset(): number {
    return this.#state.lastStableOffset;
  }

  /**
   * Starts verifying a client's transaction with its coordinator, and returns the guard to pass to {@link append}.
   * Returns null if the transaction is already open in this log.
   */
  startVerification(
    producerId: Long,
    producerEpoch: number,
    options: VerificationOptions = {},
  ): VerificationGuard | null {
    const { producers } = this.#parts;
    // An open transaction needs no verification. So only the first batch of a transaction is verified.
    if (producers.hasOngoingTxn(producerId, producerEpoch)) return null;
    const nowMs = this.context.clock.wallMs();
    return producers.startVerification(producerId, producerEpoch, { ...options, nowMs });
  }

  /**
   * Appends whole batches as the leader: gives them offsets and the leader's epoch. Everything is checked before
   * anything is written. The bytes are changed in place and may be reused afterwards.
   */
  append(sent: Uint8Array, options: AppendOptions): AppendResult {
    return this.#appender.append(sent, options);
  }

  /**
   * Checks one batch of a client and gives it its offsets, like {@link append}, but does not write it. The caller must
   * leave the bytes unchanged, and call {@link writeStaged} before it yields or changes the log in another way.
   *
   * Returns null for a batch that needs {@link append}, such as a retry or the first batch of a segment.
   */
  stage(sent: Uint8Array, options: AppendOptions): AppendResult | null {
    return this.#appender.stage(sent, options);
  }

  /** Returns why {@link append} would refuse these batches, or null. The log does not change. */
  refusalOf(sent: Uint8Array, options: AppendOptions): AppendRefused | null {
    return this.#appender.refusalOf(sent, options);
  }

  /** The size at which the active segment rolls, if that comes before `segment.bytes`. */
  get earlyRollBytes(): number {
    return Math.min(
      this.segmentBytesLimit,
      retentionRollBytes(this.#config, this.#parts.segments.count),
      this.#isCoordinatorLog ? COORDINATOR_SEGMENT_BYTES : Infinity,
    );
  }

  get stagedBytes(): number {
    return this.#appender.stagedBytes;
  }

  /** Appends the staged batches with one write. If that fails, they are all discarded, and the error is returned. */
  writeStaged(): AppendRefused | null {
    return this.#appender.writeStaged();
  }

  discardStaged(): void {
    this.#appender.discardStaged();
  }

  /**
   * Appends batches that were fetched from the leader, and keeps their offsets and epochs. If the log already has one
   * of the batches, the append fails with "unexpected-offset".
   *
   * All batches of one call go into the same segment, even if the leader has them in several segments.
   */
  appendAsFollower(records: Uint8Array, source: BatchSource | null = null): AppendResult {
    return this.#appender.appendAsFollower(records, source);
  }

  /** Rolls the active segment if it holds records and is older than `segment.ms`, without waiting for an append. */
  rollIfOld(): void {
    this.#appender.rollIfOld();
  }

  /** Seals the active segment and begins one at the log end offset. Throws DiskError; then nothing has changed. */
  roll(): void {
    this.#appender.roll();
  }

  /** Like {@link roll}, but returns false after a disk error. A permanent error takes the log offline. */
  tryRoll(): boolean {
    try {
      this.roll();
      return true;
    } catch (error) {
      refuseFailure(this, error);
      return false;
    }
  }

  /**
   * Reads whole batches from one segment, up to `maxBytes` in total, starting with the batch that holds `fetchOffset`.
   */
  read(fetchOffset: number, maxBytes: number, options: ReadOptions): LogRead {
    return readLog(this, fetchOffset, maxBytes, options);
  }

  /**
   * Takes the log offline if another program has removed or shortened the file of one of these segments. An open file
   * can still be written and read, but is gone after the next start. Opening the log again finds the corruption.
   */
  checkFiles(segments: readonly Segment[] = this.segments.list): void {
    if (this.isBusy) return;
    try {
      for (const segment of segments) if (!segment.deleted) segment.checkFile();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!error.isTransient) this.fail(error);
    }
  }

  /** Takes the log offline: everything is refused from now on. */
  fail(error: DiskError): void {
    if (this.#offline !== null || this.#closed) return;
    this.takeOffline(error);
    const message = `log ${this.name} is offline: ${error.message}`;
    this.context.report({ kind: "offline", log: this.name, message });
    this.#parts.hooks.onFailed(error);
  }

  /**
   * Takes the log offline like {@link fail}, but does not report the error. Use it when another log on the same disk
   * has already reported the failure.
   */
  takeOffline(error: DiskError): void {
    if (this.#offline !== null || this.#closed) return;
    this.#offline = error;
    this.#parts.flusher.stop();
    this.#parts.tail.clear();
    this.#parts.hooks.onOffline();
  }

  /**
   * Rebuilds the producer state after a repair has made all offsets readable. Nothing may be appended until the promise
   * resolves.
   */
  finishRepair(): Promise<void> {
    return this.#truncation.rebuildState();
  }

  /** Runs a compaction or a repair, one at a time, because both write files with the same names. */
  rewrite<T>(task: () => Promise<T>): Promise<T> {
    return (this.#rewrites ??= new LimitedRuns(1)).run(task);
  }

  /** Resolves true when everything appended so far is synced in its segments. Concurrent callers share one sync. */
  flush(): Promise<boolean> {
    return this.#untilDurable(this.logEndOffset, "syncedTo");
  }

  /** Starts to make everything appended so far durable. The hook `onFlushed` reports the progress. */
  commit(): void {
    if (this.#truncation.isUnderWay) void this.#truncation.completed.then(() => this.commit());
    else this.#parts.flusher.commit(this.logEndOffset);
  }

  /** Resolves to true once everything below `offset` is durable, or to false if it can no longer become durable. */
  flushedTo(offset: number): Promise<boolean> {
    return this.#untilDurable(offset, "flushedTo");
  }

  #untilDurable(offset: number, how: "flushedTo" | "syncedTo"): Promise<boolean> {
    const { flusher } = this.#parts;
    const reached = how === "flushedTo" ? flusher.flushedOffset : flusher.syncedOffset;
    // A truncation may have removed the active segment for the moment, and may yet remove the records.
    if (!this.#truncation.isUnderWay || offset <= reached) return flusher[how](offset);
    return this.#truncation.completed.then(() =>
      offset <= this.logEndOffset && this.#untilDurable(offset, how)
    );
  }

  /**
   * Like {@link flush}, but also makes the names of the log's directory and files durable, even if nothing was
   * appended.
   */
  async flushWithNames(): Promise<boolean> {
    if (!await this.flush()) return false;
    await this.#parts.flusher.syncDirectories();
    return true;
  }

  /**
   * Records that this node is now the leader in `epoch`. The epoch starts at the log end offset, which is not known
   * during a truncation. So the call does nothing then, and the first append records the epoch.
   */
  beginEpoch(epoch: number): void {
    const { epochs } = this.#parts;
    if (epoch > epochs.latestEpoch && !this.#truncation.isUnderWay) epochs.assign(epoch, this.logEndOffset);
  }

  /**
   * Completes a move between data directories: this future log, which must have all batches of `log`, copies its leader
   * epochs, producer state and offsets. Includes {@link takePlaceOf}.
   */
  takeOverFrom(log: PartitionLog): void {
    assert(this.logEndOffset === log.logEndOffset, "a log succeeds another when it has everything");
    const { epochs, producers, flusher, integrity } = this.#parts;
    for (const { epoch, startOffset } of log.epochs.entries) {
      if (epoch > epochs.latestEpoch) epochs.assign(epoch, startOffset);
    }
    producers.takeOverFrom(log.#parts.producers);
    flusher.onFileCreated({ newDirectory: true });
    this.highWatermark = log.highWatermark;
    this.raiseLogStartOffset(log.logStartOffset);
    integrity.step({ type: "moved", from: log.integrity.health });
    this.takePlaceOf(log);
    this.isFuture = false;
  }

  /**
   * Inherits the config, hooks, compaction bounds and lost offset ranges of `log`, an earlier log of the same
   * partition. Reopening an offline log also calls it; that log recovers its epochs and producer state from its files.
   */
  takePlaceOf(log: PartitionLog): void {
    this.config = log.config;
    for (const range of log.integrity.within({ from: 0, to: Infinity }, "lost", "accepted")) {
      this.#parts.integrity.remove(range, "lost");
      this.#parts.integrity.add(range);
    }
    const { compactedTo } = this.compaction;
    this.#state.compaction = new CompactionBounds(log.compaction);
    // Keeps the lower `compactedTo` of the two logs, because this log may hold records that compaction removed from
    // `log`.
    this.#state.compaction.onDirty(compactedTo);
    const { onCorruptionFound, onExpired, onFlushed, onOffline, mayRemoveDeletions, compactedElsewhere } =
      log.#parts.hooks;
    this.listen({
      onCorruptionFound,
      onExpired,
      onFlushed,
      onOffline,
      mayRemoveDeletions,
      compactedElsewhere,
    });
  }

  /**
   * Truncates the log at `offset`. If `offset` is inside a batch, that whole batch is removed. Resolves when the
   * truncation is durable, so that a crash cannot bring back the removed records or their metadata. It also resolves if
   * the truncation fails: the log is then offline, or marked as corrupt.
   */
  truncateTo(offset: number): Promise<void> {
    return this.#truncation.truncateTo(offset);
  }

  /**
   * Removes all records and restarts the log at `offset`. A follower does this if the leader has already deleted the
   * records that the follower needs next. A log that lacked its last records still lacks those from `offset` on.
   *
   * `producers` is a snapshot of the producer state before `offset`, or empty if there is none.
   */
  truncateFullyAndStartAt(offset: number, producers: Uint8Array = new Uint8Array(0)): Promise<void> {
    return this.#truncation.truncateFullyAndStartAt(offset, producers);
  }

  /** Forgets producers that wrote nothing for `expirationMs` (`producer.id.expiration.ms`). */
  expireProducers(nowMs: number, expirationMs: number): void {
    this.#parts.producers.expire(nowMs, expirationMs);
  }

  /** Deletes the expired records before `offset`. */
  expireTo(offset: number, deleteDelayMs: number): void {
    if (offset <= this.logStartOffset || this.#isClosing) return;
    // Rolls the active segment if it has expired too, because only closed segments can be removed. If that fails, only
    // the older segments are removed. On a full disk, that frees space for the next attempt to roll.
    const end = offset <= this.active.baseOffset || this.tryRoll() ? offset : this.active.baseOffset;
    this.raiseLogStartOffset(end, { deleteDelayMs });
    this.#parts.hooks.onExpired();
  }

  /**
   * Raises the log start offset (DeleteRecords, retention). Segments that end before the new offset are removed soon.
   * By default their files are deleted after `file.delete.delay.ms`.
   */
  raiseLogStartOffset(offset: number, options: { readonly deleteDelayMs?: number } = {}): void {
    const target = Math.min(offset, this.logEndOffset);
    if (target <= this.logStartOffset || this.#offline !== null || this.#isClosing) return;
    this.#state.logStartOffset = target;
    if (this.highWatermark < target) this.highWatermark = target;
    this.#state.assertOrder();
    this.#parts.epochs.truncateFromStart(target);
    const corruption = this.integrity.unreadableFrom(0);
    if (corruption !== undefined && corruption.to <= target) {
      const message = `log ${this.name} now starts at offset ${target}, after the corrupt ${
        rangeText(corruption)
      }`;
      this.context.report({ kind: "repaired", log: this.name, message });
    }
    this.#parts.integrity.step({ type: "deleted", offset: target });
    void this.removeDeletedSegments(options.deleteDelayMs);
  }

  /** Removes a segment whose records were all deleted while it was still the active one. */
  removeEmptiedSegment(): void {
    if (!this.isBusy && !this.#isClosing && this.segments.indexOf(this.logStartOffset) > 0) {
      void this.removeDeletedSegments();
    }
  }

  /** Removes the segments before the log start offset. Their files are deleted after the delay. */
  async removeDeletedSegments(deleteDelayMs = this.#config.fileDeleteDelayMs): Promise<void> {
    await runSteps(this.#removeOld(deleteDelayMs), { loop: this.context, what: "log: remove segments" });
  }

  *#removeOld(deleteDelayMs: number): Steps<void> {
    // Yields before the removals, which can be slow. The scheduler limits how long a generator blocks the event loop,
    // but its measurement starts only at the first `yield`.
    yield;
    const { segments } = this.#parts;
    const start = this.logStartOffset;
    try {
      const { saveStart } = this.#parts.hooks;
      if (saveStart !== null && segments.indexOf(start) > 0) yield* this.#recordStart(saveStart);
      const removals = segments.removeBefore(() => Math.min(start, this.logStartOffset), deleteDelayMs);
      for (;;) {
        while (this.#truncation.isUnderWay) yield this.#truncation.completed;
        if (this.#closed || this.#offline !== null) return;
        if (removals.next().done === true) break;
        yield;
      }
      if (this.logStartOffset > segments.first.baseOffset) yield this.inventory.save();
    } catch (error) {
      refuseFailure(this, error);
    }
  }

  /**
   * Saves the log start offset before the first segments are removed. Otherwise they could count as missing after a
   * crash.
   */
  *#recordStart(saveStart: () => Promise<void>): Steps<void> {
    try {
      yield saveStart();
    } catch (error) {
      if (!(error instanceof DiskError && error.isTransient)) throw error;
      if (this.#closed) return;
      // On a full disk, the segments must be removed anyway. The leader epoch file is deleted too, because recovery
      // would take its old start offset as proof of lost segments.
      this.context.disk.remove(join(this.directory, LEADER_EPOCH_CHECKPOINT));
      this.#parts.epochs.noteSaved([]);
      yield this.context.disk.syncDirectory(this.directory);
    }
  }

  /** Saves the id that the log was created with; returns undefined if there is nothing to save. Throws DiskError. */
  ensureTopicIdSaved(): Promise<void> | undefined {
    const topicId = this.#topicId;
    return topicId === null || topicId === this.#savedTopicId ? undefined : this.saveTopicId(topicId);
  }

  /** Writes the id of the topic beside the log; resolves when it is durable. Throws DiskError. */
  async saveTopicId(topicId: Uuid): Promise<void> {
    // Waits for a running write of the same id, because two concurrent writes would use the same temporary file.
    if (this.#savingTopicId !== null && topicId === this.#topicId) return await this.#savingTopicId;
    this.#topicId = topicId;
    // The owner file adds the partition's name, because the topic id does not tell the partitions of a topic apart.
    if (this.isRepairable) saveOwner(this.context.disk, this.directory, topicId);
    const path = join(this.directory, PARTITION_METADATA);
    this.#savingTopicId = this.context.disk.writeFileAtomic(path, encodePartitionMetadata(topicId));
    await this.#savingTopicId.finally(() => this.#savingTopicId = null);
    this.#savedTopicId = topicId;
  }

  /**
   * Flushes the log, writes the files that let the next start skip recovery, and closes the log. Returns false if that
   * failed.
   */
  async close(): Promise<boolean> {
    // A running truncation still changes the files.
    await this.#truncation.completed;
    this.#isClosing = true;
    const isClean = this.#offline === null && await closeCleanly(this, this.#parts);
    this.abandon();
    return isClean;
  }

  /** Closes an offline log. Resolves when none of its work uses the disk any more. Throws DiskError. */
  async settle(): Promise<void> {
    await this.#truncation.completed;
    await this.rewrite(() => this.#parts.flusher.idle());
    this.abandon();
    await this.#parts.flusher.eraseEntries();
  }

  /** Closes the files as they are, as a crash would leave them. */
  abandon(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#parts.flusher.stop();
    this.#parts.tail.clear();
    this.#parts.segments.close();
  }
}

/**
 * Flushes everything and writes the indexes, the producer snapshot and the epochs. Returns false if the next start must
 * recover the log. A disk error also takes the log offline.
 */
async function closeCleanly(log: PartitionLog, parts: LogParts): Promise<boolean> {
  try {
    if (!await log.flush()) return false;
    const { epochs, flusher, producers } = parts;
    await flusher.idle();
    // The close is not clean if the flusher could not write the indexes and producer snapshots of all closed segments,
    // for example on a full disk. The next start rebuilds these files.
    if (flusher.isBehind) return false;
    await flusher.syncDirectories();
    const { active, directory, context, logEndOffset, topicId } = log;
    // Writes the topic id if its file is missing, which can happen for a new log.
    if (topicId !== null && !context.disk.exists(join(directory, PARTITION_METADATA))) {
      await log.saveTopicId(topicId);
    }
    if (epochs.isUnsaved(logEndOffset)) {
      await context.disk.writeFileAtomic(join(directory, LEADER_EPOCH_CHECKPOINT), epochs.encode());
    }
    await parts.inventory.close();
    if (log.clean) return true;
    active.closeTimeIndex();
    await active.saveIndexes({ sync: true });
    // Writes no snapshot for a corrupt log, because the producer state may lack information from the corrupt batches.
    if (log.repair.corruption === null) {
      await context.disk.writeFileAtomic(
        offsetPath(directory, logEndOffset, SNAPSHOT_SUFFIX),
        producers.encode(),
      );
    }
    return log.offline === null;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    log.fail(error);
    return false;
  }
}
