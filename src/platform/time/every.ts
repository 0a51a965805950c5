/** Runs a task periodically. */

import type { Timer, Timers } from "../platform.ts";

/** Calls `task` from now on, with a pause of `intervalMs` before each time, until the timer is cancelled. */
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
