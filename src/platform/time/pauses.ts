/** Measures and logs the pauses of this process: the times in which it is suspended, blocked or waiting for a CPU. */

import { EventLog } from "../../core/event_log.ts";
import type { Logger } from "../../core/logger.ts";
import type { Platform, Timer } from "../platform.ts";
import { every, Repeater, untilTickMs } from "./repeater.ts";

const INTERVAL_MS = 1_000;
const MIN_PAUSE_MS = 2_000;

/** A healthy event loop runs a timer at most this late. */
const USUAL_DELAY_MS = 10;

/** Returns the total length of this process's pauses so far, in milliseconds. */
export type PausedMs = () => number;

/**
 * Adds up how late a periodic timer runs. A paused process cannot receive a response, so timeouts that detect the
 * failure of another node do not count that time. Otherwise the nodes of a busy machine would give up on each other,
 * and their elections and new connections would prolong the overload.
 */
export class PauseMeter implements Timer {
  readonly #clock: Platform["clock"];
  readonly #timer: Timer;
  #dueMs = Infinity;
  #earlierMs = 0;

  /** The meter misses the part of a pause that lies before its next check, which is at most `intervalMs`. */
  constructor({ clock, timers }: Pick<Platform, "clock" | "timers">, intervalMs: () => number) {
    this.#clock = clock;
    const schedule = () => {
      this.#earlierMs = this.pausedMs();
      const nowMs = clock.monotonicMs();
      const waitMs = untilTickMs(nowMs, intervalMs());
      this.#dueMs = nowMs + waitMs + USUAL_DELAY_MS;
      return waitMs;
    };
    this.#timer = new Repeater(timers, schedule).runAfter(schedule());
  }

  /** Includes a pause that has just ended, because other timers may run before that of the meter. */
  readonly pausedMs: PausedMs = () => this.#earlierMs + Math.max(0, this.#clock.monotonicMs() - this.#dueMs);

  cancel(): void {
    this.#timer.cancel();
    this.#earlierMs = this.pausedMs();
    this.#dueMs = Infinity;
  }
}

/** Logs long pauses until the returned timer is cancelled, because they explain the timeouts that follow. */
export function logPauses({ clock, timers }: Pick<Platform, "clock" | "timers">, logger: Logger): Timer {
  const events = new EventLog({ clock, logger });
  const read = () => ({ monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() });
  let last = read();
  return every({ clock, timers }, INTERVAL_MS, (lateMs) => {
    const now = read();
    // On most systems, the monotonic clock stops while the machine sleeps.
    const sleptMs = Math.max(0, now.wallMs - last.wallMs - (now.monotonicMs - last.monotonicMs));
    const pausedMs = Math.round(lateMs + sleptMs);
    last = now;
    if (pausedMs < MIN_PAUSE_MS) return;
    const reason = lateMs >= MIN_PAUSE_MS
      ? "the process was suspended, blocked or short of CPU time"
      : "the machine slept, or its clock was set forward";
    events.info("the process was paused; sessions and transactions may time out", { pausedMs, reason }, {
      subject: "",
    });
  });
}
