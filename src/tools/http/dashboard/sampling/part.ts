/**
 * Caches one part of the dashboard's data, such as the offsets or the groups. It has no timer: `Sampler` calls
 * `refresh` for each sample, which loads the value again only if its interval has passed.
 */

import type { Clock } from "../../../../common/platform/platform.ts";

/**
 * The refresh interval of a cached value. The interval grows with the number of items in the value, such as partitions.
 * This keeps the load from growing with the size of the cluster.
 */
export interface Pace<T> {
  readonly everyMs: number;
  /** The refresh interval grows by this many milliseconds for each item in the cached value. */
  readonly perItemMs?: number;
  readonly itemsOf?: (value: T) => number;
}

export class Part<T> {
  readonly #clock: Clock;
  readonly #pace: Pace<T>;
  readonly #load: () => Promise<T>;
  #value: T | null = null;
  #isFailing = false;
  /** The error of the last failed refresh. */
  failure: unknown;
  #refreshing: Promise<void> | null = null;
  #refreshedMs = -Infinity;

  /** `load` is called when a refresh is due, but never while its previous call is still running. */
  constructor(clock: Clock, pace: Pace<T>, load: () => Promise<T>) {
    this.#clock = clock;
    this.#pace = pace;
    this.#load = load;
  }

  /** The last loaded value, which a failed refresh keeps. Null before the first successful refresh. */
  get value(): T | null {
    return this.#value;
  }

  /** Whether the last refresh failed. */
  get isFailing(): boolean {
    return this.#isFailing;
  }

  /** Discards the value, and makes a refresh due. */
  forget(): void {
    this.#value = null;
    this.expire();
  }

  /** Marks the value as outdated, so that it is refreshed next time. */
  expire(): void {
    this.#refreshedMs = -Infinity;
  }

  /** Refreshes the value if a refresh is due. Resolves when any running refresh is done. Never rejects. */
  async refresh(onFailure: (error: unknown) => void): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#refreshing === null && nowMs - this.#refreshedMs >= this.#waitMs) {
      this.#refreshedMs = nowMs;
      this.#refreshing = this.#run(onFailure).finally(() => this.#refreshing = null);
    }
    await this.#refreshing;
  }

  get #waitMs(): number {
    const { everyMs, perItemMs = 0, itemsOf } = this.#pace;
    const items = this.#value === null || itemsOf === undefined ? 0 : itemsOf(this.#value);
    return everyMs + perItemMs * items;
  }

  async #run(onFailure: (error: unknown) => void): Promise<void> {
    try {
      this.#value = await this.#load();
      this.#isFailing = false;
    } catch (error) {
      this.#isFailing = true;
      this.failure = error;
      onFailure(error);
    }
  }
}
