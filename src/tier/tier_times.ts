/**
 * Time limits for work on a store. Once a limit has passed, other nodes may remove the objects that the work left
 * behind.
 */

export interface TierTimes {
  /** The timeout of a segment upload. */
  readonly copyMs: number;
  /**
   * The interval at which a leader lists all objects of a partition. An object is removed if two such listings show
   * that it belongs to no segment. An upload in progress must not be removed in this way. So the interval must exceed
   * the upload timeout plus the duration of one more request.
   */
  readonly sweepMs: number;
  /** The maximum delay before a stored object appears in listings. */
  readonly listingMs: number;
}

export const TIER_TIMES: TierTimes = { copyMs: 30 * 60_000, sweepMs: 60 * 60_000, listingMs: 60_000 };
