/**
 * Reads all batches of a file in bounded memory, and reports the position and fault of each invalid batch. Recovery
 * truncates a log at the first fault. This reader instead continues after a damaged batch, if the end of that batch is
 * known. Usage:
 *
 *     do while (reader.take()) use(reader.batch); while (await reader.more());
 */

import {
  BATCH_HEADER_BYTES,
  batchBytes,
  type BatchFault,
  BatchView,
  checkFrame,
  checksumOf,
  extendChecksum,
  headerBytes,
  verifyBatch,
} from "../../records/batch.ts";
import type { ReadableFile } from "./segment_files.ts";

/** The size of one read; the same amount is read ahead. */
const CHUNK_BYTES = 1024 * 1024;
/** Larger batches are checked in parts and never held in memory as a whole. */
const MAX_HELD_BYTES = 128 * 1024 * 1024;

/** A damaged place in a file. */
export interface Damage {
  /** The byte position of the damage in the file. */
  readonly position: number;
  readonly what: string;
}

export interface SegmentReaderOptions {
  /** The end of the bytes to check; the end of the file by default. */
  readonly to?: number;
  readonly onDamage: (damage: Damage) => void;
}

/**
 * A batch that does not fit into the read buffer. This object holds the whole batch, or only the header if the batch is
 * huge.
 */
interface LargeBatch {
  readonly bytes: Uint8Array;
  readonly position: number;
  readonly fault: BatchFault | null;
  readonly isWhole: boolean;
}

export class SegmentReader {
  /** The current batch; valid until the next call. */
  readonly batch = new BatchView(new Uint8Array(0));
  /** The file position at which the current batch begins. */
  position = 0;
  /** False when the current batch is too large to hold, and {@link batch} has its header only. */
  isWhole = true;

  readonly #file: ReadableFile;
  readonly #to: number;
  readonly #onDamage: (damage: Damage) => void;
  /**
   * The read buffer. Each new chunk of the file is read into the second half. If the previous chunk ended in the middle
   * of a batch, the start of that batch is copied into the first half.
   */
  #window = new Uint8Array(2 * CHUNK_BYTES);
  #spare = new Uint8Array(2 * CHUNK_BYTES);
  /** The unprocessed bytes in the read buffer start at `#from` and end at `#until`. */
  #from = CHUNK_BYTES;
  #until = CHUNK_BYTES;
  /** The file position that corresponds to the end of the buffered bytes. */
  #fileAt = 0;
  /** The pending read-ahead, which reads the next chunk into the second half of `#spare`. */
  #ahead: Promise<number> | null = null;
  #large: LargeBatch | null = null;
  /** The buffer for large batches, reused for each one. */
  #held = new Uint8Array(0);
  #stopped = false;

  constructor(file: ReadableFile, options: SegmentReaderOptions) {
    this.#file = file;
    this.#to = options.to ?? file.size;
    this.#onDamage = options.onDamage;
  }

  /** How much of the file has been read. */
  get readBytes(): number {
    return this.#fileAt;
  }

  /**
   * Moves to the next valid batch in the buffer. Returns false if more data must be read first, or if no batch is left.
   */
  take(): boolean {
    if (this.#large !== null && this.#takeLarge(this.#large)) return true;
    while (!this.#stopped && this.#hasHeader()) {
      const at = this.#from;
      const position = this.#fileAt - (this.#until - at);
      const frame = checkFrame(this.#window, at, at + this.#to - position);
      if (frame !== null) return this.#stop(position, frame);
      const size = batchBytes(this.#window, at);
      if (size > this.#until - at) return false;
      this.#from = at + size;
      const fault = verifyBatch(this.#window, at, { end: at + size });
      if (fault === null) return this.#accept(this.#window, at, position);
      this.#onDamage({ position, what: describe(fault, this.#window, at) });
    }
    return false;
  }

  /** Reads more of the file into the buffer. Returns false at the end. Throws DiskError. */
  async more(): Promise<boolean> {
    if (this.#stopped) return false;
    const held = this.#until - this.#from;
    const position = this.#fileAt - held;
    if (position >= this.#to) return this.#stop(position, null);
    const size = this.#hasHeader() ? batchBytes(this.#window, this.#from) : 0;
    return size > CHUNK_BYTES ? await this.#loadLarge(position, size) : await this.#slide(held, position);
  }

  /** Whether the buffer contains the next header. */
  #hasHeader(): boolean {
    const held = this.#until - this.#from;
    return held > 0 && held >= headerBytes(this.#to - (this.#fileAt - held));
  }

  #accept(bytes: Uint8Array, at: number, position: number, isWhole = true): true {
    this.batch.bytes = bytes;
    this.batch.at = at;
    this.position = position;
    this.isWhole = isWhole;
    return true;
  }

  #stop(position: number, fault: BatchFault | null): false {
    this.#stopped = true;
    if (fault === null) return false;
    const rest = this.#to - position;
    this.#onDamage({ position, what: `${fault}; the last ${rest} bytes are not valid batches` });
    return false;
  }

  /** Reads the next chunk of the file, and appends it to the unprocessed bytes. Returns false if the file has ended. */
  async #slide(held: number, position: number): Promise<boolean> {
    const read = await (this.#ahead ?? this.#readChunk(this.#fileAt));
    this.#ahead = null;
    if (read === 0) return this.#stop(position, "truncated");
    this.#spare.set(this.#window.subarray(this.#from, this.#until), CHUNK_BYTES - held);
    [this.#window, this.#spare] = [this.#spare, this.#window];
    this.#from = CHUNK_BYTES - held;
    this.#until = CHUNK_BYTES + read;
    this.#fileAt += read;
    if (this.#fileAt < this.#to) this.#ahead = this.#readChunk(this.#fileAt);
    return true;
  }

  #readChunk(position: number): Promise<number> {
    const length = Math.min(CHUNK_BYTES, this.#to - position);
    if (length <= 0) return Promise.resolve(0);
    return this.#file.read(this.#spare.subarray(CHUNK_BYTES, CHUNK_BYTES + length), position);
  }

  async #loadLarge(position: number, size: number): Promise<boolean> {
    await this.#ahead;
    this.#ahead = null;
    const isWhole = size <= MAX_HELD_BYTES;
    const length = isWhole ? size : BATCH_HEADER_BYTES;
    if (this.#held.length < length) this.#held = new Uint8Array(length);
    const bytes = this.#held.subarray(0, length);
    if (await this.#file.read(bytes, position) < bytes.length) return this.#stop(position, "truncated");
    const fault = isWhole ? verifyBatch(bytes, 0) : await this.#checkInPieces(bytes, position, size);
    this.#large = { bytes, position, fault, isWhole };
    this.#from = this.#until = CHUNK_BYTES;
    this.#fileAt = position + size;
    return true;
  }

  async #checkInPieces(header: Uint8Array, position: number, size: number): Promise<BatchFault | null> {
    const { magic } = new BatchView(header);
    let crc = checksumOf(header, 0, header.length);
    for (let at = position + BATCH_HEADER_BYTES; at < position + size;) {
      const part = this.#spare.subarray(0, Math.min(CHUNK_BYTES, position + size - at));
      const read = await this.#file.read(part, at);
      if (read === 0) return "truncated";
      crc = extendChecksum(crc, magic, part, read);
      at += read;
    }
    const matches = crc === new BatchView(header).crc;
    return matches ? verifyBatch(header, 0, { end: size, checkCrc: false }) : "crc mismatch";
  }

  #takeLarge({ bytes, position, fault, isWhole }: LargeBatch): boolean {
    this.#large = null;
    if (fault === null) return this.#accept(bytes, 0, position, isWhole);
    this.#onDamage({ position, what: describe(fault, bytes, 0) });
    return false;
  }
}

/**
 * Describes the fault of a batch, with the size and offsets from its header. These values may be wrong if the header
 * itself is damaged.
 */
function describe(fault: BatchFault, bytes: Uint8Array, at: number): string {
  const batch = new BatchView(bytes, at);
  const { baseOffset, lastOffset, sizeBytes } = batch;
  const stored = batch.crc.toString(16).padStart(8, "0");
  const detail = fault !== "crc mismatch" ? "" : ` (stored ${stored})`;
  return `${fault}${detail} in a batch of ${sizeBytes} bytes whose header has offsets ${baseOffset} to ` +
    `${lastOffset}`;
}
