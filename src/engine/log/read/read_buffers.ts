/**
 * Reusable buffers for file reads. A new buffer for each read would have to be cleared and mapped, which costs more
 * than reading from the page cache.
 */

interface ReadBuffersOptions {
  /** Buffer sizes are rounded up to a multiple of this, so that buffers can be reused for reads of similar size. */
  readonly stepBytes: number;
  /** How many bytes of buffers are kept for the next reads. */
  readonly keptBytes: number;
  /** Whether the buffers are SharedArrayBuffers, which other threads can write to. False by default. */
  readonly isShared?: boolean;
}

/** The pool settings for reads of segment files. A response holds one buffer for each partition. */
const OF_FILES: ReadBuffersOptions = { stepBytes: 64 * 1024, keptBytes: 6 * 1024 * 1024 };
/** How many free buffers are kept at most. */
const KEPT_COUNT = 64;

/** A buffer pool. Buffers that are never released are freed by the garbage collector. */
export class ReadBuffers {
  readonly #options: ReadBuffersOptions;
  /** The free buffers, in the order of their release. */
  readonly #free: ArrayBufferLike[] = [];
  #freeBytes = 0;
  /** The reference count of each buffer that is in use. */
  readonly #lent = new WeakMap<ArrayBufferLike, number>();

  constructor(options = OF_FILES) {
    this.#options = options;
  }

  /** Returns a buffer of `length` bytes from the pool. Its content is not cleared. */
  acquire(length: number): Uint8Array {
    const { stepBytes, isShared } = this.#options;
    const Memory = isShared === true ? SharedArrayBuffer : ArrayBuffer;
    const buffer = this.#take(length) ?? new Memory(Math.ceil(length / stepBytes) * stepBytes);
    this.#lent.set(buffer, 1);
    return new Uint8Array(buffer, 0, length);
  }

  /** Increments the reference count of a pooled buffer. The additional user must call `release` too. */
  share({ buffer }: Uint8Array): void {
    const users = this.#lent.get(buffer);
    if (users !== undefined) this.#lent.set(buffer, users + 1);
  }

  /** Removes and returns the smallest free buffer of at least `length` bytes; null if there is none. */
  #take(length: number): ArrayBufferLike | null {
    const free = this.#free;
    let best = -1;
    for (let index = 0; index < free.length; index++) {
      const size = free[index]!.byteLength;
      if (size >= length && (best < 0 || size < free[best]!.byteLength)) best = index;
    }
    if (best < 0) return null;
    return this.#remove(best);
  }

  /**
   * Decrements the reference count of a buffer. When the count reaches zero, the buffer goes back to the pool. Ignores
   * buffers that are not from this pool or are already free.
   */
  release({ buffer }: Uint8Array): void {
    const users = this.#lent.get(buffer);
    if (users === undefined) return;
    if (users > 1) return void this.#lent.set(buffer, users - 1);
    this.#lent.delete(buffer);
    const roomBytes = this.#options.keptBytes - buffer.byteLength;
    if (roomBytes < 0) return;
    // Evicts the oldest free buffers, because readers may now need other sizes.
    while (this.#freeBytes > roomBytes || this.#free.length === KEPT_COUNT) this.#remove(0);
    this.#free.push(buffer);
    this.#freeBytes += buffer.byteLength;
  }

  #remove(index: number): ArrayBufferLike {
    const [removed] = this.#free.splice(index, 1);
    this.#freeBytes -= removed!.byteLength;
    return removed!;
  }
}
