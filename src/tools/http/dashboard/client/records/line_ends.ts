/** Gives edited text the line ends of its original, because a browser's text area turns them all into LF. */

/**
 * If the number of lines is unchanged, each line gets the original ending at its position. Otherwise the unchanged
 * lines at the start and at the end keep their endings, and the lines between them get the most frequent one.
 */
export function withLineEnds(edited: string, original: string): string {
  const ends = original.match(/\r\n?|\n/g) ?? [];
  const [before, after] = [original, edited].map((text) => text.split(/\r\n?|\n/)) as [string[], string[]];
  const usual = [...Map.groupBy(ends, (end) => end).values()].sort((a, b) => b.length - a.length)[0]?.[0] ??
    "\n";
  const shorter = Math.min(before.length, after.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const added = after.length - before.length;
  const endOf = (line: number) =>
    (added === 0 || line < head ? ends[line] : line >= after.length - tail ? ends[line - added] : usual) ??
      usual;
  return after.map((text, line) => line === after.length - 1 ? text : text + endOf(line)).join("");
}
