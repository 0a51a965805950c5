/** Waits for a promise, but not for ever. */

import type { Timers } from "../platform.ts";

/** What `result` resolves with; null when it takes longer than `timeoutMs`. What it stands for goes on then. */
export function within<T>(
  timers: Pick<Timers, "after">,
  timeoutMs: number,
  result: Promise<T>,
): Promise<T | null> {
  return new Promise((resolve, reject) => {
    const timer = timers.after(timeoutMs, () => resolve(null));
    result.then((value) => {
      timer.cancel();
      resolve(value);
    }, (error) => {
      timer.cancel();
      reject(error);
    });
  });
}
