/** How long work on a store may take before other nodes may clean up after it. */

export interface TierTimes {
  /** The timeout of a copy. */
  readonly copyMs: number;
  /**
   * How often a leader lists the objects of a partition. Objects that belong to no segment in two listings are orphans,
   * so this must be longer than a copy plus the last request of an aborted copy.
   */
  readonly sweepMs: number;
  /** How long a store may take until it lists an object that it has. */
  readonly listingMs: number;
}

export const TIER_TIMES: TierTimes = { copyMs: 30 * 60_000, sweepMs: 60 * 60_000, listingMs: 60_000 };
