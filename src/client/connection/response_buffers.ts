/**
 * The responses of one connection reuse these buffers in rotation. This avoids leaving large buffers to the garbage
 * collector.
 */
export class ResponseBuffers {
  readonly #buffers: Uint8Array<ArrayBuffer>[];
  #next = 0;

  /**
   * `count` is the number of buffers. A response's bytes stay valid until that many later responses begin to arrive.
   */
  constructor(count: number) {
    this.#buffers = Array.from({ length: count }, () => new Uint8Array(0));
  }

  readonly allocate = (length: number): Uint8Array<ArrayBuffer> => {
    const index = this.#next = (this.#next + 1) % this.#buffers.length;
    if (this.#buffers[index]!.length < length) {
      this.#buffers[index] = new Uint8Array(2 ** Math.ceil(Math.log2(length)));
    }
    return this.#buffers[index]!.subarray(0, length);
  };
}
