/** Time limits for work on a store. After these times, other nodes may clean up the leftovers of that work. */

export interface TierTimes {
  /** The timeout of a copy. */
  readonly copyMs: number;
  /**
   * The interval at which a leader lists the objects of a partition. An object that belongs to no segment in two
   * listings is an orphan. So the interval must be longer than a copy plus the last request of an aborted copy.
   */
  readonly sweepMs: number;
  /** The maximum delay before a stored object appears in listings. */
  readonly listingMs: number;
}

export const TIER_TIMES: TierTimes = { copyMs: 30 * 60_000, sweepMs: 60 * 60_000, listingMs: 60_000 };
