/**
 * Shares one run of a task among many callers. A run serves every call made before the run began. A call made during a
 * run waits for the next run, because the current run may already have passed the part that the call needs.
 */
export class SharedRuns {
  readonly #task: () => Promise<void>;
  #isRunning = false;
  /** The next run, shared by all waiting callers; it begins when the current run ends. */
  #next: PromiseWithResolvers<void> | null = null;

  constructor(task: () => Promise<void>) {
    this.#task = task;
  }

  /** Resolves or rejects with the first run that begins now or later. */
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
