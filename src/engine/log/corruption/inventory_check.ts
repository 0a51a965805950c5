/**
 * Compares the names and sizes of a log's segment files with its inventory, the file that lists the expected segments.
 * Log recovery and verification use it to find missing or resized segments. Reads no records, and changes nothing.
 */

import { DELETED_SUFFIX, LOG_SUFFIX, offsetName, offsetOfName } from "../files/file_names.ts";
import type { SavedInventory } from "../files/inventory_file.ts";
import { overlaps } from "../offset_range.ts";
import type { CorruptRange } from "./health.ts";

export interface FoundFiles {
  /** The files in the log's directory. */
  readonly names: readonly string[];
  readonly sizeOf: (name: string) => number;
  /** The records below this offset were deleted on purpose. */
  readonly startOffset: number;
  readonly recoveryPoint: number;
  /** True if even unsynced writes have survived. */
  readonly isAllWritten: boolean;
}

export interface FoundCorruption extends CorruptRange {
  readonly reason: string;
}

/** The differences between the inventory and the files. */
export interface InventoryFindings {
  /** Each range is a segment, which may be missing. */
  readonly corruptions: readonly FoundCorruption[];
  /** The inventory describes the segments below this offset. They are synced, and so are their indexes. */
  readonly settledOffset: number;
  /** The log should reach this offset. */
  readonly endOffset: number;
}

export const NO_FINDINGS: InventoryFindings = { corruptions: [], settledOffset: 0, endOffset: 0 };

/** Returns the sizes of the files that end in `suffix`, keyed by base offset. */
function sizesOf({ names, sizeOf }: FoundFiles, suffix: string): Map<number, number> {
  return new Map(names.flatMap((name) => {
    const baseOffset = offsetOfName(name, suffix);
    return baseOffset === null ? [] : [[baseOffset, sizeOf(name)]];
  }));
}

/** Returns the finding for a segment file that is missing or empty. */
export function absence(from: number, to: number, state = "missing"): FoundCorruption {
  return { kind: "shortened", from, to, reason: `${offsetName(from)}${LOG_SUFFIX} is ${state}` };
}

/**
 * An inventory that lacks a segment which it should list is outdated, and gives no findings. The exception is an
 * unlisted segment over lost offsets: an operator may have restored it, so it is reported as "suspect".
 */
export function checkInventory(inventory: SavedInventory, found: FoundFiles): InventoryFindings {
  const { closed, open } = inventory;
  if (open === null) return NO_FINDINGS;
  const segments = sizesOf(found, LOG_SUFFIX);
  // A segment with a `.deleted` file was deleted or replaced on purpose.
  const deleted = sizesOf(found, LOG_SUFFIX + DELETED_SUFFIX);
  const bases = [...segments.keys()].sort((a, b) => a - b);
  const later = bases.find((base) => base > open.baseOffset);
  // A segment is listed before the recovery point passes it, so this inventory is outdated.
  if (later !== undefined && later < found.recoveryPoint) return NO_FINDINGS;
  const listed = new Set(closed.map(({ baseOffset }) => baseOffset));
  const unlisted = bases.find((base) =>
    base > (closed[0] ?? open).baseOffset && base < open.baseOffset && !listed.has(base)
  );
  if (unlisted !== undefined) {
    const added = { from: unlisted, to: bases.find((base) => base > unlisted) ?? open.baseOffset };
    const isPutBack = inventory.ranges.some((range) => range.kind === "lost" && overlaps(range, added));
    const reason = `${offsetName(unlisted)}${LOG_SUFFIX} is new, and may hold lost records`;
    return { ...NO_FINDINGS, corruptions: isPutBack ? [{ ...added, kind: "suspect", reason }] : [] };
  }
  const corruptions = closed.flatMap(({ baseOffset: from, sizeBytes }, index): FoundCorruption[] => {
    const to = (closed[index + 1] ?? open).baseOffset;
    const size = segments.get(from);
    if (size === sizeBytes || deleted.get(from) === sizeBytes || to <= found.startOffset) return [];
    if (size === undefined) return [absence(from, to)];
    const reason = `${offsetName(from)}${LOG_SUFFIX} has ${size} bytes, expected ${sizeBytes}`;
    return [{ kind: size < sizeBytes ? "shortened" : "suspect", from, to, reason }];
  });
  if (!segments.has(open.baseOffset) && !deleted.has(open.baseOffset) && found.isAllWritten) {
    if (later !== undefined && later > found.startOffset) corruptions.push(absence(open.baseOffset, later));
  }
  const settledOffset = closed.length === 0 ? 0 : open.baseOffset;
  return { corruptions, settledOffset, endOffset: found.isAllWritten ? open.writtenTo : settledOffset };
}
