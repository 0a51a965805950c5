/**
 * The environment of a command, its exit codes, and the functions that print for it: `print` writes results to standard
 * output, and `say` and its variants write messages to standard error. The environment is injected, so that tests can
 * run commands without starting a process. It is unrelated to the saved connections of `sluice context`.
 */

import { type Caller, printable, sayLine } from "../tools/access/caller.ts";
import type { ChangeResult } from "../tools/admin/change.ts";
import { encodeUtf8 } from "../common/core/bytes/utf8.ts";
import { ExitCode } from "../common/core/command_error.ts";

export { printable, say, sayLine, steer, warn, WIPE_LINE } from "../tools/access/caller.ts";
export { ExitCode } from "../common/core/command_error.ts";

export interface CliContext extends Caller {
  /** The command, such as "sluice topic create". */
  readonly command: string;
  /** Whether tables are printed with headers even if the output is a pipe. */
  readonly hasHeads?: boolean;
  /** Whether results are printed as JSON. */
  readonly isJson?: boolean;
  /** Set if results are printed as JSON. */
  readonly report?: JsonReport;
}

/**
 * Keeps the JSON of a command to one document. A command may run several plans, and may fail in any of them, so their
 * results are printed when it ends, unless it has printed a document of its own.
 */
export interface JsonReport {
  /** The results of each plan that has run. */
  readonly plans: (readonly ChangeResult[])[];
  isPrinted: boolean;
}

/** Prints lines of text to standard output. */
export function print({ process: { stdout } }: CliContext, text: string): Promise<void> {
  return stdout.write(encodeUtf8(printable(text, stdout)));
}

/** Prints status lines on standard error if that is a terminal; otherwise prints nothing. */
export async function sayOnTerminal(context: CliContext, ...lines: readonly string[]): Promise<void> {
  if (context.process.stderr.isTerminal) { for (const line of lines) await sayLine(context, line); }
}

/**
 * Prints each error on a line that begins with the command name, because users and scripts search for that name.
 * Resolves with `FAILED`, or with `DONE` if there are no errors. The caller decides whether to exit with that code.
 */
export async function complain(context: CliContext, ...errors: readonly string[]): Promise<number> {
  for (const error of errors) await sayLine(context, `${context.command}: ${error}`);
  return errors.length === 0 ? ExitCode.DONE : ExitCode.FAILED;
}
