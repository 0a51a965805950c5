/** Spare open files, which are released for logs when connections have used up the limit. */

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
   * Opens missing spare files. Returns a lower bound for the number of open files and connections. The bound comes from
   * a new descriptor's number, because the system assigns the lowest free number. `mostFiles` is the limit.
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
