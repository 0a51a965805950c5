/**
 * Lets concurrent callers share one run of a task. A call that arrives during a run waits for the next run, because the
 * current run may miss the caller's latest changes.
 */
export class SharedRuns {
  readonly #task: () => Promise<void>;
  #isRunning = false;
  /** The next run, shared by all waiting callers; it begins when the current run ends. */
  #next: PromiseWithResolvers<void> | null = null;

  constructor(task: () => Promise<void>) {
    this.#task = task;
  }

  /** Requests a run of the task. Settles with the result of a run that starts no earlier than this call. */
  run(): Promise<void> {
    if (!this.#isRunning) return this.#begin();
    this.#next ??= Promise.withResolvers();
    return this.#next.promise;
  }

  async #begin(): Promise<void> {
    this.#isRunning = true;
    try {
      await this.#task();
    } finally {
      this.#isRunning = false;
      const next = this.#next;
      this.#next = null;
      next?.resolve(this.#begin());
    }
  }
}
