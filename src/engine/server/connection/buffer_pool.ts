/**
 * A bounded pool of large receive buffers and response writers. Connections borrow them only when needed, so a thousand
 * idle connections need little memory.
 */

import { Buffer } from "node:buffer";
import { ByteWriter } from "../../../common/core/bytes/bytes.ts";

/** The largest buffer that the pool keeps, in bytes. */
const KEPT_BYTES = 4 * 1024 * 1024;
/** How many receive buffers are kept. */
const KEPT_COUNT = 8;
/** The maximum total capacity of all pooled response writers, in bytes. */
const KEPT_WRITER_BYTES = KEPT_COUNT * KEPT_BYTES;

/** A pool of receive buffers and response writers, shared by the connections of one server. */
export class BufferPool {
  static readonly keptBytes = KEPT_BYTES;
  readonly #buffers: Uint8Array<ArrayBuffer>[] = [];
  readonly #writers: ByteWriter[] = [];
  #writerBytes = 0;
  /**
   * The smallest number of buffers that the pool has held since the last {@link trim}. That many buffers were never
   * needed, so the next trim frees them. `#unneededWriters` is the same for writers.
   */
  #unneededBuffers = 0;
  #unneededWriters = 0;

  /** A buffer of at least `size` bytes, its content unspecified. */
  acquireBuffer(size: number): Uint8Array<ArrayBuffer> {
    const index = this.#buffers.findIndex((buffer) => buffer.length >= size);
    if (index >= 0) {
      const [buffer] = this.#buffers.splice(index, 1);
      this.#unneededBuffers = Math.min(this.#unneededBuffers, this.#buffers.length);
      return buffer!;
    }
    // Skip zeroing: it would touch every page of a buffer that may be mostly unused.
    return new Uint8Array(Buffer.allocUnsafeSlow(Math.max(size, 2 ** Math.ceil(Math.log2(size)))).buffer);
  }

  /**
   * Returns a buffer to the pool. An oversized buffer is freed immediately, and so is the oldest buffer of a full pool,
   * because waiting for the garbage collector would waste many megabytes.
   */
  releaseBuffer(buffer: Uint8Array<ArrayBuffer>): void {
    if (buffer.length > KEPT_BYTES) return void buffer.buffer.transfer(0);
    if (this.#buffers.length >= KEPT_COUNT) this.#buffers.shift()!.buffer.transfer(0);
    this.#buffers.push(buffer);
  }

  acquireWriter(): ByteWriter {
    const writer = this.#writers.pop();
    if (writer === undefined) return new ByteWriter(4096);
    this.#writerBytes -= writer.capacity;
    this.#unneededWriters = Math.min(this.#unneededWriters, this.#writers.length);
    return writer;
  }

  releaseWriter(writer: ByteWriter): void {
    const { capacity } = writer;
    if (capacity > KEPT_BYTES || this.#writerBytes + capacity > KEPT_WRITER_BYTES) return;
    writer.reset();
    this.#writers.push(writer);
    this.#writerBytes += capacity;
  }

  /** Frees the buffers and writers that were not needed since the last call. */
  trim(): void {
    for (const buffer of this.#buffers.splice(0, this.#unneededBuffers)) buffer.buffer.transfer(0);
    for (const { capacity } of this.#writers.splice(0, this.#unneededWriters)) this.#writerBytes -= capacity;
    this.#unneededBuffers = this.#buffers.length;
    this.#unneededWriters = this.#writers.length;
  }
}
