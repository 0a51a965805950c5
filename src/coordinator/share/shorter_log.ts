/**
 * Cuts a stored share state back when its partition has lost records, as after a power cut or an unclean election. New
 * records reuse the lost offsets, and would count as finished.
 *
 * A state knows the epoch of the last leader that has read it, and only that leader has changed it since. So it cannot
 * speak of a record of a later epoch.
 */

import { sum } from "../../core/collections/lists.ts";
import type { LeaderLog } from "./state_requests.ts";
import { isFinal, type StateWrite } from "./types.ts";

/** Returns the state without the offsets that the log has lost, and the first of them; null if there are none. */
export function cutToLog(
  state: StateWrite & { readonly leaderEpoch: number },
  log: LeaderLog,
): { readonly offset: number; readonly state: StateWrite } | null {
  const { startOffset, stateBatches, checkpoint, leaderEpoch } = state;
  // A start offset that an operator has set has the epoch 0, whichever epoch its records have.
  const isEpochKnown = leaderEpoch > 0 || stateBatches.length > 0 || checkpoint !== null;
  const later = isEpochKnown ? log.epochs.find(({ epoch }) => epoch > leaderEpoch) : undefined;
  const offset = later?.startOffset ?? (isEpochKnown ? Infinity : log.endOffset);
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
