/**
 * Limits how many jobs start in any period of a given length.
 *
 * It is a sliding window for one worker. It blocks nothing: the caller checks `room`, and reports each start.
 */

import { Deque } from "../../common/core/collections/deque.ts";

export interface Rate {
  readonly jobs: number;
  readonly perMs: number;
}

/** The maximum of `Rate.jobs`. It bounds memory, because the time of each start in the period is stored. */
export const MAX_RATE_JOBS = 1_000_000;

export class RateLimit {
  readonly #rate: Rate;
  /** For each start of the last period, when it stops counting. */
  readonly #endsMs = new Deque<number>();

  constructor(rate: Rate) {
    this.#rate = rate;
  }

  /** How many jobs may start now. */
  room(nowMs: number): number {
    while ((this.#endsMs.first() ?? Infinity) <= nowMs) this.#endsMs.takeFirst();
    return this.#rate.jobs - this.#endsMs.size;
  }

  /** When {@link room} grows next; Infinity if no start is counted. */
  get nextMs(): number {
    return this.#endsMs.first() ?? Infinity;
  }

  onStart(nowMs: number): void {
    this.#endsMs.pushLast(nowMs + this.#rate.perMs);
  }
}
