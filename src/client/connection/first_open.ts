/** Connects to any of several brokers, some of which may be down. */

import type { Address } from "../../common/platform/network/network.ts";
import type { Timer, Timers } from "../../common/platform/platform.ts";

/**
 * How long to wait for one address before also trying the next one, in milliseconds (RFC 8305 section 5). A machine
 * that is down never responds. If addresses were tried strictly one by one, each such machine would cost a full
 * timeout.
 */
const NEXT_ATTEMPT_DELAY_MS = 250;

/** The first of several addresses that responded. */
export interface FirstOpen<T> {
  readonly address: Address;
  readonly opened: T;
}

/**
 * Tries to open each of `addresses`, and resolves with the first success, or with null if all attempts fail. The
 * attempts start in order, a short delay apart, and may overlap. Rejects if `onFailure` throws.
 *
 * Attempts that are still running when the promise settles are not cancelled.
 */
export function firstOpen<T>(
  addresses: readonly Address[],
  open: (address: Address) => Promise<T>,
  options: { readonly timers: Timers; onFailure(address: Address, error: unknown): void },
): Promise<FirstOpen<T> | null> {
  return new Promise((resolve, reject) => {
    let timer: Timer | null = null;
    let begun = 0;
    let left = addresses.length;
    let isSettled = false;
    const settle = (first: FirstOpen<T> | null) => {
      isSettled = true;
      timer?.cancel();
      resolve(first);
    };
    const beginNext = () => {
      timer?.cancel();
      const address = addresses[begun];
      if (isSettled || address === undefined) return;
      begun++;
      timer = options.timers.after(NEXT_ATTEMPT_DELAY_MS, beginNext);
      open(address).then((opened) => settle({ address, opened }), (error) => {
        if (isSettled) return;
        options.onFailure(address, error);
        if (--left === 0) settle(null);
        else beginNext();
      }).catch((error) => {
        reject(error);
        settle(null);
      });
    };
    if (left === 0) settle(null);
    else beginNext();
  });
}
