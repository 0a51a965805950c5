/**
 * Decides which of a partition's stored segments hold its records. Segments can overlap for three reasons: each leader
 * ends its segments at different offsets, a deposed leader may still have been copying, and after an unclean election
 * some stored records no longer belong to the partition. Leader epochs resolve overlaps: from the offset where a later
 * leader's records begin, they replace the records of earlier leaders.
 */

import type { OffsetRange } from "../../log/damage/integrity.ts";
import type { KnownEpochs } from "../../log/files/leader_epoch_cache.ts";
import type { SegmentEntry } from "./segment_manifest.ts";

/** The part of a segment that counts. */
export interface SegmentInForce<S extends SegmentEntry = SegmentEntry> {
  readonly segment: S;
  readonly from: number;
  /** The offset after the part. */
  readonly to: number;
}

/** The epochs and the end of a leader's log. */
export interface Lineage {
  readonly epochs: Pick<KnownEpochs, "endOffsetFor">;
  readonly logEndOffset: number;
}

/** For callers without a leader's log: every epoch may belong to the partition, and ends where a later epoch begins. */
export const ANY_LINEAGE: Lineage = {
  epochs: { endOffsetFor: (epoch) => ({ epoch, endOffset: Infinity }) },
  logEndOffset: Infinity,
};

/** The parts that count, ascending and without overlaps. */
export function segmentsInForce<S extends SegmentEntry>(
  stored: readonly S[],
  lineage: Lineage,
): SegmentInForce<S>[] {
  const ordered = [...stored].sort((a, b) =>
    lastEpoch(a) - lastEpoch(b) || startOf(a) - startOf(b) || b.endOffset - a.endOffset ||
    // Empty segments sort last, so that records that reappear after their loss was accepted count again.
    Number(a.sizeBytes === 0) - Number(b.sizeBytes === 0)
  );
  const inForce: SegmentInForce<S>[] = [];
  let covering: SegmentEntry | null = null;
  for (const segment of ordered) {
    const from = startOf(segment);
    // A leader writes each offset only once. So if it stored a segment again, perhaps after a restart, both copies have
    // the same records.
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

/** The parts of a range that no segment holds. */
export function gapsIn(inForce: readonly SegmentInForce[], range: OffsetRange): OffsetRange[] {
  const gaps: OffsetRange[] = [];
  let end = range.from;
  for (const { from, to } of [...inForce, { from: range.to, to: range.to }]) {
    if (Math.min(from, range.to) > end) gaps.push({ from: end, to: Math.min(from, range.to) });
    end = Math.max(end, to);
  }
  return gaps;
}

/** The index of the part that holds `offset`, -1 when none does. */
export function indexOfOffset(inForce: readonly SegmentInForce[], offset: number): number {
  return inForce.findIndex(({ from, to }) => from <= offset && offset < to);
}

/** The epochs do not cover records that were deleted before their segment was copied. */
export function startOf({ baseOffset, epochs }: SegmentEntry): number {
  return Math.max(baseOffset, epochs[0]!.startOffset);
}

export function lastEpoch({ epochs }: SegmentEntry): number {
  return epochs.at(-1)!.epoch;
}

/**
 * Where the records of the segment's last epoch end in the leader's log. Later records were lost in an unclean
 * election.
 */
function endInLog(segment: SegmentEntry, { epochs, logEndOffset }: Lineage): number {
  return epochs.endOffsetFor(lastEpoch(segment), logEndOffset).endOffset;
}
