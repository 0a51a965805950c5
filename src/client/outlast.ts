/** Repeats a step of a long-running client while its brokers are down, or their coordinators are loading. */

import { messageOf } from "../common/core/errors.ts";
import { WarningLimiter } from "../common/core/warning_limiter.ts";
import { Retries } from "../common/platform/time/retries.ts";
import { ErrorCode } from "../common/protocol/error_codes.ts";
import type { ClusterOptions } from "./cluster.ts";
import { BrokerError, isConnectionError, isRetriable } from "./errors.ts";
import { EVERY_MINUTE, SILENT_MS } from "./warnings.ts";

interface RetryPolicy {
  /** The step, for the warning: "start a worker". */
  readonly what: string;
  readonly timeoutMs: number;
  /** Checked before and after each back-off. If it returns false, the last error is thrown. */
  isWanted(): boolean;
  /** Whether an error is temporary and should be retried. Default: {@link isOutage}. */
  isTransient?(error: unknown): boolean;
}

/** Retries `step` until it succeeds. Throws its error if the error is permanent, or after `timeoutMs`. */
export async function outlast<T>(
  platform: Pick<ClusterOptions, "clock" | "timers" | "random" | "logger">,
  step: () => Promise<T>,
  { what, timeoutMs, isWanted, isTransient = isOutage }: RetryPolicy,
): Promise<T> {
  const retries = new Retries(platform, { timeoutMs, backoffMs: 100 });
  const warnings = new WarningLimiter(platform, EVERY_MINUTE);
  while (true) {
    try {
      return await step();
    } catch (error) {
      if (!isTransient(error) || !isWanted() || !await retries.next() || !isWanted()) throw error;
      if (!retries.isWithin(SILENT_MS)) {
        warnings.warn(`failed to ${what}; retrying`, { reason: messageOf(error) });
      }
    }
  }
}

/**
 * Like {@link isOutage}, but also true for a missing topic. Used after a new cluster has replaced the former one,
 * because the application's topics may not exist there yet.
 */
export function isOutageOrMissingTopic(error: unknown): boolean {
  return isRetriable(error) || isConnectionError(error);
}

/**
 * Whether an error is retriable or a connection error. A missing topic is excluded, because it may never be created.
 */
export function isOutage(error: unknown): boolean {
  if (error instanceof BrokerError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return false;
  return isOutageOrMissingTopic(error);
}
