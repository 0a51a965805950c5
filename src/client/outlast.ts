/** Repeats a step of a long-running client while its brokers are down, or their coordinators are loading. */

import { messageOf } from "../core/errors.ts";
import { WarningLimiter } from "../core/warning_limiter.ts";
import { Retries } from "../platform/time/retries.ts";
import { ErrorCode } from "../protocol/error_codes.ts";
import type { ClusterOptions } from "./cluster.ts";
import { BrokerError, isConnectionError, isRetriable } from "./errors.ts";
import { EVERY_MINUTE, SILENT_MS } from "./warnings.ts";

interface Patience {
  /** The step, for the warning: "start a worker". */
  readonly what: string;
  readonly timeoutMs: number;
  isWanted(): boolean;
  /** Chooses the errors to retry, instead of those of brokers. */
  mayPass?(error: unknown): boolean;
}

/** Returns the result of `step`. Throws its error if that will not pass by itself, or has lasted too long. */
export async function outlast<T>(
  platform: Pick<ClusterOptions, "clock" | "timers" | "random" | "logger">,
  step: () => Promise<T>,
  { what, timeoutMs, isWanted, mayPass = isOutage }: Patience,
): Promise<T> {
  const retries = new Retries(platform, { timeoutMs, backoffMs: 100 });
  const warnings = new WarningLimiter(platform, EVERY_MINUTE);
  while (true) {
    try {
      return await step();
    } catch (error) {
      if (!mayPass(error) || !isWanted() || !await retries.next() || !isWanted()) throw error;
      if (!retries.isWithin(SILENT_MS)) {
        warnings.warn(`failed to ${what}; retrying`, { reason: messageOf(error) });
      }
    }
  }
}

/** For a cluster that has replaced another one, in which the application's topics are still to be created. */
export function isOutageOrMissingTopic(error: unknown): boolean {
  return isRetriable(error) || isConnectionError(error);
}

/** Kafka calls a missing topic retriable, but nobody may ever create it. */
export function isOutage(error: unknown): boolean {
  if (error instanceof BrokerError && error.code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return false;
  return isOutageOrMissingTopic(error);
}
