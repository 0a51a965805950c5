/**
 * Scans the batches of a segment file in bounded memory. By default, the scan ends at the first invalid batch and
 * returns its fault. With `onFault`, it can continue at the next valid batch. Checksums are verified only with
 * `checkCrc`. It throws only when the disk fails.
 */

import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { DiskFile } from "../../../common/platform/disk.ts";
import { type BatchFault, BatchView, checkFrame, headerBytes } from "../../../common/records/batch.ts";
import { firstOffsetOf, isMisplaced } from "./batch_order.ts";
import { MAX_RELATIVE_OFFSET } from "./offset_index.ts";
import { findNextBatch } from "./batch_search.ts";
import type { Segment } from "./segment.ts";
import { SegmentReader } from "./segment_reader.ts";

/** In a header-only scan, the records of batches above this size are not read. */
const LARGE_BATCH_BYTES = 64 * 1024;

export interface ScanOptions {
  /** The file position where the scan starts. It must be the start of a batch. */
  readonly from: number;
  /** The file position where the scan ends. No bytes at or after this position are read. */
  readonly to: number;
  /** If true, the scan verifies the checksum of each batch. False by default. */
  readonly checkCrc?: boolean;
  /**
   * If true, the scan skips the records of batches larger than 64 KiB. `onBatch` then gets only the header, with
   * `wholeBatch` false. Cannot be combined with `checkCrc`.
   */
  readonly headersOnly?: boolean;
  /** The size of a read; 1 MiB by default. Of a larger batch, `onBatch` gets only the header. */
  readonly windowBytes?: number;
  /**
   * Called for every valid batch with its position in the file; returning false ends the scan. The view is valid only
   * during the call. For a batch larger than 1 MiB, the view holds only the header (`wholeBatch` is false).
   */
  readonly onBatch: (batch: BatchView, position: number, wholeBatch: boolean) => boolean | void;
  /**
   * The expected offset range. The scan skips batches whose offsets are out of order or outside this range. By default
   * it skips none.
   */
  readonly order?: ScanOrder;
  /**
   * Called for corrupt bytes. If it returns true, the scan continues at the next valid batch. By default the scan ends
   * at the corruption.
   */
  readonly onFault?: ((fault: ScanFault) => boolean) | undefined;
  /** True if a crash may have interrupted the last write to the file. False by default. */
  readonly mayBeTorn?: boolean;
  /**
   * Called for every batch that is skipped because of wrong offsets. If it returns false, the scan ends before that
   * batch. Only the batch's header may be read.
   */
  readonly onMisplaced?: ((batch: BatchView, position: number) => boolean | void) | undefined;
}

export interface ScanOrder {
  /** The minimum base offset of the first scanned batch. Null means that the first batch's offset is trusted. */
  readonly nextOffset: number | null;
  /** The exclusive upper limit for the offsets of all batches. */
  readonly endOffset: number;
}

/** Why a scan stopped at a batch. "torn offset" means that the `onMisplaced` callback rejected the batch. */
export type ScanFault = BatchFault | "torn offset";

export interface ScanResult {
  /** The file position just after the last batch that the scan accepted as valid. */
  readonly end: number;
  /** The fault of the batch at which the scan stopped; null if the scan reached `to` or `onBatch` ended it. */
  readonly fault: ScanFault | null;
}

/**
 * One scan of a segment file. It checks the order of the batches, and searches for the next batch after corrupt bytes.
 */
class Scan {
  readonly #file: Pick<DiskFile, "read">;
  readonly #options: ScanOptions;
  /** The offset at which the next batch is expected to start. Only batches with valid offsets advance it. */
  #nextOffset: number | null;
  /**
   * The position of the last batch that was accepted without a checksum check; null if there is none. The length of
   * such a batch may be wrong.
   */
  #unverifiedAt: number | null = null;

  constructor(file: Pick<DiskFile, "read">, options: ScanOptions) {
    this.#file = file;
    this.#options = options;
    this.#nextOffset = options.order?.nextOffset ?? null;
  }

  *run(): Steps<ScanResult> {
    for (let position = this.#options.from;;) {
      const result = yield* this.#scanFrom(position);
      const { end, fault } = result;
      if (fault === null || fault === "torn offset" || this.#options.onFault?.(fault) !== true) return result;
      const next = yield* this.#findAfterCorruption(end, fault);
      if (next === null) return result;
      position = next;
      this.#unverifiedAt = null;
    }
  }

  #findAfterCorruption(corruptAt: number, fault: ScanFault): Steps<number | null> {
    const { to, order, mayBeTorn = false } = this.#options;
    const file = this.#file;
    return findNextBatch(file, {
      corruptAt,
      from: (this.#unverifiedAt ?? corruptAt) + 1,
      to,
      fits: ({ baseOffset, lastOffset }) =>
        baseOffset >= (this.#nextOffset ?? 0) && lastOffset < (order?.endOffset ?? Infinity),
      mustContinue: mayBeTorn && fault === "truncated",
      *isSound(from) {
        return (yield* scanSegment(file, { from, to, checkCrc: true, onBatch: () => false })).fault === null;
      },
    });
  }

  *#scanFrom(from: number): Steps<ScanResult> {
    const { to, onBatch, checkCrc, headersOnly, windowBytes } = this.#options;
    const reader = new SegmentReader(this.#file, {
      from,
      to,
      windowBytes,
      checks: checkCrc === true ? "checksum" : "frame",
      maxWholeBytes: headersOnly === true ? LARGE_BATCH_BYTES : undefined,
    });
    const { batch } = reader;
    while (!reader.isLast && reader.fault === null && (yield* waitFor(reader.fill()))) {
      while (reader.next()) {
        const { position } = reader;
        const following = this.#leavesGap(batch) ? yield* this.#followingOffset(reader) : null;
        if (this.#skipOrAdvance(batch, following)) {
          if (this.#options.onMisplaced?.(batch, position) === false) {
            return { end: position, fault: "torn offset" };
          }
        } else if (onBatch(batch, position, reader.isWhole) === false) return { end: position, fault: null };
        if (checkCrc !== true) this.#unverifiedAt = position;
        yield;
      }
    }
    return { end: reader.fault === null ? Math.max(from, to) : reader.position, fault: reader.fault };
  }

  /** Whether offsets are missing before a batch. */
  #leavesGap(batch: BatchView): boolean {
    return this.#nextOffset !== null && firstOffsetOf(batch, this.#nextOffset) > this.#nextOffset;
  }

  /**
   * Returns true if a batch has wrong offsets and must be skipped. Otherwise advances the expected offset.
   * `followingOffset` is the base offset of the next batch.
   */
  #skipOrAdvance(batch: BatchView, followingOffset: number | null): boolean {
    const { order } = this.#options;
    if (order === undefined) return false;
    const from = this.#nextOffset ?? batch.baseOffset;
    if (isMisplaced(batch, { from, to: order.endOffset }, followingOffset)) return true;
    this.#nextOffset = batch.nextOffset;
    return false;
  }

  /** The base offset of the batch after the reader's current one; null if there is no batch. */
  *#followingOffset(reader: SegmentReader): Steps<number | null> {
    const position = reader.position + reader.batch.sizeBytes;
    const remaining = this.#options.to - position;
    const length = headerBytes(remaining);
    let bytes = reader.ahead;
    if (bytes.length < length) {
      bytes = new Uint8Array(length);
      if ((yield* waitFor(this.#file.read(bytes, position))) < length) return null;
    }
    return checkFrame(bytes, 0, remaining) === null ? new BatchView(bytes).baseOffset : null;
  }
}

/**
 * An `onFault` callback that skips corrupt bytes: the scan continues at the next valid batch. The corruption is
 * repaired separately.
 */
export function skipCorruption(): boolean {
  return true;
}

/** Scans a range of a segment file. Throws DiskError when it cannot be read. */
export function scanSegment(file: Pick<DiskFile, "read">, options: ScanOptions): Steps<ScanResult> {
  return new Scan(file, options).run();
}

export interface SegmentScanOptions extends Omit<ScanOptions, "from" | "to" | "order"> {
  /** The file position where the scan starts, taken from an index entry. By default, the start of the segment. */
  readonly from?: number;
  /** The base offset of the next segment, or the log end offset. All batches end below it. */
  readonly endOffset?: number | undefined;
}

/**
 * Scans the batches of a segment, and skips batches with wrong offsets. Throws DiskError if the segment cannot be read.
 */
export function* scanBatches(segment: Segment, options: SegmentScanOptions): Steps<ScanResult> {
  const { baseOffset, sizeBytes: to } = segment;
  const { from = 0, endOffset = Infinity } = options;
  const order = {
    nextOffset: from === 0 ? baseOffset : null,
    endOffset: Math.min(endOffset, baseOffset + MAX_RELATIVE_OFFSET + 1),
  };
  segment.pins++;
  try {
    return yield* scanSegment(segment, { ...options, from, to, order });
  } finally {
    segment.pins--;
  }
}
