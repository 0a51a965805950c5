/**
 * Measures the sync latency of a data directory's disk.
 *
 * It adds no syncs of its own, but times log flushes and the writes of checkpoint files. While records are being
 * written, this gives a sample every few seconds.
 */

import type { Clock } from "../../../common/platform/platform.ts";

export class DiskLatency {
  readonly #clock: Clock;
  /** The start times of the syncs in progress. */
  readonly #begun = new Set<{ atMs: number }>();
  #longestMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Measures a sync. */
  async time(sync: Promise<void>): Promise<void> {
    const begun = { atMs: this.#clock.monotonicMs() };
    this.#begun.add(begun);
    try {
      await sync;
    } finally {
      this.#begun.delete(begun);
      this.#longestMs = Math.max(this.#longestMs, this.#clock.monotonicMs() - begun.atMs);
    }
  }

  /**
   * Subtracts `ms` from the syncs in progress, and discards the finished measurements. Called after the process has
   * stalled, so that the stall is not attributed to the disk.
   */
  disregard(ms: number): void {
    const nowMs = this.#clock.monotonicMs();
    for (const begun of this.#begun) begun.atMs = Math.min(begun.atMs + ms, nowMs);
    this.#longestMs = 0;
  }

  /** The longest sync since the last call, including running ones, in milliseconds. */
  takeLongest(): number {
    const nowMs = this.#clock.monotonicMs();
    let longestMs = this.#longestMs;
    for (const { atMs } of this.#begun) longestMs = Math.max(longestMs, nowMs - atMs);
    this.#longestMs = 0;
    return longestMs;
  }
}
