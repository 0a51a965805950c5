/**
 * Truncates a stored share state when its partition has lost records, as after a power cut or an unclean election. New
 * records reuse the lost offsets, and would count as finished.
 *
 * The share coordinator calls {@link cutToLog} when a partition leader reads the state and describes its log. The state
 * stores the leader epochs from the previous such read, which are compared with the current ones. An offset and its
 * epoch identify a record (KIP-101). A state from Kafka knows only the epoch of its last leader.
 */

import { sum } from "../../../common/core/collections/lists.ts";
import type { EpochStart, LeaderLog } from "./state_requests.ts";
import { isFinal, type StateWrite } from "./types.ts";

/** How many of its log's latest leader epochs a state keeps. */
export const KEPT_EPOCHS = 10;

interface KnownState extends StateWrite {
  readonly leaderEpoch: number;
  readonly epochs: readonly EpochStart[];
}

/** Returns the state without the offsets that the log has lost, and the first of them; null if there are none. */
export function cutToLog(
  state: KnownState,
  log: LeaderLog,
): { readonly offset: number; readonly state: StateWrite } | null {
  const { startOffset, stateBatches, checkpoint } = state;
  const offset = firstLostOffset(state, log);
  const endOffset = Math.max(
    startOffset,
    (stateBatches.at(-1)?.lastOffset ?? -1) + 1,
    checkpoint?.endOffset ?? -1,
  );
  if (endOffset <= offset) return null;
  const kept = stateBatches.filter(({ firstOffset }) => firstOffset < offset)
    .map((batch) => ({ ...batch, lastOffset: Math.min(batch.lastOffset, offset - 1) }));
  const finished = kept.filter(({ deliveryState }) => isFinal(deliveryState));
  return {
    offset,
    state: {
      startOffset: Math.min(startOffset, offset),
      stateBatches: kept,
      checkpoint: checkpoint && { ...checkpoint, endOffset: Math.min(checkpoint.endOffset, offset) },
      deliveryCompleteCount: sum(finished.map(({ firstOffset, lastOffset }) => lastOffset - firstOffset + 1)),
    },
  };
}

/**
 * The first offset at which the log may hold a different record than the one that the state refers to; Infinity if
 * there is none.
 */
function firstLostOffset(
  { leaderEpoch, epochs, stateBatches, checkpoint }: KnownState,
  log: LeaderLog,
): number {
  // A start offset that an operator has set has the leader epoch 0, whichever epoch its records have.
  const wasRead = leaderEpoch > 0 || stateBatches.length > 0 || checkpoint !== null;
  const latestEpoch = epochs.at(-1)?.epoch ?? -1;
  if (!wasRead && latestEpoch < 0) return log.endOffset;
  const later = log.epochs.find(({ epoch }) => epoch > Math.max(leaderEpoch, latestEpoch));
  return Math.min(
    wasRead ? Infinity : log.endOffset,
    later?.startOffset ?? Infinity,
    // The epochs are out of date if a broker that does not keep them has changed the state since.
    latestEpoch < leaderEpoch ? Infinity : divergence(epochs, log.epochs),
  );
}

/**
 * The first offset that has different epochs in two logs. After two unclean elections in a row, it can lie before the
 * new leader's epoch.
 */
function divergence(one: readonly EpochStart[], other: readonly EpochStart[]): number {
  const differsAt = (offset: number) => {
    const [ours, theirs] = [one, other].map((log) =>
      log.findLast(({ startOffset }) => startOffset <= offset)
    );
    return ours !== undefined && theirs !== undefined && ours.epoch !== theirs.epoch;
  };
  return Math.min(...[...one, ...other].map(({ startOffset }) => startOffset).filter(differsAt));
}
