/** Waits for a promise with a timeout. */

import type { Timers } from "../platform.ts";

/** The value of `result`; null when it takes longer than `timeoutMs`. The underlying operation then continues. */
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
