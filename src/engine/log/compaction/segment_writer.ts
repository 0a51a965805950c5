/**
 * Writes the batches of a compacted segment in large blocks, and builds the segment's indexes. Batches can grow when
 * they are rewritten, so the output continues in another segment when it reaches the size limit.
 *
 * Many segments need no change, and copying them would be wasteful. So when a single segment is compacted, nothing is
 * written until the first batch changes.
 */

import { assert } from "../../../common/core/assert.ts";
import type { ByteQuota } from "../../../common/core/work/byte_quota.ts";
import { Stopped } from "../../../common/core/work/runner.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { Segment } from "../segments/segment.ts";
import type { TxnIndex } from "../segments/txn_index.ts";
import { CLEANED_SUFFIX, LOG_SUFFIX } from "../files/file_names.ts";
import type { PartitionLog } from "../partition_log.ts";
import { shrinkGradually } from "../retention/gradual_removal.ts";
import { MAX_SEGMENT_BYTES } from "../segments/offset_index.ts";

export interface SegmentWriterOptions {
  readonly baseOffset: number;
  readonly maxSegmentBytes: number;
  readonly bufferBytes: number;
  /** The quota that is charged for the written bytes. */
  readonly quota: ByteQuota | undefined;
}

export class SegmentWriter {
  bytesWritten = 0;
  /** The output, with the suffix `.cleaned`. */
  readonly segments: Segment[] = [];
  readonly #log: PartitionLog;
  #segment: Segment;
  #nextOffset: number;
  readonly #options: SegmentWriterOptions;
  /** Empty until {@link begin}, because an unchanged segment needs none. */
  #buffer = new Uint8Array(0);
  #buffered = 0;
  #hasBegun = false;
  /** The file position of the next batch. */
  #position = 0;

  /** Nothing is written before {@link begin}. */
  constructor(log: PartitionLog, options: SegmentWriterOptions) {
    this.#log = log;
    this.#options = options;
    this.#nextOffset = options.baseOffset;
    this.#segment = this.#addSegment();
  }

  /** The new segment begins where the previous one ends, because a gap between them would look like lost records. */
  #addSegment(): Segment {
    const { context, directory } = this.#log;
    const segment = new Segment(
      { ...context, directory },
      {
        baseOffset: this.#nextOffset,
        sizeBytes: 0,
        createdMs: context.clock.monotonicMs(),
        suffix: CLEANED_SUFFIX,
      },
    );
    segment.resetIndexes();
    // Pins the segment, so that the segment pool does not evict the new indexes from memory before they are saved.
    segment.pins++;
    this.segments.push(segment);
    return segment;
  }

  /** The index of aborted transactions for the segment that is being written. */
  get abortedTxns(): TxnIndex {
    return this.#segment.abortedTxns!;
  }

  /** True while all batches are unchanged from the source segment, and no file has been created. */
  get isUnchanged(): boolean {
    return !this.#hasBegun;
  }

  /** The size of the batches that were added to the current segment. */
  get sizeBytes(): number {
    return this.#position;
  }

  /**
   * Creates the output file. The unchanged batches that were added so far are copied from `source` into that file.
   * Throws DiskError, or Stopped if `source` no longer has them.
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
      if (length < part.length) {
        throw new Stopped("the segment has been truncated or removed since it was read");
      }
      this.#write(part);
      yield segment.room();
    }
  }

  /** Whether `batch` fits into the current segment. If not, the caller must {@link begin} before it adds the batch. */
  fits(batch: BatchView): boolean {
    return this.#position === 0 || this.#position + batch.sizeBytes <= this.#options.maxSegmentBytes;
  }

  /** Adds a batch. Throws DiskError. */
  add(batch: BatchView): void {
    if (!this.fits(batch)) {
      assert(this.#hasBegun, "a segment that is split is written");
      this.finish();
      this.#segment = this.#addSegment();
      this.#segment.createFile();
      this.#position = 0;
    }
    const size = batch.sizeBytes;
    this.#segment.indexBatch(batch, this.#position, this.#log.config.indexIntervalBytes);
    this.#position += size;
    this.#nextOffset = batch.nextOffset;
    assert(this.#position <= MAX_SEGMENT_BYTES, "a segment is split before its positions overflow");
    if (!this.#hasBegun) return;
    for (let from = 0; from < size;) {
      const part = Math.min(size - from, this.#buffer.length - this.#buffered);
      this.#buffer.set(batch.bytes.subarray(batch.at + from, batch.at + from + part), this.#buffered);
      this.#buffered += part;
      from += part;
      if (this.#buffered === this.#buffer.length) this.#flush();
    }
  }

  /** Returns a delay to await between two batches if write-back is lagging; otherwise undefined. */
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
    this.#log.context.activity.writtenBytes += bytes.length;
    this.#options.quota?.record(bytes.length);
  }

  /** Writes the buffered bytes and seals the segment. Throws DiskError. */
  finish(): void {
    this.#flush();
    assert(this.#segment.sizeBytes === this.#position, "a new segment has every batch that was added to it");
    this.#segment.seal();
  }

  /** Releases the output, and removes it unless it has replaced the originals. Throws DiskError. */
  *close(): Steps<void> {
    for (const segment of this.segments) segment.pins--;
    // A file that was renamed may be the only remaining copy of the records. And if a `.swap` file is left, the next
    // start needs the `.cleaned` file before it to see that the copy is not valid.
    if (!this.segments.every((segment) => segment.path(LOG_SUFFIX).endsWith(CLEANED_SUFFIX))) return;
    // The removal fails if the log was deleted meanwhile, and an open file would hold up that deletion.
    for (const segment of this.segments) segment.close();
    for (const segment of this.segments) {
      yield shrinkGradually(this.#log.context, segment.path(LOG_SUFFIX));
      segment.removeFiles();
    }
  }
}
