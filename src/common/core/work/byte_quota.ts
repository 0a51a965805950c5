/**
 * A rate limit in bytes per second, implemented as a token bucket that holds one second's worth of tokens. It starts
 * empty.
 *
 * A transfer may take more tokens than the bucket has; later transfers then wait longer. Without this rule, a batch
 * larger than the bucket could never be transferred.
 */

/** Rates of this value or more, such as the largest long, mean no limit. */
const UNLIMITED = Number.MAX_SAFE_INTEGER;
const BURST_S = 1;

export class ByteQuota {
  /** How often a transfer was throttled. `take` increments it, and so may a caller. */
  heldBack = 0;
  /** The total bytes recorded while a limit was set. */
  countedBytes = 0;
  readonly #clock: { monotonicMs(): number };
  readonly #rate: () => number;
  #tokens = 0;
  #filledMs: number;

  /** Creates a quota. `rate` returns the limit in bytes per second, which may change at any time. */
  constructor(clock: { monotonicMs(): number }, rate: () => number) {
    this.#clock = clock;
    this.#rate = rate;
    this.#filledMs = clock.monotonicMs();
  }

  /** Whether the next transfer has to wait. */
  get isExceeded(): boolean {
    return this.waitMs > 0;
  }

  /**
   * How long to wait before the next transfer, in milliseconds. The value is capped at one second, so the caller must
   * read it again after waiting.
   */
  get waitMs(): number {
    const rate = this.#rate();
    if (rate >= UNLIMITED) return 0;
    this.#fill(rate);
    if (this.#tokens > 0) return 0;
    return rate <= 0 ? 1000 : Math.min(1000, Math.max(1, Math.ceil((1 - this.#tokens) / rate * 1000)));
  }

  /** Charges transferred bytes to the quota. */
  record(bytes: number): void {
    const rate = this.#rate();
    if (rate >= UNLIMITED) return;
    this.#fill(rate);
    this.#tokens -= bytes;
    this.countedBytes += bytes;
  }

  /** Counts received bytes; returns the delay before the next fetch, in milliseconds. */
  take(bytes: number): number {
    this.record(bytes);
    const { waitMs } = this;
    if (waitMs > 0) this.heldBack++;
    return waitMs;
  }

  #fill(rate: number): void {
    const nowMs = this.#clock.monotonicMs();
    const filled = this.#tokens + rate * (nowMs - this.#filledMs) / 1000;
    this.#tokens = Math.min(filled, rate * BURST_S);
    this.#filledMs = nowMs;
  }
}
