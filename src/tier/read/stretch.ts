/** A stretch of a partition's stored records in memory: consecutive, complete batches that were verified. */

import type { TxnIndexEntry } from "../../log/inspect/index_entries.ts";
import { OffsetIndex } from "../../log/segments/offset_index.ts";
import { BatchCursor, BatchView } from "../../records/batch.ts";

/** The distance between indexed batches, in bytes. */
const INDEX_INTERVAL_BYTES = 4096;

/** Where a stretch lies. */
export interface StretchPlace {
  readonly from: number;
  /** The offset behind it. */
  readonly to: number;
  /** The key of the stretch's segment, and the position in it where the next stretch begins. */
  readonly segmentKey: string;
  readonly endPosition: number;
}

export class Stretch implements StretchPlace {
  readonly from: number;
  readonly to: number;
  readonly segmentKey: string;
  readonly endPosition: number;
  readonly bytes: Uint8Array;
  /** The aborted transactions with records here. */
  readonly #aborted: readonly TxnIndexEntry[];
  readonly #index: OffsetIndex;

  constructor(place: StretchPlace, bytes: Uint8Array, aborted: readonly TxnIndexEntry[]) {
    this.from = place.from;
    this.to = place.to;
    this.segmentKey = place.segmentKey;
    this.endPosition = place.endPosition;
    this.bytes = bytes;
    this.#aborted = aborted;
    // The bytes may include batches before `from`. These batches were deleted, or another segment is in force for them.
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

  /** The next offset with records, from `offset` on; null when compaction has left none here. */
  nextRecords(offset: number): number | null {
    const cursor = new BatchCursor(this.bytes, this.#index.positionFor(offset));
    while (cursor.next()) {
      if (cursor.lastOffset >= offset && cursor.recordsCount > 0) return Math.max(offset, cursor.baseOffset);
    }
    return null;
  }

  /**
   * Whole batches of at most `maxBytes`, starting with the batch that holds `offset`. With `minOneBatch`, a larger
   * first batch is returned whole. No batch begins at or after `endOffset`.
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

  /** The aborted transactions with records from `offset` on and before `endOffset`, in the order of their ends. */
  abortedBetween(offset: number, endOffset: number): TxnIndexEntry[] {
    return this.#aborted.filter((one) => one.lastOffset >= offset && one.firstOffset < endOffset);
  }
}

const NOTHING = new Uint8Array(0);
