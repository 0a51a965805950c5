/**
 * Scans the batches of a segment file in bounded memory. The scan ends after the last valid batch, and returns the
 * reason why it ended. It throws only when the disk fails.
 */

import { type Steps, waitFor } from "../../core/work/steps.ts";
import type { DiskFile } from "../../platform/disk.ts";
import {
  BATCH_HEADER_BYTES,
  batchBytes,
  type BatchFault,
  BatchView,
  checkFrame,
  checksumOf,
  extendChecksum,
  headerBytes,
} from "../../records/batch.ts";
import { firstOffsetOf, isMisplaced } from "../segments/batch_order.ts";
import { MAX_RELATIVE_OFFSET } from "../segments/offset_index.ts";
import { findNextBatch } from "./batch_search.ts";
import type { Segment } from "../segments/segment.ts";

/** How much of a file is held at a time. A batch that is larger is checked piece by piece. */
const WINDOW_BYTES = 1024 * 1024;
/** In a header-only scan, the records of batches above this size are not read. */
const LARGE_BATCH_BYTES = 64 * 1024;
const HEADER_READ_BYTES = 4096;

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
   * Called for damaged bytes. If it returns true, the scan continues at the next valid batch. By default the scan ends
   * at the damage.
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

/** Scans the batches of a segment file once, using a read buffer that moves forward through the file. */
class Scan {
  readonly #file: Pick<DiskFile, "read">;
  readonly #options: ScanOptions;
  readonly #view: BatchView;
  #window: Uint8Array<ArrayBuffer>;
  /** The file position of the first byte in the read buffer `#window`. */
  #windowAt: number;
  #windowLength = 0;
  /** True if the next file read should fetch only a batch header instead of filling the whole buffer. */
  #isShort = false;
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
    this.#windowAt = options.from;
    this.#nextOffset = options.order?.nextOffset ?? null;
    this.#window = new Uint8Array(
      Math.max(BATCH_HEADER_BYTES, Math.min(WINDOW_BYTES, options.to - options.from)),
    );
    this.#view = new BatchView(this.#window);
  }

  *run(): Steps<ScanResult> {
    for (let position = this.#options.from;;) {
      const result = yield* this.#scanFrom(position);
      const { end, fault } = result;
      if (fault === null || fault === "torn offset" || this.#options.onFault?.(fault) !== true) return result;
      const next = yield* this.#findBehind(end, fault);
      if (next === null) return result;
      position = this.#windowAt = next;
      this.#windowLength = 0;
      this.#unverifiedAt = null;
    }
  }

  #findBehind(damagedAt: number, fault: ScanFault): Steps<number | null> {
    const { to, order, mayBeTorn = false } = this.#options;
    const file = this.#file;
    return findNextBatch(file, {
      damagedAt,
      from: (this.#unverifiedAt ?? damagedAt) + 1,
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
    const { to, onBatch, checkCrc } = this.#options;
    let position = from;
    while (position < to) {
      const buffered = this.#windowAt + this.#windowLength - position;
      const remaining = to - position;
      if (buffered < headerBytes(remaining)) {
        const isThere = yield* this.#moveTo(position, headerBytes(remaining));
        if (!isThere) return { end: position, fault: "truncated" };
      }
      const at = position - this.#windowAt;
      const frame = checkFrame(this.#window, at, at + remaining);
      if (frame !== null) return { end: position, fault: frame };
      const size = batchBytes(this.#window, at);
      const inWindow = size <= this.#windowLength - at;
      const isSkipped = this.#options.headersOnly === true && size > LARGE_BATCH_BYTES;
      if (!inWindow && !isSkipped && (at > 0 || this.#isShort) && size <= this.#window.length) {
        if (!(yield* this.#moveTo(position, size))) return { end: position, fault: "truncated" };
        continue;
      }
      const fault = isSkipped
        ? null
        : inWindow
        ? this.#checkHere(at, size)
        : yield* this.#checkLarge(position, size);
      // After a skipped large batch, reads only the next header, because the next batch is probably large too.
      this.#isShort = isSkipped;
      if (fault !== null) return { end: position, fault };
      this.#view.at = position - this.#windowAt;
      const following = this.#leavesGap ? yield* this.#offsetAt(position + size) : null;
      if (this.#stepsOver(following)) {
        if (this.#options.onMisplaced?.(this.#view, position) === false) {
          return { end: position, fault: "torn offset" };
        }
      } else if (onBatch(this.#view, position, inWindow && !isSkipped) === false) {
        return { end: position, fault: null };
      }
      if (checkCrc !== true) this.#unverifiedAt = position;
      position += size;
      yield;
    }
    return { end: position, fault: null };
  }

  /** Whether offsets are missing before the current batch. */
  get #leavesGap(): boolean {
    return this.#nextOffset !== null && firstOffsetOf(this.#view, this.#nextOffset) > this.#nextOffset;
  }

  /**
   * Returns true if the current batch has wrong offsets and must be skipped. Otherwise advances the expected offset.
   * `followingOffset` is the base offset of the next batch.
   */
  #stepsOver(followingOffset: number | null): boolean {
    const { order } = this.#options;
    if (order === undefined) return false;
    const from = this.#nextOffset ?? this.#view.baseOffset;
    if (isMisplaced(this.#view, { from, to: order.endOffset }, followingOffset)) return true;
    this.#nextOffset = this.#view.nextOffset;
    return false;
  }

  /** The base offset of the batch at `position`; null if there is no batch. Does not move the window. */
  *#offsetAt(position: number): Steps<number | null> {
    const remaining = this.#options.to - position;
    const length = headerBytes(remaining);
    let bytes = this.#window.subarray(
      Math.min(position - this.#windowAt, this.#windowLength),
      this.#windowLength,
    );
    if (bytes.length < length) {
      bytes = new Uint8Array(length);
      if ((yield* waitFor(this.#file.read(bytes, position))) < length) return null;
    }
    return checkFrame(bytes, 0, remaining) === null ? new BatchView(bytes).baseOffset : null;
  }

  /** Fills the window from `position` on; false when fewer than `needed` bytes are there. */
  *#moveTo(position: number, needed: number): Steps<boolean> {
    const isShort = this.#isShort && needed <= HEADER_READ_BYTES;
    const want = Math.min(isShort ? HEADER_READ_BYTES : this.#window.length, this.#options.to - position);
    this.#windowAt = position;
    this.#windowLength = yield* waitFor(this.#file.read(this.#window.subarray(0, want), position));
    return this.#windowLength >= needed;
  }

  #checkHere(at: number, size: number): BatchFault | null {
    if (this.#options.checkCrc !== true) return null;
    return checksumOf(this.#window, at, at + size) === this.#crcAt(at) ? null : "crc mismatch";
  }

  #crcAt(at: number): number {
    this.#view.at = at;
    return this.#view.crc;
  }

  /**
   * Checks a batch that does not fit into the read buffer (`#window`). Afterwards, the buffer starts with the batch's
   * header.
   */
  *#checkLarge(position: number, size: number): Steps<BatchFault | null> {
    if (!(yield* this.#moveTo(position, BATCH_HEADER_BYTES))) return "truncated";
    if (this.#options.checkCrc !== true) return null;
    const header = this.#window.slice(0, BATCH_HEADER_BYTES);
    const { magic } = new BatchView(header);
    let crc = checksumOf(this.#window, 0, this.#windowLength);
    let at = position + this.#windowLength;
    while (at < position + size) {
      const part = this.#window.subarray(0, Math.min(this.#window.length, position + size - at));
      const length = yield* waitFor(this.#file.read(part, at));
      if (length === 0) return "truncated";
      crc = extendChecksum(crc, magic, part, length);
      at += length;
    }
    this.#window.set(header);
    this.#windowAt = position;
    this.#windowLength = BATCH_HEADER_BYTES;
    return crc === this.#crcAt(0) ? null : "crc mismatch";
  }
}

/**
 * An `onFault` callback that skips damaged bytes: the scan continues at the next valid batch. The damage is repaired
 * separately.
 */
export function skipDamage(): boolean {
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
  const file = segment.file();
  segment.pins++;
  try {
    return yield* scanSegment(file, { ...options, from, to, order });
  } finally {
    segment.pins--;
  }
}
