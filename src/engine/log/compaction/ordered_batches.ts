/** The batches of a segment for compaction: each one is whole and verified, and their offsets are in order. */

import type { BatchFault, BatchView } from "../../../common/records/batch.ts";
import type { PartitionLog } from "../partition_log.ts";
import { isMisplaced } from "../segments/batch_order.ts";
import type { Segment } from "../segments/segment.ts";
import { SegmentReader } from "../segments/segment_reader.ts";
import { ReadAhead } from "./read_ahead.ts";

/** Used like a {@link SegmentReader}. It also checks the order, because a checksum does not cover the base offset. */
export class OrderedBatches {
  readonly #reader: SegmentReader;
  readonly #endOffset: number;
  /** The lowest base offset that the next batch may have. */
  #nextOffset: number;
  #isOutOfOrder = false;

  /** Reads from the batch at the file position `from` to the current end of the segment. */
  constructor(
    log: PartitionLog,
    segment: Segment,
    options: { readonly from: number; readonly windowBytes: number },
  ) {
    this.#reader = new SegmentReader(
      new ReadAhead(segment, segment.sizeBytes),
      { ...options, to: segment.sizeBytes, checks: "all", maxWholeBytes: Infinity },
    );
    this.#nextOffset = segment.baseOffset;
    this.#endOffset = log.endOf(segment);
  }

  get batch(): BatchView {
    return this.#reader.batch;
  }

  get fault(): BatchFault | "an out-of-order offset" | null {
    return this.#isOutOfOrder ? "an out-of-order offset" : this.#reader.fault;
  }

  get bytesRead(): number {
    return this.#reader.bytesRead;
  }

  get isLast(): boolean {
    return this.#reader.isLast;
  }

  async fill(): Promise<boolean> {
    return !this.#isOutOfOrder && await this.#reader.fill();
  }

  next(): boolean {
    if (this.#isOutOfOrder || !this.#reader.next()) return false;
    this.#isOutOfOrder = isMisplaced(this.batch, { from: this.#nextOffset, to: this.#endOffset }, null);
    this.#nextOffset = this.batch.nextOffset;
    return !this.#isOutOfOrder;
  }
}
