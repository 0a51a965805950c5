/**
 * Makes untrusted text safe for terminals and logs. A name can contain characters that clear the screen, add lines or
 * reverse the surrounding text. These characters are shown as JSON escapes, so JSON text keeps its meaning.
 */

/** Matches control characters (C0, C1, DEL), text direction marks, and Unicode line and paragraph separators. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

const ESCAPES: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

function escaped(character: string): string {
  return ESCAPES[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/** Escapes all control characters in `text`, including line breaks, so that the result is a single line. */
export function visible(text: string): string {
  return text.replace(CONTROLS, escaped);
}

/** Like {@link visible}, but keeps newlines and tabs, for output with several lines or columns. */
export function visibleLines(text: string): string {
  return text.replace(CONTROLS, (one) => one === "\n" || one === "\t" ? one : escaped(one));
}
