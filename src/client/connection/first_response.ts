/**
 * Opens further connections to an address while the first one is silent. A load balancer may have passed that one to a
 * dead machine. The first attempt goes on meanwhile, because the link may only be slow.
 */

import type { Timers } from "../../common/platform/platform.ts";

/**
 * Starts `attempt` at once, again after `delayMs`, and then after twice the previous delay. Resolves with the first
 * success, and rejects when the first attempt fails. Each attempt gets a promise that resolves if it should give up.
 */
export function firstResponse<T>(
  attempt: (abandoned: Promise<void>) => Promise<T>,
  { timers, delayMs }: { readonly timers: Timers; readonly delayMs: number },
): Promise<T> {
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const abandons = new Set<() => void>();
  let hasWinner = false;
  const start = async () => {
    const { promise: abandoned, resolve: abandon } = Promise.withResolvers<void>();
    abandons.add(abandon);
    const result = await attempt(abandoned);
    if (!hasWinner) abandons.delete(abandon);
    hasWinner = true;
    resolve(result);
  };
  const startAnother = () => {
    timer = timers.after(delayMs *= 2, startAnother);
    // If no attempt succeeds, the first one reports the error.
    start().catch(() => {});
  };
  let timer = timers.after(delayMs, startAnother);
  start().catch(reject);
  return promise.finally(() => {
    timer.cancel();
    for (const abandon of abandons) abandon();
  });
}
