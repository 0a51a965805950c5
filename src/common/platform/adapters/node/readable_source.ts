/** Reads a Node stream into the caller's own buffer. */

import type { Readable } from "node:stream";
import { assert } from "../../../core/assert.ts";

const EMPTY = new Uint8Array(0);

/** Pulls data only on demand, so that the stream buffers little. */
export class ReadableSource {
  readonly #stream: Readable;
  /** The part of the last chunk that did not fit into the reader's buffer. */
  #rest: Uint8Array = EMPTY;
  #ended = false;
  #failure: Error | null = null;
  #wakeReader: (() => void) | null = null;

  constructor(stream: Readable) {
    this.#stream = stream;
    stream.on("readable", () => this.#wake());
    stream.on("close", () => this.#wake());
    stream.on("end", () => this.#onEnd());
    stream.on("error", (error) => this.#failure = error);
  }

  /** Why the stream failed, if it did. */
  get failure(): Error | null {
    return this.#failure;
  }

  #onEnd(): void {
    this.#ended = true;
    this.#wake();
  }

  #wake(): void {
    const wake = this.#wakeReader;
    this.#wakeReader = null;
    wake?.();
  }

  /**
   * Reads at least one byte. Returns 0 at the end of the stream, and -1 if the stream was aborted or failed before its
   * end.
   */
  async read(target: Uint8Array): Promise<number> {
    assert(target.length > 0, "a read needs room for at least one byte");
    while (this.#rest.length === 0) {
      const chunk = this.#stream.destroyed ? null : this.#stream.read() as Uint8Array | null;
      if (chunk !== null) this.#rest = chunk;
      else if (this.#ended) return 0;
      else if (this.#stream.destroyed) return -1;
      else await new Promise<void>((resolve) => this.#wakeReader = resolve);
    }
    const length = Math.min(target.length, this.#rest.length);
    target.set(this.#rest.subarray(0, length));
    this.#rest = this.#rest.subarray(length);
    return length;
  }

  /**
   * Drops unread data after the stream was destroyed on purpose. Further reads then return -1 instead of a normal end.
   */
  discard(): void {
    this.#rest = EMPTY;
    this.#ended = false;
    this.#wake();
  }
}
