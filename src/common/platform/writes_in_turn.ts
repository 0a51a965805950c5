/** Runs the writes that replace the same file one after the other. */

export class WritesInTurn {
  /** For each path, a promise that resolves when the latest write has succeeded or failed. */
  readonly #last = new Map<string, Promise<void>>();

  /** Runs `write` after the earlier writes to `path`, and returns its result. */
  async run(path: string, write: () => Promise<void>): Promise<void> {
    const mine = (this.#last.get(path) ?? Promise.resolve()).then(write);
    const settled = mine.catch(() => {});
    this.#last.set(path, settled);
    try {
      await mine;
    } finally {
      if (this.#last.get(path) === settled) this.#last.delete(path);
    }
  }
}
