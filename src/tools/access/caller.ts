/** The command or application that connects to a cluster, and the functions that print messages for its user. */

import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { visible, visibleLines } from "../../common/core/text/visible.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { OutputStream, Process } from "../../common/platform/process.ts";

export interface Caller {
  readonly process: Process;
  readonly platform: Platform;
  /** The command, such as "sluice topic create". An application has none. */
  readonly command?: string;
}

/** Prints a message on standard error. */
export function say({ process: { stderr } }: Caller, text: string): Promise<void> {
  return stderr.write(encodeUtf8(printable(text, stderr)));
}

/** Prints a message as a single line, even if names in it contain line breaks. */
export function sayLine(context: Caller, text: string): Promise<void> {
  return say(context, `${visible(text)}\n`);
}

/** The escape sequences of the styles that commands use. */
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

export async function warn(context: Caller, texts: Iterable<string> = []): Promise<void> {
  for (const text of texts) await sayLine(context, `warning: ${text}`);
}
