/**
 * Measures the event loop delay: how late a timer fires. Each delay is attributed to the work that blocked the loop, or
 * to "unknown" if no component recorded that work.
 */

import { Histogram } from "../../common/metrics/histogram.ts";
import { every } from "../../common/platform/time/repeater.ts";
import type { Clock, Timer, Timers } from "../../common/platform/platform.ts";

const PERIOD_MS = 250;

export class LoopDelay {
  readonly histogram = new Histogram();
  /** The longest delay since the last call of `takeMaxMs`. */
  #maxMs = 0;
  readonly #timer: Timer;
  readonly #parts: { readonly clock: Clock; readonly timers: Timers };

  constructor(parts: { readonly clock: Clock; readonly timers: Timers }) {
    this.#parts = parts;
    const { clock, timers } = parts;
    this.#timer = every(parts, PERIOD_MS, (delayMs) => {
      const nowMs = clock.monotonicMs();
      timers.turns?.explain(nowMs - delayMs, nowMs);
      this.histogram.observe(delayMs);
      this.#maxMs = Math.max(this.#maxMs, delayMs);
    });
  }

  /** Returns the longest delay since the last call, and resets it. */
  takeMaxMs(): number {
    const maxMs = this.#maxMs;
    this.#maxMs = 0;
    return maxMs;
  }

  /** For each kind of work, returns the longest time that it has recently blocked the event loop, in milliseconds. */
  longestTurns(): ReadonlyMap<string, number> {
    const { clock, timers } = this.#parts;
    return timers.turns?.longest(clock.monotonicMs()) ?? new Map();
  }

  stop(): void {
    this.#timer.cancel();
  }
}
