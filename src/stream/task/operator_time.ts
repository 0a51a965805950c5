/**
 * The stream time of an operator: the largest timestamp that it has seen. Upstream tasks may put an upper limit on this
 * time.
 */

import type { Mark } from "./task_parts.ts";

export class OperatorTime {
  readonly #now: Mark;
  /**
   * The largest timestamp seen. `#now` is the same value capped at `#limit`. If there is no limit, `#seen` and `#now`
   * are the same object.
   */
  readonly #seen: Mark;
  readonly #limit: Mark;
  /** Called when the operator's stream time has advanced although no new record has arrived. */
  onAdvance: () => void = () => {};
  /** Whether the operator holds a result that it would emit if its stream time were `ms`. */
  holdsAt: (ms: number) => boolean = () => false;

  constructor(now: Mark, held: { readonly seen: Mark; readonly limit: Mark } | null) {
    this.#now = now;
    this.#seen = held?.seen ?? now;
    this.#limit = held?.limit ?? { ms: Infinity };
  }

  /** The operator's stream time in milliseconds; -1 before the first record. */
  get ms(): number {
    return this.#now.ms;
  }

  /** Whether the operator has seen a time that the limit has kept it from reaching. */
  get isHeldBack(): boolean {
    return this.#seen.ms > this.#now.ms;
  }

  /** Advances the operator's stream time to a record's timestamp, but not beyond the task's limit on stream time. */
  see(timestamp: number): void {
    if (timestamp <= this.#seen.ms) return;
    this.#seen.ms = timestamp;
    this.#now.ms = Math.max(this.#now.ms, Math.min(timestamp, this.#limit.ms));
  }

  /**
   * Advances the operator's stream time to the largest timestamp seen, but not beyond the task's limit on stream time.
   * Called after the task has raised that limit. The new time is at least `leastMs`, regardless of the limit.
   */
  catchUp(leastMs: number): void {
    const ms = Math.max(leastMs, Math.min(this.#seen.ms, this.#limit.ms));
    if (ms <= this.#now.ms) return;
    this.#now.ms = ms;
    this.onAdvance();
  }
}
