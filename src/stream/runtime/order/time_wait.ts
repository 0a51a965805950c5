/**
 * Delays a record until the task's limit on stream time has reached the record's time, for at most `MAX_WAIT_MS`.
 * Downstream of a repartition topic, that limit follows the commits of the upstream tasks, about a second after the
 * records. A whole backlog could be processed in that second, without the stream-time timers of a processor running in
 * between.
 */

import type { Clock } from "../../../common/platform/platform.ts";

/** The longest wait. The limit never reaches a record whose timestamp is in the future. */
const MAX_WAIT_MS = 5_000;

export class TimeWait {
  readonly #clock: Clock;
  #waiting: { readonly timeMs: number; readonly sinceMs: number } | null = null;
  /** The time of the last record that waited in vain. No record waits until the limit has reached it. */
  #missedMs = -1;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Whether the next record must wait. The first call for a `timeMs` starts its timeout; the caller polls. */
  holds(timeMs: number, limitMs: number): boolean {
    if (timeMs <= limitMs || limitMs < this.#missedMs) return false;
    const nowMs = this.#clock.monotonicMs();
    if (this.#waiting?.timeMs !== timeMs) this.#waiting = { timeMs, sinceMs: nowMs };
    if (nowMs - this.#waiting.sinceMs < MAX_WAIT_MS) return true;
    this.#missedMs = timeMs;
    return false;
  }
}
