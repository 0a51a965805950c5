/**
 * Scans the batches of a segment file in bounded memory. By default, the scan ends at the first invalid batch and
 * returns its fault. With `onFault`, it can continue at the next valid batch. Checksums are verified only with
 * `checkCrc`. It throws only when the disk fails.
 */

import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { DiskFile } from "../../../common/platform/disk.ts";
import {
  BATCH_HEADER_BYTES,
  type BatchFault,
  BatchView,
  checkFrame,
  headerBytes,
  MAGIC_AT,
} from "../../../common/records/batch.ts";
import type { OffsetRange } from "../offset_range.ts";
import { MAX_RELATIVE_OFFSET } from "./offset_index.ts";
import type { Segment } from "./segment.ts";
import { baseOffsetAt, SegmentCursor } from "./segment_cursor.ts";
import { SegmentReader } from "./segment_reader.ts";

/** In a header-only scan, the records of batches above this size are not read. */
const LARGE_BATCH_BYTES = 64 * 1024;

interface ScanOptions {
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

interface ScanOrder {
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
  /** Null if the order of the batches is not checked. */
  readonly #cursor: SegmentCursor | null;
  /**
   * The position of the last batch that was accepted without a checksum check; null if there is none. The length of
   * such a batch may be wrong.
   */
  #unverifiedAt: number | null = null;

  constructor(file: Pick<DiskFile, "read">, options: ScanOptions) {
    this.#file = file;
    this.#options = options;
    const { order } = options;
    this.#cursor = order === undefined ? null : new SegmentCursor(order.nextOffset, order.endOffset);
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
        baseOffset >= (this.#cursor?.from ?? 0) && lastOffset < (order?.endOffset ?? Infinity),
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
    const cursor = this.#cursor;
    while (!reader.isLast && reader.fault === null && (yield* waitFor(reader.fill()))) {
      while (reader.next()) {
        const { position } = reader;
        let found = cursor?.place(batch, reader.heldBytes, to - position + batch.at);
        if (found === "undecided") {
          found = cursor!.placeBefore(batch, yield* this.#readOffset(position + batch.sizeBytes));
        }
        if (found === "misplaced") {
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

  /** Reads the base offset of the batch at a file position; null if there is no batch. */
  *#readOffset(position: number): Steps<number | null> {
    const remaining = this.#options.to - position;
    const header = new Uint8Array(headerBytes(remaining));
    const length = yield* waitFor(this.#file.read(header, position));
    return length < header.length ? null : baseOffsetAt(header, 0, remaining);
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

interface SegmentScanOptions extends Omit<ScanOptions, "from" | "to" | "order"> {
  /** The file position where the scan starts, taken from an index entry. By default, the start of the segment. */
  readonly from?: number;
  /** The base offset of the next segment, or the log end offset. All batches end below it. */
  readonly endOffset?: number | undefined;
}

/**
 * Scans the batches of a segment, and skips batches with wrong offsets. Throws DiskError if the segment cannot be read.
 *
 * No checksum covers a base offset, and a scan checks it against the batch before. The first batch of a scan from an
 * index entry has no such batch, so it is compared with that entry.
 */
export function* scanBatches(segment: Segment, options: SegmentScanOptions): Steps<ScanResult> {
  const { baseOffset, sizeBytes: to } = segment;
  const { from = 0 } = options;
  const endOffset = Math.min(options.endOffset ?? Infinity, baseOffset + MAX_RELATIVE_OFFSET + 1);
  const scan = (nextOffset: number | null, onBatch: ScanOptions["onBatch"]) =>
    scanSegment(segment, { ...options, from, to, order: { nextOffset, endOffset }, onBatch });
  segment.pins++;
  try {
    if (from === 0) return yield* scan(baseOffset, options.onBatch);
    const indexedOffset = segment.indexes?.offsets.offsetAtPosition(from) ?? null;
    let contradictsIndex = false;
    const result = yield* scan(null, (batch, position, wholeBatch) => {
      contradictsIndex = position === from && indexedOffset !== null && batch.lastOffset !== indexedOffset;
      return !contradictsIndex && options.onBatch(batch, position, wholeBatch);
    });
    if (!contradictsIndex) return result;
    return yield* scan(yield* lowestOffsetAt(segment, from, endOffset), options.onBatch);
  } finally {
    segment.pins--;
  }
}

/**
 * Returns the lowest base offset that the batch at the file position `from` may have. Unless the next batch confirms
 * that batch's own offset, it scans all batches before it.
 */
function* lowestOffsetAt(segment: Segment, from: number, endOffset: number): Steps<number> {
  // An index entry that Kafka wrote may stand for several batches, so a contradiction need not be corruption.
  const pair: OffsetRange[] = [];
  yield* scanSegment(segment, {
    from,
    to: segment.sizeBytes,
    headersOnly: true,
    onBatch: ({ baseOffset, nextOffset }) => pair.push({ from: baseOffset, to: nextOffset }) < 2,
  });
  if (pair.length === 2 && pair[0]!.to === pair[1]!.from) return pair[0]!.from;
  let lowest = segment.baseOffset;
  yield* scanSegment(segment, {
    from: 0,
    to: from,
    headersOnly: true,
    order: { nextOffset: lowest, endOffset },
    onFault: skipCorruption,
    onBatch: ({ nextOffset }) => void (lowest = nextOffset),
  });
  return lowest;
}

// Finds the next valid batch after a corrupt part of a segment's file. The length fields in that part cannot be
// trusted.

const WINDOW_BYTES = 256 * 1024;
const MAGIC = 2;
/**
 * The search gives up after this many false matches. A record can be crafted to look like a batch header, and each
 * match costs a checksum.
 */
const MAX_CANDIDATES = 1000;

interface BatchSearch {
  /** Where the corrupt batch begins. */
  readonly corruptAt: number;
  /**
   * The file position where the search starts.
   *
   * It may be before `corruptAt` if the previous batch's checksum was not verified. That batch may have a wrong length
   * field, and `corruptAt` is then not the real start of a batch.
   */
  readonly from: number;
  /** The size of the file. */
  readonly to: number;
  /** Returns true if the offsets of `batch` are plausible at this point of the segment. */
  readonly fits: (batch: BatchView) => boolean;
  /**
   * If true, the search accepts only a batch whose base offset directly follows the last offset of the corrupt batch.
   *
   * Set this if the corrupt batch may be only partly written. A record inside it may contain bytes that look like a
   * valid batch, and the search must not accept those bytes.
   */
  readonly mustContinue: boolean;
  /** Whether the batch at a position has a valid checksum. */
  readonly isSound: (position: number) => Steps<boolean>;
}

/** Returns the position of the next valid batch, or null if there is none. Throws DiskError. */
function* findNextBatch(file: Pick<DiskFile, "read">, search: BatchSearch): Steps<number | null> {
  const { corruptAt, to, fits, isSound } = search;
  const corrupt = yield* headerAt(file, corruptAt);
  if (corrupt === null && search.mustContinue) return null;
  const continues = (batch: BatchView) => batch.baseOffset === corrupt?.nextOffset;
  // First checks the position where the corrupt batch ends according to its length field, which is usually intact. A
  // byte-by-byte search is only the fallback, because it could find a batch that is embedded in a record's value.
  if (corrupt !== null && checkFrame(corrupt.bytes, 0, to - corruptAt) === null) {
    const position = corruptAt + corrupt.sizeBytes;
    const next = yield* headerAt(file, position);
    if (next !== null && continues(next) && fits(next) && (yield* isSound(position))) return position;
  }
  const window = new Uint8Array(WINDOW_BYTES + BATCH_HEADER_BYTES);
  let candidates = 0;
  for (let start = search.from; start < to; start += WINDOW_BYTES) {
    const length = yield* waitFor(file.read(window.subarray(0, Math.min(window.length, to - start)), start));
    const last = Math.min(WINDOW_BYTES - 1, length - BATCH_HEADER_BYTES);
    if (last < 0) break;
    for (let at = nextMagic(window, 0); at <= last; at = nextMagic(window, at + 1)) {
      const batch = new BatchView(window, at);
      if (!fits(batch) || search.mustContinue && !continues(batch)) continue;
      if (checkFrame(window, at, to - start) !== null) continue;
      if (yield* isSound(start + at)) return start + at;
      if (++candidates === MAX_CANDIDATES) return null;
    }
  }
  return null;
}

/**
 * Returns the first position at or after `from` where a batch could start, judging by its magic byte. Returns Infinity
 * if there is none.
 */
function nextMagic(window: Uint8Array, from: number): number {
  const at = window.indexOf(MAGIC, from + MAGIC_AT);
  return at < 0 ? Infinity : at - MAGIC_AT;
}

function* headerAt(file: Pick<DiskFile, "read">, position: number): Steps<BatchView | null> {
  const header = new Uint8Array(BATCH_HEADER_BYTES);
  return (yield* waitFor(file.read(header, position))) < header.length ? null : new BatchView(header);
}

// Finds the places between two batches at which a segment can be divided.

/** The end of a batch, as a file position and as the next offset. */
export interface Boundary {
  readonly position: number;
  readonly offset: number;
}

/**
 * Scans the batches from the file position `from` while `isBefore` accepts them, and returns the end of the last one.
 * Returns null if it accepts none. The scan also ends at a corrupt batch. Throws DiskError.
 */
export function* lastBoundary(
  segment: Segment,
  from: number,
  isBefore: (batch: BatchView, position: number) => boolean,
): Steps<Boundary | null> {
  let last: Boundary | null = null;
  yield* scanBatches(segment, {
    from,
    checkCrc: true,
    onMisplaced: () => false,
    onBatch(batch, position) {
      if (!isBefore(batch, position)) return false;
      last = { position: position + batch.sizeBytes, offset: batch.nextOffset };
      return true;
    },
  });
  return last;
}
