/** Finds the position of a JSON syntax error, because the error messages of some runtimes omit it. */

import { parse } from "@humanwhocodes/momoa";

/** Returns the position, such as " at line 3, column 7", if the text has several lines; otherwise an empty string. */
export function placeOfError(text: string): string {
  try {
    if (text.trim().includes("\n")) parse(text);
  } catch (error) {
    const { line, column } = error as { readonly line: number; readonly column: number };
    // A stack overflow has no position in the text.
    if (!(error instanceof RangeError)) return ` at line ${line}, column ${column}`;
  }
  return "";
}
