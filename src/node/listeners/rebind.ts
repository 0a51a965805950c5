/** Binds a port that this node has just released. */

import { NetworkError } from "../../common/platform/network/network.ts";
import type { Timers } from "../../common/platform/platform.ts";

/** The number of attempts, and the pause between them. A port that was just released may not be free yet. */
const ATTEMPTS = 20;
const PAUSE_MS = 50;

/** Repeats `bind` while the address is in use, unless `isStopped` returns true. */
export async function bindWithRetries(
  bind: () => void,
  { timers, isStopped }: { readonly timers: Timers; isStopped?(): boolean },
): Promise<void> {
  for (let attempt = 1;; attempt++) {
    try {
      return bind();
    } catch (error) {
      const isTaken = error instanceof NetworkError && error.code === "address-in-use";
      if (!isTaken || attempt === ATTEMPTS || isStopped?.()) throw error;
      await timers.sleep(PAUSE_MS);
    }
  }
}
