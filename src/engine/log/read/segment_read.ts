/**
 * Reads batches that are not cached in memory from a segment's file. It verifies their checksums and offsets.
 * Corruption is returned as a {@link SegmentCorruption}, not thrown.
 */

import { BatchView, checkFrame, headerBytes, verifyBatch } from "../../../common/records/batch.ts";
import { firstOffsetOf, isMisplaced, MisplacedBatches } from "../segments/batch_order.ts";
import type { KnownEpochs } from "../files/leader_epoch_cache.ts";
import type { ReadOptions } from "./log_read.ts";
import type { OffsetIndex } from "../segments/offset_index.ts";
import { type BatchesWanted, endOfSound, offsetAt } from "./sound_batches.ts";
import type { Segment } from "../segments/segment.ts";

/** Extra bytes to read, so that the scan from the index entry to the offset rarely needs another read. */
const SLACK_BYTES = 8 * 1024;

export interface SegmentReadOptions extends ReadOptions {
  readonly offset: number;
  readonly maxBytes: number;
  /**
   * The segment's index, used to find the start of the read. The index is not trusted: a wrong entry counts as
   * corruption.
   */
  readonly index: OffsetIndex;
}

/** The expected properties of a segment. Batches that are read from its file are checked against them. */
export interface SegmentTruth {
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
      search.nextOffset = batch.baseOffset;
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
    const wanted = { ...truth, upTo, maxBytes, remaining };
    if (size <= maxBytes && from + size <= bytes.length) {
      return verifiedBatches(segment, bytes, { ...wanted, from }, position);
    }
    segment.readBuffers.release(bytes);
    const one = await readUpTo(segment, position + from, size);
    if (one.length < size) return SHORTENED;
    return verifiedBatches(segment, one, { ...wanted, from: 0, maxBytes: size }, position + from);
  }
  return search.isMissing(truth.endOffset) ? new MisplacedOffsets(truth.endOffset) : null;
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
  /** The offset after the last batch that the search has skipped. */
  nextOffset: number;
  readonly #segment: Segment;
  readonly #offset: number;
  readonly #truth: SegmentTruth;
  readonly #misplaced = new MisplacedBatches();

  constructor(segment: Segment, offset: number, truth: SegmentTruth) {
    this.#segment = segment;
    this.#offset = offset;
    this.#truth = truth;
    this.nextOffset = segment.baseOffset;
  }

  /**
   * Called after the search has skipped batches with corrupt offsets. Returns true if one of them may hold the
   * requested offset. `to` is the base offset of the next valid batch. The call forgets the skipped batches.
   */
  isMissing(to: number): boolean {
    const mayBe = this.#misplaced.mayFill({ from: this.nextOffset, to });
    return mayBe && this.#offset < to && !this.#truth.readsPastGaps;
  }

  /**
   * Advances `batch` through its buffer. The buffer was read from the file at `position`. Returns true when the
   * requested batch is reached. Returns false if the next header is outside the buffer.
   */
  async run(batch: BatchView, position: number): Promise<boolean | SegmentCorruption> {
    const remaining = this.#segment.sizeBytes - position;
    let previousAt = -1;
    while (hasHeader(batch, remaining)) {
      const { bytes, at, baseOffset, lastOffset } = batch;
      const fault = checkFrame(bytes, at, remaining);
      if (fault !== null) return new SegmentCorruption(fault);
      const gap = { from: this.nextOffset, to: this.#truth.endOffset };
      const leavesGap = firstOffsetOf(batch, gap.from) > gap.from;
      const following = leavesGap ? await this.#followingOffset(batch, position) : null;
      if (isMisplaced(batch, gap, following)) this.#misplaced.add(batch);
      else {
        const isMissing = this.isMissing(firstOffsetOf(batch, this.nextOffset));
        if (lastOffset >= this.#offset) {
          if (baseOffset <= this.#offset) return true;
          if (isMissing) return new MisplacedOffsets(baseOffset);
          // No batch contains the requested offset. Either there is a real offset gap, or the previous batch has a
          // corrupt last offset. The checksum of the previous batch tells which is the case.
          const isHidden = previousAt >= 0 && verifyBatch(bytes, previousAt) === "crc mismatch";
          return isHidden ? MISSING : true;
        }
        this.nextOffset = batch.nextOffset;
      }
      previousAt = at;
      batch.at = at + batch.sizeBytes;
    }
    // If not even the first header is in the buffer, the file is shorter than the segment's recorded size.
    return batch.at > 0 ? false : SHORTENED;
  }

  /** Returns the base offset of the batch that follows the given batch, or null if there is none. */
  async #followingOffset({ bytes, at, sizeBytes }: BatchView, position: number): Promise<number | null> {
    const next = at + sizeBytes;
    const { sizeBytes: end } = this.#segment;
    const known = offsetAt(bytes, next, end - position);
    if (known !== undefined) return known;
    const header = await readUpTo(this.#segment, position + next, headerBytes(end - position - next));
    const offset = offsetAt(header, 0, end - position - next) ?? null;
    this.#segment.readBuffers.release(header);
    return offset;
  }
}
