/**
 * A token bucket for the controller mutation quota (KIP-599) and the fetch quota. Its capacity is the rate multiplied by the total length
 * of the quota windows. A request may take more tokens than are left, which makes the balance negative.
 */

import type { QuotaWindows } from "./sampled_rate.ts";

export class TokenBucket {
  readonly #windows: QuotaWindows;
  /** The balance; null before the first use, when the bucket is full. */
  #tokens: number | null = null;
  #filledMs = 0;

  constructor(windows: QuotaWindows) {
    this.#windows = windows;
  }

  /** The time until the balance has reached `needed`, in milliseconds. `rate` is per second. */
  waitMs(rate: number, nowMs: number, needed = 0): number {
    return Math.max(0, Math.round((needed - this.balance(rate, nowMs)) / rate * 1000));
  }

  take(tokens: number, rate: number, nowMs: number): void {
    this.#tokens = this.balance(rate, nowMs) - tokens;
  }

  balance(rate: number, nowMs: number): number {
    const { count, sizeMs } = this.#windows;
    const capacity = rate * count * sizeMs / 1000;
    const filled = (this.#tokens ?? capacity) + rate * (nowMs - this.#filledMs) / 1000;
    this.#filledMs = nowMs;
    return this.#tokens = Math.min(capacity, filled);
  }
}
