/** Finds the offsets that are missing between the segments of a log that has lost its inventory. */

import type { Steps } from "../../core/work/steps.ts";
import type { Disk } from "../../platform/disk.ts";
import type { OffsetRange } from "../damage/integrity.ts";
import { readIfPresent } from "../files/checkpoint_file.ts";
import { OFFSET_INDEX_SUFFIX } from "../files/file_names.ts";
import { OffsetIndex } from "../segments/offset_index.ts";
import type { Segment } from "../segments/segment.ts";
import { scanBatches } from "./segment_scan.ts";

/**
 * Returns the gaps between segments that end above the offset `above`. Reads only the end of a segment, unless a gap
 * follows it. Throws DiskError.
 */
export function* gapsBetween(disk: Disk, segments: readonly Segment[], above: number): Steps<OffsetRange[]> {
  const gaps: OffsetRange[] = [];
  for (const [index, segment] of segments.entries()) {
    const to = segments[index + 1]?.baseOffset;
    if (to === undefined || to <= above) continue;
    const bytes = readIfPresent(disk, segment.path(OFFSET_INDEX_SUFFIX));
    const offsets = bytes === null ? null : OffsetIndex.decode(segment.baseOffset, bytes, segment.sizeBytes);
    const position = offsets?.positionFor(to) ?? 0;
    if (position > 0 && (yield* denseEnd(segment, position)) === to) continue;
    const from = yield* denseEnd(segment, 0);
    if (from !== null && from < to) gaps.push({ from, to });
  }
  return gaps;
}

/**
 * Returns the offset after the last batch, reading from the file position `from`. Returns null if the batches skip
 * offsets, because the segment was then compacted once, or if they are damaged, which a read reports.
 */
function* denseEnd(segment: Segment, from: number): Steps<number | null> {
  let endOffset = from === 0 ? segment.baseOffset : null;
  let isDense = true;
  const { fault } = yield* scanBatches(segment, {
    from,
    headersOnly: true,
    onBatch({ baseOffset, nextOffset, recordsCount }) {
      isDense = recordsCount === nextOffset - (endOffset ?? baseOffset);
      endOffset = nextOffset;
      return isDense;
    },
  });
  return fault === null && isDense ? endOffset : null;
}
