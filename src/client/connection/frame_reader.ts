/**
 * Reads the response frames of a connection. Small frames need few reads, and large frames are read directly into their
 * own buffer.
 */

import { DecodeError } from "../../core/errors.ts";
import { type Connection, NetworkError } from "../../platform/network/network.ts";

/** The size of the read-ahead buffer. */
const BUFFER_BYTES = 32 * 1024;
/**
 * Upper limit of memory that is allocated just because a frame's length field asks for it. Beyond that, the buffer
 * grows only as bytes arrive.
 */
const TRUSTED_BYTES = 4 * 1024 * 1024;
/** Frames of this size and more may reuse the buffer of an earlier one. */
const LARGE_FRAME_BYTES = 64 * 1024;

/** The options of a frame reader. */
export interface FrameReaderOptions {
  /** The longest frame that is accepted. */
  readonly maxFrameBytes: number;
  /**
   * If above 0, large frames reuse this many buffers in rotation. A frame's bytes are then valid only until that many
   * further frames have arrived. With the default of 0, each frame has its own buffer.
   */
  readonly reusedFrames?: number;
}

export class FrameReader {
  readonly #stream: Connection;
  readonly #maxFrameBytes: number;
  readonly #buffer = new Uint8Array(BUFFER_BYTES);
  #from = 0;
  #to = 0;
  #hasRead = false;
  /** Buffers for large frames, the least recently used first. */
  readonly #reused: Uint8Array<ArrayBuffer>[];

  constructor(stream: Connection, { maxFrameBytes, reusedFrames = 0 }: FrameReaderOptions) {
    this.#stream = stream;
    this.#maxFrameBytes = maxFrameBytes;
    this.#reused = Array.from({ length: reusedFrames }, () => new Uint8Array(0));
  }

  /**
   * The content of the next frame, in a buffer of its own unless buffers are reused. Rejects with `NetworkError` when
   * the stream ends and with `DecodeError` for an invalid length.
   */
  async next(): Promise<Uint8Array<ArrayBuffer>> {
    while (this.#to - this.#from < 4) await this.#fill();
    const at = this.#from;
    const buffer = this.#buffer;
    const length = (buffer[at]! << 24) | (buffer[at + 1]! << 16) | (buffer[at + 2]! << 8) | buffer[at + 3]!;
    // A TLS listener responds to plain text with a TLS alert of version 3.x, which begins with these bytes.
    if (length >>> 16 === 0x1503) throw new NetworkError("tls", "read response: the server expects TLS");
    if (length < 4 || length > this.#maxFrameBytes) {
      throw new DecodeError(`read response: invalid length ${length}; expected 4 to ${this.#maxFrameBytes}`);
    }
    this.#from += 4;
    return await this.#take(length);
  }

  async #take(length: number): Promise<Uint8Array<ArrayBuffer>> {
    const buffered = Math.min(length, this.#to - this.#from);
    let frame = this.#memory(Math.min(length, Math.max(TRUSTED_BYTES, buffered)));
    frame.set(this.#buffer.subarray(this.#from, this.#from + buffered));
    this.#from += buffered;
    for (let filled = buffered; filled < length;) {
      if (filled === frame.length) frame = grown(frame, Math.min(length, filled * 2));
      const count = await this.#stream.read(frame.subarray(filled));
      if (count === 0) throw this.#endOfStream();
      filled += count;
    }
    return frame;
  }

  #memory(length: number): Uint8Array<ArrayBuffer> {
    if (this.#reused.length === 0 || length < LARGE_FRAME_BYTES) return new Uint8Array(length);
    let memory = this.#reused.shift()!;
    if (memory.length < length) memory = new Uint8Array(2 ** Math.ceil(Math.log2(length)));
    this.#reused.push(memory);
    return memory.subarray(0, length);
  }

  async #fill(): Promise<void> {
    this.#buffer.copyWithin(0, this.#from, this.#to);
    this.#to -= this.#from;
    this.#from = 0;
    const count = await this.#stream.read(this.#buffer.subarray(this.#to));
    if (count === 0) throw this.#endOfStream();
    this.#to += count;
    this.#hasRead = true;
  }

  /**
   * Creates the error for a closed connection. The message says whether the server never responded at all. That means
   * it rejected the client, because brokers answer the first request even before a login.
   */
  #endOfStream(): NetworkError {
    const when = this.#hasRead ? "" : " without a response";
    return new NetworkError("reset", `the server closed the connection${when}`);
  }
}

function grown(bytes: Uint8Array, length: number): Uint8Array<ArrayBuffer> {
  const larger = new Uint8Array(length);
  larger.set(bytes);
  return larger;
}
