/** One timer for work whose next deadline changes often. */

import type { Platform, Timer } from "../platform.ts";

/**
 * Calls a task at the earliest of the deadlines that it was given. A later deadline is forgotten, which saves a timer
 * for each change. So the task must do no harm when it runs early, and must set its next deadline again.
 */
export class Alarm {
  readonly #platform: Pick<Platform, "clock" | "timers">;
  readonly #task: () => void;
  #timer: Timer | undefined;
  #dueMs = Infinity;

  constructor(platform: Pick<Platform, "clock" | "timers">, task: () => void) {
    this.#platform = platform;
    this.#task = task;
  }

  /** `deadlineMs` is on the monotonic clock, and Infinity is none. */
  set(deadlineMs: number): void {
    if (deadlineMs >= this.#dueMs) return;
    const { clock, timers } = this.#platform;
    this.#timer?.cancel();
    this.#dueMs = deadlineMs;
    this.#timer = timers.after(Math.max(0, Math.ceil(deadlineMs - clock.monotonicMs())), () => {
      this.#dueMs = Infinity;
      this.#task();
    });
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#dueMs = Infinity;
  }
}
