/** Runs a task periodically. */

import type { Timer, Timers } from "../platform.ts";

/**
 * Calls `task` repeatedly until the returned timer is cancelled. Waits `intervalMs` before each call, including the
 * first. If `task` throws, it is not called again.
 */
export function every(timers: Timers, intervalMs: number, task: () => void): Timer {
  let isCancelled = false;
  const run = () => {
    task();
    if (!isCancelled) timer = timers.after(intervalMs, run);
  };
  let timer = timers.after(intervalMs, run);
  return {
    cancel: () => {
      isCancelled = true;
      timer.cancel();
    },
  };
}
