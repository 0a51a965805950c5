/**
 * Detects batches with wrong offsets. Such a batch stays on the disk, but is never served. There are two causes:
 * - The batch's base offset is corrupt. The checksum does not cover that field.
 * - The offsets in the log decrease, because of the Kafka bug KAFKA-3919.
 */

import type { BatchView } from "../../../common/records/batch.ts";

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
 * Returns true if a batch has wrong offsets. Its offsets should be at least `from`, where the previous batch ends, and
 * below `to`, where the segment ends.
 *
 * `followingOffset` is the base offset of the next batch, or null. It matters only if there is a gap before `batch`.
 */
export function isMisplaced(
  batch: BatchOffsets,
  { from, to }: OffsetGap,
  followingOffset: number | null,
): boolean {
  const { baseOffset, lastOffset, lastOffsetDelta } = batch;
  if (baseOffset < from || lastOffsetDelta < 0 || lastOffset >= to) return true;
  if (firstOffsetOf(batch, from) === from) return false;
  // There is a gap before this batch, so its base offset may be corrupt. This is assumed if both are true:
  // - The next batch does not start after this batch's last offset.
  // - This batch would end before the next batch if it started at `from`.
  return followingOffset !== null && followingOffset <= lastOffset &&
    lastOffsetDelta < followingOffset - from;
}

/**
 * Collects consecutive batches with wrong offsets. At the next correct batch, the caller can check whether the
 * collected batches explain the offset gap before it.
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
   * Returns true if the missing offsets in `gap` may belong to a collected batch: that batch overlaps the gap, or is
   * small enough to fit into it. Afterwards the collection is empty.
   */
  mayFill({ from, to }: OffsetGap): boolean {
    const hasRoom = this.#smallestDelta < to - from;
    const hasSome = from < to && this.#baseOffset < to && this.#lastOffset >= from;
    this.#smallestDelta = this.#baseOffset = Infinity;
    this.#lastOffset = -Infinity;
    return hasRoom || hasSome;
  }
}
