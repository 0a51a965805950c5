/**
 * Decides which remote segment to read for each offset of a partition. Segments can overlap for three reasons:
 * - Each leader ends its segments at different offsets.
 * - A former leader may finish an upload after the leader change.
 * - After an unclean election, some uploaded records no longer belong to the partition.
 *
 * Where segments overlap, the higher leader epoch wins. Its records replace the records of all earlier epochs, starting
 * at its first offset.
 */

import { assert } from "../../../common/core/assert.ts";
import type { OffsetRange } from "../../log/offset_range.ts";
import type { KnownEpochs } from "../../log/files/leader_epoch_cache.ts";
import type { SegmentEntry } from "./segment_manifest.ts";

/**
 * The valid offset range of a stored segment. The records in this range belong to the partition, and no other segment
 * replaces them.
 */
export interface SegmentInForce<S extends SegmentEntry = SegmentEntry> {
  readonly segment: S;
  readonly from: number;
  /** The end offset of the range, exclusive. */
  readonly to: number;
}

/** The leader epoch history and the log end offset of the partition leader's log. */
export interface Lineage {
  readonly epochs: Pick<KnownEpochs, "endOffsetFor">;
  readonly logEndOffset: number;
}

/**
 * A `Lineage` that accepts all records of every leader epoch. Use it when there is no leader's log to compare the
 * segments with. A segment then loses records only where it overlaps a segment with a later epoch.
 */
export const ANY_LINEAGE: Lineage = {
  epochs: { endOffsetFor: (epoch) => ({ epoch, endOffset: Infinity }) },
  logEndOffset: Infinity,
};

/**
 * Resolves the overlaps between the `stored` segments. Returns the segments to read, each with the offset range to read
 * from it, in ascending order.
 */
export function segmentsInForce<S extends SegmentEntry>(
  stored: readonly S[],
  lineage: Lineage,
): SegmentInForce<S>[] {
  const ordered = [...stored].sort((a, b) =>
    lastEpoch(a) - lastEpoch(b) || startOf(a) - startOf(b) || b.endOffset - a.endOffset ||
    // If two segments have the same range, the empty one is sorted last. An empty segment is a placeholder for lost
    // records. If the real segment reappears, it must take precedence over the placeholder.
    Number(a.sizeBytes === 0) - Number(b.sizeBytes === 0)
  );
  const inForce: SegmentInForce<S>[] = [];
  let covering: SegmentEntry | null = null;
  for (const segment of ordered) {
    const from = startOf(segment);
    // Skips a second copy of a segment from the same leader, which may have uploaded it again after a restart. Both
    // copies have the same records, because a leader never rewrites an offset.
    const isRepeated = covering !== null && lastEpoch(covering) === lastEpoch(segment) &&
      segment.endOffset <= covering.endOffset;
    const to = Math.min(segment.endOffset, endInLog(segment, lineage));
    if (isRepeated || to <= from) continue;
    while ((inForce.at(-1)?.from ?? -1) >= from) inForce.pop();
    const before = inForce.at(-1);
    if (before !== undefined && before.to > from) inForce[inForce.length - 1] = { ...before, to: from };
    inForce.push({ segment, from, to });
    covering = segment;
  }
  assert(
    inForce.every(({ from, to }, at) => from < to && to <= (inForce[at + 1]?.from ?? Infinity)),
    "the ranges to read are ascending and do not overlap",
  );
  return inForce;
}

/**
 * The end of the contiguous range of stored records that starts at `offset`. Returns `offset` if the record there is
 * not stored.
 */
export function storedUpTo(inForce: readonly SegmentInForce[], offset: number): number {
  let end = offset;
  for (const { from, to } of inForce) if (from <= end && to > end) end = to;
  return end;
}

/** Returns the parts of `range` that no segment in `inForce` covers. */
export function gapsIn(inForce: readonly SegmentInForce[], range: OffsetRange): OffsetRange[] {
  const gaps: OffsetRange[] = [];
  let end = range.from;
  for (const { from, to } of [...inForce, { from: range.to, to: range.to }]) {
    if (Math.min(from, range.to) > end) gaps.push({ from: end, to: Math.min(from, range.to) });
    end = Math.max(end, to);
  }
  return gaps;
}

/** Returns the index of the entry in `inForce` that contains `offset`; -1 if there is none. */
export function indexOfOffset(inForce: readonly SegmentInForce[], offset: number): number {
  return inForce.findIndex(({ from, to }) => from <= offset && offset < to);
}

/**
 * Returns the first offset to read from a segment, which is the start offset of its first leader epoch. This is above
 * the base offset if the segment's first records were deleted before the upload.
 */
export function startOf({ baseOffset, epochs }: SegmentEntry): number {
  return Math.max(baseOffset, epochs[0]!.startOffset);
}

export function lastEpoch({ epochs }: SegmentEntry): number {
  return epochs.at(-1)!.epoch;
}

/**
 * Takes the last leader epoch of the segment, and returns the end offset of that epoch in the current leader's log. Any
 * records of the segment beyond this offset were removed from the partition by an unclean election.
 */
function endInLog(segment: SegmentEntry, { epochs, logEndOffset }: Lineage): number {
  return epochs.endOffsetFor(lastEpoch(segment), logEndOffset).endOffset;
}
