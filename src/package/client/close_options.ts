/** Reads the options of the `close` methods of a client and a worker. */

import type { CloseOptions } from "./index.d.cts";
import { checkOptions } from "../../common/core/input/options.ts";
import { ANY } from "../../common/core/input/rules.ts";
import { timeoutMsOf } from "./durations.ts";

/**
 * Returns the timeout in milliseconds, or null for none. Applications pass `close` as a listener, as in
 * `process.on("SIGTERM", worker.close)`, so an argument that mentions no timeout is not taken as options.
 */
export function closeTimeoutMsOf(options: CloseOptions | undefined): number | null {
  if (!Object.keys(options ?? {}).some((name) => /timeout/i.test(name))) return null;
  checkOptions("close", options!, { timeout: ANY });
  const { timeout } = options!;
  return timeout === undefined ? null : timeoutMsOf(timeout, "close: timeout", 0);
}
