/**
 * A notification between asynchronous tasks: callers of `wait` are suspended until another task calls `open`.
 *
 * A gate has no open state: an `open` without waiters is not remembered.
 */

interface Timers {
  after(delayMs: number, task: () => void): { cancel(): void };
}

export class Gate {
  #waiting: (() => void)[] = [];

  /** Resolves at the next {@link open}. */
  wait(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Like {@link wait}, but calls {@link open} itself after `timeoutMs`, for all waiters. */
  waitAtMost(timers: Timers, timeoutMs: number): Promise<void> {
    const timer = timers.after(timeoutMs, () => this.open());
    this.#waiting.push(() => timer.cancel());
    return this.wait();
  }

  /** Resolves all current waits. */
  open(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }
}
