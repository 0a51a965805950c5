/**
 * Tracks the offsets along a segment's file, and tells for each batch whether it continues them, follows a gap, or is
 * misplaced. Scans, reads, compaction and verification all use this cursor. It does no I/O, because each of them
 * buffers the file in its own way, and it takes only batches whose frame the caller has checked.
 *
 * A misplaced batch has wrong offsets. It stays on the disk, but is never served. There are two causes:
 * - The batch's base offset is corrupt. The checksum does not cover that field.
 * - The offsets in the log decrease, because of the Kafka bug KAFKA-3919.
 */

import { BatchView, checkFrame, headerBytes } from "../../../common/records/batch.ts";
import type { OffsetRange } from "../offset_range.ts";

/** The offset fields of a batch. The checksum covers `lastOffsetDelta`, but not `baseOffset`. */
export type BatchOffsets = Pick<BatchView, "baseOffset" | "lastOffset" | "lastOffsetDelta" | "isWrapper">;

/**
 * Returns the first offset of a batch, given that the previous batch ends at `from`. A compressed message of magic 0 or
 * 1 stores only its last offset, so it is assumed to start at `from`.
 */
export function firstOffsetOf({ baseOffset, isWrapper }: BatchOffsets, from: number): number {
  return isWrapper ? Math.min(baseOffset, from) : baseOffset;
}

/** Whether the offsets of a batch ascend, and lie in `range`. */
export function liesWithin(
  { baseOffset, lastOffset, lastOffsetDelta }: BatchOffsets,
  range: OffsetRange,
): boolean {
  return baseOffset >= range.from && lastOffsetDelta >= 0 && lastOffset < range.to;
}

/** "gap" is a valid batch before which offsets are missing. */
type Placement = "batch" | "gap" | "misplaced";

/** As an {@link OffsetRange}, the cursor is the offsets that the rest of the segment may have. */
export class SegmentCursor implements OffsetRange {
  /** The end of the last valid batch. A misplaced batch does not advance it. */
  from: number;
  /** The exclusive end offset of the segment. */
  readonly to: number;
  /** False until a cursor without a start offset has met a valid batch. */
  #hasStart: boolean;

  /** If `from` is null, the base offset of the first batch is trusted. */
  constructor(from: number | null, to: number) {
    this.from = from ?? 0;
    this.to = to;
    this.#hasStart = from !== null;
  }

  /**
   * Places `batch`, and advances past it unless it is misplaced. The first `heldBytes` of the batch's buffer are valid,
   * and the segment ends `remaining` bytes after the start of that buffer.
   *
   * After a gap, a base offset can be checked only against the next header. The result is "undecided" if the buffer
   * lacks that header. The caller then stops, or reads the header and calls {@link placeBefore}.
   */
  place(batch: BatchView, heldBytes: number, remaining: number): Placement | "undecided" {
    if (!this.#hasStart || firstOffsetOf(batch, this.from) <= this.from) return this.placeBefore(batch, null);
    const nextAt = batch.at + batch.sizeBytes;
    if (nextAt < remaining && heldBytes - nextAt < headerBytes(remaining - nextAt)) return "undecided";
    return this.placeBefore(batch, baseOffsetAt(batch.bytes, nextAt, remaining));
  }

  /** Like {@link place}, given the base offset of the next batch; null if there is none, or if it is not to be used. */
  placeBefore(batch: BatchOffsets, followingOffset: number | null): Placement {
    const { baseOffset, lastOffset, lastOffsetDelta } = batch;
    const from = this.#hasStart ? this.from : baseOffset;
    if (baseOffset < from || lastOffsetDelta < 0 || lastOffset >= this.to) return "misplaced";
    const followsGap = firstOffsetOf(batch, from) !== from;
    // After a gap, the base offset counts as corrupt if both are true:
    // - The next batch does not start after this batch's last offset.
    // - This batch would end before the next batch if it started at `from`.
    if (
      followsGap && followingOffset !== null && followingOffset <= lastOffset &&
      lastOffsetDelta < followingOffset - from
    ) {
      return "misplaced";
    }
    this.from = lastOffset + 1;
    this.#hasStart = true;
    return followsGap ? "gap" : "batch";
  }
}

/**
 * Returns the base offset of the batch at `at`, or null if `bytes` has no header of a batch there. The segment ends
 * `remaining` bytes after the start of `bytes`.
 */
export function baseOffsetAt(bytes: Uint8Array, at: number, remaining: number): number | null {
  if (bytes.length - at < headerBytes(remaining - at)) return null;
  return checkFrame(bytes, at, remaining) === null ? new BatchView(bytes, at).baseOffset : null;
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
  mayFill({ from, to }: OffsetRange): boolean {
    const hasRoom = this.#smallestDelta < to - from;
    const hasSome = from < to && this.#baseOffset < to && this.#lastOffset >= from;
    this.#smallestDelta = this.#baseOffset = Infinity;
    this.#lastOffset = -Infinity;
    return hasRoom || hasSome;
  }
}
