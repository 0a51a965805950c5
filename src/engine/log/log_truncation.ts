/**
 * Truncates the end of a log, as a follower does when its log diverges from the leader's (KIP-101).
 *
 * It also empties a log to restart it at another offset, and runs the rebuild of the producer state after a repair. A
 * disk error takes the log offline, and the returned promise still resolves.
 */

import { assert } from "../../common/core/assert.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import { type Steps, waitFor } from "../../common/core/work/steps.ts";
import { DiskError } from "../../common/platform/disk.ts";
import { rebuildState } from "./corruption/state_rebuild.ts";
import { LEADER_EPOCH_CHECKPOINT, offsetPath, SNAPSHOT_SUFFIX } from "./files/file_names.ts";
import type { LogParts } from "./log_parts.ts";
import type { PartitionLog } from "./partition_log.ts";
import { join } from "./files/paths.ts";
import { rebuildProducers, removeSnapshots, snapshotsIn } from "./producers/producer_replay.ts";
import type { Segment } from "./segments/segment.ts";
import { resumeSegment } from "./segments/index_rebuild.ts";
import { type Boundary, scanBatches } from "./segments/segment_scan.ts";

/** The end of a segment after truncation. */
interface CutPoint {
  readonly position: number;
  /** The offset after the last remaining batch; the segment's base offset when none remains. */
  readonly nextOffset: number;
  /** True if batches with wrong offsets directly follow `position`. They may have had records that should remain. */
  readonly dropsMisplaced: boolean;
}

/**
 * The files of truncated segments are deleted without delay. New segments take their names, and after a crash a
 * `.deleted` file would make the loss of such a segment look intended.
 */
const REMOVAL_DELAY_MS = 0;

/** Runs the truncations of one log. They are not queued: the caller must await one before it starts the next. */
export class LogTruncation {
  readonly #log: PartitionLog;
  readonly #parts: LogParts;
  #isUnderWay = false;
  /** Resolves when the last truncation is complete. */
  #completed: Promise<void> = Promise.resolve();
  /** Resolves when compaction has finished or abandoned its segment swap; null while no swap is in progress. */
  #swapUnderWay: Promise<void> | null = null;

  constructor(log: PartitionLog, parts: LogParts) {
    this.#log = log;
    this.#parts = parts;
  }

  /** Whether the log is being truncated; nothing may be appended meanwhile. */
  get isUnderWay(): boolean {
    return this.#isUnderWay;
  }

  /** Resolves when the last truncation is complete. Never rejects. */
  get completed(): Promise<void> {
    return this.#completed;
  }

  /** See {@link PartitionLog.truncateTo}. */
  truncateTo(offset: number): Promise<void> {
    const { epochs, state } = this.#parts;
    if (offset >= state.logEndOffset) {
      // No records need to be removed. Leader epochs in which this node was the leader but wrote nothing are still
      // dropped, because the next leader may not know them.
      epochs.truncateFromEnd(state.logEndOffset);
      return Promise.resolve();
    }
    return this.#run(this.#cutBefore(offset));
  }

  /** See {@link PartitionLog.truncateFullyAndStartAt}. */
  truncateFullyAndStartAt(offset: number, producers: Uint8Array): Promise<void> {
    return this.#run(this.#startAt(offset, producers, this.#log.integrity.expectedEnd));
  }

  /** See {@link PartitionLog.finishRepair}. Like a truncation, it needs exclusive access to the log. */
  rebuildState(): Promise<void> {
    return this.#run(rebuildState(this.#log, this.#parts));
  }

  /**
   * Blocks truncations while `task` runs. Compaction uses this while it replaces old segments with compacted segments.
   * The journal first loses the entries of the closed segments. Throws DiskError.
   */
  async holdOff<T>(task: () => Promise<T>): Promise<T> {
    assert(this.#swapUnderWay === null, "compaction, repair and splits replace segments one at a time");
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#swapUnderWay = promise;
    try {
      await this.#parts.flusher.eraseEntries(({ sealed }) => sealed);
      return await task();
    } finally {
      this.#swapUnderWay = null;
      resolve();
    }
  }

  #run(cut: Steps<void>): Promise<void> {
    assert(!this.#isUnderWay && !this.#log.closed, "a log is cut once at a time");
    if (this.#log.offline !== null) return Promise.resolve();
    this.#isUnderWay = true;
    const completed = this.#carryOut(cut);
    this.#completed = completed.catch(() => {});
    return completed;
  }

  async #carryOut(cut: Steps<void>): Promise<void> {
    try {
      // After a power cut, entries in the journal would bring the truncated records back.
      await this.#parts.flusher.leaveJournal();
      // Waits until compaction has finished replacing segments. Otherwise, after a crash, recovery could complete the
      // replacement and so bring back the truncated records.
      await this.#swapUnderWay;
      await runSteps(cut, { loop: this.#log.context, what: "log: truncation" });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#log.fail(error);
    } finally {
      this.#isUnderWay = false;
    }
  }

  /**
   * Truncates the log at the start of the batch that contains `offset`. If no batch contains `offset`, truncates at the
   * start of the next batch. Throws DiskError.
   */
  *#cutBefore(offset: number): Steps<void> {
    const log = this.#log;
    const { segments } = this.#parts;
    if (offset <= segments.first.baseOffset) return yield* this.#emptyAt(offset);
    const segment = segments.list[segments.indexOf(offset)]!;
    const indexes = yield* waitFor(segments.ensureIndexes(segment, log.config.indexIntervalBytes));
    // The scan starts before `offset`, because it must find the last batch that the truncation keeps. The end of that
    // batch becomes the new log end offset.
    const from = indexes.offsets.positionFor(offset - 1);
    const point = yield* findCut(segment, { from, offset, endOffset: log.endOf(segment) });
    // Reports corruption instead of truncating. The truncation point is unknown, and truncating earlier would remove
    // acknowledged records.
    if (point === null) {
      return log.repair.noteCorruption(`no valid batch found before offset ${offset}`, segment.baseOffset);
    }
    const endOffset = point.nextOffset;
    assert(endOffset <= offset, "a truncation keeps no record at or behind its offset");
    // The log end offset must not fall below the log start offset, or old offsets would be reused. In that case, the
    // log is emptied and restarts at the log start offset.
    if (endOffset < log.logStartOffset) return yield* this.#emptyAt(log.logStartOffset);
    // True if records below `offset` are corrupt, so that the truncation removes more records than requested. The log
    // then stores `offset` as the end offset that it should have.
    const lacksRecords = point.dropsMisplaced && endOffset < offset ||
      (log.integrity.unreadableFrom(endOffset)?.from ?? Infinity) < offset;
    // Unseals the segment, which becomes the active one. Its indexes now stay in memory.
    segment.sealed = false;
    segment.useIndexes(indexes);
    yield this.#begin(endOffset, { expectedEnd: lacksRecords ? offset : 0 });
    // Segments are removed from the last to the first, so that the remaining segments never have a gap.
    const gone = segments.list.slice(segments.indexOf(offset) + 1);
    segments.remove(gone.toReversed(), REMOVAL_DELAY_MS);
    // Makes the removal of the later segments durable before this segment is truncated. Otherwise a crash could bring
    // them back, and leave an offset gap after this segment.
    if (gone.length > 0) yield log.context.disk.syncDirectory(log.directory);
    assert(segments.active === segment, "the segment that is truncated has become the active one");
    segments.cutActive(point.position);
    segment.abortedTxns?.truncateToOffset(endOffset);
    yield* resumeSegment(segment);
    yield* this.#endAt(endOffset);
  }

  /**
   * Empties the log and restarts it at `offset`. Keeps the producer state from before that offset. Throws DiskError.
   */
  #emptyAt(offset: number): Steps<void> {
    return this.#startAt(offset, this.#parts.producers.encodeBefore(offset));
  }

  /** Removes everything, and starts with an empty segment at `offset`. Throws DiskError. */
  *#startAt(offset: number, producers: Uint8Array, expectedEnd = 0): Steps<void> {
    const log = this.#log;
    const { segments, flusher } = this.#parts;
    // Writes the producer snapshot first, because recovery cannot rebuild the producer state once the segments are
    // gone.
    if (producers.length > 0) {
      yield log.context.disk.writeFileAtomic(offsetPath(log.directory, offset, SNAPSHOT_SUFFIX), producers);
    }
    // Saves the new log start offset before removing segments. If the node crashes during the removal, recovery uses
    // the saved offset as the start of the log.
    yield this.#begin(Math.min(offset, segments.first.baseOffset), { logStartOffset: offset, expectedEnd });
    segments.restartAt(offset, REMOVAL_DELAY_MS);
    const snapshots = snapshotsIn(log.context, log.directory);
    const needless = snapshots.filter((one) => one !== offset || producers.length === 0);
    removeSnapshots(log.context, log.directory, needless);
    // The new file is created only once the removal is durable.
    yield log.context.disk.syncDirectory(log.directory);
    segments.active.createFile();
    assert(segments.count === 1 && segments.sizeBytes === 0, "a log restarts with one empty segment");
    flusher.restartAt(offset);
    yield* this.#endAt(offset);
  }

  /**
   * The first step of a truncation:
   * - drops the in-memory state for `endOffset` and higher offsets
   * - sets `logStartOffset`, if it is given
   * - saves the checkpoint files
   *
   * Await this step before changing the segment files. Otherwise, after a crash, the checkpoints could refer to removed
   * records.
   */
  async #begin(
    endOffset: number,
    { logStartOffset, expectedEnd = 0 }: { readonly logStartOffset?: number; readonly expectedEnd?: number },
  ): Promise<void> {
    const { state, tail, flusher, epochs } = this.#parts;
    if (logStartOffset !== undefined) state.logStartOffset = logStartOffset;
    state.truncations++;
    const { future } = this.#log;
    if (future !== null && endOffset <= future.copy.logEndOffset) future.isPrefix = false;
    state.clean = false;
    tail.clear();
    flusher.onTruncated(endOffset);
    epochs.truncateFromEnd(endOffset);
    state.logEndOffset = Math.min(state.logEndOffset, endOffset);
    state.highWatermark = Math.min(state.highWatermark, endOffset);
    state.firstDirtyOffset = Math.min(state.firstDirtyOffset, endOffset);
    const keepsRecords = logStartOffset === undefined && this.#log.integrity.stale === null;
    if (keepsRecords) state.compaction.onTruncated(endOffset);
    else state.compaction.forgetFrom(endOffset);
    this.#parts.integrity.step({ type: "truncated", offset: endOffset, expectedEnd });
    // Waits for a running flush to end. That flush could otherwise write files that still describe the truncated
    // records.
    await flusher.idle();
    await this.#parts.hooks.onCut();
    await this.#log.inventory.save();
  }

  /**
   * Makes `endOffset` the durable end of the log. After a crash, the truncated records must not reappear next to the
   * new records that replace them.
   */
  *#endAt(endOffset: number): Steps<void> {
    const { state, segments, producers, epochs, flusher } = this.#parts;
    state.logEndOffset = endOffset;
    state.highWatermark = Math.min(state.highWatermark, endOffset);
    state.assertOrder();
    assert(flusher.flushedOffset <= endOffset, "truncated records do not count as flushed");
    assert(flusher.recoveryPoint <= endOffset, "recovery scans the records that replace truncated ones");
    assert(state.firstDirtyOffset <= endOffset, "compaction reads the records that replace truncated ones");
    assert(state.logStartOffset >= segments.first.baseOffset, "a truncated log starts within its segments");
    // A log that deletion has emptied keeps the epoch of its start offset.
    const lastEpochStart = epochs.entries.at(-1)?.startOffset ?? -Infinity;
    assert(
      lastEpochStart < endOffset || lastEpochStart === state.logStartOffset,
      "a truncation removes the leader epochs of the truncated records",
    );
    const { context, directory } = this.#log;
    const snapshots = snapshotsIn(context, directory);
    removeSnapshots(context, directory, snapshots.filter((offset) => offset > endOffset));
    const kept = snapshots.filter((offset) => offset <= endOffset);
    yield* rebuildProducers(context, directory, {
      producers,
      snapshots: kept,
      segments: segments.list,
      to: endOffset,
      onCorruption: (reason, baseOffset) => this.#log.repair.noteCorruption(reason, baseOffset),
    });
    yield segments.active.withFile((file) => file.sync());
    epochs.noteSaved();
    yield context.disk.writeFileAtomic(join(directory, LEADER_EPOCH_CHECKPOINT), epochs.encode());
    yield context.disk.syncDirectory(directory);
  }
}

/**
 * Finds the end of the last batch in `segment` that lies entirely below `offset`. Returns null if the batches are
 * corrupt.
 */
function* findCut(
  segment: Segment,
  { from, offset, endOffset }: { readonly from: number; readonly offset: number; readonly endOffset: number },
): Steps<CutPoint | null> {
  let kept: Boundary | null = null;
  const { end, fault } = yield* scanBatches(segment, {
    from,
    endOffset,
    onBatch: (batch, position) => {
      if (batch.lastOffset >= offset) return false;
      kept = { position: position + batch.sizeBytes, offset: batch.nextOffset };
      return true;
    },
  });
  // If `from` is not 0, it comes from an index entry that points to a batch below `offset`. If the scan did not find
  // such a batch, the header of that batch is corrupt.
  if (fault !== null || kept === null && from > 0) return null;
  // Misplaced batches at the end go too, because their wrong offsets could become valid as the log grows.
  const { position, offset: nextOffset } = kept ?? { position: 0, offset: segment.baseOffset };
  return { position, nextOffset, dropsMisplaced: position < end };
}
