/** Shares flushes between callers, without reporting success too early. */

import { SharedRuns } from "../../../core/work/shared_runs.ts";

/**
 * Shares flushes between concurrent callers. One flush serves every call made before it began. A call made while one
 * is running may concern later bytes, so it waits for the next. A failure is permanent: the system may have dropped
 * the pages that it could not write, and would report success the next time.
 */
export class SharedFlush {
  readonly #runs: SharedRuns;
  #failure: { readonly error: unknown } | null = null;

  /** `task` makes all writes before its call durable. */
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

  /** Resolves when everything written before this call is safe. */
  flush(): Promise<void> {
    return this.#runs.run();
  }
}
