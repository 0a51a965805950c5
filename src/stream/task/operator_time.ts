/** The stream time of an operator: the largest timestamp that it has seen, but no later than its task's limit. */

import type { Mark } from "./task_parts.ts";

export class OperatorTime {
  readonly #now: Mark;
  /** The largest timestamp; the same as `#now` in a task without a limit. */
  readonly #seen: Mark;
  readonly #limit: Mark;
  /** Called when the time has advanced without a record. */
  onAdvance: () => void = () => {};

  constructor(now: Mark, held: { readonly seen: Mark; readonly limit: Mark } | null) {
    this.#now = now;
    this.#seen = held?.seen ?? now;
    this.#limit = held?.limit ?? { ms: Infinity };
  }

  /** -1 before the first record. */
  get ms(): number {
    return this.#now.ms;
  }

  /** Observes the timestamp of a record. */
  see(timestamp: number): void {
    if (timestamp <= this.#seen.ms) return;
    this.#seen.ms = timestamp;
    this.#now.ms = Math.max(this.#now.ms, Math.min(timestamp, this.#limit.ms));
  }

  /** Advances to a limit that was raised, and at least to `leastMs`. */
  catchUp(leastMs: number): void {
    const ms = Math.max(leastMs, Math.min(this.#seen.ms, this.#limit.ms));
    if (ms <= this.#now.ms) return;
    this.#now.ms = ms;
    this.onAdvance();
  }
}
