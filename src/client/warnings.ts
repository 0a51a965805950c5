/** When a client warns of errors that it retries. */

import type { WarningLimiter, WarningPolicy } from "../common/core/warning_limiter.ts";

/** How long a client retries in silence, in milliseconds. Elections and restarts usually take less. */
export const SILENT_MS = 5_000;
/** Shorter throttle times are normal for a client that runs at its quota. */
const LONG_THROTTLE_MS = 1_000;

export const EVERY_MINUTE: WarningPolicy = { repeatMs: 60_000 };
export const ONCE_IF_LASTING: WarningPolicy = { afterMs: SILENT_MS };

/** Warns if a broker has asked the client to pause for long (KIP-219). */
export function warnOfThrottle(
  warnings: WarningLimiter,
  { brokerId, throttleTimeMs }: { readonly brokerId: number; readonly throttleTimeMs: number },
): void {
  if (throttleTimeMs < LONG_THROTTLE_MS) return;
  const reason = `broker ${brokerId} throttles it for ${throttleTimeMs} ms`;
  warnings.warn("the client exceeds its quota", { reason });
}
