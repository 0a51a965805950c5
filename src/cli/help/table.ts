/** Lays out the tables of the manual so that they fit the width of the terminal. */

import { sum } from "../../common/core/collections/lists.ts";
import type { PageOptions } from "./command_help.ts";
import { lineOf, plainWords, widthOf, type Word, wrapped } from "./wrap.ts";

type Cell = readonly Word[];

export interface WordTable {
  readonly heads: readonly Cell[];
  readonly rows: readonly (readonly Cell[])[];
}

const GAP = "  ";
const INDENT = "    ";
/** The minimum width to which a column is shrunk. A narrower column would wrap its text into too many lines. */
const MIN_WIDTH = 20;

/** Lays out a table in columns. If the terminal is too narrow, each row becomes a paragraph instead. */
export function tableLines({ heads, rows }: WordTable, options: PageOptions): string[] {
  const columns = heads.map((head, column) => [head, ...rows.map((row) => row[column] ?? [])]);
  const natural = columns.map((cells) => Math.max(...cells.map(widthOf)));
  const least = columns.map((cells, column) => {
    const longestWord = Math.max(...cells.flat().map(({ plain }) => plain.length));
    return Math.min(natural[column]!, Math.max(longestWord, MIN_WIDTH));
  });
  const widths = fittingWidths(natural, least, options.width - GAP.length * (heads.length - 1));
  if (widths !== null) {
    const titles = heads.map((head) =>
      head.map(({ plain }) => ({ plain, styled: options.style.bold(plain) }))
    );
    return [titles, ...rows].flatMap((row) => rowLines(row, widths));
  }
  const widest = natural.lastIndexOf(Math.max(...natural.slice(1)));
  return rows.flatMap((row, index) => [
    ...index === 0 ? [] : [""],
    ...rowParagraph({ heads, row, widest }, options),
  ]);
}

/** Shrinks the widest columns until the table fits. Returns null if it does not fit even at the minimum widths. */
function fittingWidths(
  natural: readonly number[],
  least: readonly number[],
  available: number,
): number[] | null {
  const widths = [...natural];
  for (let excess = sum(widths) - available; excess > 0; excess--) {
    const spare = widths.map((width, column) => width > least[column]! ? width : 0);
    const widest = Math.max(...spare);
    if (widest === 0) return null;
    widths[spare.indexOf(widest)] = widest - 1;
  }
  return widths;
}

function rowLines(row: readonly Cell[], widths: readonly number[]): string[] {
  const cells = widths.map((width, column) => wrapped(row[column] ?? [], width));
  const height = Math.max(...cells.map((lines) => lines.length));
  return Array.from({ length: height }, (_, line) =>
    cells.map((lines, column) => {
      const words = lines[line] ?? [];
      return lineOf(words) + " ".repeat(Math.max(0, widths[column]! - Math.max(0, widthOf(words))));
    }).join(GAP).trimEnd());
}

/**
 * Formats a table row as a paragraph. The first cell becomes the paragraph's title. The other cells follow as "header:
 * text", with the widest column last.
 */
function rowParagraph(
  { heads, row, widest }: { heads: readonly Cell[]; row: readonly Cell[]; widest: number },
  { width }: PageOptions,
): string[] {
  const short = row.flatMap((cell, column) =>
    cell.length === 0 || column === 0 || column === widest
      ? []
      : [`${textOf(heads[column]!)}: ${textOf(cell)}`]
  );
  const longest = row[widest] ?? [];
  const parts = [
    plainWords(short.join("; ")),
    longest.length === 0 ? [] : [...plainWords(`${textOf(heads[widest]!)}:`), ...longest],
  ].filter((words) => words.length > 0);
  const lines = parts.flatMap((words) => wrapped(words, width - INDENT.length).map(lineOf));
  return [lineOf(row[0] ?? []), ...lines.map((line) => INDENT + line)];
}

function textOf(cell: Cell): string {
  return cell.map(({ plain }) => plain).join(" ");
}
