/**
 * One run of a task for many callers. A run serves every call made before it began; a call made during a run may be
 * about something that the run has passed already, so it waits for the next one.
 */
export class SharedRuns {
  readonly #task: () => Promise<void>;
  #isRunning = false;
  /** The run that begins when the current one ends, for all who wait for it. */
  #next: PromiseWithResolvers<void> | null = null;

  constructor(task: () => Promise<void>) {
    this.#task = task;
  }

  /** Resolves or rejects as the first run does that begins now or later. */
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
