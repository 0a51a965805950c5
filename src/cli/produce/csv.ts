/**
 * Converts each CSV row to a JSON record, with the field names from the header line. Rows are numbered as in a
 * spreadsheet.
 */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { UsageError } from "../../common/core/errors.ts";
import { objectOf, parseGiven, printExact } from "../../common/core/text/exact_json.ts";
import {
  type ByteSource,
  generatedLines,
  type Line,
  type Lines,
  UnreadableRest,
} from "../shared/records/lines.ts";
import { type CellType, type CellTypes, TEXT_CELL } from "../../common/schemas/cell_types.ts";
import type { RecordPart } from "../../common/schemas/wire_format.ts";
import type { ProduceOptions } from "./command.ts";
import { type Row, rowsOf } from "./csv_rows.ts";

/** The parts of `sluice produce` that reading CSV needs beside its flags. */
export interface CsvReading {
  /** The types that the schemas of keys and values give to cells. Without a schema, cells are text. */
  readonly types?: Readonly<Record<RecordPart, CellTypes | undefined>> | undefined;
  /** Called for a row whose cells are all empty. Spreadsheets write such rows, and they are not sent. */
  readonly onEmptyRow?: () => void;
}

type CsvOptions = Pick<ProduceOptions, "topic" | "keyColumn" | "jsonColumns" | "delimiter"> & CsvReading;

/** A placeholder for the header row and for empty rows. They count for row numbers, but are not sent. */
const NO_RECORD = new Uint8Array(0);

/** The numbers that may be a date or time without separators, rather than a count of days or milliseconds. */
const AMBIGUOUS_TIMES = { dateOrTime: /^[\d.]+$/, timestamp: /^(19|20)\d{6}(\d{4}|\d{6})?$/ };

export function csvLines(source: ByteSource, options: CsvOptions, maxBytes: number): Lines {
  return generatedLines(
    "row",
    recordsOf(rowsOf(source, { delimiter: options.delimiter, maxBytes }), options),
  );
}

/**
 * Converts batches of CSV rows to JSON lines. If an error makes the rest of the input unreadable, the error is yielded
 * as the last item.
 */
async function* recordsOf(batches: AsyncIterable<Row[]>, options: CsvOptions): AsyncGenerator<Line[]> {
  let recordOf: ((cells: readonly string[]) => Line) | null = null;
  let columns = 0;
  let hasSentRows = false;
  const lines: Line[] = [];
  try {
    for await (const rows of batches) {
      for (const row of rows) {
        const cells = row.record;
        const isEmpty = isEmptyRow(row);
        if (!hasSentRows && recordOf !== null && isWiderHeader(cells, columns)) {
          // Below a title, the lines that fit its columns are no records either.
          const reason = `${columnMismatch(cells, columns)}; if the first line is a title, remove it`;
          return yield [...lines.fill(NO_RECORD), new UnreadableRest(reason)];
        }
        if (!isEmpty && recordOf !== null) lines.push(recordOf(cells));
        else {
          if (!isEmpty) {
            const names = headerOf(cells);
            columns = names.length;
            recordOf = converterFor(names, options);
          } else if (cells.join() !== "") options.onEmptyRow?.();
          lines.push(NO_RECORD);
        }
      }
      hasSentRows ||= lines.some((line) => line !== NO_RECORD);
      yield lines.splice(0);
    }
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    yield [...lines, new UnreadableRest(`${error.message}; this row and all later ones were not sent`)];
  }
}

function isEmptyRow({ record, raw }: Row): boolean {
  return record.every((cell) => cell.trim() === "") && !raw.includes('"');
}

/** Whether a row has the header's columns. Further cells must be empty, as spreadsheets write them. */
function fitsColumns(cells: readonly string[], columns: number): boolean {
  return cells.length >= columns && cells.slice(columns).every((cell) => cell.trim() === "");
}

/** Whether a row has more columns than the first line, and could name them. */
function isWiderHeader(cells: readonly string[], columns: number): boolean {
  return cells.length > columns && !fitsColumns(cells, columns) &&
    !cells.some((cell) => /^\s*\d+\s*$/.test(cell));
}

const columnMismatch = (cells: readonly string[], columns: number) =>
  `the header line has ${columns} columns, and this row has ${cells.length}`;

function headerOf(cells: readonly string[]): string[] {
  const names = cells.map((cell) => cell.trim());
  // Drops trailing empty columns, which spreadsheets write.
  while (names.at(-1) === "") names.pop();
  const seen = new Set<string>();
  for (const [index, name] of names.entries()) {
    if (name.includes("\0")) {
      throw new UsageError("the input is UTF-16 without a byte-order mark; save it as UTF-8");
    }
    if (name === "") throw new UsageError(`column ${index + 1} has no name in the header line`);
    if (seen.has(name)) throw new UsageError(`the header line has the column "${name}" twice`);
    seen.add(name);
  }
  return names;
}

/** Returns the column that an option names. Its letter case may differ if that leaves only one column. */
function columnNamed(given: string, names: readonly string[]): string {
  if (names.includes(given)) return given;
  const similar = names.filter((name) => name.toLowerCase() === given.toLowerCase());
  if (similar.length === 1) return similar[0]!;
  const problem = similar.length === 0 ? "unknown" : "ambiguous";
  throw new UsageError(`${problem} column "${given}"; the header line has ${names.join(", ")}`);
}

/** Returns the function that converts the cells of a row to a JSON record. */
function converterFor(names: readonly string[], options: CsvOptions) {
  const { topic, keyColumn, types } = options;
  const jsonColumns = options.jsonColumns.map((given) => columnNamed(given, names));
  const fieldTypes = new Map(types?.value?.fields);
  const keyIndex = keyColumn === undefined ? null : names.indexOf(columnNamed(keyColumn, names));
  return (cells: readonly string[]): Line => {
    if (!fitsColumns(cells, names.length)) return new UsageError(columnMismatch(cells, names.length));
    const valueAt = (index: number, type = TEXT_CELL) =>
      jsonColumns.includes(names[index]!)
        ? jsonCell(cells[index]!, names[index]!)
        : typedCell(cells[index]!, names[index]!, type);
    try {
      const fields = names.map((name, index) => [name, valueAt(index, fieldTypes.get(name))] as const);
      const key = keyIndex === null ? null : valueAt(keyIndex, types?.key?.whole);
      if (key === undefined) return new UsageError(`column "${keyColumn}" is empty; expected a key`);
      const value = objectOf(fields.filter(([, value]) => value !== undefined));
      if (key === "") return encodeUtf8(printExact({ key: null, value }));
      // A JSON string is encoded only if its record names a schema.
      const named = types?.key && typeof key === "string" ? { keySchema: { subject: `${topic}-key` } } : {};
      return encodeUtf8(printExact({ key, value, ...named }));
    } catch (error) {
      if (error instanceof UsageError) return error;
      throw error;
    }
  };
}

function jsonCell(cell: string, name: string): unknown {
  try {
    return cell.trim() === "" ? null : parseGiven(cell);
  } catch {
    throw new UsageError(`column "${name}": "${cell}" is not JSON; expected a value such as 1234.5 or true`);
  }
}

/** Returns undefined for a field that is left out. */
function typedCell(cell: string, name: string, { isText, empty, time }: CellType): unknown {
  const text = isText ? cell : cell.trim();
  if (text === "") return empty === "text" ? "" : empty === "null" ? null : undefined;
  if (isText) return text;
  if (time !== undefined && AMBIGUOUS_TIMES[time].test(text)) {
    throw new UsageError(
      `column "${name}": "${cell}" is ambiguous; expected a form such as 2026-01-31, 12:30 or 2026-01-31T12:30Z, ` +
        "or pass --json-column to store the number",
    );
  }
  // Spreadsheets write TRUE, +1 and 007, which are not JSON.
  const json = /^(true|false)$/i.test(text) ? text.toLowerCase() : text.replace(/^(?:\+|(-))?0*(?=\d)/, "$1");
  try {
    return parseGiven(json);
  } catch {
    // The schema may accept the text, as for a date. Otherwise its error names the field.
    return cell;
  }
}
