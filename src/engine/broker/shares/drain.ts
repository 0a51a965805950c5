/**
 * Delays a broker's shutdown until the running jobs end. A job is a record that a share consumer has acquired. Locks
 * are kept only in memory, and a partition without another in-sync replica has no next leader to take them over
 * (lock_handover.ts). Its jobs would run again after the restart.
 */

import type { Logger } from "../../../common/core/logger.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { ShareSessions } from "./sessions.ts";

/** The rest of the shutdown must fit into the 10 s after which Docker kills a container. */
const TIMEOUT_MS = 5_000;
const POLL_MS = 10;

/** Resolves when the draining share partitions have stored the outcomes of all running jobs, or the time is up. */
export async function drainJobs(
  sessions: ShareSessions,
  { platform: { clock, timers }, logger }: { readonly platform: Platform; readonly logger: Logger },
): Promise<void> {
  const busyShares = () =>
    [...sessions.groups.values()]
      .flatMap(({ shares }) => [...shares.values()])
      .filter((share) => share.isDraining && share.closeIfDeposed() === null && share.isBusy);
  if (busyShares().length === 0) return;
  logger.info("waiting for running jobs before the shutdown", { timeoutMs: TIMEOUT_MS });
  const endMs = clock.monotonicMs() + TIMEOUT_MS;
  while (busyShares().length > 0 && clock.monotonicMs() < endMs) await timers.sleep(POLL_MS);
  const groups = new Set(busyShares().map(({ key }) => key.groupId));
  if (groups.size === 0) return;
  logger.info("jobs that are still running will be delivered again", { groups: [...groups].join(",") });
}
