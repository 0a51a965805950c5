/** Measures and logs the pauses of this process: the times in which it is suspended, blocked or waiting for a CPU. */

import { EventLog } from "../../core/event_log.ts";
import { DETECTION } from "../../core/failure_detection.ts";
import type { Logger } from "../../core/logger.ts";
import type { Platform, Timer, Timers } from "../platform.ts";
import { every } from "./repeater.ts";

/** Returns the total length of this process's pauses so far, in milliseconds. */
export type PausedMs = () => number;

/**
 * Adds up how late its timers run. A paused process cannot receive a response, so timeouts that detect the failure of
 * another node do not count that time. Otherwise the nodes of a busy machine would give up on each other, and their
 * elections and new connections would prolong the overload.
 *
 * It misses the part of a pause that lies before the next of its timers.
 */
export class PauseClock {
  /** Timers that report their lateness to this clock. Their delays are real time. */
  readonly timers: Timers;
  /** Its monotonic time is the running time, which stands still during a pause. */
  readonly clock: Platform["clock"];
  readonly #real: Pick<Platform, "clock" | "timers">;
  readonly #pending = new Set<{ readonly lateFromMs: number }>();
  #totalMs = 0;
  #countedUntilMs = -Infinity;

  constructor(real: Pick<Platform, "clock" | "timers">) {
    this.#real = real;
    const runningMs = (nowMs: number) => nowMs - this.#count(nowMs);
    let latestMs = -Infinity;
    this.clock = {
      wallMs: () => real.clock.wallMs(),
      // Rounding errors of the subtraction must not move the time back.
      monotonicMs: () => latestMs = Math.max(latestMs, runningMs(real.clock.monotonicMs())),
    };
    this.timers = {
      after: (delayMs, task) => this.#after(delayMs, task),
      sleep: (delayMs) => real.timers.sleep(delayMs),
      yield: () => real.timers.yield(),
    };
  }

  /** Includes a pause that has just ended, because other events may be handled before the late timer. */
  readonly pausedMs: PausedMs = () => this.#count(this.#real.clock.monotonicMs());

  /** Keeps a timer pending until the result is cancelled, so that pauses are noticed on an idle node too. */
  watch(intervalMs: () => number): Timer {
    return every({ clock: this.#real.clock, timers: this.timers }, { intervalMs }, () => {});
  }

  #after(delayMs: number, task: () => void): Timer {
    const { clock, timers } = this.#real;
    const entry = { lateFromMs: clock.monotonicMs() + delayMs + DETECTION.usualDelayMs };
    const end = () => {
      this.pausedMs();
      this.#pending.delete(entry);
    };
    this.#pending.add(entry);
    const timer = timers.after(delayMs, () => (end(), task()));
    return { cancel: () => (end(), timer.cancel()) };
  }

  #count(nowMs: number): number {
    let fromMs = Infinity;
    for (const { lateFromMs } of this.#pending) fromMs = Math.min(fromMs, lateFromMs);
    fromMs = Math.max(fromMs, this.#countedUntilMs);
    if (fromMs < nowMs) {
      this.#totalMs += nowMs - fromMs;
      this.#countedUntilMs = nowMs;
    }
    return this.#totalMs;
  }
}

/** Logs long pauses until the returned timer is cancelled, because they explain the timeouts that follow. */
export function logPauses(
  { clock, timers }: Pick<Platform, "clock" | "timers">,
  { logger, pausedMs }: { readonly logger: Logger; readonly pausedMs: PausedMs },
): Timer {
  const events = new EventLog({ clock, logger });
  // On most systems, the monotonic clock stops while the machine sleeps.
  const read = () => ({ pausedMs: pausedMs(), sleptMs: clock.wallMs() - clock.monotonicMs() });
  let last = read();
  return every({ clock, timers }, DETECTION.lonePauseCheckMs, () => {
    const now = read();
    const stoppedMs = now.pausedMs - last.pausedMs;
    const totalMs = Math.round(stoppedMs + Math.max(0, now.sleptMs - last.sleptMs));
    last = now;
    if (totalMs < DETECTION.loggedPauseMs) return;
    const reason = stoppedMs >= DETECTION.loggedPauseMs
      ? "the process was suspended, blocked or short of CPU time"
      : "the machine slept, or its clock was set forward";
    const fields = { pausedMs: totalMs, reason };
    events.info("the process was paused; sessions and transactions may time out", fields, { subject: "" });
  });
}
