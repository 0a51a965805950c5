/** Where a follower must truncate its log when it diverges from the leader's (KIP-101, KIP-279, KIP-595). */

import type { EpochEnd, KnownEpochs } from "./files/leader_epoch_cache.ts";

/**
 * Returns the offset to which a follower must truncate its log.
 *
 * `leader` is the leader's largest epoch at or below the follower's last epoch, with that epoch's end offset on the
 * leader. If the follower does not have that epoch, it keeps only its records of older epochs and fetches again from
 * there.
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
