/**
 * A `Stretch` is a range of consecutive, complete and verified batches that was loaded from tiered storage into memory.
 */

import type { TxnIndexEntry } from "../../log/inspect/index_entries.ts";
import { OffsetIndex } from "../../log/segments/offset_index.ts";
import { BatchCursor, BatchView } from "../../../common/records/batch.ts";

/** The distance between indexed batches, in bytes. */
const INDEX_INTERVAL_BYTES = 4096;

/** The offset range of some loaded batches, and their position in the stored segment. */
export interface StretchPlace {
  readonly from: number;
  /** The end offset of the range, exclusive. */
  readonly to: number;
  /**
   * The key of the segment that holds these batches. `endPosition` is the byte position after them, where the next read
   * begins.
   */
  readonly segmentKey: string;
  readonly endPosition: number;
}

export class Stretch implements StretchPlace {
  readonly from: number;
  readonly to: number;
  readonly segmentKey: string;
  readonly endPosition: number;
  readonly bytes: Uint8Array;
  /** The aborted transactions that have records in this range. */
  readonly #aborted: readonly TxnIndexEntry[];
  readonly #index: OffsetIndex;

  constructor(place: StretchPlace, bytes: Uint8Array, aborted: readonly TxnIndexEntry[]) {
    this.from = place.from;
    this.to = place.to;
    this.segmentKey = place.segmentKey;
    this.endPosition = place.endPosition;
    this.bytes = bytes;
    this.#aborted = aborted;
    // `bytes` may begin with batches before the offset `from`. Those batches are never served, because they were
    // deleted or another segment has replaced them. The index covers them anyway.
    this.#index = new OffsetIndex(bytes.length === 0 ? place.from : new BatchView(bytes).baseOffset);
    let indexedAt = 0;
    const cursor = new BatchCursor(bytes);
    while (cursor.next()) {
      if (cursor.at - indexedAt < INDEX_INTERVAL_BYTES) continue;
      this.#index.append(cursor.lastOffset, cursor.at);
      indexedAt = cursor.at;
    }
  }

  holds(offset: number): boolean {
    return this.from <= offset && offset < this.to;
  }

  /**
   * Returns the first offset at or after `offset` that lies in a non-empty batch. Returns null if compaction has
   * removed all remaining records of this range.
   */
  nextRecords(offset: number): number | null {
    const cursor = new BatchCursor(this.bytes, this.#index.positionFor(offset));
    while (cursor.next()) {
      if (cursor.lastOffset >= offset && cursor.recordsCount > 0) return Math.max(offset, cursor.baseOffset);
    }
    return null;
  }

  /**
   * Returns whole batches of at most `maxBytes` in total, starting with the batch that holds `offset`. With
   * `minOneBatch`, the first batch is returned even if it exceeds `maxBytes`. Batches at or after `endOffset` are left
   * out.
   */
  batchesFrom(
    offset: number,
    { maxBytes, minOneBatch, endOffset = Infinity }: {
      readonly maxBytes: number;
      readonly minOneBatch: boolean;
      readonly endOffset?: number;
    },
  ): Uint8Array {
    const cursor = new BatchCursor(this.bytes, this.#index.positionFor(offset));
    let isFound = cursor.next();
    while (isFound && cursor.lastOffset < offset) isFound = cursor.next();
    if (!isFound) return NOTHING;
    const start = cursor.at;
    let end = minOneBatch ? cursor.nextAt : start;
    while (isFound && cursor.nextAt - start <= maxBytes && cursor.baseOffset < endOffset) {
      end = cursor.nextAt;
      isFound = cursor.next();
    }
    return this.bytes.subarray(start, end);
  }

  /**
   * Returns the aborted transactions that overlap the range from `offset` to `endOffset`, ordered by their last offset.
   */
  abortedBetween(offset: number, endOffset: number): TxnIndexEntry[] {
    return this.#aborted.filter((one) => one.lastOffset >= offset && one.firstOffset < endOffset);
  }
}

const NOTHING = new Uint8Array(0);
