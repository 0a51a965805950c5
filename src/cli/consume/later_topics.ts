/** The timer with which `sluice consume` checks for topics and partitions that are created after it has started. */

import type { Cluster } from "../../client/cluster.ts";
import { messageOf } from "../../core/errors.ts";
import type { Timer } from "../../platform/platform.ts";

/** How often metadata is refreshed, in milliseconds. */
const REFRESH_INTERVAL_MS = 3_000;

/**
 * Calls `look` periodically, and returns a function that stops these calls. The calls continue after a failure, because
 * the next one may succeed.
 */
export function pollPeriodically(cluster: Cluster, look: () => Promise<void>): () => void {
  const { timers, logger } = cluster.options;
  let timer: Timer;
  let isStopped = false;
  const wait = () => {
    if (!isStopped) timer = timers.after(REFRESH_INTERVAL_MS, () => void lookOnce());
  };
  const lookOnce = async () => {
    try {
      await look();
    } catch (error) {
      logger.debug("failed to check for new topics", { reason: messageOf(error) });
    }
    wait();
  };
  wait();
  return () => {
    isStopped = true;
    timer.cancel();
  };
}
