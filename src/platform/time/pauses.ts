/** Logs pauses of the process, because they explain the timeouts and rebalances that follow. */

import { EventLog } from "../../core/event_log.ts";
import type { Logger } from "../../core/logger.ts";
import type { Platform, Timer } from "../platform.ts";
import { every } from "./repeater.ts";

const INTERVAL_MS = 1_000;
const MIN_PAUSE_MS = 2_000;

/** Watches for pauses until the returned timer is cancelled. */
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
