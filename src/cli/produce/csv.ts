/**
 * Converts each CSV row to a record with a JSON value, with the field names from the header line, which is the first row. Rows are
 * numbered as in a spreadsheet.
 */

import { UsageError } from "../../common/core/errors.ts";
import { parseGiven, printExact } from "../../common/core/text/exact_json.ts";
import { emptyRecord, type NewRecord } from "../../tools/admin/records/new_record.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { partOf, viewOf } from "../../common/core/bytes/buffers.ts";
import { ByteWriter, encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { CLOSE_OBJECT, OPEN_OBJECT } from "../../common/core/text/json_characters.ts";
import type { JsonData } from "../../common/core/text/json_scanner.ts";
import { JsonStringWriter } from "../../common/core/text/json_string.ts";
import { bytesOfText } from "../../common/serdes/small_bytes.ts";
import { type CellType, type CellTypes, TEXT_CELL } from "../../common/schemas/cell_types.ts";
import type { RecordPart } from "../../common/schemas/wire_format.ts";
import {
  type ByteSource,
  generatedLines,
  type Line,
  type Lines,
  UnreadableRest,
} from "../shared/records/lines.ts";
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

/** The header row and empty rows are null. They count for row numbers, but are not sent. */
type CsvLine = Line<NewRecord | null>;

/** The name for a first column that has none, in which pandas and R write the index of each row. */
const INDEX_NAME = "index";
/** The values of rows share buffers of this size. */
const BUFFER_BYTES = 65_536;
const TITLE_ADVICE = "if the first line is a title, remove it";

/** The numbers that may be a date or time without separators, rather than a count of days or milliseconds. */
const AMBIGUOUS_TIMES = { dateOrTime: /^[\d.]+$/, timestamp: /^(19|20)\d{6}(\d{4}|\d{6})?$/ };

/**
 * This many rows must fit the header. Otherwise the first line may be a title. The lines of a title have one column, and
 * only the table below them shows that they are no records, so the rows under a header of one column wait for this check.
 */
const CHECKED_ROWS = 20;

export function csvLines(source: ByteSource, options: CsvOptions, maxBytes: number): Lines<NewRecord | null> {
  const lines: CsvLine[] = [];
  const batches = recordsOf(rowsOf(source, { delimiter: options.delimiter, maxBytes }), options, lines);
  return { ...generatedLines("row", batches), isHolding: () => lines.some((line) => line !== null) };
}

/**
 * Converts batches of CSV rows to records, which wait in `lines` until they are yielded. If an error makes the rest of
 * the input unreadable, the error is yielded as the last item.
 */
async function* recordsOf(batches: AsyncIterable<Row[]>, options: CsvOptions, lines: CsvLine[]) {
  let recordOf: ((row: Row) => CsvLine) | undefined;
  let names: string[] | undefined;
  let header: Row | undefined;
  let checked = 0;
  let hasSentRows = false;
  const isHolding = () => checked < CHECKED_ROWS && (header?.cells.filter(isFilled).length ?? 0) <= 1;
  try {
    for await (const rows of batches) {
      for (const row of rows) {
        if (row.isBlankFrom(0) && !row.raw.includes('"')) {
          if (row.cells.join() !== "") options.onEmptyRow?.();
          lines.push(null);
          continue;
        }
        header ??= row;
        if (checked <= 1) names = headerOf(hasRowNames(header, row) ? ["", ...header.cells] : header.cells);
        if (checked < CHECKED_ROWS) checkShape(row, names!.length, options);
        // The header is checked against the options at once, unless the next row may add a column to it.
        if (checked === 1 || (checked === 0 && !header.raw.startsWith('"'))) {
          recordOf = converterFor(names!, options);
        }
        lines.push(checked++ === 0 ? null : recordOf!(row));
      }
      if (isHolding()) continue;
      hasSentRows ||= checked > 1;
      yield lines.splice(0);
    }
    // A header that has waited for a row in vain is still checked against the options.
    if (names !== undefined) recordOf ??= converterFor(names, options);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const refusesAll = checked < CHECKED_ROWS && !hasSentRows;
    if (refusesAll) lines.fill(null);
    const rest = refusesAll ? "" : "; this row and all later ones were not sent";
    lines.push(new UnreadableRest(error.message + rest));
  }
  yield lines.splice(0);
}

/**
 * R's `write.table` quotes the names, numbers the rows from "1", and gives that column no cell in the header. In CSV,
 * R writes such a cell, so a shorter header there lacks a name.
 */
function hasRowNames(header: Row, first: Row): boolean {
  return first.length === header.length + 1 && header.raw.startsWith('"') && first.raw.startsWith('"1"\t');
}

const isFilled = (cell: string) => cell.trim() !== "";

/** Throws {@link UsageError} if a row shows that the first line is no header, or that the delimiter is another one. */
function checkShape(row: Row, columns: number, { delimiter }: CsvOptions): void {
  if (!fitsColumns(row, columns)) throw new UsageError(`${columnMismatch(row, columns)}; ${TITLE_ADVICE}`);
  const other = delimiter === undefined && row.length === 1 ? /[;\t|]/.exec(row.unquoted) : null;
  if (other === null) return;
  throw new UsageError(
    `the delimiter is unclear: the header line has one column, and this row has ${
      JSON.stringify(other[0])
    }; ` +
      `pass --delimiter, or ${TITLE_ADVICE}`,
  );
}

/** Whether a row has the header's columns. Further cells must be empty, as spreadsheets write them. */
function fitsColumns(row: Row, columns: number): boolean {
  return row.length === columns || (row.length > columns && row.isBlankFrom(columns));
}

const columnMismatch = (row: Row, columns: number) =>
  `the header line has ${columns} columns, and this row has ${row.length}`;

function headerOf(cells: readonly string[]): string[] {
  const names = cells.map((cell) => cell.trim());
  // Drops trailing empty columns, which spreadsheets write.
  while (names.at(-1) === "") names.pop();
  if (names[0] === "") {
    names[0] = INDEX_NAME;
    while (names.lastIndexOf(names[0]) > 0) names[0] = `_${names[0]}`;
  }
  const seen = new Set<string>();
  for (const [index, name] of names.entries()) {
    if (name.includes("\0")) {
      throw new UsageError("the input is UTF-16 without a byte-order mark; save it as UTF-8");
    }
    if (name === "") {
      throw new UsageError(`column ${index + 1} has no name in the header line; ${TITLE_ADVICE}`);
    }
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

interface Column {
  /** A comma, the name and a colon, as JSON. */
  readonly label: DataView;
  /** Whether a cell that is not empty stands for itself, so that its bytes can be copied. */
  readonly isText: boolean;
  /** Returns the value of any other cell; undefined for a field that is left out. */
  read(cell: string): unknown;
}

/** Returns the function that converts a row to a record. */
function converterFor(names: readonly string[], options: CsvOptions) {
  const { topic, keyColumn, types } = options;
  const jsonColumns = options.jsonColumns.map((given) => columnNamed(given, names));
  const columnOf = (name: string, type = TEXT_CELL): Column => {
    const label = viewOf(encodeUtf8(`,${JSON.stringify(name)}:`));
    return jsonColumns.includes(name)
      ? { label, isText: false, read: (cell) => jsonCell(cell, name) }
      : { label, isText: type.isText, read: (cell) => typedCell(cell, name, type) };
  };
  const fieldTypes = new Map(types?.value?.fields);
  const values = new ValueWriter(names.map((name) => columnOf(name, fieldTypes.get(name))));
  const keyIndex = keyColumn === undefined ? -1 : names.indexOf(columnNamed(keyColumn, names));
  const keys = keyIndex < 0 ? null : columnOf(names[keyIndex]!, types?.key?.whole);
  // A JSON string is encoded only if its record names a schema.
  const keySchema = types?.key && { subject: `${topic}-key` };
  return (row: Row): CsvLine => {
    if (!fitsColumns(row, names.length)) return new UsageError(columnMismatch(row, names.length));
    try {
      const record = emptyRecord();
      record.value = { utf8: values.write(row), isString: false, isWellFormed: true };
      const key = keys && keyIn(row, keyIndex, keys);
      if (key === undefined) return new UsageError(`column "${keyColumn}" is empty; expected a key`);
      if (key !== null) record.key = key;
      if (key?.isString) record.keySchema = keySchema;
      return record;
    } catch (error) {
      if (error instanceof UsageError) return error;
      throw error;
    }
  };
}

/** Returns null for a row without a key, and undefined for an empty cell whose type needs a value. */
function keyIn(row: Row, index: number, { isText, read }: Column): JsonData | null | undefined {
  const from = row.bounds[index]!;
  const to = row.bounds[index + 1]!;
  if (isText && from < to) return { utf8: partOf(row.content, from, to), isString: true, isWellFormed: true };
  const key = read(row.cell(index));
  if (key === undefined) return undefined;
  if (key === null || key === "") return null;
  const isString = typeof key === "string";
  const text = isString ? key : printExact(key);
  return { utf8: bytesOfText(text), isString, isWellFormed: text.isWellFormed() };
}

/** Writes the cells of each row as a JSON object. */
class ValueWriter {
  readonly #columns: readonly Column[];
  /** The size of a row's object without the text of its cells: labels, quotes and the closing brace. */
  readonly #frameBytes: number;
  readonly #strings = new JsonStringWriter("standard");
  #output = new ByteWriter(0);

  constructor(columns: readonly Column[]) {
    this.#columns = columns;
    this.#frameBytes = sum(columns.map(({ label }) => label.byteLength + 2)) + 1;
  }

  /** The result stays valid, because a full buffer is replaced and never reused. */
  write(row: Row): Uint8Array {
    const { content, bounds } = row;
    // Growing the buffer would copy the earlier results.
    const expectedBytes = 2 * (bounds[row.length]! - bounds[0]!) + this.#frameBytes;
    if (this.#output.position + expectedBytes > this.#output.capacity) {
      this.#output = new ByteWriter(Math.max(BUFFER_BYTES, expectedBytes));
    }
    const output = this.#output;
    const start = output.position;
    for (let index = 0; index < this.#columns.length; index++) {
      const { label, isText, read } = this.#columns[index]!;
      const isCopied = isText && bounds[index]! < bounds[index + 1]!;
      const value = isCopied ? null : read(row.cell(index));
      if (value === undefined) continue;
      output.writeRange(label, 0, label.byteLength);
      if (isCopied) this.#strings.write(output, content, bounds[index]!, bounds[index + 1]!);
      else output.writeUtf8(printExact(value));
    }
    // The opening brace replaces the first comma.
    if (output.position === start) output.reserve(1);
    output.buffer[start] = OPEN_OBJECT;
    output.writeUint8(CLOSE_OBJECT);
    return output.buffer.subarray(start, output.position);
  }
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
