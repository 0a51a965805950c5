/**
 * Reads the batches of a segment in order, each complete and verified. Keeps only a small part of the file in memory.
 */

import {
  batchBytes,
  type BatchFault,
  BatchView,
  checkFrame,
  headerBytes,
  verifyBatch,
} from "../../records/batch.ts";
import type { PartitionLog } from "../partition_log.ts";
import type { Segment } from "../segments/segment.ts";

/**
 * Iterates over the batches of a segment. Usage:
 *
 *     while (await reader.fill()) while (reader.next()) use(reader.batch);
 *     if (reader.fault !== null) ...
 */
export class BatchReader {
  /** The current batch, valid until the next {@link fill}. */
  readonly batch: BatchView;
  /**
   * The defect of the batch at which reading stopped; null while all batches are valid. The order of offsets is checked
   * separately, because a batch's checksum does not cover its base offset.
   */
  fault: BatchFault | "an out-of-order offset" | null = null;
  /** How many bytes were read from the file. */
  bytesRead = 0;
  readonly #segment: Segment;
  readonly #end: number;
  readonly #endOffset: number;
  /** The lowest base offset that the next batch may have. */
  #nextOffset: number;
  /** The file position of the first byte in the read buffer (`#window`). */
  #windowAt: number;
  #window: Uint8Array<ArrayBuffer>;
  #windowLength = 0;
  /** The position of the next batch in the read buffer. */
  #nextAt = 0;

  /**
   * Creates a reader that starts at the file position `from` and stops at the current end of the segment. `from` must
   * be the start of a batch.
   */
  constructor(
    log: PartitionLog,
    segment: Segment,
    options: { readonly from: number; readonly windowBytes: number },
  ) {
    this.#segment = segment;
    this.#nextOffset = segment.baseOffset;
    this.#endOffset = log.endOf(segment);
    this.#end = segment.sizeBytes;
    this.#windowAt = options.from;
    this.#window = new Uint8Array(Math.max(0, Math.min(options.windowBytes, this.#end - options.from)));
    this.batch = new BatchView(this.#window);
  }

  /** True when the current batch is the segment's last. */
  get isLast(): boolean {
    return this.#windowAt + this.#nextAt === this.#end;
  }

  /**
   * Reads more data when no complete batch is left in memory. Returns false at the end of the segment or at a fault.
   * Throws DiskError.
   */
  async fill(): Promise<boolean> {
    this.#windowAt += this.#nextAt;
    this.#nextAt = 0;
    const left = this.#end - this.#windowAt;
    if (left === 0 || this.fault !== null) return false;
    const read = (from: number, to: number) =>
      this.#segment.withFile((file) => file.read(this.#window.subarray(from, to), this.#windowAt + from));
    let length = await read(0, Math.min(this.#window.length, left));
    if (length >= headerBytes(left) && checkFrame(this.#window, 0, left) === null) {
      const size = batchBytes(this.#window, 0);
      if (size > this.#window.length) {
        const larger = new Uint8Array(size);
        larger.set(this.#window.subarray(0, length));
        this.#window = larger;
        this.batch.bytes = larger;
        length += await read(length, size);
      }
    }
    this.#windowLength = length;
    this.bytesRead += length;
    // Reports a fault if the new data still does not complete a batch. Otherwise the reader would read the same
    // incomplete batch again and again.
    if (!this.#holdsBatch()) this.fault = checkFrame(this.#window, 0, Math.max(0, length)) ?? "truncated";
    return this.fault === null;
  }

  #holdsBatch(): boolean {
    const left = this.#windowLength - this.#nextAt;
    const remaining = this.#end - this.#windowAt - this.#nextAt;
    return left > 0 && left >= headerBytes(remaining) && batchBytes(this.#window, this.#nextAt) <= left;
  }

  /** Moves to the next batch in memory; false when {@link fill} must be called. */
  next(): boolean {
    if (this.fault !== null || !this.#holdsBatch()) return false;
    this.fault = verifyBatch(this.#window, this.#nextAt, { end: this.#windowLength });
    if (this.fault !== null) return false;
    const { batch } = this;
    batch.at = this.#nextAt;
    if (batch.baseOffset < this.#nextOffset || batch.lastOffset >= this.#endOffset) {
      this.fault = "an out-of-order offset";
      return false;
    }
    this.#nextOffset = batch.nextOffset;
    this.#nextAt += batch.sizeBytes;
    return true;
  }
}
