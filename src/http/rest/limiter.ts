/** Limits the number of concurrent REST requests of one kind. A request over the limit is rejected, not queued. */

import { Problem } from "../../admin/problem.ts";

export class Limiter {
  readonly #most: number;
  readonly #what: string;
  #count = 0;

  constructor(most: number, what: string) {
    this.#most = most;
    this.#what = what;
  }

  /** Takes a slot, or throws a {@link Problem} with status 429. Call the returned function once to release it. */
  enter(): () => void {
    if (this.#count >= this.#most) {
      throw new Problem(
        429,
        `too many concurrent ${this.#what}: the limit is ${this.#most}; try again later`,
      );
    }
    this.#count++;
    let entered = true;
    return () => {
      if (entered) this.#count--;
      entered = false;
    };
  }
}
