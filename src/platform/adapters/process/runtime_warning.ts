/** Warnings for a process that is not Sluice's own, such as a test runner. */

import process from "node:process";

/** Prints on standard error at once. `process.emitWarning` would be too late for a script that exits. */
export function emitRuntimeWarning(text: string): void {
  process.stderr.write(`sluice: warning: ${text}\n`);
}
