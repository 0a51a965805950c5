/**
 * The bytes that a connection has received and not yet handled. They consist of frames: an int32 length, followed by
 * that many bytes.
 *
 * One buffer is reused for all reads. It grows for a large frame and shrinks afterwards. A client must send part of a
 * large frame before all its space is allocated, so a false length cannot waste much memory.
 *
 * Some network implementations deliver data in chunks that they allocate themselves ({@link ReceiveBuffer.accept}).
 * Frames are then read directly from the chunk. Only small chunks and frames that span chunks are copied.
 */

import { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { debugging } from "../../../common/core/debugging.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { BufferPool } from "./buffer_pool.ts";

/** The initial size of a connection's receive buffer, in bytes. */
const INITIAL_BYTES = 4096;
/** The size to which a larger receive buffer shrinks when traffic is light, in bytes. */
const NORMAL_BYTES = 64 * 1024;
/**
 * The buffer size for a busy client, in bytes. A client is busy while it sends faster than the buffer is emptied. This
 * size allows fewer, larger reads.
 */
const BUSY_BYTES = 512 * 1024;
/**
 * The most bytes that are allocated for a frame on the basis of its length field alone. For a larger frame, the client
 * must first send half of this amount.
 */
const TRUSTED_BYTES = 1024 * 1024 + 64 * 1024;
/** Chunks up to this size, in bytes, are copied, which costs less than using them in place. */
export const COPIED_BYTES = 2048;
/**
 * Tests overwrite handled requests with this byte, to detect any later use of them. Decoding these bytes gives a
 * negative length or invalid UTF-8.
 */
const OVERWRITTEN = 0xdb;
const EMPTY = new Uint8Array(0);
/** The minimum size of a request: its API key, API version and correlation id. */
const MIN_FRAME_BYTES = 8;

export class ReceiveBuffer {
  /** The memory that holds the received frames: the reusable buffer, or a chunk from the network. */
  bytes: Uint8Array<ArrayBuffer> = EMPTY;
  /** Holds the connection's reusable buffer while {@link bytes} points to a chunk from the network. Otherwise null. */
  #reusable: Uint8Array<ArrayBuffer> | null = null;
  /** Reads the frame that {@link nextFrame} has found. */
  readonly frame: ByteReader = new ByteReader(EMPTY);
  readonly #pool: BufferPool;
  #minFrameBytes = MIN_FRAME_BYTES;
  #maxFrameBytes: number;
  #from = 0;
  #to = 0;
  #hasSkipped = false;
  /** How many bytes the last read returned, and whether it filled the buffer. */
  #lastRead = 0;
  #lastReadFilled = false;

  constructor(pool: BufferPool, maxFrameBytes: number) {
    this.#pool = pool;
    this.#maxFrameBytes = maxFrameBytes;
  }

  /** Returns the free space into which the next read may put bytes. It is never empty. */
  space(): Uint8Array<ArrayBuffer> {
    this.leaveChunk();
    this.#makeRoom();
    return this.bytes.subarray(this.#to);
  }

  /**
   * Adds the bytes of `chunk`, starting at position `from`, and takes ownership of the chunk. Returns the number of
   * bytes added.
   *
   * The method may add only a part of the chunk, just enough to complete an earlier frame. In that case, call
   * {@link nextFrame} until it returns false, and then call this method again with the rest.
   */
  accept(chunk: Uint8Array<ArrayBuffer>, from = 0): number {
    const held = this.#to - this.#from;
    const offered = chunk.length - from;
    if (held === 0 && chunk.length > COPIED_BYTES) {
      this.#reusable ??= this.#spare();
      this.bytes = chunk;
      this.#from = from;
      this.#to = chunk.length;
      return offered;
    }
    let wanted = offered;
    if (chunk.length > COPIED_BYTES) wanted = held < 4 ? 4 - held : 4 + this.frameLength - held;
    this.leaveChunk();
    this.#makeRoom();
    const count = Math.min(wanted, offered, this.bytes.length - this.#to);
    this.bytes.set(count === chunk.length ? chunk : chunk.subarray(from, from + count), this.#to);
    this.#to += count;
    return count;
  }

  /**
   * Stops using the current network chunk, by copying its unhandled bytes to the connection's reusable buffer. Returns
   * false if the caller may free the chunk, which is the normal case.
   *
   * Set `isPaused` if reading from the socket is paused. This has two effects:
   * - No space is allocated for the missing part of an incomplete frame.
   * - If more than half of the chunk is unhandled, the chunk itself becomes the reusable buffer. The method then
   *   returns true, and the caller must not free the chunk.
   */
  leaveChunk(isPaused = false): boolean {
    if (this.#reusable === null) return false;
    const rest = this.bytes.subarray(this.#from, this.#to);
    if (isPaused && rest.length > this.bytes.length / 2) {
      if (this.#reusable.length > NORMAL_BYTES) this.#pool.releaseBuffer(this.#reusable);
      this.#reusable = null;
      return true;
    }
    const wanted = rest.length === 0 || isPaused
      ? rest.length
      : this.#wantedBytes(rest.length, Math.max(this.#reusable.length, INITIAL_BYTES));
    this.bytes = this.#reusable;
    this.#reusable = null;
    this.#from = this.#to = 0;
    if (wanted > this.bytes.length) this.#resize(wanted);
    this.bytes.set(rest);
    this.#to = rest.length;
    return false;
  }

  /**
   * Returns the current buffer, to be kept for later reuse. If the buffer is too large to keep, releases it to the pool
   * and returns an empty array.
   */
  #spare(): Uint8Array<ArrayBuffer> {
    if (this.bytes.length <= NORMAL_BYTES) return this.bytes;
    this.#pool.releaseBuffer(this.bytes);
    return EMPTY;
  }

  /** Marks `count` bytes that were read into {@link space} as received. */
  filled(count: number): void {
    this.#to += count;
    this.#lastRead = count;
    this.#lastReadFilled = this.#to === this.bytes.length;
  }

  /**
   * Whether the next frame is complete; if so, {@link frame} points to its content. Throws `DecodeError` for an invalid
   * length.
   */
  nextFrame(): boolean {
    if (this.#to - this.#from < 4) return false;
    const length = this.frameLength;
    if (length < this.#minFrameBytes || length > this.#maxFrameBytes) {
      const wanted =
        `invalid length ${length}; expected ${this.#minFrameBytes} to ${this.#maxFrameBytes} bytes`;
      throw new DecodeError(`cannot read frame: ${wanted}${otherProtocol(length)}`);
    }
    const from = this.#from + 4;
    if (this.#to - from < length) return false;
    this.frame.restart(this.bytes, from, from + length);
    return true;
  }

  /** The length field of the first frame. Valid only if at least four bytes have been received. */
  get frameLength(): number {
    return this.#lengthAt(this.#from);
  }

  #lengthAt(at: number): number {
    const { bytes } = this;
    return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
  }

  /** How many bytes of the first frame are still missing; 0 while its length is unknown. */
  get missingBytes(): number {
    const held = this.#to - this.#from;
    return held < 4 ? 0 : Math.max(0, 4 + this.frameLength - held);
  }

  /** Sets the limits for the length of frames, in bytes; `min` defaults to the shortest possible request. */
  setFrameBytes(max: number, min = MIN_FRAME_BYTES): void {
    this.#minFrameBytes = min;
    this.#maxFrameBytes = max;
  }

  /** Whether a second complete frame follows the first one, and has the same API key. */
  get isSameApiNext(): boolean {
    const { bytes } = this;
    const first = this.#from;
    const next = first + 4 + this.frameLength;
    const available = this.#to - next - 4;
    return available >= MIN_FRAME_BYTES && available >= this.#lengthAt(next) &&
      bytes[next + 4] === bytes[first + 4] && bytes[next + 5] === bytes[first + 5];
  }

  /**
   * Moves on to the second frame. The bytes of the first one stay valid until a frame is dropped or more bytes arrive.
   */
  skipFrame(): void {
    this.#from += 4 + this.frameLength;
    this.#hasSkipped = true;
  }

  /** Drops the frame at the front. */
  dropFrame(): void {
    const from = this.#hasSkipped ? 0 : this.#from;
    this.#hasSkipped = false;
    this.#from += 4 + this.frameLength;
    if (debugging.overwritesRequests) this.bytes.fill(OVERWRITTEN, from, this.#from);
    if (this.#from !== this.#to) return;
    this.#from = this.#to = 0;
    if (this.#reusable === null && this.bytes.length > BufferPool.keptBytes) this.#free();
  }

  /** Releases the buffer of a very large request immediately, because the client may then be idle for a long time. */
  #free(): void {
    this.#pool.releaseBuffer(this.bytes);
    this.bytes = EMPTY;
    this.frame.restart(EMPTY, 0, 0);
  }

  /** Returns the buffer to the pool when the connection has closed. */
  release(): void {
    const own = this.#reusable ?? this.bytes;
    if (own.length > NORMAL_BYTES) this.#pool.releaseBuffer(own);
    this.bytes = EMPTY;
    this.#reusable = null;
    this.frame.restart(EMPTY, 0, 0);
  }

  #makeRoom(): void {
    const capacity = this.bytes.length;
    const wanted = Math.max(INITIAL_BYTES, this.#wantedBytes(this.#to - this.#from, capacity));
    this.#lastReadFilled = false;
    if (wanted !== capacity) this.#resize(wanted);
    else if (this.#from > 0 && this.#to > capacity / 2) this.#compact(this.bytes);
    if (this.#to === this.bytes.length) this.#compact(this.bytes);
    if (this.#to === this.bytes.length) this.#resize(this.bytes.length * 2);
  }

  /** Returns the buffer size for the next read. `held` is the number of unhandled bytes in the buffer. */
  #wantedBytes(held: number, capacity: number): number {
    const frameBytes = held >= 4 ? 4 + this.frameLength : 0;
    if (frameBytes > capacity) {
      // The buffer reaches the frame's size in one or two steps. Growing it in many small steps would allocate and copy
      // several times as much memory.
      return held < TRUSTED_BYTES / 2 ? Math.min(frameBytes, TRUSTED_BYTES) : frameBytes;
    }
    if (this.#lastReadFilled && capacity < BUSY_BYTES) {
      return capacity < NORMAL_BYTES ? Math.min(capacity * 4, NORMAL_BYTES) : BUSY_BYTES;
    }
    const isTrafficLight = this.#lastRead < NORMAL_BYTES && held < NORMAL_BYTES && frameBytes <= NORMAL_BYTES;
    return capacity > NORMAL_BYTES && isTrafficLight ? NORMAL_BYTES : capacity;
  }

  #compact(target: Uint8Array<ArrayBuffer>): void {
    if (target === this.bytes) target.copyWithin(0, this.#from, this.#to);
    else target.set(this.bytes.subarray(this.#from, this.#to));
    this.#to -= this.#from;
    this.#from = 0;
  }

  #resize(size: number): void {
    const next = size > NORMAL_BYTES ? this.#pool.acquireBuffer(size) : new Uint8Array(size);
    this.#compact(next);
    if (this.bytes.length > NORMAL_BYTES) this.#pool.releaseBuffer(this.bytes);
    this.bytes = next;
    // Resets the frame reader, so that it does not refer to the released buffer.
    this.frame.restart(next, 0, 0);
  }
}

/**
 * Detects a client that speaks TLS or HTTP on this port by mistake. `length` holds the first four bytes that the client
 * sent. Returns a hint to append to the error message, or an empty string.
 */
function otherProtocol(length: number): string {
  // These first bytes start a handshake record of TLS 1.0 to 1.3.
  if (length >> 8 === 0x160301 || length >> 8 === 0x160303) return ": the client uses TLS";
  return httpMethods.has(length) ? ": the client uses HTTP" : "";
}

const httpMethods: ReadonlySet<number> = new Set(
  ["GET ", "POST", "PUT ", "HEAD", "OPTI", "DELE"].map((text) => {
    return new DataView(new TextEncoder().encode(text).buffer).getInt32(0);
  }),
);
