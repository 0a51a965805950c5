/**
 * Measures a rate over the last few time windows, and computes the throttle time that brings it back within a quota
 * (KIP-13).
 */

/**
 * The number and length of the windows over which quotas are measured (`quota.window.num` and
 * `quota.window.size.seconds`).
 */
export interface QuotaWindows {
  readonly count: number;
  readonly sizeMs: number;
}

export class SampledRate {
  readonly #windows: QuotaWindows;
  readonly #leastWindows: number;
  /** The start time and total usage of each window, oldest first. */
  #samples: { readonly startMs: number; sum: number }[] = [];

  /** The rate is averaged over at least `leastWindows` windows, even if less time has passed since the first sample. */
  constructor(windows: QuotaWindows, leastWindows = Math.max(1, windows.count - 1)) {
    this.#windows = windows;
    this.#leastWindows = leastWindows;
  }

  record(value: number, nowMs: number): void {
    this.#forget(nowMs);
    const last = this.#samples.at(-1);
    if (last !== undefined && nowMs - last.startMs < this.#windows.sizeMs) last.sum += value;
    else this.#samples.push({ startMs: nowMs, sum: value });
  }

  /**
   * Returns how long the client must be idle, in milliseconds, for its rate to drop to `limit` per second. Returns 0 if
   * the rate is already within the limit.
   */
  waitMs(limit: number, nowMs: number): number {
    const { sum, spanMs } = this.#measure(nowMs);
    return Math.max(0, Math.round(sum / limit * 1000 - spanMs));
  }

  perSecond(nowMs: number): number {
    const { sum, spanMs } = this.#measure(nowMs);
    return sum / spanMs * 1000;
  }

  #measure(nowMs: number): { readonly sum: number; readonly spanMs: number } {
    this.#forget(nowMs);
    const oldestMs = this.#samples[0]?.startMs ?? nowMs;
    const spanMs = Math.max(nowMs - oldestMs, this.#leastWindows * this.#windows.sizeMs);
    return { sum: this.#samples.reduce((total, one) => total + one.sum, 0), spanMs };
  }

  #forget(nowMs: number): void {
    const { count, sizeMs } = this.#windows;
    const firstKept = this.#samples.findIndex(({ startMs }) => nowMs - startMs < count * sizeMs);
    if (firstKept !== 0) this.#samples = firstKept < 0 ? [] : this.#samples.slice(firstKept);
  }
}
