/**
 * Finds where the segment files of a log differ from its inventory (the file that lists the expected segments and their
 * sizes), or leave an offset gap. It runs when the log is opened, and recovery_plan.ts acts on the result. It reads
 * batches only in and around segments that do not match the inventory, and changes nothing on the disk.
 */

import type { Steps } from "../../../common/core/work/steps.ts";
import {
  absence,
  checkInventory,
  type FoundCorruption,
  type InventoryFindings,
  NO_FINDINGS,
} from "../corruption/inventory_check.ts";
import { DELETED_SUFFIX, LOG_SUFFIX, OFFSET_INDEX_SUFFIX, offsetName } from "../files/file_names.ts";
import type { SavedInventory } from "../files/inventory_file.ts";
import { baseName, join } from "../files/paths.ts";
import { type OffsetRange, overlaps } from "../offset_range.ts";
import type { Segment } from "../segments/segment.ts";
import type { LogFiles } from "./log_files.ts";
import type { LogStart } from "./log_start.ts";
import type { SegmentFacts } from "./recovery_table.ts";
import type { SavedState } from "./saved_state.ts";
import { endsOf, gapsBetween } from "./segment_gaps.ts";

export interface Difference extends SegmentFacts {
  /** The offsets that differ. `from` is the base offset of the segment that has them, or should have them. */
  readonly range: FoundCorruption;
}

export interface SegmentDifferences extends Omit<InventoryFindings, "damage"> {
  readonly differences: readonly Difference[];
  /** The inventory is up to date for the segments below this offset. */
  readonly listedTo: number;
}

/** A log's files without the segments that overlap others. */
interface Candidates {
  readonly files: LogFiles;
  readonly segments: readonly Segment[];
  readonly saved: SavedState;
  readonly start: LogStart;
}

const DEFAULTS = { hasRecords: false, isMarked: false, wasDeleted: false };

/** Throws DiskError. */
export function* readDifferences(
  files: LogFiles,
  saved: SavedState,
  start: LogStart,
): Steps<SegmentDifferences> {
  const { listing } = saved.expected;
  const marked: readonly OffsetRange[] = saved.inventory?.ranges ?? [];
  const overlapping = listing === null ? [] : yield* findOverlapping(files.segments, listing);
  const segments = files.segments.filter(({ baseOffset }) =>
    !overlapping.some(({ range }) => range.from === baseOffset)
  );
  const log = { files, segments, saved, start };

  const { damage, settledOffset, endOffset } = listing === null ? NO_FINDINGS : compareSizes(log, listing);
  const resized = yield* readResized(segments, damage, marked);
  const isOutdated = ({ hasRecords, isMarked }: Difference) => hasRecords && !isMarked;
  const listedTo = resized.find(isOutdated)?.range.from ?? settledOffset;

  const explained = [...marked, ...resized.filter((one) => !isOutdated(one)).map(({ range }) => range)];
  const gaps = (yield* findGaps(log, listedTo)).map((gap): Difference => ({
    ...DEFAULTS,
    difference: "gap",
    range: absence(
      gap.from,
      gap.to,
      segments.some(({ baseOffset }) => baseOffset === gap.from) ? "empty" : "missing",
    ),
    isMarked: explained.some((range) => overlaps(range, gap)),
  }));

  const differences = [...overlapping, ...resized, ...gaps];
  if (settledOffset > (segments.at(-1)?.baseOffset ?? 0)) {
    differences.push({
      ...DEFAULTS,
      difference: "no active segment",
      range: absence(settledOffset, Infinity),
      wasDeleted: files.has(settledOffset, LOG_SUFFIX + DELETED_SUFFIX),
    });
  }
  return { differences, listedTo, settledOffset, endOffset };
}

/**
 * Finds the unlisted segments that begin among the records of a listed one. They would hide the rest of its records.
 */
function* findOverlapping(
  segments: readonly Segment[],
  { closed, open }: SavedInventory,
): Steps<Difference[]> {
  const sizes = new Map(closed.map(({ baseOffset, sizeBytes }) => [baseOffset, sizeBytes]));
  const isUnlisted = ({ baseOffset }: Segment) =>
    baseOffset < (open?.baseOffset ?? 0) && !sizes.has(baseOffset);
  const found: Difference[] = [];
  for (const [index, listed] of segments.entries()) {
    const next = segments[index + 1];
    if (sizes.get(listed.baseOffset) !== listed.sizeBytes || next === undefined || !isUnlisted(next)) {
      continue;
    }
    const to = (yield* endsOf(listed))?.records ?? 0;
    const reason = `${baseName(listed.path(LOG_SUFFIX))} has later records`;
    for (const later of segments.slice(index + 1)) {
      if (!isUnlisted(later) || later.baseOffset >= to) break;
      found.push({
        ...DEFAULTS,
        difference: "overlap",
        range: { kind: "suspect", from: later.baseOffset, to, reason },
      });
    }
  }
  return found;
}

function compareSizes(
  { files, segments, saved, start }: Candidates,
  listing: SavedInventory,
): InventoryFindings {
  const { shutdown, expected, recoveryPoint } = saved;
  const sizes = new Map(segments.map((one) => [offsetName(one.baseOffset) + LOG_SUFFIX, one.sizeBytes]));
  // A clean shutdown saves the inventory after the last deletion, so no `.deleted` file explains a difference.
  const deleted = shutdown.isClean && expected.recordsAllChanges
    ? []
    : files.names.filter((name) => name.endsWith(LOG_SUFFIX + DELETED_SUFFIX));
  return checkInventory(listing, {
    names: [...sizes.keys(), ...deleted],
    sizeOf: (name) => sizes.get(name) ?? files.context.disk.fileSize(join(files.directory, name)),
    startOffset: start.heldFrom ?? start.offset,
    recoveryPoint,
    isAllWritten: shutdown.hasAllWrites,
  });
}

/** Reads whether the files have the records of each range whose segment is missing or has another size. */
function* readResized(
  segments: readonly Segment[],
  ranges: readonly FoundCorruption[],
  marked: readonly OffsetRange[],
): Steps<Difference[]> {
  const found: Difference[] = [];
  const bySegment = Map.groupBy(
    ranges,
    ({ from }) => segments.findLast(({ baseOffset }) => baseOffset <= from),
  );
  for (const [segment, ofSegment] of bySegment) {
    const end = segment === undefined ? 0 : (yield* endsOf(segment))?.records ?? 0;
    for (const range of ofSegment) {
      const isMarked = marked.some((one) => overlaps(one, range));
      found.push({ ...DEFAULTS, difference: "other size", range, hasRecords: end >= range.to, isMarked });
    }
  }
  return found;
}

/** Finds the gaps above `listedTo` that neither a power cut nor another program can have caused. */
function* findGaps({ files, segments, saved, start }: Candidates, listedTo: number): Steps<OffsetRange[]> {
  const { shutdown, expected, recoveryPoint } = saved;
  // Without its first segments the log would seem trimmed, and as a leader it would make its followers delete theirs.
  const first = { from: Math.max(start.heldFrom ?? Infinity, listedTo), to: segments[0]?.baseOffset ?? 0 };
  const before = expected.startsAtFirstEpoch && first.from < first.to ? [first] : [];
  if (!expected.recordsAllChanges) return before;
  // An index file is written only when all earlier records are durable.
  const indexed = segments.findLast(({ baseOffset }) => files.has(baseOffset, OFFSET_INDEX_SUFFIX));
  const to = shutdown.hasAllWrites ? Infinity : Math.max(recoveryPoint, indexed?.baseOffset ?? 0);
  return [
    ...before,
    ...yield* gapsBetween(files.context.disk, segments, { from: Math.max(start.offset, listedTo), to }),
  ];
}
