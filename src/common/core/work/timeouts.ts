/**
 * The timeouts of waiting requests, served by one timer. Nearly every wait ends before its timeout, and setting and
 * cancelling a timer of the runtime for each would cost more than the wait itself.
 */

import { type Deadline, Deadlines } from "../collections/deadlines.ts";
import { beginCallback, endCallback } from "./later.ts";

interface TimeoutLoop {
  readonly clock: { monotonicMs(): number };
  readonly timers: { after(delayMs: number, task: () => void): { cancel(): void } };
}

export interface Waiting {
  /** Must not throw. */
  onTimeout(): void;
}

export class Timeouts {
  readonly #loop: TimeoutLoop;
  readonly #deadlines = new Deadlines<Waiting>();
  /** The timer is never due after the first deadline. It may be due earlier, and is then set again. */
  #timer: { cancel(): void } | undefined;
  #timerMs = Infinity;
  #isStopped = false;

  constructor(loop: TimeoutLoop) {
    this.#loop = loop;
  }

  /** Calls `onTimeout` of the deadline's owner after `delayMs`, unless the deadline is cancelled first. */
  start(deadline: Deadline<Waiting>, delayMs: number): void {
    const nowMs = this.#loop.clock.monotonicMs();
    this.#deadlines.arm(deadline, nowMs + delayMs);
    this.#setTimer(nowMs);
  }

  cancel(deadline: Deadline<Waiting>): void {
    this.#deadlines.disarm(deadline);
    if (this.#isStopped && this.#deadlines.armed === 0) this.#clearTimer();
  }

  /** From now on, the timer runs only while a request waits, so that it does not keep the process alive. */
  stop(): void {
    this.#isStopped = true;
    if (this.#deadlines.armed === 0) this.#clearTimer();
  }

  #setTimer(nowMs: number): void {
    const { nextMs } = this.#deadlines;
    if (nextMs >= this.#timerMs) return;
    this.#clearTimer();
    this.#timerMs = nextMs;
    this.#timer = this.#loop.timers.after(Math.max(0, nextMs - nowMs), this.#onTimer);
  }

  #clearTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#timerMs = Infinity;
  }

  readonly #onTimer = (): void => {
    const { clock } = this.#loop;
    // Rounding can make the clock read slightly less than the time for which the timer was set.
    const dueMs = Math.max(clock.monotonicMs(), this.#timerMs);
    const runsTasks = beginCallback();
    try {
      for (let due; (due = this.#deadlines.takeDue(dueMs)) !== undefined;) due.what.onTimeout();
      this.#clearTimer();
      this.#setTimer(clock.monotonicMs());
    } finally {
      endCallback(runsTasks);
    }
  };
}
