/**
 * Measures the event loop delay as the time by which a timer fires late. The cause of a delay is listed with the
 * longest turns; it is "unknown" if no component recorded it.
 */

import { Histogram } from "../../metrics/histogram.ts";
import { every } from "../../platform/time/every.ts";
import type { Clock, Timer, Timers } from "../../platform/platform.ts";

const PERIOD_MS = 250;

export class LoopDelay {
  readonly histogram = new Histogram();
  /** The longest delay since the last call. */
  #maxMs = 0;
  readonly #timer: Timer;
  readonly #parts: { readonly clock: Clock; readonly timers: Timers };

  constructor(parts: { readonly clock: Clock; readonly timers: Timers }) {
    this.#parts = parts;
    const { clock, timers } = parts;
    let dueMs = clock.monotonicMs() + PERIOD_MS;
    this.#timer = every(timers, PERIOD_MS, () => {
      const nowMs = clock.monotonicMs();
      const delayMs = Math.max(0, nowMs - dueMs);
      timers.turns?.explain(dueMs, nowMs);
      this.histogram.observe(delayMs);
      this.#maxMs = Math.max(this.#maxMs, delayMs);
      dueMs = clock.monotonicMs() + PERIOD_MS;
    });
  }

  /** The longest delay since the last call. */
  takeMaxMs(): number {
    const maxMs = this.#maxMs;
    this.#maxMs = 0;
    return maxMs;
  }

  /** The longest recent turns of the event loop in milliseconds, by the name of the work. */
  longestTurns(): ReadonlyMap<string, number> {
    const { clock, timers } = this.#parts;
    return timers.turns?.longest(clock.monotonicMs()) ?? new Map();
  }

  stop(): void {
    this.#timer.cancel();
  }
}
