/** The back-off before a retry: longer each time, with jitter so that clients do not retry together (KIP-580). */

import type { Random } from "../platform.ts";

export interface BackoffOptions {
  readonly firstMs: number;
  readonly maxMs: number;
}

/**
 * The maximum retry back-off of producers and consumers. If `retry.backoff.ms` is larger, that value is the maximum
 * instead.
 */
export const MAX_RETRY_MS = 1_000;
/** The jitter: each back-off varies randomly by up to this fraction, up or down. */
const JITTER = 0.2;

/**
 * The back-off before attempt `attempt`, in milliseconds; the first retry has number 1. Jitter is applied last, so the
 * result may exceed `maxMs`.
 */
export function backoffMs(attempt: number, { firstMs, maxMs }: BackoffOptions, random: Random): number {
  const wait = Math.min(firstMs * 2 ** Math.min(attempt - 1, 30), maxMs);
  return wait * (1 - JITTER + 2 * JITTER * random.next());
}

/** Like {@link backoffMs}, for producers and consumers, whose first wait is `retry.backoff.ms`. */
export function retryWaitMs(attempt: number, firstMs: number, random: Random): number {
  return backoffMs(attempt, { firstMs, maxMs: Math.max(firstMs, MAX_RETRY_MS) }, random);
}
