/**
 * Manages one partition's segments in tiered storage while this broker is its leader.
 *
 * The broker calls `work` periodically. It lists the object store, reconciles it with the local log, applies retention,
 * repairs incomplete segments and uploads closed ones. The class also serves reads and timestamp lookups below the
 * local log start offset, and tells the log which segments it may delete locally (`log.copiedTo`). On a read-only node
 * it only lists and reads. README.md explains the order of durable writes.
 */

import type { NodeId } from "../../common/core/ids.ts";
import { sum } from "../../common/core/collections/lists.ts";
import type { Logger } from "../../common/core/logger.ts";
import { WarningLimiter } from "../../common/core/warning_limiter.ts";
import type { OffsetRange } from "../log/offset_range.ts";
import type { PartitionLog } from "../log/partition_log.ts";
import type { RetentionClock } from "../log/retention/retention_clock.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { within } from "../../common/platform/time/within.ts";
import { BatchCursor } from "../../common/records/batch.ts";
import { DiskRelease } from "./disk_release.ts";
import { fieldsOfId } from "./history/history.ts";
import { discardDiverging, restartAtRemoteEnd } from "./history/reconcile.ts";
import { NotWriterError, type StorePermissions } from "./history/store_permissions.ts";
import { ListingSchedule } from "./catalogue/listing_schedule.ts";
import { SEGMENTS_PER_REMOVAL } from "./catalogue/removal.ts";
import { LOG, type TieredPartition } from "./catalogue/object_keys.ts";
import { CorruptObjectError, type ObjectStore, StoreError } from "./store/object_store.ts";
import { storeWarning } from "./store/store_warnings.ts";
import type { ReadMemory } from "./read/read_memory.ts";
import { recordLoss, StoreCorruption, type TierState } from "./repair/store_corruption.ts";
import { copyNextSegment, uncopiedSegments } from "./segment_copy.ts";
import type { SegmentEntry } from "./catalogue/segment_manifest.ts";
import {
  ANY_LINEAGE,
  gapsIn,
  indexOfOffset,
  type SegmentInForce,
  segmentsInForce,
  storedUpTo,
} from "./catalogue/segments_in_force.ts";
import type { SegmentFault } from "./read/stored_indexes.ts";
import { StoredSegments } from "./catalogue/stored_segments.ts";
import { StretchLoader } from "./read/stretch_loader.ts";
import { StoredSearch } from "./read/stored_search.ts";
import type { StoreScheduler } from "./store_scheduler.ts";
import { retainedFrom, sizeOf, type TierPreview } from "./tier_retention.ts";
import type { TierTimes } from "./tier_times.ts";
import { TieredReads } from "./read/tiered_reads.ts";
import { reportExpired, type RetentionPlan } from "../log/retention/retention.ts";

/**
 * How often a partition's summary object (its list of segments) is rewritten while a backlog of segments is uploaded.
 */
const SUMMARY_INTERVAL_MS = 5_000;
/** How often a partition looks for new segments to upload while its removals are still running. */
const UPLOAD_CHECK_MS = 5_000;

/** The tiered storage services and settings that all partitions of a broker share. */
export interface TierContext {
  readonly store: ObjectStore;
  /** The same store as `store`, with caches in front. Consumer reads use it. */
  readonly cachedStore: ObjectStore;
  readonly permissions: StorePermissions;
  /** Whether this node is read-only and serves the object store of another cluster. */
  readonly isFollowing: boolean;
  /** Whether the object store compresses or encrypts new segments. */
  readonly isEncoding: boolean;
  readonly times: TierTimes;
  readonly platform: Pick<Platform, "clock" | "timers" | "random" | "applyInThread">;
  readonly retentionClock: RetentionClock;
  readonly logger: Logger;
  readonly memory: ReadMemory;
  readonly scheduler: StoreScheduler;
  readonly brokerId: NodeId;
  /** Throttles uploads: resolves when `bytes` more bytes may be uploaded. */
  readonly throttleUpload: (bytes: number) => Promise<void>;
}

/** The partition's log and callbacks, as `PartitionTier` needs them. */
export interface TierOwner {
  readonly log: PartitionLog;
  /** Whether this broker is certain that it still leads the partition. */
  readonly isLeader: () => boolean;
  /**
   * Returns a promise if this broker leads the partition according to its metadata, but has not heard from the quorum
   * for a moment. The promise resolves when that has changed, or after a short time.
   */
  readonly doubt: () => Promise<void> | null;
  /**
   * Whether tiered storage was enabled while this broker was the leader. If true:
   * - The partition begins at the local log start offset.
   * - Earlier records in tiered storage are ignored.
   * - Missing earlier offsets do not count as lost.
   */
  readonly isNew: boolean;
  /**
   * True if the local log is empty although the partition has had a leader before. This may mean that the broker has
   * lost its disk.
   */
  readonly mayBeLost: boolean;
  /** Called when a read from tiered storage has finished or failed. */
  readonly onReadFinished: () => void;
  /**
   * Called when the known state of the object store turns out to be outdated. The next {@link PartitionTier.work} lists
   * the object store again.
   */
  readonly onStale: () => void;
}

export class PartitionTier {
  readonly reads: TieredReads;
  /** Complete only once the object store has been listed; see {@link whenLoaded}. */
  readonly search: StoredSearch;
  /** The reason why the last task of this partition failed. Null if it succeeded. */
  #failure: string | null = null;
  readonly #corruptionWarnings: WarningLimiter;
  readonly #copies = { copies: 0, copiedBytes: 0, copyErrors: 0 };
  readonly #context: TierContext;
  readonly #partition: TieredPartition;
  readonly #owner: TierOwner;
  readonly #loader: StretchLoader;
  readonly #stored: StoredSegments;
  readonly #corruption: StoreCorruption;
  readonly #schedule: ListingSchedule;
  readonly #release: DiskRelease;
  /**
   * The log end offset when this broker became the leader. It changes to Infinity after {@link #reconcile} has compared
   * the log with tiered storage.
   */
  #endAtElection: number;
  /**
   * Stored records below this offset are ignored. They are left over from before tiered storage was turned off and on
   * again.
   */
  readonly #ignoredBelow: number;
  /**
   * The stored segments that serve reads, each with the offset range that it serves. Segments before the start offset
   * are excluded.
   */
  #inForce: readonly SegmentInForce[] = [];
  #endOffset = -1;
  #isLoaded = false;
  #isEndUnknown: boolean;
  /**
   * Whether the last listing of the object store has been compared with the local log, and the differences have been
   * resolved. Until then, no local segment is deleted.
   */
  #isReconciled = false;
  #loading: Promise<void> | null = null;
  #reconciling: Promise<void> | null = null;
  #isClosed = false;

  constructor(context: TierContext, partition: TieredPartition, owner: TierOwner) {
    this.#context = context;
    this.#partition = partition;
    this.#owner = owner;
    this.#endAtElection = owner.log.logEndOffset;
    this.#ignoredBelow = owner.isNew ? owner.log.logStartOffset : 0;
    this.#isEndUnknown = owner.mayBeLost && !owner.isNew && !context.isFollowing;
    const { times, platform: { clock, random }, memory, logger } = context;
    const stored = this.#stored = new StoredSegments({ ...context, clock, random }, partition);
    this.#schedule = new ListingSchedule(clock, times);
    const loader = this.#loader = new StretchLoader({
      store: context.cachedStore,
      partition,
      log: () => owner.log,
      inForce: async () => {
        await this.whenLoaded();
        return this.#inForce;
      },
      onFault: (fault) => this.#onFault(fault),
    });
    this.#corruption = new StoreCorruption({ ...context, partition, stored, loader });
    this.#release = new DiskRelease({
      store: context.store,
      scheduler: context.scheduler,
      partition,
      warning: storeWarning(
        context,
        "keeping a segment on the local disk, because its upload is not confirmed",
      ),
      onProblem: ({ isMissing }) => isMissing ? this.#onMissed() : this.#schedule.onStoreFailure(),
      onCorruptionFound: (key, error) => this.#onFault({ key, part: LOG, error }),
    });
    this.#corruptionWarnings = new WarningLimiter({ clock, logger });
    const readWarnings = new WarningLimiter({ clock, logger }, { repeatMs: 60_000, logsNewReason: true });
    this.reads = new TieredReads({
      loader,
      memory,
      clock,
      endOffset: () => owner.log.logStartOffset,
      onReadFinished: () => owner.onReadFinished(),
      onFailed: (error) => {
        const fields = { partition: this.#name, reason: error.message };
        if (!error.isLocal) readWarnings.warn("could not read from remote storage", fields);
        // The read may have failed because an object is truncated. Schedules a listing, which shows the object's size.
        if (this.#isLoaded) this.#schedule.onStoreFailure();
      },
    });
    this.search = new StoredSearch({
      scheduler: context.scheduler,
      reads: this.reads,
      indexes: loader.indexes,
      loop: context.platform,
      segments: () =>
        this.#inForce.filter(({ from }) => from < owner.log.logStartOffset)
          .map((part) => part.from < this.#start ? { ...part, from: this.#start } : part),
      gaps: () => this.#gaps,
    });
  }

  #onFault({ key, part, error }: SegmentFault): void {
    const isCorrupt = error instanceof CorruptObjectError;
    if (isCorrupt && part === LOG) {
      if (!this.#corruption.onFault(key, error)) return;
      this.#updateSegments();
    } else if (isCorrupt) this.#stored.suspects.add(key + part);
    // Lists the object store again, because another leader may have removed the object or stored another copy.
    this.#onMissed();
  }

  #onMissed(): void {
    this.#schedule.onMissed();
    this.#owner.onStale();
  }

  /** True once the partition's objects in tiered storage have been listed. */
  get isLoaded(): boolean {
    return this.#isLoaded;
  }

  /**
   * Whether tiered storage has been compared with the local log, and the differences have been resolved. Before that,
   * the log's `copiedTo` offset is unreliable.
   */
  get isReconciled(): boolean {
    return this.#isReconciled;
  }

  /** Whether the objects must be listed again, because a read has found one missing. */
  get isStale(): boolean {
    return this.#schedule.hasMissed;
  }

  /**
   * True if the local log is empty and the object store may have later records. The partition's real end offset is then
   * unknown, so nothing may be appended until the object store has been listed.
   */
  get isEndUnknown(): boolean {
    return this.#isEndUnknown;
  }

  /** Reports the result of the partition's last task; `failure` is null when it succeeded. */
  onWorked(failure: string | null): void {
    this.#failure = failure;
    if (failure !== null) this.#copies.copyErrors++;
    // A former leader's log follows its successor, whose uploads this object has not seen.
    if (this.#isClosed) return;
    const corruption = this.#describeCorruption();
    if (corruption === null) return this.#corruptionWarnings.clear();
    const fields = { partition: this.#name, damage: corruption };
    this.#corruptionWarnings.warn("a partition's data in remote storage is corrupt", fields, {
      key: corruption,
    });
  }

  /**
   * The partition's tiered storage metrics: the size and number of segments, the upload lag, the last failure, and
   * counters.
   */
  get sample() {
    const closed = uncopiedSegments(this.#owner.log);
    return {
      sizeBytes: Math.round(sum(this.#inForce.map(sizeOf))),
      segments: this.#inForce.length,
      copyLagBytes: sum(closed.map(({ sizeBytes }) => sizeBytes)),
      copyLagSegments: closed.length,
      failure: this.failure,
      ...this.#copies,
      ...this.reads.counts,
    };
  }

  /** Why tiered storage is failing for this partition; null if it is not. */
  get failure(): string | null {
    return this.#failure ?? this.#describeCorruption() ?? this.#release.failure;
  }

  /**
   * The start offset of the partition, counting both local and remote records. Until the object store has been listed,
   * this is the local log start offset.
   */
  get startOffset(): number {
    const { logStartOffset } = this.#owner.log;
    return this.#isLoaded
      ? Math.min(Math.max(this.#stored.firstOffset, this.#start), logStartOffset)
      : logStartOffset;
  }

  /** Records below this offset were deleted on purpose, so they do not count as lost. */
  get #start(): number {
    return Math.max(this.#stored.start, this.#ignoredBelow);
  }

  /**
   * The offset ranges after the partition's start that are neither in the object store nor on the disk. Reads of these
   * offsets fail.
   */
  get #gaps(): OffsetRange[] {
    return gapsIn(this.#inForce, { from: this.startOffset, to: this.#owner.log.logStartOffset });
  }

  /**
   * The offset ranges that are lost: they are neither in tiered storage nor on the disk, and were not deleted on
   * purpose. A lost range may lie before the first record in tiered storage.
   */
  get missing(): OffsetRange[] {
    const [first] = this.#inForce;
    // If Apache Kafka uploaded the first segment, earlier offsets do not count as lost. Kafka does not record deletions
    // in tiered storage, so deleted records cannot be told apart from lost records.
    const isUploadedByKafka = first !== undefined && fieldsOfId(first.segment.id) === null;
    if (!this.#isLoaded || isUploadedByKafka || this.#context.isFollowing) return this.#gaps;
    return gapsIn(this.#inForce, { from: this.#start, to: this.#owner.log.logStartOffset });
  }

  #describeCorruption(): string | null {
    return this.#corruption.describe({ inForce: this.#inForce, missing: this.missing });
  }

  /**
   * The end offset of the records in tiered storage, as last seen by this leader; -1 if this leader has seen none.
   * Removing all segments does not reset the value.
   */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** The leader epoch of a stored record, -1 when unknown. */
  epochAt(offset: number): number {
    const { epochs } = this.#inForce[indexOfOffset(this.#inForce, offset)]?.segment ?? { epochs: [] };
    return epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch ?? -1;
  }

  /** Whether `offset` is before the local log and may be in tiered storage. */
  mayHold(offset: number): boolean {
    return offset < this.#owner.log.logStartOffset && (!this.#isLoaded || offset >= this.startOffset);
  }

  /** The stored segments that serve reads, each with the offset range that it serves, in ascending order. */
  get inForce(): readonly SegmentInForce[] {
    return this.#inForce;
  }

  /** Whether a leader has marked stored records as discarded, for example after an unclean election. */
  get hasDiscards(): boolean {
    return this.#stored.hasDiscards;
  }

  /** A fingerprint of the partition's stored objects, which changes when they change. */
  get version(): string {
    return this.#stored.version;
  }

  /** Lists the partition's objects again, for example to see what another cluster has written. Throws StoreError. */
  refresh(): Promise<void> {
    return this.#loading ??= this.#load().finally(() => this.#loading = null);
  }

  /** Resolves when the partition's objects are listed. Throws StoreError. */
  async whenLoaded(): Promise<void> {
    if (!this.#isLoaded) await this.refresh();
  }

  /**
   * Runs the partition's due work: listing, retention, repairs, cleanup and uploads. Each step waits for its turn in the
   * scheduler. Throws StoreError and DiskError.
   */
  async work(): Promise<void> {
    const { scheduler, platform: { timers } } = this.#context;
    await this.#owner.doubt();
    // A partition refuses writes until its end offset is known. The others count as one party, so that it need not wait
    // for them all.
    if (!await scheduler.run("upkeep", this.#isEndUnknown ? this : PartitionTier, () => this.#catchUp())) {
      return;
    }
    // Uploads go on even if the cleanup fails. Otherwise a bucket that denies removals would stop uploads, and the local
    // disk would fill up.
    const prepared = scheduler.run("upkeep", this, () => this.#expire()).then(() => this.#repair());
    await Promise.allSettled([prepared]);
    const cleanup = prepared.then(() => this.#removeUnneeded());
    const cleaned = Promise.allSettled([cleanup]);
    try {
      // Uploads only the records that exist now, so that a busy partition also gets to its other work.
      do await this.#copyUpTo(this.#owner.log.logEndOffset); while (
        !await within(timers, UPLOAD_CHECK_MS, cleaned)
      );
    } finally {
      await cleaned;
    }
    await this.#summarize();
    await cleanup;
  }

  /** Like {@link work}, without repairs and uploads. */
  async removeExpired(): Promise<void> {
    const { scheduler } = this.#context;
    if (!await scheduler.run("upkeep", PartitionTier, () => this.#catchUp())) return;
    await scheduler.run("upkeep", this, () => this.#expire());
    await this.#removeUnneeded();
    await this.#summarize();
  }

  /**
   * Lists the object store if that is due, and compares it with the log. Returns whether this broker may change the
   * object store.
   */
  async #catchUp(): Promise<boolean> {
    if (this.#isClosed) return false;
    const isDue = this.#schedule.isDue({ hasGaps: this.#gaps.length > 0 }) || this.#stored.isHistoryChanged;
    if (!this.#isLoaded || isDue) await this.refresh();
    if (this.#isClosed || !this.#owner.isLeader()) return false;
    await this.#whenReconciled();
    return true;
  }

  async #removeUnneeded(): Promise<void> {
    const { scheduler } = this.#context;
    const inTurn = (remove: () => Promise<void>) =>
      scheduler.run("removal", this, async () => {
        if (!this.#isClosed && this.#owner.isLeader()) await remove();
      });
    const { expired } = this.#stored;
    // The first turn removes one segment. If the object store refuses, only that segment is left without its manifest.
    for (let count = 1; expired.length > 0; count = SEGMENTS_PER_REMOVAL) {
      const keys = expired.splice(0, count);
      await inTurn(() => this.#stored.removeExpired(keys));
    }
    // An orphan is an object that is not part of a complete segment. Orphans are kept as long as any records are
    // missing or not yet uploaded, because an orphan may be the only remote copy of these records.
    const keepsOrphans = () => this.missing.length > 0 || uncopiedSegments(this.#owner.log).length > 0;
    if (!this.#stored.hasNeedless) return;
    await inTurn(() => this.#stored.removeNeedless({ keepsOrphans: keepsOrphans() }));
  }

  async #load(): Promise<void> {
    const { permissions, isFollowing } = this.#context;
    if (isFollowing) await permissions.confirm();
    await this.#schedule.list({ hasGaps: this.#gaps.length > 0 }, async ({ isFull, isSweep }) => {
      if (isSweep) this.#corruption.clear();
      await this.#stored.list(isFull ? 0 : isFollowing ? Infinity : this.#owner.log.logStartOffset);
    });
    if (this.#isClosed) return;
    if (this.#isEndUnknown) await this.#recoverEndOffset();
    this.#isReconciled = isFollowing;
    this.#loader.indexes.clear();
    this.#updateSegments();
    if (!this.#isLoaded) this.#requireWhole();
    this.reads.clear();
    this.#isLoaded = true;
    if (isFollowing) return this.#raiseLocalStart(this.#start);
    // Ignores store errors, so that reads still work when this node cannot write to the object store. The node's next
    // task reports the write failure.
    if (this.#owner.isLeader()) await this.#whenReconciled().catch(ignoreStoreError);
  }

  /**
   * The state that is passed to helper functions. It is built on each call, because the log may have moved to another
   * directory.
   */
  get #parts() {
    return {
      ...this.#context,
      clock: this.#context.platform.clock,
      partition: this.#partition,
      stored: this.#stored,
      log: this.#owner.log,
      isLeader: () => !this.#isClosed && this.#owner.isLeader(),
      doubt: () => this.#isClosed ? null : this.#owner.doubt(),
    };
  }

  async #recoverEndOffset(): Promise<void> {
    await restartAtRemoteEnd(this.#parts);
    this.#endAtElection = this.#owner.log.logEndOffset;
    this.#isEndUnknown = false;
  }

  /**
   * Confirms that this leader may write to the object store. Then resolves the differences between the object store and
   * the local log, unless that is already done. Throws StoreError.
   */
  async #whenReconciled(): Promise<void> {
    try {
      await this.#context.permissions.confirm();
    } catch (error) {
      if (error instanceof NotWriterError) {
        // Another cluster has taken over the object store and may remove any object. Before this leader writes again,
        // it must compare the object store with its log once more.
        this.#isReconciled = false;
        this.#schedule.onInterrupted();
        this.#updateSegments();
      }
      throw error;
    }
    if (this.#isReconciled) return;
    await (this.#reconciling ??= this.#reconcile().finally(() => this.#reconciling = null));
  }

  async #reconcile(): Promise<void> {
    if (this.#isClosed || !this.#owner.isLeader()) {
      throw new StoreError(`this broker may no longer be the leader of ${this.#name}`, { isLocal: true });
    }
    await discardDiverging(this.#parts);
    // Lowers the start offset in tiered storage if it is beyond this leader's log end, which can happen after an
    // unclean election. Otherwise new records would lie below the start offset and count as deleted.
    if (this.#stored.start > this.#endAtElection) await this.#stored.lowerStart(this.#endAtElection);
    this.#endAtElection = Infinity;
    await this.#stored.raiseStart(this.#ignoredBelow);
    this.#isReconciled = true;
    this.#raiseLocalStart(this.#stored.start);
    this.#updateSegments();
  }

  /**
   * Throws if the last listing of tiered storage may have missed the partition's oldest segments. New objects can
   * appear in listings with a delay. During that delay, a read must fail instead of reporting the records as deleted.
   */
  #requireWhole(): void {
    const { firstOffset, isFirstOffsetCertain } = this.#stored;
    const to = Math.min(firstOffset, this.#owner.log.logStartOffset);
    if (to <= this.#start || isFirstOffsetCertain || this.#schedule.hasWaited) return;
    throw new StoreError(
      `no segment was found in remote storage for offsets ${this.#start} to ${to} of ${this.#name}; the ` +
        "listing may still be incomplete",
    );
  }

  async #repair(): Promise<void> {
    const state = (): TierState => ({ log: this.#owner.log, inForce: this.#inForce, missing: this.missing });
    const repairNext = async () => !this.#isClosed && await this.#corruption.repairNext(state());
    while (
      this.#stored.incomplete.size > 0 && await this.#context.scheduler.run("verification", this, repairNext)
    ) {
      this.#loader.indexes.clear();
      this.#updateSegments();
    }
  }

  async #copyUpTo(offset: number): Promise<void> {
    const { scheduler, platform: { clock } } = this.#context;
    let summarizedMs = clock.monotonicMs();
    const hasClosedSegment = () =>
      this.#owner.log.copiedTo < Math.min(offset, this.#owner.log.active.baseOffset);
    while (hasClosedSegment() && await scheduler.run("upload", this, () => this.copyNext())) {
      if (clock.monotonicMs() - summarizedMs < SUMMARY_INTERVAL_MS) continue;
      await this.#summarize();
      summarizedMs = clock.monotonicMs();
    }
  }

  #summarize(): Promise<void> {
    return this.#context.scheduler.run("upkeep", this, async () => {
      if (!this.#isClosed && this.#owner.isLeader()) await this.#stored.summarize();
    });
  }

  /**
   * Uploads the next closed segment that ends below the last stable offset. Returns false if there is none. Throws
   * StoreError and DiskError.
   */
  async copyNext(): Promise<boolean> {
    const { log } = this.#owner;
    if (!this.#isReconciled || this.#isClosed) return false;
    // Recomputes which offsets are already uploaded. The previous result may be stale, because the log may have moved
    // to another directory, or its start offset may have advanced.
    this.#updateSegments();
    const { copiedTo } = log;
    const copied = await copyNextSegment(log, this.#parts);
    if (copied === null || this.#isClosed) return false;
    this.#copies.copies++;
    this.#copies.copiedBytes += copied.sizeBytes;
    this.#stored.add(copied);
    this.#updateSegments();
    // The upload must have advanced `copiedTo`. If it has not, this method throws, so that the same segment is not
    // uploaded again and again.
    // A removal that has run meanwhile may have moved it back instead.
    if (log.copiedTo >= copied.endOffset || log.copiedTo < copiedTo || log.isBusy || !this.#isReconciled) {
      return true;
    }
    throw new StoreError(
      `${this.#name}: ignored the uploaded segment that ends at offset ${copied.endOffset}, because its ` +
        "leader epochs do not match the local log",
    );
  }

  /** Applies the topic's retention to the start offset. Throws StoreError. */
  async #expire(): Promise<void> {
    this.#updateSegments();
    if (!this.#isReconciled || this.#isClosed || !this.#owner.isLeader()) return;
    const { offset, limit } = await this.planRetention();
    const from = this.startOffset;
    if (offset > this.startOffset) await this.raiseStart(offset);
    this.#raiseLocalStart(offset);
    reportExpired(this.#owner.log, { from, to: Math.min(offset, this.startOffset) }, limit);
  }

  /** Decides which local and remote records go now, and changes nothing. Throws DiskError. */
  planRetention(preview: TierPreview = {}): Promise<RetentionPlan> {
    return retainedFrom(this.#owner.log, this.#inForce, { ...preview, clock: this.#context.retentionClock });
  }

  /**
   * Raises the local log start offset to `offset`. Does nothing if this broker is no longer the leader: its log may
   * then have unreplicated records below `offset`, and the new start offset would make them look replicated.
   */
  #raiseLocalStart(offset: number): void {
    const { log, isLeader } = this.#owner;
    if (offset > log.logStartOffset && isLeader()) log.expireTo(offset, log.config.fileDeleteDelayMs);
  }

  /**
   * Raises the partition's start offset and records it in the object store, so that later leaders also use it. Throws
   * StoreError.
   */
  async raiseStart(offset: number): Promise<void> {
    await this.#whenReconciled();
    await this.#stored.raiseStart(offset);
    this.#updateSegments();
  }

  /**
   * Accepts the loss of the missing records. The decision is saved in the object store, so that this leader and later
   * leaders skip those offsets. Throws StoreError.
   */
  async acceptLoss(): Promise<void> {
    if (this.missing.length === 0) return;
    await this.#whenReconciled();
    for (const range of this.missing) {
      // Throws if the records may still be repairable. Their batches may still exist, with only the segment's manifest
      // missing.
      if (this.#corruption.mayRepair({ inForce: this.#inForce, missing: [range] })) {
        throw new StoreError(
          `${this.#name}: the records that start at offset ${range.from} are being repaired`,
        );
      }
      await recordLoss(this.#parts, range, this.#inForce);
      this.#updateSegments();
      this.#context.logger.warn("an operator has accepted the loss of records in remote storage", {
        partition: this.#name,
        ...range,
      });
    }
  }

  /** Reads verified batches from tiered storage, starting at `offset`, to repair the local log. Throws StoreError. */
  async batchesFrom(offset: number): Promise<Uint8Array> {
    const { bytes } = await this.#loader.load(offset, undefined);
    const cursor = new BatchCursor(bytes);
    while (cursor.next()) if (cursor.lastOffset >= offset) return bytes.subarray(cursor.at);
    return bytes.subarray(0, 0);
  }

  /** Stops this tier's work. Called when the broker stops or is no longer the leader, or tiered storage is disabled. */
  close(): void {
    this.#isClosed = true;
    this.#owner.log.expireTieredTo = null;
    this.#owner.log.copiedTo = 0;
    this.reads.close();
  }

  get #name(): string {
    return `${this.#partition.topic}-${this.#partition.index}`;
  }

  /** Recomputes which remote segments serve reads, and tells the log up to which offset it is uploaded. */
  #updateSegments(): void {
    // After `close`, this object must not update the log's `copiedTo`, because a newer `PartitionTier` may manage the
    // log now.
    if (this.#isClosed) return;
    const { log } = this.#owner;
    // Normally the segments' leader epochs must match the local log. A read-only node skips this check, because its
    // segments come from another cluster and have newer epochs than the local log.
    const lineage = this.#context.isFollowing ? ANY_LINEAGE : log;
    const select = (segments: readonly SegmentEntry[]) => segmentsInForce(segments, lineage);
    const parts = this.#corruption.choose(this.#stored.all, select, log.logStartOffset);
    const start = this.#start;
    this.#inForce = parts.filter(({ to }) => to > start);
    this.#stored.noteFirst(this.#inForce[0]?.from ?? Infinity);
    this.#endOffset = parts.at(-1)?.to ?? this.#endOffset;
    log.expireTieredTo = (offset) => void this.#release.run(log, this.#inForce, offset);
    log.copiedTo = this.#isReconciled ? storedUpTo(parts, log.logStartOffset) : 0;
    if (log.copiedTo <= log.logStartOffset) this.#release.failure = null;
  }
}

function ignoreStoreError(error: unknown): void {
  if (!(error instanceof StoreError)) throw error;
}
