/** Quotes words for the shell, so that users can paste the command lines that Sluice prints. */

import { visible } from "./visible.ts";

/** Quotes `text` as one word for bash and zsh. Adds quotes only if they are needed. */
export function shellWord(text: string): string {
  if (/^[\w@%+:,./][\w@%+=:,./-]*$/.test(text)) return text;
  const escaped = text.replaceAll(/[\\']/g, "\\$&");
  // Uses the shell's $'...' quoting for text with control characters, because only that form can escape them.
  if (visible(text) !== text) return `$'${visible(escaped)}'`;
  return `'${text.replaceAll("'", "'\\''")}'`;
}
