/** Brings the indexes of a segment in line with its batches. */

import type { Steps } from "../../core/work/steps.ts";
import type { Segment } from "../segments/segment.ts";
import { scanBatches, type ScanResult, skipDamage } from "./segment_scan.ts";

/**
 * Reads all batches of a segment without checking their checksums, and builds its indexes. Throws DiskError. The
 * result has the end of the valid batches. The next segment begins at `endOffset`.
 */
export function* rebuildIndexes(
  segment: Segment,
  indexIntervalBytes: number,
  endOffset = Infinity,
): Steps<ScanResult> {
  segment.resetIndexes();
  const result = yield* scanBatches(segment, {
    endOffset,
    onFault: skipDamage,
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
 * Prepares a segment for further appends. Its indexes are loaded and may reach too far, so this truncates them to the
 * segment's size and reads the batches after the last entry. Throws DiskError.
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
