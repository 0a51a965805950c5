/**
 * Time limits for operations on remote storage. If an upload exceeds its limit, other nodes may remove its incomplete
 * objects.
 */

export interface TierTimes {
  /** The timeout of a segment upload. */
  readonly copyMs: number;
  /**
   * The interval at which a leader lists all objects of a partition. An object is removed if it belongs to no segment
   * in two such listings. The interval must be longer than the upload timeout plus one more request. Otherwise the
   * objects of an upload in progress could be removed.
   */
  readonly sweepMs: number;
  /** The maximum delay before a stored object appears in listings. */
  readonly listingMs: number;
}

export const TIER_TIMES: TierTimes = { copyMs: 30 * 60_000, sweepMs: 60 * 60_000, listingMs: 60_000 };
