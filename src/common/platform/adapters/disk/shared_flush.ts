/** Lets concurrent callers share one disk flush. Each caller waits until its own writes are durable. */

import { SharedRuns } from "../../../core/work/shared_runs.ts";

/**
 * Lets concurrent callers share one flush. A call that arrives during a flush waits for the next flush, because the
 * running flush may miss the caller's writes.
 *
 * After one flush fails, all later flushes fail too. The operating system may have dropped the unwritten pages, so a
 * later success would not mean that they are on disk.
 */
export class SharedFlush {
  readonly #runs: SharedRuns;
  #failure: { readonly error: unknown } | null = null;

  /** `task` must make durable all writes that happened before it was called. */
  constructor(task: () => Promise<void>) {
    this.#runs = new SharedRuns(async () => {
      if (this.#failure !== null) throw this.#failure.error;
      try {
        await task();
      } catch (error) {
        this.#failure = { error };
        throw error;
      }
    });
  }

  /** Resolves when everything written before this call is durable. */
  flush(): Promise<void> {
    return this.#runs.run();
  }
}
