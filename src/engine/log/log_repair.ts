/**
 * Records the corruption and data loss of one log and the progress of its repair (`log.repair`), and reports them to
 * the operator. Readers and recovery report corruption here. The broker drives the repair, and supplies batches from
 * other replicas. Code outside the log changes the log's integrity state only through this class.
 *
 * An offset range is "suspect" until it is checked, "missing" while a repair looks for its batches, and then "repaired"
 * or "lost". An operator can make a loss "accepted". A log is "short" if it ends before `expectedEnd`, an offset that
 * it once reached.
 */

import type { BatchSource } from "./compaction/compaction_bounds.ts";
import {
  CORRUPTION_KINDS,
  isReported,
  isUnreadable,
  type LogIntegrity,
  type SavedCorruption,
} from "./corruption/integrity.ts";
import type { FoundCorruption } from "./corruption/inventory_check.ts";
import { type CopySource, repairSegments, replaceStaleSegments } from "./corruption/segment_repair.ts";
import type { EpochEntry } from "./files/leader_epoch_cache.ts";
import type { LogParts } from "./log_parts.ts";
import { type OffsetRange, rangeText } from "./offset_range.ts";
import type { PartitionLog } from "./partition_log.ts";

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
  get damage(): string | null {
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
      if (isPutBack) integrity.isRestoring = true;
      integrity.add(range);
      // A file that has shrunk or gone is new corruption, even beside a loss.
      if (isPutBack && range.kind === "suspect") {
        this.#reportRestored(`checking ${rangeText(range)}: ${reason}`);
      } else this.reportCorruption(reason);
    }
    integrity.remove({ from: logEndOffset, to: Infinity }, ...CORRUPTION_KINDS);
    integrity.onDeleted(logStartOffset);
    if (integrity.expectedEnd <= logEndOffset) integrity.expectedEnd = 0;
    // Even a directory that was closed cleanly may be a restored replica, or its end may have been unverified before
    // that stop.
    integrity.isEndProven = false;
    if (isClean) integrity.endAtStop = logEndOffset;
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
    const isAccepted = integrity.mayLose({ from, to });
    integrity.remove({ from, to }, "missing");
    integrity.add({ from, to, kind: isAccepted ? "accepted" : "lost" });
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
    const { integrity } = this.#parts;
    integrity.repairs++;
    for (const range of integrity.within({ from: 0, to: Infinity }, "lost")) this.onAccepted(range);
    integrity.isLossAccepted = integrity.needsRepair || integrity.expectedEnd > 0;
  }

  /** Called when the loss of `range` is accepted, here or on another replica. */
  onAccepted(range: OffsetRange): void {
    this.#parts.integrity.remove(range, "lost");
    this.#parts.integrity.add({ ...range, kind: "accepted" });
  }

  /** Called when the log's own files have the lost `offset` again. */
  onPutBack(offset: number): void {
    this.#parts.integrity.isRestoring = true;
    this.noteCorruption(`its files have the lost offset ${offset} again`, offset);
  }

  /** Called when another replica has some of the lost offsets of `span` again. */
  onRestored(span: OffsetRange): void {
    this.#parts.integrity.onRestored(span);
    this.#reportRestored(`another replica has the lost ${rangeText(span)} again`);
  }

  /** Tells the log that it once reached `offset`, with these leader epochs. If it ends earlier, that is corruption. */
  expectEnd(offset: number, formerEpochs = this.#parts.integrity.formerEpochs): void {
    const { integrity, state: { logEndOffset } } = this.#parts;
    if (offset <= logEndOffset) return;
    this.onEndLost(offset);
    integrity.formerEpochs = formerEpochs;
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
    integrity.isEndProven = false;
    integrity.isRecopying = false;
    integrity.expectedEnd = Math.max(integrity.expectedEnd, offset);
  }

  /** Like {@link onEndLost}, before a follower removes intact records to copy them again. That is not corruption. */
  onRecopy(offset: number): void {
    const { integrity } = this.#parts;
    const isIntact = !this.#log.isShort || integrity.isRecopying;
    this.onEndLost(offset);
    integrity.isRecopying = isIntact;
  }

  /** Called when the log is known to have every committed record. */
  onEndProven(): void {
    const { integrity, state } = this.#parts;
    integrity.isEndProven = true;
    if (integrity.expectedEnd > state.logEndOffset) integrity.expectedEnd = state.logEndOffset;
  }

  /**
   * Called before the newest records are replaced with those of another replica. `isGivenUp` says that the log no
   * longer waits for the records that it lacked.
   */
  onEndReplaced({ isGivenUp = false } = {}): void {
    this.#parts.integrity.repairs++;
    if (isGivenUp) this.#parts.integrity.expectedEnd = 0;
  }

  /** Clears `expectedEnd` if the log has reached that offset again. */
  endShortage(): void {
    const { integrity } = this.#parts;
    if (integrity.expectedEnd === 0 || this.#log.isShort) return;
    integrity.expectedEnd = 0;
    if (integrity.isLossAccepted || integrity.needsRepair || integrity.ranges.some(isReported)) return;
    this.#report(
      "repaired",
      `the records that were missing at the end of log ${this.#log.name} are restored`,
    );
  }

  /** Called when this replica begins to lead at `offset`, although its log is an older copy. */
  onLeadingAfterRestore(offset: number): void {
    this.#parts.integrity.restoredAt = offset;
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

  /** Rewrites the corrupt segments with batches from `source`. `isAlone` means that there is no other replica. */
  fillGaps(source: CopySource, { isAlone = false } = {}): Promise<void> {
    return repairSegments(this.#log, this.#parts, { source, isAlone });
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
    integrity.stale = { from, to };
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
      integrity.stale = { from: integrity.stale.from, to };
    }
  }

  /** Replaces the segments that {@link markStale} marked with batches from `source`. */
  replaceStale(source: CopySource): Promise<void> {
    return replaceStaleSegments(this.#log, this.#parts, source);
  }

  /** Called when the stale segments stay, because no replica has better ones. */
  keepStale(): void {
    this.#parts.integrity.onRenewed(Infinity, this.#log.logStartOffset);
  }

  /** Called when nothing is left to repair. */
  onEnded(): void {
    this.#parts.integrity.onRepairEnded();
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
