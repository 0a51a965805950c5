/** Counts the records of `sluice produce` that deserve a warning, and prints each warning once, at the end. */

import type { TransactionState } from "../../admin/records/fetch_with_states.ts";
import type { Origin } from "../../admin/records/originals.ts";
import type { RecordCallback } from "../../client/producer/options.ts";
import { counted } from "../../core/text/amounts.ts";
import { type CliContext, sayLine } from "../context.ts";

/**
 * The numbers of records to warn of. Exported records of `aborted` transactions are not sent, because consumers would
 * read them as committed. Those of `pending` (open) transactions are sent.
 */
export type WarningCounts = Record<TransactionState, number> & {
  /** The number of records for each warning about a field. */
  readonly warnings: Map<string, number>;
  /** The number of imported records whose partition or offset differs from that in the export. */
  moved: number;
  /** The number of CSV rows that were left out, because all their cells are empty. */
  emptyRows: number;
  /** Whether lines of text begin like indented JSON. */
  isIndentedJson: boolean;
  /** The number of imported records that were left out, because compaction would keep them in place of newer ones. */
  superseded: number;
  /** The number of records that retention may delete at once, and the limit that they are older than. */
  readonly expired: { count: number; limit: string };
};

const INDENTED = "warning: the input looks like JSON over several lines, but each line is a record; " +
  'use "jq -c" to put each value on one line, or --whole to send the input as one record';

export const noWarnings = (): WarningCounts => ({
  aborted: 0,
  pending: 0,
  warnings: new Map(),
  moved: 0,
  emptyRows: 0,
  isIndentedJson: false,
  superseded: 0,
  expired: { count: 0, limit: "" },
});

/** The most different warnings. Some quote data, so each record could have its own. */
const MAX_WARNINGS = 20;

export function countWarning({ warnings }: WarningCounts, given: string): void {
  const text = warnings.size < MAX_WARNINGS || warnings.has(given)
    ? given
    : "further warnings were suppressed";
  warnings.set(text, (warnings.get(text) ?? 0) + 1);
}

/**
 * Returns a delivery callback that counts an imported record whose partition or offset has changed. The input alone
 * cannot show this: offsets have gaps, and the topic may already have records.
 */
export function countIfMoved(origin: Origin, warningCounts: WarningCounts): RecordCallback {
  return ({ partition, offset, error }) => {
    if (error !== null) return;
    const isMoved = (origin.partition ?? partition) !== partition ||
      (offset >= 0 && offset !== origin.offset);
    if (isMoved) warningCounts.moved++;
  };
}

export async function printWarnings(
  { aborted, pending, warnings, moved, emptyRows, superseded, expired, isIndentedJson }: WarningCounts,
  context: CliContext,
): Promise<void> {
  if (isIndentedJson) await sayLine(context, INDENTED);
  for (const [text, count] of warnings) {
    await sayLine(context, `warning: in ${counted(count, "record")}, ${text}`);
  }
  if (emptyRows > 0) await sayLine(context, `left out ${counted(emptyRows, "row")} with only empty cells`);
  if (superseded > 0) {
    const count = counted(superseded, "record");
    await sayLine(context, `left out ${count}, because other partitions had newer ones with the same keys`);
  }
  if (moved > 0) {
    await sayLine(
      context,
      `warning: the offsets differ from the input in ${counted(moved, "record")}, ` +
        'so committed group offsets do not match the imported records; "sluice group import" translates them',
    );
  }
  if (expired.count > 0) {
    await sayLine(
      context,
      `warning: ${
        counted(expired.count, "record")
      } may be deleted at once, because the field "timestamp" is ` +
        `older than ${expired.limit}; raise the retention, or remove the field`,
    );
  }
  if (aborted > 0) {
    await sayLine(context, `warning: left out ${counted(aborted, "record")} of aborted transactions`);
  }
  if (pending === 0) return;
  await sayLine(
    context,
    `warning: the input has ${counted(pending, "record")} of transactions that were still open; ` +
      '"sluice consume --committed" leaves such records out',
  );
}
