/**
 * Time limits for operations on remote storage. If an upload exceeds its limit, other nodes may remove its incomplete
 * objects.
 */

export interface TierTimes {
  /** The time limit of a segment upload. A slower upload is not interrupted, but is discarded when it ends. */
  readonly copyMs: number;
  /**
   * The interval at which a leader searches remote storage for objects that belong to no segment. It removes an object
   * that two searches have found.
   *
   * The objects of a running upload must not be removed. So the interval must exceed the upload timeout plus the time
   * of one request.
   */
  readonly sweepMs: number;
  /** The maximum delay before a stored object appears in listings. */
  readonly listingMs: number;
}

export const TIER_TIMES: TierTimes = { copyMs: 30 * 60_000, sweepMs: 60 * 60_000, listingMs: 60_000 };
