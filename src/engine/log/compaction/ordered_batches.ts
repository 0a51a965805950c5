/** The batches of a segment for compaction: each one is whole and verified, and their offsets are in order. */

import type { BatchFault, BatchView } from "../../../common/records/batch.ts";
import type { PartitionLog } from "../partition_log.ts";
import type { Segment } from "../segments/segment.ts";
import { SegmentCursor } from "../segments/segment_cursor.ts";
import { SegmentReader } from "../segments/segment_reader.ts";

/** Used like a {@link SegmentReader}. It also checks the order, because a checksum does not cover the base offset. */
export class OrderedBatches {
  readonly #reader: SegmentReader;
  readonly #cursor: SegmentCursor;
  #isOutOfOrder = false;

  /**
   * Reads from the batch at the file position `from` to the current end of the segment. No batch may start below
   * `fromOffset`, which is the segment's base offset by default.
   */
  constructor(
    log: PartitionLog,
    segment: Segment,
    options: { readonly from: number; readonly fromOffset?: number; readonly windowBytes: number },
  ) {
    this.#reader = new SegmentReader(
      new ReadAhead(segment, segment.sizeBytes),
      { ...options, to: segment.sizeBytes, checks: "all", maxWholeBytes: Infinity },
    );
    this.#cursor = new SegmentCursor(options.fromOffset ?? segment.baseOffset, log.endOf(segment));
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
    this.#isOutOfOrder = this.#cursor.placeBefore(this.batch, null) === "misplaced";
    return !this.#isOutOfOrder;
  }
}

const AT_ONCE_BYTES = 1024 * 1024;
/** Blocks double up to this size, which is about what compaction processes in its longest time slice. */
const MAX_BLOCK_BYTES = 4 * 1024 * 1024;

interface Block {
  readonly position: number;
  readonly bytes: Uint8Array;
}

/**
 * Reads a segment from front to back for compaction, which keeps up with producers only if it rarely waits for a read.
 * Cached bytes are read on this thread. Other bytes are read in blocks, and the next block loads while the caller works
 * on the current one.
 */
export class ReadAhead {
  readonly #segment: Pick<Segment, "file" | "read">;
  readonly #endPosition: number;
  #current: Block = { position: 0, bytes: new Uint8Array(0) };
  #next: Promise<Block> | null = null;
  #blockBytes = 0;
  /** The blocks alternate between two buffers. */
  readonly #buffers: (Uint8Array | undefined)[] = [undefined, undefined];

  /** Nothing at or after `endPosition` is read. */
  constructor(segment: Pick<Segment, "file" | "read">, endPosition: number) {
    this.#segment = segment;
    this.#endPosition = endPosition;
  }

  /** Fills `target`, and returns fewer bytes only at the end of the file. Throws DiskError. */
  async read(target: Uint8Array, position: number): Promise<number> {
    let done = 0;
    while (done < target.length) {
      const at = position + done;
      const rest = target.subarray(done);
      if (!holds(this.#current, at)) {
        if (this.#next === null && rest.length <= AT_ONCE_BYTES && this.#isCached(at, rest.length)) {
          return done + this.#segment.file().readNow(rest, at);
        }
        await this.#advance(at, rest.length);
        if (!holds(this.#current, at)) break;
      }
      const from = at - this.#current.position;
      const part = this.#current.bytes.subarray(from, from + rest.length);
      rest.set(part);
      done += part.length;
    }
    return done;
  }

  #isCached(position: number, length: number): boolean {
    return this.#segment.file().isCached?.(position, length) === true;
  }

  async #advance(position: number, wantedBytes: number): Promise<void> {
    const loaded = await this.#next;
    this.#next = null;
    this.#blockBytes = Math.min(MAX_BLOCK_BYTES, Math.max(wantedBytes, 2 * this.#blockBytes));
    this.#current = loaded?.position === position ? loaded : await this.#load(position);
    const end = position + this.#current.bytes.length;
    const length = Math.min(this.#blockBytes, this.#endPosition - end);
    if (end === position || length <= 0 || this.#isCached(end, length)) return;
    this.#next = this.#load(end);
    // The error is thrown when the block is needed. A pass that ends earlier has no use for it.
    this.#next.catch(() => {});
  }

  async #load(position: number): Promise<Block> {
    const leftBytes = Math.max(0, this.#endPosition - position);
    const length = Math.min(this.#blockBytes, leftBytes);
    let buffer = this.#buffers.shift();
    if (buffer === undefined || buffer.length < length) {
      buffer = new Uint8Array(Math.min(MAX_BLOCK_BYTES, leftBytes));
    }
    this.#buffers.push(buffer);
    const readBytes = await this.#segment.read(buffer.subarray(0, length), position);
    return { position, bytes: buffer.subarray(0, readBytes) };
  }
}

function holds({ position, bytes }: Block, at: number): boolean {
  return at >= position && at < position + bytes.length;
}
