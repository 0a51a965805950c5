/** The back-off and the deadline of an action that is repeated until it succeeds. */

import { backoffMs, MAX_RETRY_MS } from "./backoff.ts";
import type { Platform } from "../platform.ts";

export interface RetryOptions {
  /** No attempt starts later than this many milliseconds after the retries began. Unlimited by default. */
  readonly timeoutMs?: number;
  /** The first back-off, in milliseconds. */
  readonly backoffMs?: number;
  /** The maximum back-off, in milliseconds. The default is the same as in Kafka clients. */
  readonly maxBackoffMs?: number;
}

export class Retries {
  /** The earliest time for the next attempt, on the monotonic clock. {@link postpone} sets it. */
  notBeforeMs = 0;
  readonly #platform: Pick<Platform, "clock" | "timers" | "random">;
  readonly #options: RetryOptions;
  readonly #startMs: number;
  #failures = 0;
  /** The back-off before the next attempt; null until it is first needed. */
  #waitMs: number | null = null;

  /** The retry timeout starts when the object is created. */
  constructor(platform: Pick<Platform, "clock" | "timers" | "random">, options: RetryOptions = {}) {
    this.#platform = platform;
    this.#options = options;
    this.#startMs = platform.clock.monotonicMs();
  }

  /** Whether the next attempt, after its back-off, would begin at most `timeoutMs` after this object was created. */
  isWithin(timeoutMs: number): boolean {
    return this.#platform.clock.monotonicMs() + this.#nextWaitMs() - this.#startMs <= timeoutMs;
  }

  /**
   * Waits for the back-off and resolves with true. Resolves with false at once if the next attempt would begin after
   * the deadline.
   */
  async next(timeoutMs: number = this.#options.timeoutMs ?? Infinity): Promise<boolean> {
    if (!this.isWithin(timeoutMs)) return false;
    await this.#platform.timers.sleep(this.#nextWaitMs());
    this.#waitMs = null;
    return true;
  }

  /**
   * Sets {@link notBeforeMs} to the end of the next back-off. Use it after a failure if the caller does other work
   * instead of sleeping.
   */
  postpone(): void {
    this.notBeforeMs = this.#platform.clock.monotonicMs() + this.#nextWaitMs();
    this.#waitMs = null;
  }

  /** Resets the back-off to its initial value. Call it after a success. */
  reset(): void {
    this.#failures = 0;
  }

  #nextWaitMs(): number {
    const { backoffMs: firstMs = 20, maxBackoffMs: maxMs = Math.max(firstMs, MAX_RETRY_MS) } = this.#options;
    return this.#waitMs ??= backoffMs(++this.#failures, { firstMs, maxMs }, this.#platform.random);
  }
}
