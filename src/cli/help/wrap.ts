/** Breaks text into lines that fit a terminal. */

/** A piece of text without line breaks, with its styles. */
export interface Word {
  readonly plain: string;
  readonly styled: string;
}

/** Splits a text without styles into words. */
export function plainWords(text: string): Word[] {
  return text.split(/\s+/).filter((word) => word !== "").map((word) => ({ plain: word, styled: word }));
}

export function widthOf(words: readonly Word[]): number {
  return words.reduce((sum, { plain }) => sum + plain.length + 1, -1);
}

/** Wraps words into lines without splitting them. A word that is wider than `width` gets its own line. */
export function wrapped(words: readonly Word[], width: number): Word[][] {
  const lines: Word[][] = [[]];
  let used = -1;
  for (const word of words) {
    if (used > 0 && used + 1 + word.plain.length > width) {
      lines.push([]);
      used = -1;
    }
    lines.at(-1)!.push(word);
    used += 1 + word.plain.length;
  }
  return lines;
}

export function lineOf(words: readonly Word[]): string {
  return words.map(({ styled }) => styled).join(" ");
}
