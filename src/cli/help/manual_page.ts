/**
 * Prints a page of the manual: headings in bold, tables as wide as the terminal, and code in a form that can be copied.
 */

import { sum } from "../../common/core/collections/lists.ts";
import type { Block, Span, Text } from "../../manual/markdown.ts";
import { type ManualPage, pageLinked, readPage } from "../../manual/pages.ts";
import { type CliContext, print, printable } from "../context.ts";
import type { Style } from "../shared/terminal/style.ts";
import {
  lineOf,
  type PageOptions,
  pageOptions,
  plainWords,
  widthOf,
  type Word,
  wrapped,
} from "./print_help.ts";

const INDENT = "  ";

/** Prints a page. On a terminal it opens in the user's pager, as the manuals of git and cargo do. */
export async function printPage(page: ManualPage, context: CliContext): Promise<void> {
  await printPaged(pageText(await readPage(page), pageOptions(context)), context);
}

export async function printPaged(text: string, context: CliContext): Promise<void> {
  const { process } = context;
  if (process.stdout.isTerminal && await process.showInPager(printable(text, process.stdout))) return;
  await print(context, text);
}

/**
 * Formats a page of the manual as text. Headings are indented less than other text, so that they stand out even without
 * bold type.
 */
export function pageText(blocks: readonly Block[], { width, style }: PageOptions): string {
  const inner = { width: width - INDENT.length, style };
  const parts = blocks.map((block) =>
    block.kind === "heading"
      ? linesOf(block, inner).join("\n")
      : linesOf(block, inner).map((line) => indented(line, INDENT)).join("\n")
  );
  return parts.join("\n\n") + "\n";
}

function indented(line: string, indent: string): string {
  return line === "" ? "" : indent + line;
}

function linesOf(block: Block, options: PageOptions): string[] {
  const words = (text: Text) => wordsOf(text, options.style);
  switch (block.kind) {
    case "heading":
      return [options.style.bold(block.text.map(({ text }) => text).join(""))];
    case "paragraph":
      return wrapped(words(block.text), options.width).map(lineOf);
    case "code":
      return block.text.split("\n").map((line) => indented(line, INDENT));
    case "table":
      return tableLines(
        { heads: block.heads.map(words), rows: block.rows.map((row) => row.map(words)) },
        options,
      );
    case "list":
      return block.items.flatMap((item, index) => {
        const mark = block.isNumbered ? `${index + 1}. ` : "- ";
        return itemLines(item, mark, options);
      });
  }
}

/** Formats one list item. If the item has several blocks, an empty line follows each block. */
function itemLines(item: readonly Block[], mark: string, { width, style }: PageOptions): string[] {
  const inner = { width: width - mark.length, style };
  const lines = item.flatMap((block) => [...linesOf(block, inner), ...item.length > 1 ? [""] : []]);
  return lines.map((line, at) => at === 0 ? mark + line : indented(line, " ".repeat(mark.length)));
}

/** Splits a text into words. Code is shown in bold, or in backquotes if the output has no styles. */
function wordsOf(text: Text, style: Style): Word[] {
  const hasStyles = style.bold("x") !== "x";
  const words: Word[] = [];
  // True if the previous span did not end with a space. The next span then continues the same word.
  let isOpen = false;
  for (const span of text) {
    const shown = span.kind === "code" && !hasStyles ? `\`${span.text}\`` : shownText(span);
    const parts = plainWords(shown).map(({ plain }): Word => ({
      plain,
      styled: span.kind === "code" || span.kind === "bold" ? style.bold(plain) : plain,
    }));
    const last = words.at(-1);
    if (isOpen && last !== undefined && parts.length > 0 && !/^\s/.test(shown)) {
      const next = parts.shift()!;
      words[words.length - 1] = { plain: last.plain + next.plain, styled: last.styled + next.styled };
    }
    words.push(...parts);
    isOpen = !/\s$/.test(shown);
  }
  return words;
}

/**
 * Returns the text to show for a span. For a link to another page, it appends the `sluice help` command that prints
 * that page.
 */
function shownText(span: Span): string {
  if (span.kind !== "link") return span.text;
  const page = pageLinked(span.target);
  if (page !== undefined) return `${span.text} (sluice help ${page.name})`;
  return span.target.startsWith("http") ? `${span.text} (${span.target})` : span.text;
}

// Lays out the tables of the manual so that they fit the width of the terminal.

type Cell = readonly Word[];

export interface WordTable {
  readonly heads: readonly Cell[];
  readonly rows: readonly (readonly Cell[])[];
}

const GAP = "  ";
const TABLE_INDENT = "    ";
/** The minimum width to which a column is shrunk. A narrower column would wrap its text into too many lines. */
const MIN_WIDTH = 20;

/** Lays out a table in columns. If the terminal is too narrow, each row becomes a paragraph instead. */
function tableLines({ heads, rows }: WordTable, options: PageOptions): string[] {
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
  const lines = parts.flatMap((words) => wrapped(words, width - TABLE_INDENT.length).map(lineOf));
  return [lineOf(row[0] ?? []), ...lines.map((line) => TABLE_INDENT + line)];
}

function textOf(cell: Cell): string {
  return cell.map(({ plain }) => plain).join(" ");
}
