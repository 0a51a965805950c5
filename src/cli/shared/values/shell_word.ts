/** Quotes words of command lines that are printed for users to paste. */

import { visible } from "../../../core/text/visible.ts";

/** `text` as one word of bash and zsh, in quotes only where it needs them. */
export function shellWord(text: string): string {
  if (/^[\w@%+:,./][\w@%+=:,./-]*$/.test(text)) return text;
  const escaped = text.replaceAll(/[\\']/g, "\\$&");
  // Only $'...' has escapes for control characters.
  if (visible(text) !== text) return `$'${visible(escaped)}'`;
  return `'${text.replaceAll("'", "'\\''")}'`;
}
