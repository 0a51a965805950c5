/** Limits the number of concurrent REST requests of one kind. A request over the limit is rejected, not queued. */

import { Problem } from "../../admin/problem.ts";
import { FairSlots } from "../../../common/core/work/fair_slots.ts";

export class Limiter {
  readonly #slots: FairSlots;
  readonly #what: string;

  constructor(most: number, what: string) {
    this.#slots = new FairSlots(() => most);
    this.#what = what;
  }

  /** Takes a slot, or throws a {@link Problem} with status 429. Call the returned function once to release it. */
  enter(user: string): () => void {
    const slots = this.#slots;
    if (!slots.admits(user)) {
      throw new Problem(
        429,
        `too many concurrent ${this.#what}: the limit is ${slots.limit}; try again later`,
      );
    }
    slots.take(user);
    let entered = true;
    return () => {
      if (entered) slots.release(user);
      entered = false;
    };
  }
}
