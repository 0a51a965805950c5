/** Spaces out the records of `sluice produce --rate`. */

/** Timers fire late, so this much of a delay is made up for. A longer stall must not cause a burst. */
const MAX_CATCH_UP_MS = 50;

export class Pace {
  readonly #intervalMs: number;
  #nextMs: number | undefined;

  constructor(recordsPerSecond: number) {
    this.#intervalMs = 1000 / recordsPerSecond;
  }

  /** Schedules a record, and returns how long it must wait, in milliseconds. */
  schedule(nowMs: number): number {
    const dueMs = Math.max(this.#nextMs ?? nowMs, nowMs - MAX_CATCH_UP_MS);
    this.#nextMs = dueMs + this.#intervalMs;
    return Math.max(0, dueMs - nowMs);
  }
}
