/**
 * Keeps a history of each partition's high watermark. The history is used to find the age of the records that a group
 * has not consumed yet. High watermarks are sampled about once a second, so the history adds no cost to appends.
 */

import { partitionPoint } from "../../../common/core/collections/lists.ts";

/** The number of samples kept for a partition; older samples are merged, so that the history reaches far back. */
const CAPACITY = 128;

/** A partition whose high watermark is recorded. */
export interface Followed {
  readonly highWatermark: number;
}

/**
 * One advance of the high watermark: between the times `fromMs` and `toMs`, it moved from its previous value to
 * `endOffset`.
 */
interface Moved {
  readonly endOffset: number;
  readonly fromMs: number;
  readonly toMs: number;
}

interface History {
  /** The first offset that the history covers. */
  startOffset: number;
  /** The time at which the history began. */
  readonly startMs: number;
  moves: Moved[];
}

export class EndOffsetHistory {
  readonly #histories = new WeakMap<Followed, History>();
  #sampledMs: number;

  /** `nowMs` is the current wall-clock time. All times in this class use the wall clock. */
  constructor(nowMs: number) {
    this.#sampledMs = nowMs;
  }

  /** Samples all partitions of this broker. */
  look(partitions: Iterable<Followed>, nowMs: number): void {
    for (const partition of partitions) this.#sample(partition, nowMs);
    this.#sampledMs = nowMs;
  }

  /**
   * The approximate time when the record at `offset` became readable; null when the record is older than the history.
   */
  readableSince(partition: Followed, offset: number): number | null {
    const history = this.#histories.get(partition);
    if (history === undefined || offset < history.startOffset) return null;
    const { moves, startOffset } = history;
    const before = partitionPoint(moves.length, (index) => moves[index]!.endOffset <= offset);
    const move = moves[before];
    // The record arrived after the last sample.
    if (move === undefined) return this.#sampledMs;
    const from = before === 0 ? startOffset : moves[before - 1]!.endOffset;
    const share = (offset - from) / (move.endOffset - from);
    return move.fromMs + share * (move.toMs - move.fromMs);
  }

  /**
   * The time at which the partition was first sampled, or null if it has no sample yet. Records that are too old to be
   * in the history were written before this time.
   */
  startMs(partition: Followed): number | null {
    return this.#histories.get(partition)?.startMs ?? null;
  }

  #sample(partition: Followed, nowMs: number): void {
    const { highWatermark } = partition;
    const history = this.#histories.get(partition);
    if (history === undefined) {
      this.#histories.set(partition, { startOffset: highWatermark, startMs: nowMs, moves: [] });
      return;
    }
    const end = history.moves.at(-1)?.endOffset ?? history.startOffset;
    if (highWatermark === end) return;
    if (highWatermark < end) {
      // The log was truncated, so the history describes records that no longer exist.
      history.startOffset = highWatermark;
      history.moves = [];
      return;
    }
    history.moves.push({ endOffset: highWatermark, fromMs: this.#sampledMs, toMs: nowMs });
    if (history.moves.length > CAPACITY) history.moves = merged(history.moves);
  }
}

/** Shortens a full history by merging each pair of neighbouring entries in its older half. */
function merged(moves: readonly Moved[]): Moved[] {
  const half = CAPACITY / 2;
  const older: Moved[] = [];
  for (let index = 0; index < half; index += 2) {
    const first = moves[index]!;
    const second = moves[index + 1]!;
    older.push({ endOffset: second.endOffset, fromMs: first.fromMs, toMs: second.toMs });
  }
  return [...older, ...moves.slice(half)];
}
