/** Rebuilds or trims the indexes of a segment so that they match its batches. */

import type { Steps } from "../../../common/core/work/steps.ts";
import type { Segment } from "./segment.ts";
import { scanBatches, type ScanResult, skipCorruption } from "./segment_scan.ts";

/**
 * Builds the indexes of a segment from its batches, without verifying checksums. `endOffset` is the base offset of the
 * next segment. Returns where the valid batches end. Throws DiskError.
 */
export function* rebuildIndexes(
  segment: Segment,
  indexIntervalBytes: number,
  endOffset = Infinity,
): Steps<ScanResult> {
  segment.resetIndexes();
  const result = yield* scanBatches(segment, {
    endOffset,
    onFault: skipCorruption,
    onBatch: (batch, position) => segment.indexBatch(batch, position, indexIntervalBytes),
  });
  segment.closeTimeIndex();
  segment.useIndexes(segment.indexes!);
  return result;
}

export interface ResumedSegment extends ScanResult {
  /** The offset after the last batch; the base offset when there is none. */
  readonly nextOffset: number;
}

/**
 * Prepares a segment with loaded indexes for further appends. Drops index entries beyond the segment's size, and scans
 * the batches after the last entry. Throws DiskError.
 */
export function* resumeSegment(segment: Segment): Steps<ResumedSegment> {
  const from = segment.cutIndexesToSize();
  let nextOffset = segment.baseOffset;
  const result = yield* scanBatches(segment, {
    from,
    onBatch: (batch) => {
      segment.noteTimestamp(batch);
      nextOffset = batch.nextOffset;
    },
  });
  segment.indexes!.times.truncateToOffset(nextOffset);
  return { ...result, nextOffset };
}
