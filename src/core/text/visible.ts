/**
 * Makes untrusted text safe for terminals and logs. A name can contain characters that clear the screen, add lines or
 * reverse the surrounding text. These characters are shown as JSON escapes, so JSON text keeps its meaning.
 */

/** C0, C1 and DEL, marks that change the direction of text, and the separators of lines and paragraphs. */
const CONTROLS = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

const ESCAPES: Readonly<Record<string, string>> = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

function escaped(character: string): string {
  return ESCAPES[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/** `text` in one line. */
export function visible(text: string): string {
  return text.replace(CONTROLS, escaped);
}

/** For whole lines of output: line endings and column separators are kept. */
export function visibleLines(text: string): string {
  return text.replace(CONTROLS, (one) => one === "\n" || one === "\t" ? one : escaped(one));
}
