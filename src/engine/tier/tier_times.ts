/**
 * Time limits for operations on tiered storage. If an upload exceeds its limit, other nodes may remove its incomplete
 * objects.
 */

export interface TierTimes {
  /**
   * The time limit between the end of the upload of a segment's batches and the start of that of its manifest. In
   * between, the batches look like an orphan. Their own upload has no limit: the object does not exist until it ends,
   * and an upload whose parts a sweep has removed fails.
   */
  readonly copyMs: number;
  /**
   * The interval at which a leader searches tiered storage for objects that belong to no segment. It removes an object
   * that two searches have found.
   *
   * The objects of a running upload must not be removed. So the interval must exceed `copyMs` plus the time
   * of one request.
   */
  readonly sweepMs: number;
  /** The maximum delay before a stored object appears in listings. */
  readonly listingMs: number;
}

export const TIER_TIMES: TierTimes = { copyMs: 30 * 60_000, sweepMs: 60 * 60_000, listingMs: 60_000 };
