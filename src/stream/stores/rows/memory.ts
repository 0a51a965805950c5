/** The memory that the state stores of a process share. */

import { TaskError } from "../../../common/serdes/schemas.ts";

/**
 * Thrown when the state stores exceed their shared memory limit. It ends the task, because continuing would lose rows.
 */
export class StateMemoryError extends TaskError {
  override readonly name = "StateMemoryError";
}

export const DEFAULT_LIMIT_BYTES = 536_870_912;
/**
 * The default size limit of all store caches together. Process memory grows by several times this amount, because
 * garbage collection runs late.
 */
export const DEFAULT_CACHE_BYTES = 6_291_456;

/** The cached rows of a table on disk. */
interface Cache {
  readonly usedBytes: number;
  evict(): void;
}

/** Estimates the memory usage of stores: in-memory stores, and the caches of stores on disk. */
export class StateMemory {
  readonly limitBytes: number;
  usedBytes = 0;
  /**
   * Called when the memory limit is reached. It frees memory by dropping a standby replica of a store. Returns false if
   * nothing could be freed.
   */
  onFull: () => boolean = () => false;

  readonly caches: Set<Cache> = new Set();
  readonly evicted: EvictedIds;
  cachedBytes = 0;
  readonly #cacheBytes: number;

  constructor(limitBytes: number = DEFAULT_LIMIT_BYTES, cacheBytes: number = DEFAULT_CACHE_BYTES) {
    this.limitBytes = limitBytes;
    this.#cacheBytes = cacheBytes;
    this.evicted = new EvictedIds(Math.min(cacheBytes, DEFAULT_CACHE_BYTES));
  }

  /** Empties the largest caches until the total size is within the limit. Small stores therefore stay fully cached. */
  trimCaches(): void {
    while (this.cachedBytes > this.#cacheBytes) {
      [...this.caches].reduce((one, other) => other.usedBytes > one.usedBytes ? other : one).evict();
    }
  }

  /** Reserves `bytes` for an in-memory store, or releases them when the number is negative. */
  take(bytes: number, store: string): void {
    while (bytes > 0 && this.usedBytes + bytes > this.limitBytes) {
      if (this.onFull()) continue;
      throw new StateMemoryError(
        `store "${store}" is full: the memory limit for all stores of this process is ` +
          `${this.limitBytes} bytes`,
      );
    }
    this.usedBytes += bytes;
  }
}

// A Bloom filter of the row ids that were evicted from caches. If an id is neither cached nor in the filter, the row is
// new, and no disk look-up is needed.
//
// The filter has a fixed size. When it holds too many ids, it avoids fewer look-ups, but results stay correct.

class EvictedIds {
  readonly #wordCount: number;
  #words: Int32Array | null = null;
  #lastOwner = 0;

  constructor(sizeBytes: number) {
    this.#wordCount = Math.max(1, Math.floor(sizeBytes / 4));
  }

  /**
   * Returns a new number that identifies a table in the filter. All tables share the filter, and the number keeps their
   * row ids apart.
   */
  newOwner(): number {
    return ++this.#lastOwner;
  }

  add(owner: number, id: string): void {
    const hash = hashOf(owner, id);
    (this.#words ??= new Int32Array(this.#wordCount))[hash % this.#wordCount]! |= bitsOf(hash);
  }

  /** Whether `id` may have been added. False means that it was certainly never added. */
  mayHave(owner: number, id: string): boolean {
    const hash = hashOf(owner, id);
    const bits = bitsOf(hash);
    return this.#words !== null && (this.#words[hash % this.#wordCount]! & bits) === bits;
  }
}

function hashOf(owner: number, id: string): number {
  let hash = Math.imul(owner, 0x9e3779b9);
  for (let index = 0; index < id.length; index++) hash = Math.imul(hash ^ id.charCodeAt(index), 0x01000193);
  return (hash ^ hash >>> 15) & 0x7fffffff;
}

/** Returns the Bloom filter mask for a hash: up to three bits within one 32-bit word. */
function bitsOf(hash: number): number {
  const mixed = Math.imul(hash, 0x85ebca6b);
  return 1 << (mixed >>> 27) | 1 << (mixed >>> 22) | 1 << (mixed >>> 17);
}
