/**
 * Keeps the process working when it reaches its open-file limit, by closing files that need not stay open. This module
 * also limits how many files background threads may open at the same time.
 */

import { LimitedRuns } from "../../../core/work/limited_runs.ts";
import { DiskError } from "../../disk.ts";
import type { SpareFiles } from "./spare_files.ts";

/**
 * How many small files are written concurrently. A much higher limit would flood the event loop with I/O results, and
 * delay other work by up to 250 ms.
 */
const OPENED_ASIDE = 8;

export class ScarceFiles {
  readonly #closers = new Set<() => boolean>();
  readonly #spare: SpareFiles;
  readonly #aside = new LimitedRuns(OPENED_ASIDE);

  constructor(spare: SpareFiles) {
    this.#spare = spare;
  }

  /**
   * Registers `close`, which is called when file descriptors run out. It must close some files and return true, or
   * return false if it has none to close. Returns a function that unregisters `close`.
   */
  add(close: () => boolean): () => void {
    this.#closers.add(close);
    return () => this.#closers.delete(close);
  }

  /** Runs `task`, which opens a file. If the limit of open files is reached, closes other files and retries. */
  open<T>(task: () => T): T {
    while (true) {
      try {
        return task();
      } catch (error) {
        if (!this.#closeSome(error)) throw error;
      }
    }
  }

  /** Like {@link open}, for tasks that run in other threads. Only a limited number of such tasks run at a time. */
  openAside<T>(task: () => Promise<T>): Promise<T> {
    return this.#aside.run(async () => {
      while (true) {
        try {
          return await task();
        } catch (error) {
          if (!this.#closeSome(error)) throw error;
        }
      }
    });
  }

  /**
   * Allows more file tasks to run concurrently. This speeds up shutdown: each task then waits for a sync of the whole
   * file system, and one sync serves all tasks that are waiting.
   */
  raiseLimit(atOnce: number): void {
    this.#aside.raise(atOnce);
  }

  #closeSome(error: unknown): boolean {
    if (!(error instanceof DiskError) || error.code !== "too-many-files") return false;
    return [...this.#closers].some((close) => close()) || this.#spare.closeOne();
  }
}
