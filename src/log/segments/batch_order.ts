/**
 * Detects batches with wrong offsets. Such a batch stays on the disk, and all readers skip it. There are two causes:
 * - The batch's base offset is corrupt. The checksum does not cover that field.
 * - The offsets in the log decrease, because of the Kafka bug KAFKA-3919.
 */

import type { BatchView } from "../../records/batch.ts";

/** The offset fields of a batch. The checksum covers `lastOffsetDelta`, but not `baseOffset`. */
export type BatchOffsets = Pick<BatchView, "baseOffset" | "lastOffset" | "lastOffsetDelta" | "isWrapper">;

/** A gap in a segment's offsets: no batch seen so far has an offset in this range. */
export interface OffsetGap {
  /** The first offset of the gap. The batches before the gap end here. */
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
 * Returns true if a batch has wrong offsets. Correct offsets lie between `from` (the end of the preceding batches) and
 * `to` (the end of the segment).
 *
 * `followingOffset` is the base offset of the next batch, or null. It is needed only if `batch` does not start at
 * `from`.
 */
export function isMisplaced(
  batch: BatchOffsets,
  { from, to }: OffsetGap,
  followingOffset: number | null,
): boolean {
  const { baseOffset, lastOffset, lastOffsetDelta } = batch;
  if (baseOffset < from || lastOffsetDelta < 0 || lastOffset >= to) return true;
  if (firstOffsetOf(batch, from) === from) return false;
  // The batch starts after an offset gap, so its base offset may be too high. It counts as wrong if both are true:
  // - The next batch starts at or below this batch's last offset.
  // - This batch's records would fit between `from` and the start of the next batch.
  return followingOffset !== null && followingOffset <= lastOffset &&
    lastOffsetDelta < followingOffset - from;
}

/**
 * Collects the batches with wrong offsets since the last correct batch. The next correct batch then shows whether any
 * offsets are missing.
 */
export class MisplacedBatches {
  #smallestDelta = Infinity;
  /** `#baseOffset` is the lowest offset and `#lastOffset` the highest offset in the headers of all added batches. */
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
   * Returns true if the offsets of `gap` may belong to one of the collected batches. That is possible if a batch
   * overlaps the gap, or is small enough to fit into it. The call also clears the collection.
   */
  mayFill({ from, to }: OffsetGap): boolean {
    const hasRoom = this.#smallestDelta < to - from;
    const hasSome = from < to && this.#baseOffset < to && this.#lastOffset >= from;
    this.#smallestDelta = this.#baseOffset = Infinity;
    this.#lastOffset = -Infinity;
    return hasRoom || hasSome;
  }
}
