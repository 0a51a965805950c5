/** Counts the records of `sluice produce` that deserve a warning, and prints each warning once, at the end. */

import { counted } from "../../common/core/text/amounts.ts";
import { type CliContext, sayLine } from "../context.ts";

export interface WarningCounts {
  /** The number of exported records that were left out, because their transactions were aborted. */
  aborted: number;
  /** The number of records for each warning about a field. */
  readonly warnings: Map<string, number>;
  /** The number of CSV rows that were left out, because all their cells are empty. */
  emptyRows: number;
  /** The number of imported records that were left out, because compaction would keep them in place of newer ones. */
  superseded: number;
}

export const noWarnings = (): WarningCounts => ({
  aborted: 0,
  warnings: new Map(),
  emptyRows: 0,
  superseded: 0,
});

export function countWarning({ warnings }: WarningCounts, text: string): void {
  warnings.set(text, (warnings.get(text) ?? 0) + 1);
}

export async function printWarnings(
  { aborted, warnings, emptyRows, superseded }: WarningCounts,
  context: CliContext,
): Promise<void> {
  for (const [text, count] of warnings) {
    await sayLine(context, `warning: in ${counted(count, "record")}, ${text}`);
  }
  if (emptyRows > 0) await sayLine(context, `left out ${counted(emptyRows, "row")} with only empty cells`);
  if (superseded > 0) {
    const count = counted(superseded, "record");
    await sayLine(context, `left out ${count}, because other partitions had newer ones with the same keys`);
  }
  if (aborted > 0) {
    await sayLine(context, `warning: left out ${counted(aborted, "record")} of aborted transactions`);
  }
}
