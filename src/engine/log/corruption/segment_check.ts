/**
 * Reads a whole segment, verifies every batch, and reports where it is corrupt. Changes nothing. The scrubber and the
 * segment repair call it.
 */

import type { Steps } from "../../../common/core/work/steps.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { firstOffsetOf, liesWithin, MisplacedBatches } from "../segments/segment_cursor.ts";
import type { LogView } from "../log_view.ts";
import { scanBatches } from "../segments/segment_scan.ts";
import type { Segment } from "../segments/segment.ts";
import { type OffsetRange, rangeText } from "../offset_range.ts";
import { isPlaceholder } from "./placeholder.ts";

/** The fault for batches whose checksum is valid, but whose offsets do not fit their position in the file. */
export const WRONG_OFFSET = "a wrong offset";
/** The fault for such batches once their loss is accepted, if they keep the log from being compacted. */
export const ACCEPTED_OFFSET = "a wrong offset whose loss is accepted";

/**
 * A part of a segment where offsets are missing or bytes are corrupt. It lies between two valid batches, or at the
 * start or end of the segment.
 */
export interface Gap extends OffsetRange {
  /** The gap starts at the file position `position` and ends at `endPosition`. */
  readonly position: number;
  readonly endPosition: number;
  /**
   * The reason why the bytes in this gap are invalid. Null if the gap has no invalid bytes and only skips offsets, as
   * after a compaction.
   */
  readonly fault: string | null;
  /**
   * Where a repair begins to write. It replaces the placeholders of deleted records that stand directly before the gap,
   * because the batch that it copies may begin below the log start offset.
   */
  readonly start: { readonly offset: number; readonly position: number };
}

/** A run of consecutive batches whose leader epoch differs from the epoch in the log's leader epoch cache. */
export interface OddEpoch extends OffsetRange {
  readonly epoch: number;
  /** The file position of the first batch. */
  readonly position: number;
  readonly batches: number;
}

export interface SegmentFindings {
  readonly gaps: readonly Gap[];
  readonly oddEpochs: readonly OddEpoch[];
  /** The offset ranges of placeholder batches, which replace lost records. */
  readonly placeholders: readonly OffsetRange[];
  /** The checksum of the last valid batch; 0 when there is none. */
  readonly lastCrc: number;
}

export interface SegmentCheckOptions {
  /**
   * Selects which offset gaps without invalid bytes are reported; by default none. A compacted segment may have
   * millions of such gaps, which are harmless.
   */
  readonly isWanted?: (gap: OffsetRange) => boolean;
  /** Selects the placeholder batches that are reported as gaps too; by default none. */
  readonly isReplaced?: (placeholder: OffsetRange) => boolean;
  /**
   * If two adjacent batches are out of order after an offset gap, either may have the wrong offset. With this option
   * both are reported as a gap; by default only the first is.
   */
  readonly distrustsBoth?: boolean;
  /** False leaves the checksums to the caller. */
  readonly checkCrc?: boolean;
  /** Called for each valid batch. The view may hold only the header. */
  readonly onBatch?: (batch: BatchView, position: number) => void;
  /** Called with the position that the check has reached. */
  readonly onProgress?: (position: number) => void;
}

/** Checks a closed segment. Throws DiskError. */
export function* checkSegment(
  log: LogView,
  segment: Segment,
  {
    isWanted = () => false,
    isReplaced = () => false,
    distrustsBoth = false,
    checkCrc = true,
    onBatch,
    onProgress,
  }: SegmentCheckOptions = {},
): Steps<SegmentFindings> {
  const endOffset = log.endOf(segment);
  const gaps: Gap[] = [];
  const oddEpochs: OddEpoch[] = [];
  const placeholders: OffsetRange[] = [];
  const misplaced = new MisplacedBatches();
  let from = segment.baseOffset;
  let position = 0;
  let lastCrc = 0;
  let fault: string | null = null;
  let start = { offset: from, position };
  let distrustsNext = false;
  const endGap = (to: number, endPosition: number) => {
    const hasMisplaced = misplaced.mayFill({ from, to });
    if (hasMisplaced) {
      const isGivenUp = log.integrity.hasGivenUp({ from, to }) &&
        log.integrity.givenUpTo(Math.max(from, log.logStartOffset)) >= to;
      if (!isGivenUp) fault ??= WRONG_OFFSET;
      else if (log.config.cleanupCompact && log.integrity.within({ from, to }, "lost").length === 0) {
        fault ??= ACCEPTED_OFFSET;
      } else placeholders.push({ from, to });
    }
    // Batches that only repeat earlier offsets (KAFKA-3919) are not a fault, because no records are missing. A repair
    // leaves such batches in the file.
    if (fault !== null) gaps.push({ from, to, position, endPosition, fault, start });
    // A placeholder beside batches with wrong offsets could make those pass for valid, and hide the batches after them.
    else if (from < to && !hasMisplaced && isWanted({ from, to })) {
      gaps.push({ from, to, position, endPosition: position, fault, start });
    }
    fault = null;
  };
  yield* scanBatches(segment, {
    endOffset,
    checkCrc,
    onFault: (found) => (fault ??= found, true),
    onMisplaced: (batch) => {
      misplaced.add(batch);
      const conflictsOnlyWithNext = liesWithin(batch, { from, to: endOffset });
      distrustsNext = distrustsBoth && conflictsOnlyWithNext &&
        !log.integrity.hasGivenUp({ from, to: batch.nextOffset });
    },
    onBatch: (batch, at) => {
      if (distrustsNext) {
        distrustsNext = false;
        return misplaced.add(batch);
      }
      const { baseOffset, nextOffset, partitionLeaderEpoch: epoch } = batch;
      endGap(firstOffsetOf(batch, from), at);
      if (at > position || baseOffset > from) start = { offset: baseOffset, position: at };
      const recorded = batch.isMessage ? -1 : log.epochs.epochAt(batch.lastOffset);
      if (recorded >= 0 && epoch !== recorded) {
        const last = oddEpochs.at(-1);
        const run = last?.epoch === epoch && last.to === from
          ? oddEpochs.pop()!
          : { from: baseOffset, epoch, position: at, batches: 0 };
        oddEpochs.push({ ...run, to: nextOffset, batches: run.batches + 1 });
      }
      from = nextOffset;
      lastCrc = batch.crc;
      position = at + batch.sizeBytes;
      if (isPlaceholder(batch)) {
        const range = { from: baseOffset, to: nextOffset };
        placeholders.push(range);
        if (isReplaced(range)) {
          gaps.push({ ...range, position: at, endPosition: position, fault: null, start });
        }
      }
      if (!isPlaceholder(batch) || nextOffset > log.logStartOffset) start = { offset: from, position };
      onBatch?.(batch, at);
      onProgress?.(position);
    },
  });
  endGap(endOffset, segment.sizeBytes);
  return { gaps, oddEpochs, placeholders, lastCrc };
}

/** Describes the first corruption that a check found, as text for the operator. Returns null if there is none. */
export function firstCorruption({ gaps, oddEpochs: [odd] }: SegmentFindings): string | null {
  const gap = gaps.find(({ fault }) => fault !== null);
  if (gap !== undefined) {
    return `${gap.fault} at position ${gap.position}` + (gap.from < gap.to ? `, ${rangeText(gap)}` : "");
  }
  return odd === undefined ? null : `unexpected leader epoch ${odd.epoch} at ${rangeText(odd)}`;
}
