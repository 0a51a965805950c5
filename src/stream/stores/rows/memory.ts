/** The memory that the stores of a process share. */

import { TaskError } from "../../task/task_error.ts";
import { EvictedIds } from "./evicted_ids.ts";

/** Thrown when the stores exceed their shared memory limit. It ends the task, because continuing would lose rows. */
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
