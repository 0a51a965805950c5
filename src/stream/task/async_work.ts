/**
 * Counts the records in the asynchronous steps of a task. Lets the task wait until no queue is full (backpressure), or
 * until all records are done (before a commit).
 */

export class AsyncWork {
  /** The number of asynchronous processing steps whose queue of records is full. */
  #fullCount = 0;
  #openCount = 0;
  #wake = Promise.withResolvers<void>();
  #finishedCount = 0;
  /** The value that `#finishedCount` had when {@link isStuck} was last called; -1 if no record was in progress then. */
  #finishedBefore = -1;

  /** The timers that enforce the timeouts of the running asynchronous steps. */
  readonly timers: Set<{ cancel(): void }> = new Set();

  cancelTimers(): void {
    for (const timer of this.timers) timer.cancel();
    this.timers.clear();
  }

  get isFull(): boolean {
    return this.#fullCount > 0;
  }

  get isIdle(): boolean {
    return this.#openCount === 0;
  }

  /** Adds to the number of records in progress and to the number of steps whose queue is full. */
  change(open: number, full: number): void {
    this.#openCount += open;
    this.#fullCount += full;
    if (open < 0) this.#finishedCount -= open;
    if (open < 0 || full < 0) this.wake();
  }

  /**
   * True if records were already in progress at the previous call, and no record has finished since then. Each call
   * starts a new observation period.
   */
  isStuck(): boolean {
    const isStuck = !this.isIdle && this.#finishedBefore === this.#finishedCount;
    this.#finishedBefore = this.isIdle ? -1 : this.#finishedCount;
    return isStuck;
  }

  /** Makes all waiters check their condition again. */
  wake(): void {
    this.#wake.resolve();
    this.#wake = Promise.withResolvers();
  }

  /** Resolves when no step's queue is full. Calls `check` after each wake-up. `check` throws if the task has ended. */
  async untilReady(check: () => void): Promise<void> {
    while (this.#fullCount > 0) {
      await this.#wake.promise;
      check();
    }
  }

  /** Resolves when no record is in progress. */
  async untilIdle(check: () => void): Promise<void> {
    while (this.#openCount > 0) {
      await this.#wake.promise;
      check();
    }
  }
}
