/**
 * Finds the offset at which a follower must truncate its log after it has diverged from the leader's log (KIP-101,
 * KIP-279, KIP-595).
 */

import type { EpochEnd, KnownEpochs } from "./files/leader_epoch_cache.ts";

/**
 * Returns the offset to which a follower must truncate its log.
 *
 * `leader.epoch` is the leader's largest epoch that does not exceed the follower's last epoch. `leader.endOffset` is
 * where that epoch ends on the leader. If the follower does not have that epoch, the follower keeps only its records of
 * older epochs. It then fetches again from the new end of its log.
 */
export function cutOffset(
  leader: EpochEnd,
  epochs: KnownEpochs,
  logEndOffset: number,
): number {
  if (leader.epoch < 0) return Math.min(leader.endOffset, logEndOffset);
  const own = epochs.endOffsetFor(leader.epoch, logEndOffset);
  // A follower without epochs of its own truncates to the leader's end offset.
  if (own.epoch < 0) return Math.min(leader.endOffset, logEndOffset);
  if (own.epoch !== leader.epoch) return Math.min(own.endOffset, logEndOffset);
  return Math.min(own.endOffset, leader.endOffset, logEndOffset);
}
