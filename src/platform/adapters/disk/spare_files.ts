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
   * Refills the reserve to `count` descriptors. Returns a lower bound for the number of open files and connections. To
   * get this bound, it opens one more descriptor and takes its number, because the system always assigns the lowest
   * free number. Returns the limit `mostFiles` if no descriptor can be opened.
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
