/**
 * Records the corruption and data loss of one log and the progress of its repair (`log.repair`), and reports them to
 * the operator. Readers and recovery report corruption here. The broker drives the repair, and supplies batches from
 * other replicas. Code outside the log changes the log's integrity state only through this class.
 *
 * health.ts has the states and their transitions.
 */

import { assert } from "../../../common/core/assert.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { runSteps, Stopped } from "../../../common/core/work/runner.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import {
  BATCH_HEADER_BYTES,
  batches,
  BatchView,
  setPartitionLeaderEpoch,
} from "../../../common/records/batch.ts";
import type { BatchSource } from "../compaction/compaction_bounds.ts";
import { swapSegments } from "../compaction/segment_swap.ts";
import { CLEANED_SUFFIX } from "../files/file_names.ts";
import type { EpochEntry } from "../files/leader_epoch_cache.ts";
import type { LogParts } from "../log_parts.ts";
import { type OffsetRange, overlaps, rangeText } from "../offset_range.ts";
import type { PartitionLog } from "../partition_log.ts";
import { CutRecords } from "../recovery/cut_records.ts";
import { rebuildIndexes } from "../segments/index_rebuild.ts";
import { MAX_RELATIVE_OFFSET } from "../segments/offset_index.ts";
import { Segment } from "../segments/segment.ts";
import { isReported, isUnreadable, mayLose, type SavedCorruption } from "./health.ts";
import type { LogIntegrity } from "./integrity.ts";
import type { FoundCorruption } from "./inventory_check.ts";
import { firstPlaceholder } from "./placeholder.ts";
import { ACCEPTED_OFFSET, checkSegment, type Gap, type OddEpoch, WRONG_OFFSET } from "./segment_check.ts";

const UNFINISHED = "its repair is not finished";

export class LogRepair {
  readonly #log: PartitionLog;
  readonly #parts: LogParts;
  #corruption: string | null = null;

  constructor(log: PartitionLog, parts: LogParts) {
    this.#log = log;
    this.#parts = parts;
  }

  /** The place and kind of the corruption that was found last; null if no corruption is known or all is repaired. */
  get corruption(): string | null {
    if (!this.#log.isRepairable) return this.#corruption;
    return this.#parts.integrity.needsRepair ? this.#corruption ?? UNFINISHED : null;
  }

  /** Marks the segments that were found missing or changed when the log was opened. */
  onOpened(corruption: readonly FoundCorruption[], { isClean }: { readonly isClean: boolean }): void {
    const { integrity, state: { logStartOffset, logEndOffset } } = this.#parts;
    // "repaired" ranges are no corruption: they are also left when a compacted log has been copied again.
    if (integrity.ranges.some(isUnreadable)) this.reportCorruption(UNFINISHED);
    for (const { reason, ...range } of corruption) {
      const isPutBack = integrity.hasGivenUp(range);
      if (isPutBack) integrity.step({ type: "putBack" });
      integrity.add(range);
      // A file that has shrunk or gone is new corruption, even beside a loss.
      if (isPutBack && range.kind === "suspect") {
        this.#reportRestored(`checking ${rangeText(range)}: ${reason}`);
      } else this.reportCorruption(reason);
    }
    integrity.step({ type: "opened", logStartOffset, logEndOffset, isClean });
  }

  /**
   * Records that the segment with `offset` is corrupt. The segment is not read until it is checked. A log that is not
   * repairable (the metadata log) only reports its first corruption.
   */
  noteCorruption(what: string, offset: number): void {
    const { integrity, segments } = this.#parts;
    const log = this.#log;
    if (log.offline !== null || log.closed) return;
    const segment = segments.list[segments.indexOf(offset)]!;
    const span = { from: segment.baseOffset, to: log.endOf(segment) };
    if (log.isRepairable ? integrity.within(span, "suspect").length > 0 : this.#corruption !== null) return;
    if (log.isRepairable) integrity.add({ ...span, kind: "suspect" });
    this.reportCorruption(what);
  }

  /** Tells the operator and the log's owner of corruption that is recorded. */
  reportCorruption(what: string): void {
    this.#corruption = what;
    this.#report("damaged", `log ${this.#log.name} is corrupt: ${what}`);
    this.#parts.hooks.onCorruptionFound();
  }

  /** Records that the offsets in `range` are lost for good. The loss is reported until an operator accepts it. */
  noteLost({ from, to }: OffsetRange): void {
    const { integrity } = this.#parts;
    const isAccepted = mayLose(integrity.health, { from, to });
    integrity.step({ type: "lost", span: { from, to } });
    const why = isAccepted ? "an operator has accepted the loss" : "no replica has a copy";
    this.#report(
      "lost",
      `log ${this.#log.name} has lost ${rangeText({ from, to })}, which consumers will skip: ${why}`,
    );
  }

  /**
   * Called when an operator accepts the loss. Lost ranges are no longer reported, a missing range is lost as soon as no
   * live replica has it, and compaction that has stopped at the corruption tries again.
   */
  acceptLoss(): void {
    this.#parts.integrity.step({ type: "allAccepted" });
  }

  /** Called when another replica knows that the loss of `span` is accepted. */
  onAccepted(span: OffsetRange): void {
    this.#parts.integrity.step({ type: "accepted", span });
  }

  /** Called when the log's own files have the lost `offset` again. */
  onPutBack(offset: number): void {
    this.#parts.integrity.step({ type: "putBack" });
    this.noteCorruption(`its files have the lost offset ${offset} again`, offset);
  }

  /** Called when another replica has some of the lost offsets of `span` again. */
  onRestored(span: OffsetRange): void {
    this.#parts.integrity.step({ type: "restored", span });
    this.#reportRestored(`another replica has the lost ${rangeText(span)} again`);
  }

  /** Tells the log that it once reached `offset`, with these leader epochs. If it ends earlier, that is corruption. */
  expectEnd(offset: number, formerEpochs = this.#parts.integrity.formerEpochs): void {
    const { integrity, state: { logEndOffset } } = this.#parts;
    if (offset <= logEndOffset) return;
    integrity.step({ type: "endLost", offset, formerEpochs });
    this.reportCorruption(
      `records are missing at its end: at least ${rangeText({ from: logEndOffset, to: offset })}`,
    );
  }

  /** Like {@link expectEnd}, for a log that is opened again. It has had the records below `writtenEnd`. */
  inheritEnd(
    { expectedEnd, isRecopying }: SavedCorruption,
    writtenEnd: number,
    formerEpochs: LogIntegrity["formerEpochs"],
  ): void {
    if (isRecopying && writtenEnd <= this.#parts.state.logEndOffset) this.onRecopy(expectedEnd);
    else this.expectEnd(Math.max(expectedEnd, writtenEnd), formerEpochs);
  }

  /** Called when the log may lack committed records, and must reach `offset` again before it may lead. */
  onEndLost(offset = 0): void {
    const { integrity } = this.#parts;
    integrity.step({ type: "endLost", offset, formerEpochs: integrity.formerEpochs });
  }

  /** Like {@link onEndLost}, before a follower removes intact records to copy them again. That is not corruption. */
  onRecopy(offset: number): void {
    const { integrity, state: { logEndOffset } } = this.#parts;
    integrity.step({ type: "recopying", offset, logEndOffset });
  }

  /** Called when the log is known to have every committed record. */
  onEndProven(): void {
    const { integrity, state: { logEndOffset } } = this.#parts;
    // Every append of a leader calls this method, so it must not allocate in the usual case.
    if (integrity.isEndProven && integrity.expectedEnd <= logEndOffset) return;
    integrity.step({ type: "endProven", logEndOffset });
  }

  /**
   * Called before the newest records are replaced with those of another replica. `isGivenUp` says that the log no
   * longer waits for the records that it lacked.
   */
  onEndReplaced({ isGivenUp = false } = {}): void {
    this.#parts.integrity.step({ type: "rewritten" });
    if (isGivenUp) this.#parts.integrity.step({ type: "endGivenUp" });
  }

  /** Clears `expectedEnd` if the log has reached that offset again. */
  endShortage(): void {
    const { integrity } = this.#parts;
    if (integrity.expectedEnd === 0 || this.#log.isShort) return;
    integrity.step({ type: "endReached", logEndOffset: this.#log.logEndOffset });
    if (integrity.isLossAccepted || integrity.needsRepair || integrity.ranges.some(isReported)) return;
    this.#report(
      "repaired",
      `the records that were missing at the end of log ${this.#log.name} are restored`,
    );
  }

  /** Called when this replica begins to lead at `offset`, although its log was restored from a disk snapshot. */
  onLeadingAfterRestore(offset: number): void {
    this.#parts.integrity.step({ type: "ledAfterRestore", offset });
  }

  /**
   * Advances the log end offset to `offset`, and marks the skipped offsets as missing. `epochs` lists their leader
   * epochs. Nothing may be appended until the promise resolves. Throws DiskError.
   */
  async skipTo(offset: number, epochs: readonly EpochEntry[]): Promise<void> {
    const { state, integrity, inventory, segments, tail, epochs: known } = this.#parts;
    const range = { from: state.logEndOffset, to: offset, kind: "missing" } as const;
    if (range.from >= offset || this.#log.isBusy) return;
    integrity.add(range);
    try {
      // The range is saved first, or a crash could leave an unmarked gap.
      await inventory.save();
      if (this.#log.isBusy) return;
      assert(state.logEndOffset === range.from, "a log does not change while it skips missing offsets");
      state.logEndOffset = offset;
      this.#log.roll();
    } finally {
      if (segments.active.baseOffset !== offset) {
        state.logEndOffset = range.from;
        integrity.remove(range, "missing");
      }
    }
    state.assertOrder();
    state.clean = false;
    tail.clear();
    for (const { epoch, startOffset } of epochs) {
      if (epoch > known.latestEpoch && startOffset < offset) {
        known.assign(epoch, Math.max(startOffset, range.from));
      }
    }
  }

  /**
   * Makes one pass over the segments that have unreadable ranges, and rewrites them with batches from `source`.
   * `isAlone` means that there is no other replica. Resolves early when the log is truncated or closed. Throws DiskError.
   */
  async fillGaps(source: CopySource, { isAlone = false } = {}): Promise<void> {
    const log = this.#log;
    const { integrity, segments } = this.#parts;
    // A reader may have found corruption in a segment that was about to be removed.
    integrity.step({ type: "deleted", offset: log.logStartOffset });
    let offset = segments.first.baseOffset;
    for (let range; !log.isBusy && (range = integrity.unreadableFrom(offset)) !== undefined;) {
      const segment = segments.list[segments.indexOf(Math.max(offset, range.from))]!;
      const span = { from: segment.baseOffset, to: log.endOf(segment) };
      if (span.to <= offset) return;
      offset = span.to;
      const isChecked = integrity.within(span, "suspect", "shortened").length === 0;
      if (isChecked && !await canResolveAny(source, missingIn(log, span))) continue;
      if (log.isBusy || segment.deleted) return;
      if (!await settle(log, segment)) return;
      await log.rewrite(() => new SegmentRepair(log, this.#parts, { source, isAlone, segment }).run());
    }
  }

  /** Called when batches of a compacted log were copied from `source`. */
  onCopiedFrom(source: BatchSource): void {
    const { compaction, logEndOffset } = this.#parts.state;
    if (this.#log.mayBeCompacted) compaction.onSparse(source, Math.min(logEndOffset, source.highWatermark));
  }

  /**
   * Durably records that compacted batches of `source` are about to be appended. After a crash, a log with such batches
   * and without this record must be copied again. Throws DiskError.
   */
  expectCompacted(source: BatchSource): Promise<void> {
    const { state, inventory } = this.#parts;
    state.compaction.onSparse(source, state.logEndOffset);
    return this.#log.context.pool.flushes.run(async () => {
      // A truncation that has begun meanwhile saves the inventory itself.
      if (!this.#log.isBusy) await inventory.save();
    });
  }

  /** Marks all records as stale: they stay readable until a repair has replaced them with the leader's. */
  markStale(reason: string): void {
    const { integrity, state: { logStartOffset: from, logEndOffset: to, compaction } } = this.#parts;
    compaction.onDirty(from);
    compaction.forgetFrom(to);
    if (from === to) return;
    integrity.step({ type: "stale", span: { from, to } });
    this.#report(
      "stale",
      `copying ${rangeText({ from, to })} of log ${this.#log.name} again, because ${reason}`,
    );
    this.#parts.hooks.onCorruptionFound();
  }

  /**
   * Extends a stale range to the log end. No leader tells a replica with stale segments that it has missed further
   * tombstones, so after an absence the records that it has fetched since the marking are stale too.
   */
  extendStale(): void {
    const { integrity, state: { logEndOffset: to } } = this.#parts;
    if (integrity.stale !== null && integrity.stale.to < to) {
      integrity.step({ type: "stale", span: { from: integrity.stale.from, to } });
    }
  }

  /** Replaces the stale segments, oldest first, as long as `source` has all their offsets. Throws DiskError. */
  async replaceStale(source: CopySource): Promise<void> {
    const log = this.#log;
    const { integrity, segments } = this.#parts;
    for (let stale; !log.isBusy && !integrity.needsRepair && (stale = integrity.stale) !== null;) {
      const from = Math.max(stale.from, log.logStartOffset);
      const segment = segments.list[segments.indexOf(from)]!;
      if (from < stale.to) {
        if (!await settle(log, segment) || !await canResolveAny(source, [{ from, to: log.endOf(segment) }])) {
          return;
        }
        if (!await log.rewrite(() => new SegmentRepair(log, this.#parts, { source, segment }).replace())) {
          return;
        }
      }
      // The log may have been marked anew meanwhile.
      if (integrity.stale === stale) {
        const offset = from < stale.to ? log.endOf(segment) : from;
        integrity.step({ type: "renewed", offset, logStartOffset: log.logStartOffset });
      }
      await log.inventory.save();
    }
  }

  /** Called when the stale segments stay, because no replica has better ones. */
  keepStale(): void {
    const { integrity, state: { logStartOffset } } = this.#parts;
    integrity.step({ type: "renewed", offset: Infinity, logStartOffset });
  }

  /** Called when nothing is left to repair. */
  onEnded(): void {
    this.#parts.integrity.step({ type: "repairEnded" });
  }

  #reportRestored(what: string): void {
    this.#corruption = what;
    this.#report("restored", what);
    this.#parts.hooks.onCorruptionFound();
  }

  #report(kind: "damaged" | "restored" | "repaired" | "lost" | "stale", message: string): void {
    this.#log.context.report({ kind, log: this.#log.name, message });
  }
}

/**
 * The result of a search for a copy of missing batches. A result may cover only the first part of the requested offset
 * range: it ends before the offset `to`.
 */
export type RepairBatches =
  /** A copy was found and verified. `batches` is empty if compaction has removed the records. */
  | {
    readonly kind: "found";
    readonly to: number;
    readonly batches: Uint8Array;
    readonly origin: string;
    readonly source?: BatchSource;
  }
  /** No copy exists. */
  | { readonly kind: "lost"; readonly to: number }
  /** A copy of the corrupt batches may exist, but it cannot be read now. */
  | { readonly kind: "unknown"; readonly to: number };

/** Looks for copies of the batches in a range. */
export type CopySource = (range: OffsetRange) => Promise<RepairBatches>;

interface RepairOptions {
  readonly segment: Segment;
  readonly source: CopySource;
  /**
   * True if this log is the partition's only replica. In that case the repair leaves wrong leader epochs in batch
   * headers unchanged, because only followers read them.
   */
  readonly isAlone?: boolean;
}

const COPY_BYTES = 1024 * 1024;

/**
 * Rolls the segment if it is active, and waits for the flusher. Returns whether its files are complete, so that it can
 * be replaced. Throws DiskError.
 */
async function settle(log: PartitionLog, segment: Segment): Promise<boolean> {
  if (segment === log.active) log.roll();
  await log.flusher.settle();
  return segment.sealed && segment.indexPins === 0;
}

function clipped({ from, to }: OffsetRange, span: OffsetRange): OffsetRange {
  return { from: Math.max(from, span.from), to: Math.min(to, span.to) };
}

/** Returns the missing offset ranges within `span`, without the offsets below the log start offset. */
function missingIn({ integrity, logStartOffset }: PartitionLog, span: OffsetRange): OffsetRange[] {
  return integrity.within(span, "missing")
    .map((range) => clipped(range, { ...span, from: Math.max(span.from, logStartOffset) }))
    .filter(({ from, to }) => from < to);
}

/**
 * Returns whether rewriting the segment would repair anything. That is the case if `source` has a copy of one of these
 * offsets, or can confirm that one of them is lost.
 */
async function canResolveAny(source: CopySource, ranges: readonly OffsetRange[]): Promise<boolean> {
  for (const { from, to } of ranges) {
    for (let offset = from; offset < to;) {
      const copy = await source({ from: offset, to });
      assertCoversStart(copy, { from: offset, to });
      if (copy.kind !== "unknown") return true;
      offset = copy.to;
    }
  }
  return false;
}

/** A {@link CopySource} limits whatever another replica sends to the requested range. */
function assertCoversStart(result: RepairBatches, { from, to }: OffsetRange): void {
  assert(
    from < result.to && result.to <= to,
    "a repair source covers the first offsets of the requested range",
  );
}

/**
 * For each corrupt segment, the repair writes a new segment with the valid batches and with copies of the missing
 * batches. It then swaps the two segments as compaction does, so that no valid data is removed before its replacement
 * is durable. The corrupt bytes are kept in a `.cut` file.
 *
 * The caller's {@link CopySource} supplies the batches. Offsets that it declares lost get placeholders, which are empty
 * batches. The same code replaces whole "stale" segments: they are valid, but must be fetched from the leader again,
 * for example after missed tombstones.
 */
class SegmentRepair {
  readonly #log: PartitionLog;
  readonly #parts: LogParts;
  readonly #old: Segment;
  readonly #source: CopySource;
  readonly #isAlone: boolean;
  readonly #span: OffsetRange;
  readonly #truncations: number;
  /** The offset ranges that this repair has filled. `origin` is where the copy came from, or null for a placeholder. */
  readonly #filled: (OffsetRange & { readonly origin: string | null })[] = [];
  /** The copied batches whose leader epoch differs from the log's epoch cache: their offset ranges and their epochs. */
  readonly #epochs: (OffsetRange & { readonly epoch: number })[] = [];
  /** Whether the new segment may lack offsets of which no copy was found. */
  #mayLack = true;
  /** The size of the batches that the source has supplied for the new segment. */
  #suppliedBytes = 0;

  constructor(log: PartitionLog, parts: LogParts, options: RepairOptions) {
    const { segment, source, isAlone = false } = options;
    this.#parts = parts;
    this.#isAlone = isAlone;
    this.#log = log;
    this.#old = segment;
    this.#source = source;
    this.#span = { from: segment.baseOffset, to: log.endOf(segment) };
    this.#truncations = log.truncations;
  }

  get #mayContinue(): boolean {
    return !this.#log.isBusy && this.#log.truncations === this.#truncations && !this.#old.deleted;
  }

  /** Fills the corrupt parts of the segment, as far as there are copies. */
  async run(): Promise<void> {
    await this.#unlessCancelled(async () => {
      const gaps: Gap[] = [];
      for (const gap of await this.#runSteps(this.#check())) {
        if (!await this.#tryMarkLostInPlace(gap)) gaps.push(gap);
      }
      // Batches with wrong offsets wait for a copy, unless their records are deleted and need none.
      const mayGo = ({ fault, to }: Gap) =>
        fault !== null && (fault !== WRONG_OFFSET || to <= this.#log.logStartOffset);
      const hasWork = gaps.some(mayGo) || await canResolveAny(this.#source, missingIn(this.#log, this.#span));
      if (hasWork && await this.#rewrite(gaps, { mayLack: true })) await this.#noteFilled(gaps);
      return true;
    });
  }

  /** Replaces the whole segment with a copy. Returns false and changes nothing if a part of the copy is missing. */
  replace(): Promise<boolean> {
    const start = { offset: this.#span.from, position: 0 };
    const all = { ...this.#span, position: 0, endPosition: this.#old.sizeBytes, fault: null, start };
    return this.#unlessCancelled(() => this.#rewrite([all], { mayLack: false }));
  }

  async #unlessCancelled(task: () => Promise<boolean>): Promise<boolean> {
    try {
      return this.#mayContinue && this.#old.sealed && await task();
    } catch (error) {
      if (!(error instanceof Stopped)) throw error;
      return false;
    }
  }

  async #runSteps<T>(steps: Steps<T>): Promise<T> {
    return await runSteps(steps, {
      loop: this.#log.context,
      what: "log: repair",
      isStopped: () => !this.#mayContinue,
    });
  }

  /** Writes the segment anew with copies in the place of `gaps`, and returns whether it has replaced the old one. */
  async #rewrite(gaps: readonly Gap[], { mayLack }: { readonly mayLack: boolean }): Promise<boolean> {
    if (!this.#mayContinue) return false;
    this.#mayLack = mayLack;
    const { context, directory } = this.#log;
    const repaired = new Segment(
      { ...context, directory },
      {
        baseOffset: this.#old.baseOffset,
        sizeBytes: 0,
        createdMs: this.#old.createdMs,
        suffix: CLEANED_SUFFIX,
      },
    );
    // Pins the segment, so that the segment pool does not evict the new indexes from memory before they are saved.
    repaired.pins++;
    try {
      await this.#runSteps(this.#write(repaired, gaps));
      this.#parts.state.onPossibleDelayedJobs(this.#log.endOf(this.#old));
      if (!this.#mayContinue) return false;
      const gapBytes = sum(gaps.map(({ start, endPosition }) => endPosition - start.position));
      assert(
        repaired.sizeBytes >= this.#old.sizeBytes - gapBytes + this.#suppliedBytes,
        "a repaired segment has the valid batches of the old one, and all that were supplied",
      );
      return await swapSegments(this.#log, [this.#old], [repaired]);
    } finally {
      repaired.pins--;
      if (repaired.path("").endsWith(CLEANED_SUFFIX)) repaired.removeFiles();
    }
  }

  /**
   * Returns true if the batches of a corrupt range must stay in the file, and then marks the range as lost. The batches
   * stay if all of these conditions hold:
   * - Their checksums are valid.
   * - Their offsets are wrong.
   * - No copy exists to replace them.
   *
   * The file then has no placeholder for the range, so a read returns one instead.
   */
  async #tryMarkLostInPlace({ from, to, fault }: Gap): Promise<boolean> {
    if (fault !== WRONG_OFFSET) return false;
    const copy = await this.#source({ from, to });
    if (copy.kind !== "lost" || copy.to < to || !this.#mayContinue) return false;
    this.#log.repair.noteLost({ from, to });
    return true;
  }

  /**
   * Scans the segment to find out exactly which offsets are corrupt, and updates the log's corruption records. Returns
   * the gaps that must be filled with batches.
   */
  *#check(): Steps<readonly Gap[]> {
    const log = this.#log;
    const { integrity } = this.#parts;
    const span = this.#span;
    // A file that was put back in place of lost records may be an early copy, without the last of them.
    const isShortened = integrity.within(span, "shortened", "lost").length > 0;
    // Decides whether an offset gap means that records are missing. Gaps are normal in a compacted log, except at the
    // end of a segment, because compaction always keeps a segment's last batch.
    const isWanted = (gap: OffsetRange) =>
      integrity.within(gap, "missing").length > 0 ||
      isShortened && (gap.to === span.to || !log.config.cleanupCompact);
    // A placeholder is replaced if its offsets count as missing again, because a copy has appeared. A repair that
    // crashed before it recorded the loss leaves the same state.
    const isReplaced = (range: OffsetRange) =>
      range.to > log.logStartOffset && integrity.within(range, "missing").length > 0;
    // Without compaction there are no gaps, so the batch after a gap is the wrong one.
    const distrustsBoth = log.mayBeCompacted && !this.#isAlone;
    const { gaps, oddEpochs, placeholders } = yield* checkSegment(log, this.#old, {
      isWanted,
      isReplaced,
      distrustsBoth,
    });
    for (const odd of oddEpochs) yield* this.#correctEpoch(odd);
    // If the batches are valid, the read failed because of a corrupt index.
    if (gaps.length === 0) {
      yield log.segments.rebuildIndexes(this.#old, log.config.indexIntervalBytes, {
        isExpected: integrity.isRestoring,
      });
    }
    const known = integrity.within(span, "missing");
    const lost = integrity.within(span, "lost");
    integrity.remove(span, "suspect", "shortened", "missing", "lost");
    integrity.add({ ...span, kind: "repaired" });
    // Lost records without a placeholder were put back by an operator, or are among the gaps.
    for (const range of lost) {
      for (const one of placeholders) integrity.add({ ...clipped(one, range), kind: "lost" });
    }
    for (const { from, to, fault } of gaps) {
      if (fault === ACCEPTED_OFFSET) continue;
      integrity.add({ kind: "missing", from, to });
      if (from === to || to <= log.logStartOffset || known.some((one) => overlaps(one, { from, to }))) {
        continue;
      }
      this.#report("damaged", `log ${log.name} lacks ${rangeText({ from, to })}`);
    }
    integrity.step({ type: "deleted", offset: log.logStartOffset });
    yield log.inventory.save();
    return gaps;
  }

  /**
   * Resolves a conflict between the leader epoch in batch headers and the log's epoch cache. Either may be corrupt,
   * because the batch checksum does not cover the epoch.
   *
   * - If only one batch differs from the cache, the batch is assumed to be wrong.
   * - If several batches differ, the cache is assumed to be wrong.
   * - If only one batch differs and there is no other replica, the cache drops its entries up to that batch instead.
   */
  *#correctEpoch(odd: OddEpoch): Steps<void> {
    const { integrity, epochs } = this.#parts;
    integrity.step({ type: "rewritten" });
    if (odd.batches > 1) return epochs.correct(odd);
    if (this.#isAlone) return epochs.truncateFromStart(odd.to);
    const epoch = epochs.epochAt(odd.to - 1);
    yield this.#old.withFile(async (file) => {
      const header = new Uint8Array(BATCH_HEADER_BYTES);
      if (file.readNow(header, odd.position) < header.length) return;
      setPartitionLeaderEpoch(header, 0, epoch);
      file.write(header, odd.position);
      await file.sync();
    });
    this.#report("repaired", `set the leader epoch of ${rangeText(odd)} from ${odd.epoch} to ${epoch}`);
  }

  *#write(repaired: Segment, gaps: readonly Gap[]): Steps<void> {
    const log = this.#log;
    repaired.createFile();
    let position = 0;
    for (const gap of gaps) {
      yield* this.#copy(repaired, { from: position, to: gap.start.position });
      const range = { from: gap.start.offset, to: gap.to };
      yield* gap.fault === ACCEPTED_OFFSET
        ? this.#addPlaceholders(repaired, range)
        : this.#fill(repaired, range);
      position = gap.endPosition;
    }
    yield* this.#copy(repaired, { from: position, to: this.#old.sizeBytes });
    yield* rebuildIndexes(repaired, log.config.indexIntervalBytes, this.#span.to);
    repaired.abortedTxns = this.#old.abortedTxns;
    repaired.seal();
    // Marks all bytes of the new file as unverified, so that the next read verifies their checksums.
    repaired.trusted.clear();
    const corrupt = gaps.filter(({ fault, position, endPosition }) =>
      fault !== null && position < endPosition
    );
    if (corrupt.length === 0) return;
    const cut = new CutRecords(log.context, log.directory);
    yield cut.keep(
      this.#old,
      corrupt.map(({ position, endPosition }) => ({ from: position, to: endPosition })),
    );
    cut.prune();
  }

  /** Copies the bytes between two positions of the old file. */
  *#copy(repaired: Segment, { from, to }: { readonly from: number; readonly to: number }): Steps<void> {
    const buffer = new Uint8Array(Math.min(COPY_BYTES, to - from));
    for (let at = from; at < to; at += buffer.length) {
      const part = buffer.subarray(0, Math.min(buffer.length, to - at));
      const length = yield* waitFor(this.#old.read(part, at));
      if (length < part.length) throw new Stopped("the file has changed since its check");
      repaired.write(part);
      yield repaired.room();
    }
  }

  *#fill(repaired: Segment, gap: OffsetRange): Steps<void> {
    const { epochs } = this.#log;
    const start = Math.min(Math.max(gap.from, this.#log.logStartOffset), gap.to);
    // Records below the log start offset are deleted and need no copy. Empty placeholder batches take their offsets, so
    // that the file has no offset gaps.
    if (start === gap.to) yield* this.#addPlaceholders(repaired, gap);
    for (let from = start; from < gap.to;) {
      const copy = yield* waitFor(this.#source({ from, to: gap.to }));
      assertCoversStart(copy, { from, to: gap.to });
      if (copy.kind === "found") this.#suppliedBytes += copy.batches.length;
      if (copy.kind === "unknown" && !this.#mayLack) throw new Stopped("the copy is incomplete");
      if (from === start) {
        const hasBatch = copy.kind === "found" && copy.batches.length > 0;
        const to = Math.min(start, hasBatch ? new BatchView(copy.batches).baseOffset : start);
        yield* this.#addPlaceholders(repaired, { from: gap.from, to });
      }
      if (copy.kind === "found") {
        for (const { baseOffset, nextOffset, partitionLeaderEpoch: epoch } of batches(copy.batches)) {
          if (epoch !== epochs.epochAt(nextOffset - 1)) {
            this.#epochs.push({ from: baseOffset, to: nextOffset, epoch });
          }
        }
        if (copy.source !== undefined) this.#log.repair.onCopiedFrom(copy.source);
        if (copy.batches.length > 0) repaired.write(copy.batches);
        yield repaired.room();
      } else if (copy.kind === "lost") {
        yield* this.#addPlaceholders(repaired, { from, to: copy.to });
      }
      if (copy.kind !== "unknown") {
        this.#noteRange({ from, to: copy.to }, copy.kind === "found" ? copy.origin : null);
      }
      from = copy.to;
    }
  }

  /** Fills `range` with placeholders, as far as the segment can hold its offsets. */
  *#addPlaceholders(repaired: Segment, range: OffsetRange): Steps<void> {
    const to = Math.min(range.to, repaired.baseOffset + MAX_RELATIVE_OFFSET);
    for (let { from } = range; from < to;) {
      const { bytes, nextOffset } = firstPlaceholder({ from, to }, this.#log.epochs);
      repaired.write(bytes);
      yield;
      from = nextOffset;
    }
  }

  #noteRange({ from, to }: OffsetRange, origin: string | null): void {
    const last = this.#filled.at(-1);
    const isJoined = last?.to === from && last.origin === origin;
    this.#filled.push({ from: isJoined ? this.#filled.pop()!.from : from, to, origin });
  }

  /** Records the filled ranges as repaired or lost, after the new segment has replaced the old one. */
  async #noteFilled(gaps: readonly Gap[]): Promise<void> {
    const log = this.#log;
    const { integrity } = this.#parts;
    if (log.truncations !== this.#truncations) return;
    integrity.step({ type: "rewritten" });
    // The check could not verify batches whose leader epoch was unknown. The copies supply it, so the check is repeated.
    if (this.#epochs.some(({ to }) => to < this.#span.to && log.epochs.epochAt(to) < 0)) {
      integrity.add({ ...this.#span, kind: "suspect" });
    }
    for (const one of this.#epochs) this.#parts.epochs.correct(one);
    for (const { origin, ...range } of this.#filled) {
      integrity.remove(range, "missing");
      integrity.add({ ...range, kind: "repaired" });
      if (origin === null) log.repair.noteLost(range);
      else this.#report("repaired", `copied ${rangeText(range)} from ${origin}`);
    }
    for (const gap of gaps) {
      if (gap.fault !== ACCEPTED_OFFSET) continue;
      this.#report(
        "repaired",
        `set aside the batches in place of ${rangeText(gap)}, so that compaction can continue`,
      );
    }
    // Also clears missing ranges below the log start offset, because deleted records need no repair.
    integrity.step({ type: "deleted", offset: log.logStartOffset });
    await log.inventory.save();
  }

  #report(kind: "damaged" | "repaired", message: string): void {
    this.#log.context.report({ kind, log: this.#log.name, message });
  }
}
