/**
 * Decides whether an empty follower must restart its log at the leader's log start offset. Both sides evaluate this for
 * a Fetch, and must agree: the follower to restart its log, the leader to track the follower's progress.
 */

import type { PartitionLog } from "../../log/partition_log.ts";

interface FollowerPosition {
  readonly logStartOffset: number;
  readonly fetchOffset: number;
  readonly lastFetchedEpoch: number;
}

/**
 * Whether a follower's log is empty, starts after the leader's, and has no epoch with which the leader could detect a
 * divergence. Its start may then belong to a history that an unclean election gave up. The follower begins again at the
 * leader's start, so the leader must not count it as further on.
 */
export function hasUnprovenStart(
  { logStartOffset, fetchOffset, lastFetchedEpoch }: FollowerPosition,
  leader: Pick<PartitionLog, "logStartOffset" | "config">,
): boolean {
  return lastFetchedEpoch < 0 && logStartOffset === fetchOffset && leader.config.tier === null &&
    leader.logStartOffset >= 0 && leader.logStartOffset < logStartOffset;
}
