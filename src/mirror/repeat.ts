/** Repeats an asynchronous task without overlapping runs. */

import type { Timer, Timers } from "../platform/platform.ts";

/** Runs `task` soon, and again `pauseMs` after each run has ended. */
export function repeat(timers: Timers, pauseMs: number, task: () => Promise<void>): Timer {
  let isCancelled = false;
  const run = async () => {
    await task();
    if (!isCancelled) timer = timers.after(pauseMs, () => void run());
  };
  let timer = timers.after(0, () => void run());
  return {
    cancel() {
      isCancelled = true;
      timer.cancel();
    },
  };
}
