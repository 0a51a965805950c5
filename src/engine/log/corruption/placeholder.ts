/**
 * A placeholder is an empty batch that occupies the offsets of lost records, so that these offsets are never reused. It
 * resembles the empty batches that compaction leaves. Consumers skip it. Followers copy it, and so learn of the loss.
 */

import { BatchView, NO_PRODUCER_ID, setMaxTimestamp } from "../../../common/records/batch.ts";
import { markedEmptyBatch } from "../../../common/records/batch_builder.ts";
import type { KnownEpochs } from "../files/leader_epoch_cache.ts";
import { MAX_RELATIVE_OFFSET } from "../segments/offset_index.ts";
import type { OffsetRange } from "../offset_range.ts";

/**
 * The timestamp that identifies a placeholder batch (an empty batch that stands in for lost records).
 *
 * The timestamp is so old that time-based retention never keeps a placeholder for its age. Retention deletes the
 * placeholder after an operator has accepted the loss and all earlier records are deleted.
 */
const TIMESTAMP_MS = 0;
/**
 * The base timestamp of a placeholder: "LOST" in ASCII. Kafka's compaction may leave an empty batch with the timestamp
 * 0 too, but its base timestamp is -1. So is that of a placeholder from an earlier release.
 */
const MARK = 0x4c4f5354;

export function placeholderFor({ from, to }: OffsetRange, partitionLeaderEpoch: number): Uint8Array {
  return markedEmptyBatch({
    baseOffset: from,
    lastOffset: to - 1,
    partitionLeaderEpoch,
    mark: MARK,
    timestamp: TIMESTAMP_MS,
  });
}

/**
 * Returns the placeholder for the first offsets of a range. Each leader epoch gets its own placeholder, so that
 * followers learn where the epochs begin. No placeholder covers more offsets than one segment can hold.
 */
export function firstPlaceholder({ from, to }: OffsetRange, epochs: KnownEpochs): BatchView {
  const epochEnd = epochs.entries.find(({ startOffset }) => startOffset > from)?.startOffset ?? to;
  const range = { from, to: Math.min(to, epochEnd, from + MAX_RELATIVE_OFFSET) };
  return new BatchView(placeholderFor(range, epochs.epochAt(from)));
}

/**
 * Returns a copy with another timestamp if a batch that compaction has emptied looks like a placeholder. Otherwise
 * returns `batch`.
 */
export function unlikePlaceholder(batch: BatchView): BatchView {
  if (!isPlaceholder(batch)) return batch;
  const bytes = batch.bytes.slice();
  setMaxTimestamp(bytes, 0, { type: batch.timestampType, maxTimestampMs: TIMESTAMP_MS + 1 });
  return new BatchView(bytes);
}

/**
 * Whether a batch is a placeholder. With `needsMark`, it must also have {@link MARK}. Set that for a batch that
 * compaction may have emptied, unless a loss is known there.
 */
export function isPlaceholder(batch: BatchView, { needsMark = false } = {}): boolean {
  return batch.recordsCount === 0 && batch.producerId === NO_PRODUCER_ID &&
    batch.maxTimestamp === TIMESTAMP_MS && (!needsMark || batch.baseTimestamp === MARK);
}
