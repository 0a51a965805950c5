/**
 * A histogram of durations, with one counter per bucket. Recording takes only nanoseconds. The percentiles of any
 * period can be computed from the counts at its start and end.
 */

/** The upper bounds of the latency buckets, in milliseconds; one more bucket holds all longer durations. */
const LATENCY_BOUNDS_MS: readonly number[] = [
  ...[0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500],
  ...[1_000, 2_500, 5_000, 10_000, 30_000],
];

export class Histogram {
  readonly boundsMs: readonly number[];
  /**
   * The number of durations in each bucket. A bucket counts the durations above the previous bucket's bound, up to and
   * including its own bound.
   */
  readonly counts: Float64Array;
  sumMs = 0;

  constructor(boundsMs: readonly number[] = LATENCY_BOUNDS_MS) {
    this.boundsMs = boundsMs;
    this.counts = new Float64Array(boundsMs.length + 1);
  }

  observe(ms: number): void {
    const { boundsMs, counts } = this;
    let index = 0;
    while (index < boundsMs.length && ms > boundsMs[index]!) index++;
    counts[index]!++;
    this.sumMs += ms;
  }
}
