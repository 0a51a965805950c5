/**
 * A latency histogram. Each bucket's limit is 2% above the previous one. Its memory does not grow with the number of
 * samples.
 */

const STEP = Math.log(1.02);
const LEAST_MS = 0.001;

export class Latencies {
  readonly #counts = new Map<number, number>();
  #total = 0;
  #maxMs = 0;

  add(ms: number): void {
    const step = Math.ceil(Math.log(Math.max(ms, LEAST_MS) / LEAST_MS) / STEP);
    this.#counts.set(step, (this.#counts.get(step) ?? 0) + 1);
    this.#total++;
    this.#maxMs = Math.max(this.#maxMs, ms);
  }

  /** Returns the latency at the quantile `share` (0 to 1), in milliseconds; 0 without samples. */
  at(share: number): number {
    let left = Math.ceil(this.#total * share);
    for (const [step, count] of [...this.#counts].sort(([a], [b]) => a - b)) {
      left -= count;
      if (left <= 0) return Math.min(this.#maxMs, LEAST_MS * Math.exp(step * STEP));
    }
    return this.#maxMs;
  }
}
