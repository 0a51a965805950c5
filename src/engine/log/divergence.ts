/**
 * Finds the offset at which a follower must truncate its log after it has diverged from the leader's log (KIP-101,
 * KIP-279, KIP-595).
 */

import type { EpochEnd, KnownEpochs } from "./files/leader_epoch_cache.ts";

/**
 * Returns the offset to which a follower must truncate its log.
 *
 * The follower has sent its last epoch to the leader, and `leader` is the response. `leader.epoch` is the leader's
 * newest epoch that is not above the follower's epoch. `leader.endOffset` is where `leader.epoch` ends in the leader's
 * log.
 *
 * If the follower's log lacks `leader.epoch`, the follower keeps only the records of older epochs, and fetches again
 * from there.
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
