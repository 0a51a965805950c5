/** Decides which segments a compaction pass merges into one. */

import type { PartitionLog } from "../partition_log.ts";
import { MAX_RELATIVE_OFFSET } from "../segments/offset_index.ts";
import { type Segment, totalBytes } from "../segments/segment.ts";
import { TIME_INDEX_ENTRY_BYTES } from "../segments/time_index.ts";

/** An output up to this fraction of `segment.bytes` takes another group too, so it can exceed that size by as much. */
const SMALL_OUTPUT_SHARE = 1 / 8;
/** A smaller backlog is freed group by group, which keeps the peak disk use lower. */
const MIN_DIRTY_SEGMENTS = 4;
/** The input of one swap stays on the disk until that swap, and its files are renamed without a pause. */
const MAX_JOINED_BYTES = 1024 ** 3;
const MAX_JOINED_SEGMENTS = 32;

/**
 * Splits the closed segments that begin below `endOffset` into groups of consecutive segments. Each group is small
 * enough to merge into one segment.
 */
export function groupSegments(log: PartitionLog, endOffset: number): Segment[][] {
  const groups: Segment[][] = [];
  let bytes = 0;
  for (const segment of log.segments.list) {
    if (segment.baseOffset >= endOffset || segment === log.active) break;
    const group = groups.at(-1);
    bytes += segment.sizeBytes;
    if (
      group !== undefined && bytes <= log.config.segmentBytes && mayMerge(log, [group[0]!, segment], bytes)
    ) {
      group.push(segment);
    } else {
      groups.push([segment]);
      bytes = segment.sizeBytes;
    }
  }
  return groups;
}

/**
 * Whether the group `next` goes into the same output as `copied`, which have shrunk to `outputBytes`. Each swap waits
 * for several syncs, and a fast producer fills more than a segment in that time.
 */
export function joinsOutput(
  log: PartitionLog,
  next: readonly Segment[],
  { copied, outputBytes, dirtyBytes }: {
    readonly copied: readonly Segment[];
    readonly outputBytes: number;
    /** The backlog of the whole pass. */
    readonly dirtyBytes: number;
  },
): boolean {
  const nextBytes = totalBytes(next);
  const last = next.at(-1)!;
  // A compacted group rarely shrinks much, and may need no copy at all.
  return !last.deleted && log.endOf(last) > log.firstDirtyOffset &&
    dirtyBytes > MIN_DIRTY_SEGMENTS * log.config.segmentBytes &&
    outputBytes <= log.config.segmentBytes * SMALL_OUTPUT_SHARE &&
    copied.length + next.length <= MAX_JOINED_SEGMENTS &&
    totalBytes(copied) + nextBytes <= MAX_JOINED_BYTES &&
    mayMerge(log, [copied[0]!, last], outputBytes + nextBytes);
}

/** Whether one segment of `bytes` can hold the offsets from `first` to the end of `last`. */
function mayMerge(log: PartitionLog, [first, last]: readonly [Segment, Segment], bytes: number): boolean {
  const { segmentIndexBytes, indexIntervalBytes } = log.config;
  // Estimates the segment size at which an index becomes full. The distance between two index entries is at least
  // `index.interval.bytes`, and at least the size of the smallest batch (61 bytes).
  const bytesOfFullIndex = segmentIndexBytes / TIME_INDEX_ENTRY_BYTES * Math.max(indexIntervalBytes, 61);
  const range = { from: first.baseOffset, to: log.endOf(last) };
  // A segment with a reported loss keeps its name and its range, so that an operator can put it back.
  return bytes <= Math.min(log.segmentBytesLimit, bytesOfFullIndex) &&
    range.to - 1 - range.from <= MAX_RELATIVE_OFFSET &&
    log.integrity.within(range, "lost").length === 0;
}
