/** Prints results: tables for people, tab-separated lines for pipes, JSON for programs. */

import { humanBytes } from "../../../common/core/text/amounts.ts";
import { printExact } from "../../../common/core/text/exact_json.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { visible } from "../../../common/core/text/visible.ts";
import { type CliContext, print } from "../../context.ts";
import { choice, message, option, toggle, withDefault } from "../values/options.ts";
import { styleFor } from "./style.ts";

export const outputFlags = {
  output: withDefault(
    option("-o", "--output", choice(["table", "json"], { metavar: "FORMAT" }), {
      description: message`The output format. In a pipe, a table is tab-separated and has no headers.`,
    }),
    "table" as const,
  ),
  heads: toggle("--heads", message`Print table headers in a pipe, too.`),
};

/** A cell: numbers are right-aligned. On a terminal a text can have one of the styles of style.ts. */
export type Cell = string | Long | { readonly text: string; readonly style: (text: string) => string };

/**
 * Returns a table cell for a size: human-readable on a terminal, in bytes elsewhere, and "?" if the size is unknown.
 */
export function sizeCell(bytes: number | null | undefined, { process }: CliContext): Cell {
  if (bytes === null || bytes === undefined || bytes < 0) return "?";
  return process.stdout.isTerminal ? humanBytes(bytes) : bytes;
}

export interface Table {
  readonly heads: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
}

/**
 * The columns of a table, by header. A column names a field of the item, which is what `-o json` prints, or is a
 * function that computes the cell. A column that is false is omitted.
 */
export type Columns<T> = Readonly<Record<string, (keyof T & string) | ((item: T) => Cell) | false>>;

export function tableOf<T>(items: readonly T[], columns: Columns<T>): Table {
  const shown = Object.entries(columns).flatMap(([head, cell]) => cell === false ? [] : [{ head, cell }]);
  return {
    heads: shown.map(({ head }) => head),
    rows: items.map((item) =>
      shown.map(({ cell }) => typeof cell === "string" ? cellOf(item[cell]) : cell(item))
    ),
  };
}

function cellOf(value: unknown): Cell {
  if (value === null || value === undefined) return "-";
  if (typeof value === "number" || typeof value === "bigint" || typeof value === "string") return value;
  return Array.isArray(value) ? value.map(cellOf).join(",") : printExact(value);
}

/** Prints the result of a command as JSON or as a table. */
export function printResult<T>(context: CliContext, found: readonly T[], columns: Columns<T>): Promise<void> {
  return context.isJson ? printJson(context, found) : printTable(context, tableOf(found, columns));
}

export function printJson(context: CliContext, value: unknown): Promise<void> {
  if (context.report) context.report.isPrinted = true;
  return print(context, printExact(value, 2) + "\n");
}

/** Prints a table in the format that suits the output stream. */
export async function printTable(context: CliContext, table: Table): Promise<void> {
  const { stdout } = context.process;
  const text = stdout.isTerminal ? await drawn(table, context) : tabbed(table, context);
  if (text !== "") await print(context, text);
}

function tabbed({ heads, rows }: Table, { hasHeads }: CliContext): string {
  const lines = hasHeads === true && heads.length > 0 ? [heads, ...rows] : rows;
  return lines.map((row) => row.map(plainCell).join("\t") + "\n").join("");
}

/** Escapes control characters, so that a cell never contains a line break. */
function plainCell(cell: Cell): string {
  return visible(typeof cell === "object" ? cell.text : String(cell));
}

function drawnCell(cell: Cell): string {
  return typeof cell === "object" ? cell.style(plainCell(cell)) : plainCell(cell);
}

/** Table borders are empty, so that text copied from a table stays readable. */
const noLines = Object.fromEntries(
  [
    ...["top", "top-mid", "top-left", "top-right", "bottom", "bottom-mid", "bottom-left", "bottom-right"],
    ...["left", "left-mid", "mid", "mid-mid", "right", "right-mid", "middle"],
  ].map((name) => [name, name === "middle" ? "  " : ""]),
);

async function drawn({ heads, rows }: Table, { process }: CliContext): Promise<string> {
  const { default: TableOfTerminal } = await import("cli-table3");
  const style = styleFor(process.stdout, process);
  const isNumber = heads.map((_, index) => rows.every((row) => typeof row[index] === "number"));
  const table = new TableOfTerminal({
    head: heads.map((head) => style.bold(head)),
    chars: noLines,
    style: { head: [], border: [], "padding-left": 0, "padding-right": 0 },
    colAligns: isNumber.map((is) => is ? "right" : "left"),
  });
  table.push(...rows.map((row) => row.map(drawnCell)));
  return table.toString().split("\n").map((line) => line.trimEnd()).join("\n") + "\n";
}
