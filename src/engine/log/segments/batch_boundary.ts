/** Finds the places between two batches at which a segment can be divided. */

import type { Steps } from "../../../common/core/work/steps.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import type { Segment } from "./segment.ts";
import { scanBatches } from "./segment_scan.ts";

/** The end of a batch, as a file position and as the next offset. */
export interface Boundary {
  readonly position: number;
  readonly offset: number;
}

/**
 * Scans the batches from the file position `from` while `isBefore` accepts them, and returns the end of the last one.
 * Returns null if it accepts none. The scan also ends at a corrupt batch. Throws DiskError.
 */
export function* lastBoundary(
  segment: Segment,
  from: number,
  isBefore: (batch: BatchView, position: number) => boolean,
): Steps<Boundary | null> {
  let last: Boundary | null = null;
  yield* scanBatches(segment, {
    from,
    checkCrc: true,
    onMisplaced: () => false,
    onBatch(batch, position) {
      if (!isBefore(batch, position)) return false;
      last = { position: position + batch.sizeBytes, offset: batch.nextOffset };
      return true;
    },
  });
  return last;
}
