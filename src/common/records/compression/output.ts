/**
 * The output of a decompression: a growable buffer with a size limit, and the errors for a payload that is too large or
 * malformed.
 */

import { DecodeError } from "../../core/errors.ts";

/** Collects decompressed bytes; throws DecompressError ("bomb") rather than allocate beyond its limit. */
export class Output {
  readonly maxBytes: number;
  /**
   * The output buffer, whose first {@link length} bytes are filled. The next call of `claim` may replace the buffer.
   */
  buffer: Uint8Array<ArrayBuffer>;
  length = 0;
  readonly #codec: string;

  /** `start` is the expected size, or a buffer to reuse. */
  constructor(codec: string, maxBytes: number, start: number | Uint8Array<ArrayBuffer> = 0) {
    this.#codec = codec;
    this.maxBytes = maxBytes;
    this.buffer = typeof start === "number" ? new Uint8Array(Math.min(maxBytes, start)) : start;
  }

  /** How many more bytes may be added. */
  get room(): number {
    return this.maxBytes - this.length;
  }

  /**
   * Reserves the next `length` bytes of the output and returns a view of them. The caller must fill the view
   * immediately.
   */
  claim(length: number): Uint8Array<ArrayBuffer> {
    if (length > this.room) throw bomb(this.#codec, this.maxBytes);
    const end = this.length + length;
    if (end > this.buffer.length) {
      const grown = new Uint8Array(Math.min(this.maxBytes, Math.max(end, this.buffer.length * 2)));
      grown.set(this.buffer.subarray(0, this.length));
      this.buffer = grown;
    }
    const place = this.buffer.subarray(this.length, end);
    this.length = end;
    return place;
  }

  append(source: Uint8Array, from: number, to: number): void {
    this.claim(to - from).set(source.subarray(from, to));
  }

  /** Returns the output as a view, or as a copy if more than half of the buffer is unused. */
  bytes(): Uint8Array<ArrayBuffer> {
    const view = this.buffer.subarray(0, this.length);
    return this.length * 2 < this.buffer.length ? view.slice() : view;
  }
}

/** The payload does not match its compression type, or its output exceeds the caller's limit. */
export class DecompressError extends DecodeError {
  override readonly name: string = "DecompressError";
  /** "bomb": more output than allowed; "corrupt": malformed. */
  readonly reason: "bomb" | "corrupt";

  constructor(reason: "bomb" | "corrupt", message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Creates the error for a payload whose decompressed size would exceed `maxOutputBytes`. */
export function bomb(codec: string, maxOutputBytes: number): DecompressError {
  return new DecompressError(
    "bomb",
    `decompress ${codec}: the output exceeds the limit of ${maxOutputBytes} bytes`,
  );
}

/** Creates the error for a malformed compressed payload. */
export function corrupt(codec: string, what: string): DecompressError {
  return new DecompressError("corrupt", `decompress ${codec}: ${what}`);
}
