/** Shares flushes between callers, without reporting success too early. */

import { SharedRuns } from "../../../core/work/shared_runs.ts";

/**
 * Shares flushes between concurrent callers. One flush serves all calls that were made before the flush began. A call
 * during a flush waits for the next flush, because the caller may have written newer bytes.
 *
 * After one failure, all later flushes fail too. The operating system may have dropped the pages that it could not
 * write, and would wrongly report success the next time.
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
