/**
 * Scans batch headers during log recovery, to find where segments end, which offsets are missing between segments, and
 * how far the log is compacted ("sparse"). A placeholder is an empty batch that occupies the offsets of lost records.
 */

import type { Steps } from "../../../common/core/work/steps.ts";
import type { Disk } from "../../../common/platform/disk.ts";
import { isPlaceholder } from "../corruption/placeholder.ts";
import { readIfPresent } from "../files/checkpoint_file.ts";
import { OFFSET_INDEX_SUFFIX } from "../files/file_names.ts";
import type { OffsetRange } from "../offset_range.ts";
import { OffsetIndex } from "../segments/offset_index.ts";
import type { Segment } from "../segments/segment.ts";
import { scanBatches } from "../segments/segment_scan.ts";

/**
 * Returns the gaps between segments that end above `from`, and at most at `to`. Reads only the end of a segment, unless
 * a gap follows it. Throws DiskError.
 */
export function* gapsBetween(
  disk: Disk,
  segments: readonly Segment[],
  range: OffsetRange,
): Steps<OffsetRange[]> {
  const gaps: OffsetRange[] = [];
  for (const [index, segment] of segments.entries()) {
    const to = segments[index + 1]?.baseOffset;
    if (to === undefined || to <= range.from || to > range.to) continue;
    const bytes = readIfPresent(disk, segment.path(OFFSET_INDEX_SUFFIX));
    const offsets = bytes === null ? null : OffsetIndex.decode(segment.baseOffset, bytes, segment.sizeBytes);
    const position = offsets?.positionFor(to) ?? 0;
    if (position > 0 && (yield* endsOf(segment, position))?.batches === to) continue;
    const from = (yield* endsOf(segment))?.batches ?? to;
    if (from < to) gaps.push({ from, to });
  }
  return gaps;
}

/** Returns the end of the last batch that shows compaction, or 0. Reads all batch headers. Throws DiskError. */
export function* sparseEndOf(segments: readonly Segment[]): Steps<number> {
  for (const segment of segments.toReversed()) {
    const sparse = (yield* endsOf(segment))?.sparse ?? 0;
    if (sparse > 0) return sparse;
  }
  return 0;
}

/**
 * Returns the offsets after a segment's last batch, after the last that is no placeholder, and after the last that
 * shows compaction. Returns null if the batches from the file position `from` on are corrupt, which a read reports.
 */
export function* endsOf(
  segment: Segment,
  from = 0,
): Steps<{ readonly batches: number; readonly records: number; readonly sparse: number } | null> {
  const ends = { batches: segment.baseOffset, records: segment.baseOffset, sparse: 0 };
  const { fault } = yield* scanBatches(segment, {
    from,
    headersOnly: true,
    onBatch(batch) {
      if (!isPlaceholder(batch)) {
        if (batch.recordsCount < batch.nextOffset - ends.batches) ends.sparse = batch.nextOffset;
        ends.records = batch.nextOffset;
      }
      ends.batches = batch.nextOffset;
    },
  });
  return fault === null ? ends : null;
}
