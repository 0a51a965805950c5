/**
 * Prepares the files of a log for the recovery scan, in three steps: it decides the log start offset, finds where the
 * segment files differ from the inventory, and plans and applies the file changes. recovery_table.ts has the cases.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import {
  absence,
  checkInventory,
  type FoundCorruption,
  type InventoryFindings,
  NO_FINDINGS,
} from "../corruption/inventory_check.ts";
import {
  CLEANED_SUFFIX,
  DELETED_SUFFIX,
  INVENTORY,
  isLogFileName,
  LEADER_EPOCH_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  offsetName,
} from "../files/file_names.ts";
import type { SavedInventory } from "../files/inventory_file.ts";
import { baseName, join } from "../files/paths.ts";
import { type OffsetRange, overlaps } from "../offset_range.ts";
import { createSegment } from "../segments/log_segments.ts";
import type { Segment } from "../segments/segment.ts";
import { CutRecords } from "./cut_records.ts";
import type { LogFiles } from "./log_files.ts";
import { decide, SEGMENT_CASES, type SegmentFacts, START_CASES } from "./recovery_table.ts";
import type { SavedState } from "./saved_state.ts";
import { endsOf, gapsBetween } from "./segment_gaps.ts";

// Decides the log start offset when a log is opened. Normally it is the higher of the offsets in the checkpoint and in
// the log's inventory file (`trimmedTo`). After a clean shutdown, it is cross-checked against the first leader epoch,
// so that a corrupt checkpoint deletes no records. A "trim" is a DeleteRecords request. Does no I/O.

interface LogStart {
  /** The records below this offset were deleted on purpose. */
  readonly offset: number;
  /** The files should have records from this offset on; null if the leader epochs, which show that, are lost. */
  readonly heldFrom: number | null;
  readonly warning: string | null;
}

/** `firstBase` is the base offset of the first segment; Infinity if there is none. */
export function decideStart(saved: SavedState, firstBase: number): LogStart {
  const { directory, trimmedTo } = saved;
  const savedStart = Math.max(saved.logStartOffset, trimmedTo);
  const epochStart = saved.savedEpochs[0]?.startOffset;
  if (epochStart === undefined) return { offset: savedStart, heldFrom: null, warning: null };
  const provenStart = Math.max(epochStart, firstBase, trimmedTo);
  const action = decide(START_CASES, {
    isClean: saved.shutdown.isClean,
    isAheadOfEpochs: savedStart > provenStart,
    mayHaveLostTrim: saved.expected.isStartLost && epochStart > Math.max(firstBase, trimmedTo),
  });
  const startAt = (offset: number, warning: string | null): LogStart => {
    assert(offset <= savedStart, "recovery deletes no record above the saved log start offset");
    assert(offset >= trimmedTo, "recovery never undoes a trim that the inventory records");
    return { offset, heldFrom: Math.max(offset, Math.min(epochStart, firstBase)), warning };
  };
  switch (action) {
    case "use saved start":
      return startAt(savedStart, null);
    case "use epoch start":
      return startAt(
        provenStart,
        `ignored the start offset ${savedStart} in ${LOG_START_OFFSET_CHECKPOINT}: ${LEADER_EPOCH_CHECKPOINT} in ` +
          `${directory} begins at ${epochStart}; if the log was trimmed, repeat "sluice topic trim"`,
      );
    case "warn of trim":
      return startAt(
        savedStart,
        `${LOG_START_OFFSET_CHECKPOINT} is missing or corrupt, so the offsets before ${provenStart} in ${directory} ` +
          'can be read again: if they were trimmed, repeat "sluice topic trim"',
      );
  }
}

// Finds where the segment files of a log differ from its inventory (the file that lists the expected segments and their
// sizes), or leave an offset gap. It reads batches only in and around segments that do not match the inventory, and
// changes nothing on the disk.

interface Difference extends SegmentFacts {
  /** The offsets that differ. `from` is the base offset of the segment that has them, or should have them. */
  readonly range: FoundCorruption;
}

interface SegmentDifferences extends Omit<InventoryFindings, "corruptions"> {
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

  const { corruptions, settledOffset, endOffset } = listing === null
    ? NO_FINDINGS
    : compareSizes(log, listing);
  const resized = yield* readResized(segments, corruptions, marked);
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

// Plans and applies the file changes that precede the recovery scan of a log. The input is the differences between the
// segment files and the inventory, the file that lists the expected segments. No records are repaired here.

interface RecoveryPlan {
  /** The temporary files of operations that a crash interrupted, and a corrupt inventory. */
  readonly obsoleteFiles: readonly string[];
  /** The `.log.deleted` files. They prove that a deletion was intended, so they stay until the inventory is saved. */
  readonly deletedSegments: readonly string[];
  /** The segments that overlap a listed segment. They are renamed to `.cut` files, which the log does not read. */
  readonly setAside: readonly FoundCorruption[];
  /** The offset ranges that the caller marks for repair from another replica. */
  readonly repairs: readonly FoundCorruption[];
  /** The base offset of the active segment, if that is missing. */
  readonly missingActive: number | null;
}

const TEMPORARY_SUFFIXES = [DELETED_SUFFIX, CLEANED_SUFFIX, ".tmp"];

/** A pure function of what was read. */
export function planRecovery(
  found: {
    readonly names: readonly string[];
    readonly differences: readonly Difference[];
    readonly isInventoryCorrupt: boolean;
  },
): RecoveryPlan {
  const isDeletedSegment = (name: string) => name.endsWith(LOG_SUFFIX + DELETED_SUFFIX);
  const names = found.names.filter(isLogFileName);
  const temporary = names.filter((name) =>
    !isDeletedSegment(name) && TEMPORARY_SUFFIXES.some((suffix) => name.endsWith(suffix))
  );
  const rangesTo = (action: typeof SEGMENT_CASES[number]["action"]) =>
    found.differences.filter((one) => decide(SEGMENT_CASES, one) === action).map(({ range }) => range);
  return {
    obsoleteFiles: found.isInventoryCorrupt ? [...temporary, INVENTORY] : temporary,
    deletedSegments: names.filter(isDeletedSegment),
    setAside: rangesTo("set aside"),
    repairs: rangesTo("repair"),
    missingActive: rangesTo("replace last")[0]?.from ?? null,
  };
}

/** Removes and renames files, and adds an empty segment in place of each that is missing. Throws DiskError. */
export function applyPlan(files: LogFiles, plan: RecoveryPlan): void {
  for (const name of plan.obsoleteFiles) {
    assert(!name.endsWith(LOG_SUFFIX), "a recovery plan deletes no segment");
    files.context.disk.remove(join(files.directory, name));
  }
  for (const range of plan.setAside) setAside(files, range);
  for (const { from } of plan.repairs) addIfMissing(files, from);
  if (plan.missingActive === null) return;
  files.report(
    "damaged",
    `the last segment of log ${baseName(files.directory)} is missing, and with it any records ` +
      `from offset ${plan.missingActive} on that no other replica has`,
  );
  addIfMissing(files, plan.missingActive);
}

function setAside(files: LogFiles, { from, reason }: FoundCorruption): void {
  const { segments } = files;
  const index = segments.findIndex(({ baseOffset }) => baseOffset === from);
  assert(index > 0, "a segment is set aside only after an earlier one that covers its offsets");
  const segment = segments.splice(index, 1)[0]!;
  const cut = new CutRecords(files.context, files.directory);
  cut.keepWhole(segment);
  segment.removeFiles();
  files.report("damaged", `${segment.path(LOG_SUFFIX)} is not used, because ${reason}${cut.place}`);
}

function addIfMissing(files: LogFiles, baseOffset: number): void {
  const { segments } = files;
  const index = segments.findLastIndex((one) => one.baseOffset < baseOffset) + 1;
  if (segments[index]?.baseOffset === baseOffset) return;
  const segment = createSegment(files.context, files.directory, baseOffset);
  segment.seal();
  files.loadAbortedTxns(segment);
  segments.splice(index, 0, segment);
}
