/**
 * Detects batches with wrong offsets. No checksum covers a batch's base offset, so a checksum cannot reveal corruption
 * of that field. Some logs also have decreasing offsets because of KAFKA-3919. A batch with wrong offsets stays on the
 * disk, and all readers skip it.
 */

import type { BatchView } from "../../records/batch.ts";

/** The offset fields of a batch. The checksum covers `lastOffsetDelta`, but not `baseOffset`. */
export type BatchOffsets = Pick<BatchView, "baseOffset" | "lastOffset" | "lastOffsetDelta" | "isWrapper">;

/** A range of offsets that no batch has used so far. */
export interface OffsetGap {
  /** The end offset of the preceding batches. */
  readonly from: number;
  /** The first offset after the gap. A batch already uses this offset. */
  readonly to: number;
}

/**
 * Returns the first offset of a batch, given that the previous batch ends at `from`. A compressed message of magic 0 or
 * 1 stores only its last offset, so it is assumed to start at `from`.
 */
export function firstOffsetOf({ baseOffset, isWrapper }: BatchOffsets, from: number): number {
  return isWrapper ? Math.min(baseOffset, from) : baseOffset;
}

/**
 * Returns true if a batch has wrong offsets. Correct offsets lie after the preceding batches and before the end of the
 * segment. `followingOffset` is the base offset of the next batch, or null. It is used only if there is an offset gap
 * before the checked batch.
 */
export function isMisplaced(
  batch: BatchOffsets,
  { from, to }: OffsetGap,
  followingOffset: number | null,
): boolean {
  const { baseOffset, lastOffset, lastOffsetDelta } = batch;
  if (baseOffset < from || lastOffsetDelta < 0 || lastOffset >= to) return true;
  if (firstOffsetOf(batch, from) === from) return false;
  // There is an offset gap before this batch. Its base offset is wrong if the next batch goes back to an offset at or
  // below `lastOffset`, and this batch would fit between `from` and the next batch.
  return followingOffset !== null && followingOffset <= lastOffset &&
    lastOffsetDelta < followingOffset - from;
}

/**
 * Collects the batches with wrong offsets since the last correct batch. The next correct batch then shows whether any
 * offsets are missing.
 */
export class MisplacedBatches {
  #smallestDelta = Infinity;
  /** The lowest and highest offsets in the headers of the collected batches. */
  #baseOffset = Infinity;
  #lastOffset = -Infinity;

  add({ baseOffset, lastOffset, lastOffsetDelta }: BatchOffsets): void {
    this.#smallestDelta = Math.min(this.#smallestDelta, lastOffsetDelta);
    this.#baseOffset = Math.min(this.#baseOffset, baseOffset);
    this.#lastOffset = Math.max(this.#lastOffset, lastOffset);
  }

  /** The offset after the highest offset of the collected batches. */
  get endOffset(): number {
    return this.#lastOffset + 1;
  }

  /**
   * Returns true if one of the collected batches may hold the records of `gap`: its offsets overlap the gap, or it is
   * small enough to fit into the gap. Also clears the collected batches.
   */
  mayFill({ from, to }: OffsetGap): boolean {
    const hasRoom = this.#smallestDelta < to - from;
    const hasSome = from < to && this.#baseOffset < to && this.#lastOffset >= from;
    this.#smallestDelta = this.#baseOffset = Infinity;
    this.#lastOffset = -Infinity;
    return hasRoom || hasSome;
  }
}
