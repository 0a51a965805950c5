/**
 * How long a follower stays silent while its partitions do not change. New records reach it at once, but a new high
 * watermark may arrive only at the end of a wait. So a wait is no longer than the quiet period before it.
 */

export interface WaitSettings {
  /** `replica.fetch.wait.max.ms` */
  readonly maxWaitMs: number;
  /** The limit to which the wait grows. By default it does not grow. */
  readonly idleWaitMs?: number;
}

export function waitAfter(quietMs: number, { maxWaitMs, idleWaitMs = 0 }: WaitSettings): number {
  return Math.max(maxWaitMs, Math.min(quietMs, idleWaitMs));
}
