/**
 * Reads batches that are not cached in memory from a segment's file. It verifies their checksums and offsets.
 * Corruption is returned as a {@link SegmentCorruption}, not thrown.
 */

import { BatchView, checkFrame, headerBytes, verifyBatch } from "../../../common/records/batch.ts";
import type { KnownEpochs } from "../files/leader_epoch_cache.ts";
import type { OffsetIndex } from "../segments/offset_index.ts";
import type { Segment } from "../segments/segment.ts";
import { baseOffsetAt, firstOffsetOf, MisplacedBatches, SegmentCursor } from "../segments/segment_cursor.ts";
import type { ReadOptions } from "./log_read.ts";

/** Extra bytes to read, so that the scan from the index entry to the offset rarely needs another read. */
const SLACK_BYTES = 8 * 1024;

interface SegmentReadOptions extends ReadOptions {
  readonly offset: number;
  readonly maxBytes: number;
  /**
   * The segment's index, used to find the start of the read. The index is not trusted: a wrong entry counts as
   * corruption.
   */
  readonly index: OffsetIndex;
}

/** The expected properties of a segment. Batches that are read from its file are checked against them. */
interface SegmentTruth {
  /** The exclusive end offset of the segment. */
  readonly endOffset: number;
  /** The leader epochs that the batches must match; null to skip this check. */
  readonly epochs: KnownEpochs | null;
  /** If true, a read skips a batch with corrupt offsets instead of failing. See {@link PartitionLog.readsPastGaps}. */
  readonly readsPastGaps: boolean;
}

/** Describes corruption found in a segment file: the file does not match the written records or the index. */
export class SegmentCorruption {
  readonly fault: string;
  /** The base offset of the corrupt segment, if known. */
  readonly offset: number | undefined;

  constructor(fault: string, offset?: number) {
    this.fault = fault;
    this.offset = offset;
  }
}

const DIFFERENT_BATCH = "found a different batch at the expected position";

/** The requested offset may belong to a batch with wrong offsets. The next valid batch begins at the offset `to`. */
export class MisplacedOffsets extends SegmentCorruption {
  readonly to: number;

  constructor(to: number) {
    super(DIFFERENT_BATCH);
    this.to = to;
  }
}

/**
 * The result of a segment read: valid batches in a buffer from {@link Segment.readBuffers}, or the corruption found.
 * The buffer is empty if the first batch exceeds the offset or size limit of the read.
 */
export type SegmentRead = Uint8Array | SegmentCorruption;

const EMPTY = new Uint8Array(0);
/**
 * The error for an index entry that points to the wrong batch. It is the only corruption that rebuilding the index can
 * repair.
 */
export const MISLED = new SegmentCorruption("the index points to the wrong batch");
const MISSING = new SegmentCorruption(DIFFERENT_BATCH);
const SHORTENED = new SegmentCorruption("the file is shorter than expected");

/**
 * Reads whole batches, starting with the batch that holds an offset. Returns null if all batches of the segment end
 * before the offset, which is then in a later segment. Throws DiskError.
 */
export async function readSegment(
  segment: Segment,
  options: SegmentReadOptions,
  truth: SegmentTruth,
): Promise<SegmentRead | null> {
  const { offset, maxBytes, upTo, minOneBatch, index } = options;
  const end = segment.sizeBytes;
  const entry = index.floor(offset);
  let position = index.positionFor(offset);
  const search = new OffsetSearch(segment, offset, truth);
  while (position < end) {
    const remaining = end - position;
    const bytes = await readUpTo(segment, position, Math.min(maxBytes + SLACK_BYTES, remaining));
    const batch = new BatchView(bytes);
    if (entry >= 0 && position === index.positionAt(entry)) {
      // Checks that the index entry matches its batch. An entry that points too far ahead would make the read skip
      // records.
      if (!hasHeader(batch, remaining) || batch.lastOffset !== index.offsetAt(entry)) return MISLED;
      search.cursor.from = batch.baseOffset;
    }
    const found = await search.run(batch, position);
    if (found instanceof SegmentCorruption) return found;
    if (!found) {
      position += batch.at;
      segment.readBuffers.release(bytes);
      continue;
    }
    const from = batch.at;
    const size = batch.sizeBytes;
    if (batch.lastOffset >= upTo || size > maxBytes && !minOneBatch) {
      segment.readBuffers.release(bytes);
      return EMPTY;
    }
    const wanted = { cursor: search.cursor, epochs: truth.epochs, upTo, maxBytes, remaining };
    if (size <= maxBytes && from + size <= bytes.length) {
      return verifiedBatches(segment, bytes, { ...wanted, from }, position);
    }
    segment.readBuffers.release(bytes);
    const one = await readUpTo(segment, position + from, size);
    if (one.length < size) return SHORTENED;
    return verifiedBatches(segment, one, { ...wanted, from: 0, maxBytes: size }, position + from);
  }
  return search.isMissing(search.cursor.from, truth.endOffset) ? new MisplacedOffsets(truth.endOffset) : null;
}

/**
 * Verifies the requested batches in `bytes`, and returns them or the corruption. `position` is the file position of
 * `bytes`.
 */
function verifiedBatches(
  segment: Segment,
  bytes: Uint8Array,
  wanted: BatchesWanted,
  position: number,
): SegmentRead {
  const end = endOfSound(bytes, wanted);
  if (typeof end === "string") {
    segment.readBuffers.release(bytes);
    return new SegmentCorruption(end);
  }
  segment.trusted.onVerified(position + wanted.from, position + end);
  return bytes.subarray(wanted.from, end);
}

/**
 * Returns true if the buffer contains the header of the current batch. `remaining` is the number of bytes from the
 * start of the buffer to the end of the segment.
 */
function hasHeader({ at, bytes }: BatchView, remaining: number): boolean {
  return at < remaining && bytes.length - at >= headerBytes(remaining - at);
}

async function readUpTo(segment: Segment, position: number, length: number): Promise<Uint8Array> {
  const bytes = segment.readBuffers.acquire(length);
  const read = await segment.read(bytes, position);
  return bytes.subarray(0, read);
}

/** Walks to the batch that holds an offset, or to the next batch if compaction has left a gap. */
class OffsetSearch {
  readonly cursor: SegmentCursor;
  readonly #segment: Segment;
  readonly #offset: number;
  readonly #truth: SegmentTruth;
  readonly #misplaced = new MisplacedBatches();

  constructor(segment: Segment, offset: number, truth: SegmentTruth) {
    this.#segment = segment;
    this.#offset = offset;
    this.#truth = truth;
    this.cursor = new SegmentCursor(segment.baseOffset, truth.endOffset);
  }

  /**
   * Called after the search has skipped batches with corrupt offsets. Returns true if one of them may hold the
   * requested offset. `from` and `to` are the gap between the valid batches. The call forgets the skipped batches.
   */
  isMissing(from: number, to: number): boolean {
    const mayBe = this.#misplaced.mayFill({ from, to });
    return mayBe && this.#offset < to && !this.#truth.readsPastGaps;
  }

  /**
   * Advances `batch` through its buffer. The buffer was read from the file at `position`. Returns true when the
   * requested batch is reached. Returns false if the next header is outside the buffer.
   */
  async run(batch: BatchView, position: number): Promise<boolean | SegmentCorruption> {
    const remaining = this.#segment.sizeBytes - position;
    const { cursor } = this;
    let previousAt = -1;
    while (hasHeader(batch, remaining)) {
      const { bytes, at, baseOffset, lastOffset } = batch;
      const fault = checkFrame(bytes, at, remaining);
      if (fault !== null) return new SegmentCorruption(fault);
      const { from } = cursor;
      let found = cursor.place(batch, bytes.length, remaining);
      if (found === "undecided") {
        found = cursor.placeBefore(batch, await this.#readOffset(position + at + batch.sizeBytes));
      }
      if (found === "misplaced") this.#misplaced.add(batch);
      else {
        const isMissing = this.isMissing(from, firstOffsetOf(batch, from));
        if (lastOffset >= this.#offset) {
          if (baseOffset <= this.#offset) return true;
          if (isMissing) return new MisplacedOffsets(baseOffset);
          // No batch contains the requested offset. Either there is a real offset gap, or the previous batch has a
          // corrupt last offset. The checksum of the previous batch tells which is the case.
          const isHidden = previousAt >= 0 && verifyBatch(bytes, previousAt) === "crc mismatch";
          return isHidden ? MISSING : true;
        }
      }
      previousAt = at;
      batch.at = at + batch.sizeBytes;
    }
    // If not even the first header is in the buffer, the file is shorter than the segment's recorded size.
    return batch.at > 0 ? false : SHORTENED;
  }

  /** Reads the base offset of the batch at a file position; null if there is no batch. */
  async #readOffset(position: number): Promise<number | null> {
    const remaining = this.#segment.sizeBytes - position;
    const header = await readUpTo(this.#segment, position, headerBytes(remaining));
    const offset = baseOffsetAt(header, 0, remaining);
    this.#segment.readBuffers.release(header);
    return offset;
  }
}

// Validates the batches that were read from a file before they are sent, because a disk can return corrupt data.
//
// This cannot be left to consumers. Some never verify the checksum, and the checksum does not cover base offsets and
// leader epochs.

/** Where to look for batches in a buffer, and what must be true of them. */
interface BatchesWanted {
  /** The cursor of the search that has found the first batch. */
  readonly cursor: SegmentCursor;
  /** The position of the first batch. The offsets of that batch are known to be correct. */
  readonly from: number;
  /** The maximum total size of the returned batches. */
  readonly maxBytes: number;
  /** All batches must end before this offset. */
  readonly upTo: number;
  /** The number of bytes from the start of the buffer to the end of the segment. */
  readonly remaining: number;
  /** The leader epochs that the batches must match; null to skip this check. */
  readonly epochs: KnownEpochs | null;
}

/**
 * Verifies the batches in `bytes`. Returns the position where they end, or a description of the corruption.
 *
 * A batch with an invalid length or misplaced offsets only ends the result before it. A wrong checksum or leader epoch
 * fails the whole read, including the valid batches before it. The corrupt batch could be an abort marker, and without
 * it a consumer would treat the aborted records as committed.
 */
function endOfSound(bytes: Uint8Array, wanted: BatchesWanted): number | string {
  const { from, upTo, remaining, cursor, epochs } = wanted;
  const limit = Math.min(bytes.length, from + wanted.maxBytes);
  const batch = new BatchView(bytes);
  let end = from;
  while (checkFrame(bytes, end, limit) === null) {
    batch.at = end;
    if (batch.lastOffset >= upTo) break;
    if (end === from) cursor.from = batch.nextOffset;
    else {
      const found = cursor.place(batch, bytes.length, remaining);
      // An undecided batch is left for the next read.
      if (found === "undecided" || found === "misplaced") break;
    }
    const fault = faultOf(batch, epochs);
    if (fault !== null) return fault;
    end += batch.sizeBytes;
  }
  return end;
}

/** Verifies a batch's checksum and leader epoch. Returns a description of the fault, or null if the batch is valid. */
function faultOf(batch: BatchView, epochs: KnownEpochs | null): string | null {
  const { baseOffset, lastOffset, partitionLeaderEpoch } = batch;
  const fault = verifyBatch(batch.bytes, batch.at);
  if (fault !== null) return `a batch with ${fault} at offset ${baseOffset}`;
  const epoch = epochs?.epochAt(lastOffset) ?? -1;
  return epoch < 0 || epoch === partitionLeaderEpoch
    ? null
    : `a batch has epoch ${partitionLeaderEpoch} at offset ${baseOffset}, expected epoch ${epoch}`;
}
