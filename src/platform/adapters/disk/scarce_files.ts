/**
 * Handles the limit of open files: closes files that can be closed when the limit is reached, and limits how many
 * files other threads open at the same time.
 */

import { LimitedRuns } from "../../../core/work/limited_runs.ts";
import { DiskError } from "../../disk.ts";
import type { SpareFiles } from "./spare_files.ts";

/**
 * How many small files are written at the same time. With a much higher limit, the threads return results faster than
 * the event loop handles them, and other work waits for up to a quarter of a second.
 */
const OPENED_ASIDE = 8;

export class ScarceFiles {
  readonly #closers = new Set<() => boolean>();
  readonly #spare: SpareFiles;
  readonly #aside = new LimitedRuns(OPENED_ASIDE);

  constructor(spare: SpareFiles) {
    this.#spare = spare;
  }

  /** Adds a function that closes some files and returns whether it did. The returned function removes it. */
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

  /** Like {@link open}, for tasks in other threads; only a limited number run at a time. */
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
   * Raises the number of concurrent tasks for a shutdown. Each task keeps its file open until a sync of the whole file
   * system ends. Only tasks that wait at the same time can share that sync.
   */
  raiseLimit(atOnce: number): void {
    this.#aside.raise(atOnce);
  }

  #closeSome(error: unknown): boolean {
    if (!(error instanceof DiskError) || error.code !== "too-many-files") return false;
    return [...this.#closers].some((close) => close()) || this.#spare.closeOne();
  }
}
