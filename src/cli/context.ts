/**
 * The environment of a command, its exit codes, and the functions that print for it: `print` writes results to standard
 * output, and `say` and its variants write messages to standard error. The environment is injected, so that tests can
 * run commands without starting a process. It is unrelated to the saved connections of `sluice context`.
 */

import type { ChangeResult } from "../admin/change.ts";
import { encodeUtf8 } from "../core/bytes/utf8.ts";
import type { Platform } from "../platform/platform.ts";
import type { OutputStream, Process } from "../platform/process.ts";
import { visible, visibleLines } from "../core/text/visible.ts";

export interface CliContext {
  readonly process: Process;
  readonly platform: Platform;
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

/** The exit codes of the process. */
export const ExitCode = {
  DONE: 0,
  FAILED: 1,
  WRONG_USAGE: 2,
  UNREACHABLE: 3,
  INTERRUPTED: 130,
} as const;

/** Prints lines of text to standard output. */
export function print({ process: { stdout } }: CliContext, text: string): Promise<void> {
  return stdout.write(encodeUtf8(printable(text, stdout)));
}

/** Prints a message on standard error. */
export function say({ process: { stderr } }: CliContext, text: string): Promise<void> {
  return stderr.write(encodeUtf8(printable(text, stderr)));
}

/** Prints a message as a single line, even if names in it contain line breaks. */
export function sayLine(context: CliContext, text: string): Promise<void> {
  return say(context, `${visible(text)}\n`);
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

/** The escape sequences of the styles in style.ts. */
// deno-lint-ignore no-control-regex
const STYLES = /(\x1b\[(?:1|2|22|31|32|33|39)m)/;

/**
 * Escapes the control characters in `text`. On a terminal, the escape sequences that Sluice uses for text styles, such
 * as bold, are kept.
 */
export function printable(text: string, { isTerminal }: OutputStream): string {
  if (!isTerminal) return visibleLines(text);
  return text.split(STYLES).map((part, index) => index % 2 === 0 ? visibleLines(part) : part).join("");
}

/** Writes a control sequence to a terminal. */
export function steer(stream: OutputStream, sequence: string): Promise<void> {
  return stream.isTerminal ? stream.write(encodeUtf8(sequence)) : Promise.resolve();
}

/** Clears the last line of a terminal. */
export const WIPE_LINE = "\r\x1b[K";

/** Prints each text as a warning. */
export async function warn(context: CliContext, texts: Iterable<string> = []): Promise<void> {
  for (const text of texts) await sayLine(context, `warning: ${text}`);
}
