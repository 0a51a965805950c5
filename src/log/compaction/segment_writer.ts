/**
 * Writes the batches of a compacted segment in large blocks, and builds the segment's indexes.
 *
 * Many segments need no change, and copying them would be wasteful. So when a single segment is compacted, nothing is
 * written until the first batch changes.
 */

import { assert } from "../../core/assert.ts";
import type { ByteQuota } from "../../core/work/byte_quota.ts";
import { type Steps, waitFor } from "../../core/work/steps.ts";
import type { BatchView } from "../../records/batch.ts";
import type { Segment } from "../segments/segment.ts";
import type { TxnIndex } from "../segments/txn_index.ts";

export interface SegmentWriterOptions {
  readonly indexIntervalBytes: number;
  readonly bufferBytes: number;
  /** The quota that is charged for the written bytes. */
  readonly quota: ByteQuota | undefined;
}

export class SegmentWriter {
  bytesWritten = 0;
  readonly #segment: Segment;
  readonly #options: SegmentWriterOptions;
  /** Empty until {@link begin}, because an unchanged segment needs none. */
  #buffer = new Uint8Array(0);
  #buffered = 0;
  #hasBegun = false;
  /** The file position of the next batch. */
  #position = 0;

  /** Nothing is written before {@link begin}. */
  constructor(segment: Segment, options: SegmentWriterOptions) {
    this.#segment = segment;
    this.#options = options;
    segment.resetIndexes();
  }

  /** The index of aborted transactions for the segment that is being written. */
  get abortedTxns(): TxnIndex {
    return this.#segment.abortedTxns!;
  }

  /** True while all batches are unchanged from the source segment, and no file has been created. */
  get isUnchanged(): boolean {
    return !this.#hasBegun;
  }

  /**
   * Creates the output file. The unchanged batches that were added so far are copied from `source` into that file.
   * Throws DiskError.
   */
  *begin(source: Segment | null): Steps<void> {
    this.#hasBegun = true;
    this.#buffer = new Uint8Array(this.#options.bufferBytes);
    const segment = this.#segment;
    segment.createFile();
    for (let at = 0; at < this.#position; at = segment.sizeBytes) {
      assert(source !== null, "what was kept is in the segment that is copied");
      const part = this.#buffer.subarray(0, Math.min(this.#buffer.length, this.#position - at));
      const length = yield* waitFor(source.read(part, at));
      assert(length === part.length, "what was read from a segment can be read again");
      this.#write(part);
      yield segment.room();
    }
  }

  /** Adds a batch. Throws DiskError. */
  add(batch: BatchView): void {
    const size = batch.sizeBytes;
    this.#segment.indexBatch(batch, this.#position, this.#options.indexIntervalBytes);
    this.#position += size;
    if (!this.#hasBegun) return;
    for (let from = 0; from < size;) {
      const part = Math.min(size - from, this.#buffer.length - this.#buffered);
      this.#buffer.set(batch.bytes.subarray(batch.at + from, batch.at + from + part), this.#buffered);
      this.#buffered += part;
      from += part;
      if (this.#buffered === this.#buffer.length) this.#flush();
    }
  }

  /** Returns what to wait for between two batches, if the disk is behind. */
  room(): Promise<void> | undefined {
    return this.#segment.room();
  }

  #flush(): void {
    if (this.#buffered > 0) this.#write(this.#buffer.subarray(0, this.#buffered));
    this.#buffered = 0;
  }

  #write(bytes: Uint8Array): void {
    this.#segment.write(bytes);
    this.bytesWritten += bytes.length;
    this.#options.quota?.record(bytes.length);
  }

  /** Writes the buffered bytes and seals the segment. Throws DiskError. */
  finish(): void {
    this.#flush();
    this.#segment.seal();
  }
}
