/**
 * Plans and applies the file changes that precede the recovery scan of a log. The input is the differences between the
 * segment files and the inventory, the file that lists the expected segments. No records are repaired here.
 */

import type { FoundCorruption } from "../corruption/inventory_check.ts";
import { CLEANED_SUFFIX, DELETED_SUFFIX, INVENTORY, LOG_SUFFIX } from "../files/file_names.ts";
import { baseName, join } from "../files/paths.ts";
import { createSegment } from "../segments/log_segments.ts";
import { CutRecords } from "./cut_records.ts";
import type { LogFiles } from "./log_files.ts";
import { decide, SEGMENT_CASES } from "./recovery_table.ts";
import type { Difference } from "./segment_differences.ts";

export interface RecoveryPlan {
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
  const temporary = found.names.filter((name) =>
    !isDeletedSegment(name) && TEMPORARY_SUFFIXES.some((suffix) => name.endsWith(suffix))
  );
  const rangesTo = (action: typeof SEGMENT_CASES[number]["action"]) =>
    found.differences.filter((one) => decide(SEGMENT_CASES, one) === action).map(({ range }) => range);
  return {
    obsoleteFiles: found.isInventoryCorrupt ? [...temporary, INVENTORY] : temporary,
    deletedSegments: found.names.filter(isDeletedSegment),
    setAside: rangesTo("set aside"),
    repairs: rangesTo("repair"),
    missingActive: rangesTo("replace last")[0]?.from ?? null,
  };
}

/** Removes and renames files, and adds an empty segment in place of each that is missing. Throws DiskError. */
export function applyPlan(files: LogFiles, plan: RecoveryPlan): void {
  for (const name of plan.obsoleteFiles) files.context.disk.remove(join(files.directory, name));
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
  const segment = segments.splice(segments.findIndex(({ baseOffset }) => baseOffset === from), 1)[0]!;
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
