/** Reads leader epochs from the batches of a log when they are missing from the checkpoint file. */

import type { Steps } from "../../../common/core/work/steps.ts";
import { type EpochEntry, LeaderEpochCache } from "../files/leader_epoch_cache.ts";
import type { Segment } from "../segments/segment.ts";
import { scanBatches, skipCorruption } from "../segments/segment_scan.ts";

/**
 * Adds the leader epochs of consecutive batches to the epoch cache.
 *
 * A batch's epoch may be corrupt, because the checksum does not cover it. So an epoch that does not fit between its
 * neighbours is ignored, such as the 9 in the sequence 3, 9, 4. The last batch has no successor, so its epoch is always
 * accepted.
 */
export class EpochLearner {
  readonly #epochs: LeaderEpochCache;
  /**
   * A new leader epoch that only one batch has shown so far. It is added to the epoch cache if the next batch confirms
   * it.
   */
  #change: EpochEntry | null = null;

  constructor(epochs: LeaderEpochCache) {
    this.#epochs = epochs;
  }

  /** The epoch of the last batch. */
  get lastEpoch(): number {
    return this.#change?.epoch ?? this.#epochs.latestEpoch;
  }

  add(epoch: number, startOffset: number): void {
    if (epoch < 0) return;
    const before = this.#epochs.latestEpoch;
    const change = this.#change;
    if (change !== null && epoch >= before && (change.epoch > epoch || change.epoch < before)) {
      this.#change = null;
    }
    this.finish();
    if (epoch !== this.#epochs.latestEpoch) this.#change = { epoch, startOffset };
  }

  /** Records the pending epoch change. Call it after the last batch. */
  finish(): void {
    if (this.#change !== null) this.#epochs.learn(this.#change.epoch, this.#change.startOffset);
    this.#change = null;
  }
}

/**
 * Restores the oldest leader epochs in `epochs` if they are missing. Reads them from the batches between
 * `logStartOffset` and the first known epoch (or `logEndOffset`). Throws DiskError.
 *
 * Epochs can be missing for two reasons:
 * - The epoch file is gone.
 * - The epochs were removed when the log start offset advanced, and a crash then undid that advance.
 */
export function* completeEpochs(
  epochs: LeaderEpochCache,
  segments: readonly Segment[],
  range: { readonly logStartOffset: number; readonly logEndOffset: number },
): Steps<void> {
  const { logStartOffset } = range;
  const end = Math.min(epochs.entries[0]?.startOffset ?? range.logEndOffset, range.logEndOffset);
  if (end <= logStartOffset) return;
  const found = new LeaderEpochCache();
  for (const [index, segment] of segments.entries()) {
    if ((segments[index + 1]?.baseOffset ?? Infinity) <= logStartOffset) continue;
    if (segment.baseOffset >= end) break;
    yield* scanBatches(segment, {
      from: segment.indexes?.offsets.positionFor(logStartOffset) ?? 0,
      endOffset: segments[index + 1]?.baseOffset,
      onFault: skipCorruption,
      onBatch: ({ baseOffset, lastOffset, partitionLeaderEpoch: epoch }) => {
        if (baseOffset >= end) return false;
        if (lastOffset >= logStartOffset) found.learn(epoch, Math.max(baseOffset, logStartOffset));
        return true;
      },
    });
  }
  epochs.prepend(found.entries);
}
