/**
 * Detects batches with wrong offsets. No checksum covers a batch's first offset, so a disk may change it unnoticed,
 * and there are logs in which offsets go back (KAFKA-3919). Such a batch stays on the disk, and all readers skip it.
 */

import type { BatchView } from "../../records/batch.ts";

/** The offsets of a batch. The checksum covers the number of offsets. */
export type BatchOffsets = Pick<BatchView, "baseOffset" | "lastOffset" | "lastOffsetDelta" | "isWrapper">;

/** Offsets that no batch has so far. */
export interface OffsetGap {
  /** The end offset of the preceding batches. */
  readonly from: number;
  /** The first offset after the gap, which is already in use. */
  readonly to: number;
}

/**
 * The first offset of a batch that follows the offset `from`. A compressed message of magic 0 or 1 stores only the last
 * offset of its inner messages, so it is assumed to start without a gap.
 */
export function firstOffsetOf({ baseOffset, isWrapper }: BatchOffsets, from: number): number {
  return isWrapper ? Math.min(baseOffset, from) : baseOffset;
}

/**
 * Whether a batch's offsets do not fit between the preceding batches and the end of its segment. `followingOffset` is
 * where the next batch begins, or null; it matters only for a batch that leaves a gap.
 */
export function isMisplaced(
  batch: BatchOffsets,
  { from, to }: OffsetGap,
  followingOffset: number | null,
): boolean {
  const { baseOffset, lastOffset, lastOffsetDelta } = batch;
  if (baseOffset < from || lastOffsetDelta < 0 || lastOffset >= to) return true;
  if (firstOffsetOf(batch, from) === from) return false;
  // The next batch begins inside the gap and leaves room for the current batch. So it is the current batch that has the
  // wrong offset.
  return followingOffset !== null && followingOffset <= lastOffset &&
    lastOffsetDelta < followingOffset - from;
}

/**
 * The misplaced batches since the last correctly placed batch, kept until it is clear whether offsets are missing at
 * their position.
 */
export class MisplacedBatches {
  #smallestDelta = Infinity;
  /** The offsets in their headers. */
  #baseOffset = Infinity;
  #lastOffset = -Infinity;

  add({ baseOffset, lastOffset, lastOffsetDelta }: BatchOffsets): void {
    this.#smallestDelta = Math.min(this.#smallestDelta, lastOffsetDelta);
    this.#baseOffset = Math.min(this.#baseOffset, baseOffset);
    this.#lastOffset = Math.max(this.#lastOffset, lastOffset);
  }

  /** The offset after all offsets in their headers. */
  get endOffset(): number {
    return this.#lastOffset + 1;
  }

  /**
   * Whether one of these batches holds, or should hold, offsets that are missing in `gap`. Also forgets the batches.
   */
  mayFill({ from, to }: OffsetGap): boolean {
    const hasRoom = this.#smallestDelta < to - from;
    const hasSome = from < to && this.#baseOffset < to && this.#lastOffset >= from;
    this.#smallestDelta = this.#baseOffset = Infinity;
    this.#lastOffset = -Infinity;
    return hasRoom || hasSome;
  }
}
