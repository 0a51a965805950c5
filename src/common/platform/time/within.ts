/** Waits for a promise with a timeout. */

import type { Timers } from "../platform.ts";

/**
 * Resolves with the value of `result`, or with null after `timeoutMs`. A timeout does not cancel the underlying
 * operation.
 */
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
