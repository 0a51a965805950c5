/**
 * A reserve of open file descriptors. They are closed to make room for log files when connections have used up the
 * open-file limit.
 */

import * as fs from "node:fs";

export class SpareFiles {
  readonly #files: number[] = [];

  /** Closes one spare file; false when none is left. */
  closeOne(): boolean {
    const file = this.#files.pop();
    if (file !== undefined) fs.closeSync(file);
    return file !== undefined;
  }

  /**
   * Opens spare file descriptors until there are `count` of them.
   *
   * Returns the lowest free descriptor number. All lower numbers are in use, so at least that many files and
   * connections are open. Returns `mostFiles` if no descriptor can be opened.
   */
  fill(count: number, mostFiles: number): number {
    try {
      while (this.#files.length < count) this.#files.push(fs.openSync("/dev/null", "r"));
      const next = fs.openSync("/dev/null", "r");
      fs.closeSync(next);
      return next;
    } catch {
      return mostFiles;
    }
  }
}

/** The open-file limit belongs to the process, so all nodes of a process share one reserve. */
export const spareFiles: SpareFiles = new SpareFiles();
