/** The timer with which `sluice consume` checks for topics and partitions that are created after it has started. */

import type { Cluster } from "../../client/cluster.ts";
import { messageOf } from "../../common/core/errors.ts";
import { every } from "../../common/platform/time/repeater.ts";

/** How often metadata is refreshed, in milliseconds. */
const REFRESH_INTERVAL_MS = 3_000;

/**
 * Calls `look` periodically, and returns a function that stops these calls. The calls continue after a failure, because
 * the next one may succeed.
 */
export function pollPeriodically(cluster: Cluster, look: () => Promise<void>): () => void {
  const { logger } = cluster.options;
  const report = (error: unknown) =>
    logger.debug("failed to check for new topics", { reason: messageOf(error) });
  const timer = every(cluster.options, REFRESH_INTERVAL_MS, () => look().catch(report));
  return () => timer.cancel();
}
