/**
 * Finds the next valid batch after a corrupt part of a segment's file. The length fields in that part cannot be
 * trusted.
 */

import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { DiskFile } from "../../../common/platform/disk.ts";
import { BATCH_HEADER_BYTES, BatchView, checkFrame, MAGIC_AT } from "../../../common/records/batch.ts";

const WINDOW_BYTES = 256 * 1024;
const MAGIC = 2;
/**
 * The search gives up after this many false matches. A record can be crafted to look like a batch header, and each
 * match costs a checksum.
 */
const MAX_CANDIDATES = 1000;

export interface BatchSearch {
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
export function* findNextBatch(file: Pick<DiskFile, "read">, search: BatchSearch): Steps<number | null> {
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
