/** Runs a limited number of tasks at a time; the others wait, and their owners take turns. */

import { FairQueue } from "../collections/fair_queue.ts";

export class LimitedRuns {
  #limit: number;
  #running = 0;
  readonly #waiting = new FairQueue<() => void>();

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Runs `task` as soon as the concurrency limit allows it, and returns its result. One owner's tasks start in order. */
  async run<T>(task: () => Promise<T>, owner?: unknown): Promise<T> {
    if (this.#running >= this.#limit) {
      await new Promise<void>((resolve) => this.#waiting.push(owner, resolve));
    } else this.#running++;
    try {
      return await task();
    } finally {
      const next = this.#waiting.take();
      if (next === undefined) this.#running--;
      else next();
    }
  }

  /** Raises the limit; waiting tasks start at once. */
  raise(limit: number): void {
    this.#limit = limit;
    for (; this.#running < limit && this.#waiting.size > 0; this.#running++) this.#waiting.take()!();
  }
}
