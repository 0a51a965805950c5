/**
 * Raft's view of the log: its start and end, its durable part, and the offsets of each epoch. The driver holds the
 * records themselves.
 */

import { assert, present } from "../../../common/core/assert.ts";
import { type LeaderEpoch, type NodeId, type Offset, offset } from "../../../common/core/ids.ts";
import type { Committed, EpochStart, LogSummary, OffsetAndEpoch } from "../types.ts";

/** How a follower's position relates to the leader's log (KIP-595, KIP-630). */
export type Position =
  | { readonly kind: "valid" }
  | { readonly kind: "diverging"; readonly divergingEpoch: OffsetAndEpoch }
  | { readonly kind: "snapshot"; readonly snapshotId: OffsetAndEpoch };

export class LogState {
  logStartOffset: Offset;
  logEndOffset: Offset;
  /** The offset below which all records are durable. */
  flushedOffset: Offset;
  latestSnapshot: OffsetAndEpoch | null;
  /** The epoch of the record before `logStartOffset`; 0 when there is none. */
  #startEpoch: LeaderEpoch;
  /** The start offset of each epoch in the log, in ascending order. */
  #epochStarts: EpochStart[];
  readonly #committed: Committed | null;
  /** The log ends of the other voters. They are collected only while this log lacks committed records. */
  readonly #otherEnds = new Map<NodeId, OffsetAndEpoch>();

  constructor(summary: LogSummary) {
    this.logStartOffset = summary.logStartOffset;
    this.logEndOffset = summary.logEndOffset;
    this.flushedOffset = summary.logEndOffset;
    this.latestSnapshot = summary.latestSnapshot;
    this.#startEpoch = summary.logStartEpoch;
    this.#epochStarts = [...summary.epochStarts];
    this.#committed = summary.committed ?? null;
  }

  /**
   * If this log has lost committed records, for example through disk corruption: the end offset and epoch of those
   * records. Null if no records are missing. It becomes null again when the records have been fetched from the leader.
   */
  get lostEnd(): Committed | null {
    return this.#committed !== null && this.#committed.offset > this.logEndOffset ? this.#committed : null;
  }

  /** The epoch of the last record, 0 when there has never been one. */
  get lastEpoch(): LeaderEpoch {
    return this.#epochStarts.at(-1)?.epoch ?? this.#startEpoch;
  }

  get end(): OffsetAndEpoch {
    return { offset: this.logEndOffset, epoch: this.lastEpoch };
  }

  get epochStarts(): readonly EpochStart[] {
    return this.#epochStarts;
  }

  /** Updates the log end offset and the epoch start offsets after an append. */
  appended(epochStarts: readonly EpochStart[], endOffset: Offset): void {
    assert(
      endOffset >= this.logEndOffset,
      () => `an append moves the log end forward from ${this.logEndOffset}`,
    );
    for (const start of epochStarts) {
      const last = this.#epochStarts.at(-1);
      assert(
        start.epoch >= this.lastEpoch,
        `epochs in the log never fall: ${start.epoch} after ${this.lastEpoch}`,
      );
      if (last === undefined || start.epoch > last.epoch) this.#epochStarts.push(start);
    }
    this.logEndOffset = endOffset;
  }

  /**
   * Records that the log is flushed up to `logEnd`. Ignores the flush if a truncation has removed those records
   * meanwhile.
   */
  flushed(logEnd: OffsetAndEpoch): void {
    if (logEnd.offset <= this.flushedOffset || logEnd.offset > this.logEndOffset) return;
    if (this.epochAt(offset(logEnd.offset - 1)) === logEnd.epoch) this.flushedOffset = logEnd.offset;
  }

  truncateTo(endOffset: Offset): void {
    assert(
      endOffset >= this.logStartOffset,
      `a log that starts at ${this.logStartOffset} is cut at ${endOffset}`,
    );
    this.logEndOffset = endOffset;
    if (this.flushedOffset > endOffset) this.flushedOffset = endOffset;
    while ((this.#epochStarts.at(-1)?.startOffset ?? -1) >= endOffset) this.#epochStarts.pop();
  }

  /** Resets the state to an empty log that starts at the end of the snapshot. */
  installSnapshot(snapshotId: OffsetAndEpoch): void {
    this.logStartOffset = snapshotId.offset;
    this.logEndOffset = snapshotId.offset;
    this.flushedOffset = snapshotId.offset;
    this.latestSnapshot = snapshotId;
    this.#startEpoch = snapshotId.epoch;
    this.#epochStarts = [];
  }

  /** Advances the log start offset after older records were deleted. */
  advanceStart(logStartOffset: Offset): void {
    if (logStartOffset <= this.logStartOffset) return;
    assert(
      logStartOffset <= this.logEndOffset,
      () => `the log start ${logStartOffset} is at most the log end`,
    );
    this.#startEpoch = this.epochAt(offset(logStartOffset - 1));
    this.logStartOffset = logStartOffset;
    const starts = this.#epochStarts;
    while (starts.length > 1 && starts[1]!.startOffset <= logStartOffset) starts.shift();
    if (starts.length === 1 && logStartOffset === this.logEndOffset) starts.shift();
  }

  /** Returns the epoch of the record at offset `at`. The offset must be in the log or directly before the log start. */
  epochAt(at: Offset): LeaderEpoch {
    const starts = this.#epochStarts;
    for (let index = starts.length - 1; index >= 0; index--) {
      if (starts[index]!.startOffset <= at) return starts[index]!.epoch;
    }
    return this.#startEpoch;
  }

  /** The largest epoch in the log that is not above `epoch`, with its end offset. */
  endOf(epoch: LeaderEpoch): OffsetAndEpoch {
    const starts = this.#epochStarts;
    let index = starts.length - 1;
    while (index >= 0 && starts[index]!.epoch > epoch) index--;
    const end = starts[index + 1]?.startOffset ?? this.logEndOffset;
    if (index >= 0) return { epoch: starts[index]!.epoch, offset: end };
    return { epoch: this.#startEpoch, offset: this.logStartOffset };
  }

  /**
   * Compares a follower's position with this log. There are three outcomes: the follower may continue, must truncate
   * its log, or must load a snapshot. It needs a snapshot if this log no longer has the older records (KIP-630).
   */
  positionOf(fetchOffset: Offset, lastFetchedEpoch: LeaderEpoch): Position {
    const start = this.logStartOffset;
    if (start === 0 && fetchOffset === 0) return { kind: "valid" };
    const isBeforeLog = fetchOffset < start || lastFetchedEpoch < this.#startEpoch ||
      (fetchOffset === start && lastFetchedEpoch !== this.#startEpoch);
    if (start > 0 && isBeforeLog) {
      return {
        kind: "snapshot",
        snapshotId: present(this.latestSnapshot, "the snapshot before the log start"),
      };
    }
    const end = this.endOf(lastFetchedEpoch);
    if (end.epoch !== lastFetchedEpoch || end.offset < fetchOffset) {
      return { kind: "diverging", divergingEpoch: end };
    }
    return { kind: "valid" };
  }

  /**
   * Returns the offset to which this log must be truncated so that it no longer diverges from the leader's log
   * (KIP-595).
   */
  truncationOffset(divergingEpoch: OffsetAndEpoch): Offset {
    const end = this.endOf(divergingEpoch.epoch);
    if (end.epoch !== divergingEpoch.epoch) return end.offset;
    return offset(Math.min(end.offset, divergingEpoch.offset));
  }

  /**
   * Notes where the log of another voter ends, as its request says. Ignored unless this log has lost committed records.
   */
  sawVoter(id: NodeId, end: OffsetAndEpoch): void {
    if (this.lostEnd !== null) this.#otherEnds.set(id, end);
  }

  /**
   * Whether a candidate's log is at least as up to date as this log (Raft section 5.4.1).
   *
   * A log that has lost committed records may have reached beyond {@link lostEnd}, which is saved up to a second after
   * a commit. Any other voter may then have the only copy of a commit, so the candidate must also be as up to date as
   * each of them. The result is false until the log ends of all other voters are known.
   */
  isUpToDate(candidate: OffsetAndEpoch): boolean {
    const lost = this.lostEnd;
    if (lost === null) return reaches(candidate, this.end);
    const others = [...this.#otherEnds.values()];
    return others.length >= lost.voters - 1 && [lost, ...others].every((end) => reaches(candidate, end));
  }
}

/** Compares the ends of two logs: first the last epochs, and then the offsets. */
function reaches(end: OffsetAndEpoch, { epoch, offset }: OffsetAndEpoch): boolean {
  return end.epoch === epoch ? end.offset >= offset : end.epoch > epoch;
}
