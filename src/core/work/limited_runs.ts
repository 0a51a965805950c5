/** Runs a limited number of tasks at a time; the others wait in the order in which they came. */

import { Deque } from "../collections/deque.ts";

export class LimitedRuns {
  #limit: number;
  #running = 0;
  readonly #waiting = new Deque<() => void>();

  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Runs `task` as soon as the concurrency limit allows it, and returns its result. */
  async run<T>(task: () => Promise<T>): Promise<T> {
    if (this.#running >= this.#limit) await new Promise<void>((resolve) => this.#waiting.pushLast(resolve));
    else this.#running++;
    try {
      return await task();
    } finally {
      const next = this.#waiting.takeFirst();
      if (next === undefined) this.#running--;
      else next();
    }
  }

  /** Raises the limit; waiting tasks start at once. */
  raise(limit: number): void {
    this.#limit = limit;
    for (; this.#running < limit && this.#waiting.size > 0; this.#running++) this.#waiting.takeFirst()!();
  }
}
