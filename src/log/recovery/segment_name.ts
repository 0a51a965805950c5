/** Compares the name of a segment with its first batches. */

import type { Steps } from "../../core/work/steps.ts";
import type { OffsetRange } from "../damage/integrity.ts";
import type { Segment } from "../segments/segment.ts";
import { scanBatches, scanSegment } from "./segment_scan.ts";

const WINDOW_BYTES = 4096;

/**
 * Returns the first offset of a segment whose batches begin before its name, or null. No checksum covers the offset of a
 * batch, so a second witness must agree: the next batch, or else a gap or an overlap with what comes `before`, which is a
 * segment or the log start offset. Throws DiskError.
 */
export function* misnamedFrom(segment: Segment, before: Segment | number): Steps<number | null> {
  const { baseOffset, sizeBytes } = segment;
  if (sizeBytes === 0) return null;
  const batches: OffsetRange[] = [];
  segment.pins++;
  try {
    yield* scanSegment(segment.file(), {
      ...{ from: 0, to: sizeBytes, headersOnly: true, windowBytes: WINDOW_BYTES },
      onBatch({ baseOffset: from, nextOffset: to }) {
        batches.push({ from, to });
        return batches.length === 1 && from < baseOffset;
      },
    });
  } finally {
    segment.pins--;
  }
  const [first, second] = batches;
  if (first === undefined || first.from >= baseOffset) return null;
  const isConfirmed = second === undefined
    ? (yield* endOf(before)) !== baseOffset
    : second.from < baseOffset || second.from === first.to;
  return isConfirmed ? first.from : null;
}

function* endOf(before: Segment | number): Steps<number> {
  if (typeof before === "number") return before;
  let endOffset = before.baseOffset;
  yield* scanBatches(before, { headersOnly: true, onBatch: (batch) => void (endOffset = batch.nextOffset) });
  return endOffset;
}
