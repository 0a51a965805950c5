/**
 * Runs the periodic background jobs of an instance. A failure is logged, and the job runs again after its usual pause.
 */

import type { ClusterOptions } from "../../client/cluster.ts";
import { isOutage } from "../../client/outlast.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { Timer } from "../../common/platform/platform.ts";
import { Repeater } from "../../common/platform/time/repeater.ts";

/** Logs that an attempt has failed. An outage is no warning here, because the readers and writers report it. */
export function logFailure(logger: Logger, what: string, error: unknown): void {
  logger[isOutage(error) ? "debug" : "warn"](`failed to ${what}`, { reason: messageOf(error) });
}

/** Runs `step` until the timer is cancelled, with a pause of `pauseMs` before each run. */
export function repeat(
  { timers, logger }: Pick<ClusterOptions, "timers" | "logger">,
  step: () => Promise<void>,
  { what, pauseMs }: { readonly what: string; readonly pauseMs: number },
): Timer {
  const repeater: Repeater = new Repeater(timers, async () => {
    await step().catch((error) => repeater.isCancelled || logFailure(logger, what, error));
    return pauseMs;
  });
  return repeater.runAfter(pauseMs);
}
