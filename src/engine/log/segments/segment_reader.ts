/**
 * Walks the batches of a segment file in bounded memory. Recovery, compaction and the `log` commands all read with it,
 * and differ in what they do about corruption. Usage:
 *
 *     while (await reader.fill()) while (reader.next()) use(reader.batch);
 *     if (reader.fault !== null) ...
 */

import type { DiskFile } from "../../../common/platform/disk.ts";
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
} from "../../../common/records/batch.ts";

const WINDOW_BYTES = 1024 * 1024;
/** The size of a read after a batch whose records were skipped. The next batch is probably large too. */
const HEADER_READ_BYTES = 4096;

export interface SegmentReaderOptions {
  /** The file position of the first batch. */
  readonly from: number;
  /** No bytes at or after this file position are read. */
  readonly to: number;
  /** What a valid batch has: only a valid length and magic, also its checksum, or also valid offset fields. */
  readonly checks: "frame" | "checksum" | "all";
  /** The size of a read; 1 MiB by default. */
  readonly windowBytes?: number | undefined;
  /** Of a larger batch, only the header is held. Its checksum is computed piece by piece. Default: `windowBytes`. */
  readonly maxWholeBytes?: number | undefined;
  /**
   * Called for each invalid batch. With this callback, the reader skips an invalid batch if its length is valid. It
   * stops at all other faults.
   */
  readonly onFault?: (fault: BatchFault, isSkipped: boolean) => void;
}

export class SegmentReader {
  /** One reused view of the current batch: {@link next} moves it, and {@link fill} overwrites its bytes. */
  readonly batch: BatchView;
  /** The file position of the current batch, or of the fault. */
  position: number;
  /** False if {@link batch} has only the header. */
  isWhole = true;
  /** The fault at which reading has stopped; null until then. */
  fault: BatchFault | null = null;
  /** How many bytes were read from the file. */
  bytesRead = 0;
  readonly #file: Pick<DiskFile, "read">;
  readonly #options: SegmentReaderOptions;
  readonly #windowBytes: number;
  readonly #maxWholeBytes: number;
  /** The read buffer. Its first `#held` bytes are those of the file from `#windowAt` on. */
  #window: Uint8Array<ArrayBuffer>;
  #windowAt: number;
  #held = 0;
  /** The file position of the next batch. */
  #nextAt: number;
  /** The size of the next batch, if {@link next} has seen its header and needs the rest; otherwise 0. */
  #nextBytes = 0;
  /** The checksum of the next batch, if {@link fill} has computed it piece by piece. */
  #nextChecksum: number | null = null;

  constructor(file: Pick<DiskFile, "read">, options: SegmentReaderOptions) {
    const { from, to, windowBytes = WINDOW_BYTES, maxWholeBytes = windowBytes } = options;
    this.#file = file;
    this.#options = options;
    this.#windowBytes = Math.max(BATCH_HEADER_BYTES, Math.min(windowBytes, to - from));
    this.#maxWholeBytes = maxWholeBytes;
    this.position = this.#windowAt = this.#nextAt = from;
    this.#window = new Uint8Array(this.#windowBytes);
    this.batch = new BatchView(this.#window);
  }

  /** True when no batch follows the current one. */
  get isLast(): boolean {
    return this.#nextAt >= this.#options.to;
  }

  /** How many bytes of the buffer of {@link batch} are those of the file. */
  get heldBytes(): number {
    return this.#held;
  }

  /** Moves to the next valid batch in memory. Returns false when {@link fill} must be called. */
  next(): boolean {
    const { to, checks } = this.#options;
    while (this.fault === null && this.#nextAt < to) {
      const at = this.#nextAt - this.#windowAt;
      const remaining = to - this.#nextAt;
      if (this.#held - at < headerBytes(remaining)) return false;
      const frame = checkFrame(this.#window, at, at + remaining);
      if (frame !== null) return this.#stop(frame);
      const size = batchBytes(this.#window, at);
      const isWhole = size <= this.#maxWholeBytes;
      const isReady = size <= this.#held - at ||
        (!isWhole && (checks === "frame" || this.#nextChecksum !== null));
      this.#nextBytes = isReady ? 0 : size;
      if (!isReady) return false;
      this.batch.at = at;
      this.position = this.#nextAt;
      this.isWhole = isWhole;
      const fault = checks === "frame" ? null : this.#verify(at, size);
      if (fault !== null && this.#options.onFault === undefined) return this.#stop(fault);
      this.#nextAt += size;
      if (fault === null) return true;
      this.#options.onFault?.(fault, true);
    }
    return false;
  }

  #verify(at: number, size: number): BatchFault | null {
    const checksum = this.#nextChecksum ?? checksumOf(this.#window, at, at + size);
    this.#nextChecksum = null;
    if (checksum !== this.batch.crc) return "crc mismatch";
    if (this.#options.checks !== "all") return null;
    return verifyBatch(this.#window, at, { end: at + size, checkCrc: false });
  }

  #stop(fault: BatchFault): false {
    this.position = this.#nextAt;
    this.fault = fault;
    this.#options.onFault?.(fault, false);
    return false;
  }

  /** Reads more of the file. Returns false at the end, or at a fault. Throws DiskError. */
  async fill(): Promise<boolean> {
    if (this.fault !== null || this.isLast) return false;
    const remaining = this.#options.to - this.#nextAt;
    const isInPieces = this.#nextBytes > this.#maxWholeBytes;
    const needed = Math.max(headerBytes(remaining), isInPieces ? 0 : this.#nextBytes);
    const isShort = !this.isWhole && this.#options.checks === "frame" && needed <= HEADER_READ_BYTES;
    const usual = isShort ? Math.min(HEADER_READ_BYTES, this.#windowBytes) : this.#windowBytes;
    const wanted = Math.min(remaining, Math.max(needed, usual));
    this.#slide(wanted);
    if (isInPieces) return await this.#checksumInPieces() || this.#stop("truncated");
    this.#held += await this.#read(this.#window.subarray(this.#held, wanted), this.#windowAt + this.#held);
    return this.#held >= needed || this.#stop("truncated");
  }

  /** Moves the start of the next batch to the start of the window, which can then hold `bytes`. */
  #slide(bytes: number): void {
    const ahead = this.#window.subarray(Math.min(this.#nextAt - this.#windowAt, this.#held), this.#held);
    if (bytes > this.#window.length) this.batch.bytes = this.#window = new Uint8Array(bytes);
    this.#window.set(ahead);
    this.#held = ahead.length;
    this.#windowAt = this.#nextAt;
  }

  /** Computes the checksum of the next batch, and leaves its header in the window. False if the file ends early. */
  async #checksumInPieces(): Promise<boolean> {
    const header = this.#window.slice(0, BATCH_HEADER_BYTES);
    const { magic } = new BatchView(header);
    const end = this.#nextAt + this.#nextBytes;
    let checksum = checksumOf(this.#window, 0, this.#held);
    for (let at = this.#nextAt + this.#held; at < end;) {
      const piece = this.#window.subarray(0, Math.min(this.#windowBytes, end - at));
      const length = await this.#read(piece, at);
      if (length === 0) return false;
      checksum = extendChecksum(checksum, magic, piece, length);
      at += length;
    }
    this.#window.set(header);
    this.#held = BATCH_HEADER_BYTES;
    this.#nextChecksum = checksum;
    return true;
  }

  async #read(target: Uint8Array, position: number): Promise<number> {
    const length = await this.#file.read(target, position);
    this.bytesRead += length;
    return length;
  }
}
