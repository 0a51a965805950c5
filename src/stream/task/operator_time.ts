/**
 * The stream time of an operator: the largest timestamp that it has seen. Upstream tasks may put an upper limit on this
 * time.
 */

import type { Mark } from "./task_parts.ts";

export class OperatorTime {
  readonly #now: Mark;
  /**
   * The largest timestamp seen, even if it is beyond the task's time limit. Without a limit, this is the same object as
   * `#now`.
   */
  readonly #seen: Mark;
  readonly #limit: Mark;
  /** Called when the time has advanced without a record. */
  onAdvance: () => void = () => {};

  constructor(now: Mark, held: { readonly seen: Mark; readonly limit: Mark } | null) {
    this.#now = now;
    this.#seen = held?.seen ?? now;
    this.#limit = held?.limit ?? { ms: Infinity };
  }

  /** The operator's stream time in milliseconds; -1 before the first record. */
  get ms(): number {
    return this.#now.ms;
  }

  /** Observes the timestamp of a record. */
  see(timestamp: number): void {
    if (timestamp <= this.#seen.ms) return;
    this.#seen.ms = timestamp;
    this.#now.ms = Math.max(this.#now.ms, Math.min(timestamp, this.#limit.ms));
  }

  /**
   * Advances the operator's time after the task's limit on stream time was raised. The new time is the largest
   * timestamp seen, capped at that limit. If `leastMs` is later than that, the new time is `leastMs`.
   */
  catchUp(leastMs: number): void {
    const ms = Math.max(leastMs, Math.min(this.#seen.ms, this.#limit.ms));
    if (ms <= this.#now.ms) return;
    this.#now.ms = ms;
    this.onAdvance();
  }
}
