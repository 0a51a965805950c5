/**
 * Converts each CSV row to a record with a JSON value, with the field names from the header line, which is the first row. Rows are
 * numbered as in a spreadsheet.
 */

import { CsvError, parse } from "csv-parse/sync";
import { Buffer, isUtf8 } from "node:buffer";
import { UsageError } from "../../common/core/errors.ts";
import { parseGiven, printExact } from "../../common/core/text/exact_json.ts";
import { emptyRecord, type NewRecord } from "../../tools/admin/records/new_record.ts";
import { ByteWriter, encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { BACKSLASH, CLOSE_OBJECT, OPEN_OBJECT, QUOTE } from "../../common/core/text/json_characters.ts";
import { bytesOfText } from "../../common/serdes/small_bytes.ts";
import { type CellType, type CellTypes, TEXT_CELL } from "../../common/schemas/cell_types.ts";
import type { RecordPart } from "../../common/schemas/wire_format.ts";
import {
  type ByteSource,
  chunksOf,
  generatedLines,
  type Line,
  type Lines,
  UnreadableRest,
} from "../shared/records/lines.ts";
import type { ProduceOptions } from "./command.ts";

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
const SEVERAL_ROWS =
  "a cell begins with a quote that a later line closes, but each of these lines could also be a row; " +
  "save the file as CSV";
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
  let recordOf: ((cells: readonly string[]) => CsvLine) | undefined;
  let names: string[] | undefined;
  let header: Row | undefined;
  let checked = 0;
  let hasSentRows = false;
  const isHolding = () => checked < CHECKED_ROWS && (header?.cells.filter(isFilled).length ?? 0) <= 1;
  try {
    for await (const rows of batches) {
      for (const row of rows) {
        if (!isUtf8(row.raw)) throw new UsageError("the input is neither UTF-8 nor UTF-16; save it as UTF-8");
        if (isEmptyRow(row)) {
          if (row.cells.join() !== "") options.onEmptyRow?.();
          lines.push(null);
          continue;
        }
        if (mayBeSeveralRows(row)) throw new UsageError(SEVERAL_ROWS);
        header ??= row;
        if (checked <= 1) names = headerOf(hasRowNames(header, row) ? ["", ...header.cells] : header.cells);
        if (checked < CHECKED_ROWS) checkShape(row, names!.length, options);
        // The header is checked against the options at once, unless the next row may add a column to it.
        if (checked === 1 || (checked === 0 && !startsWith(header, '"'))) {
          recordOf = converterFor(names!, options);
        }
        lines.push(checked++ === 0 ? null : recordOf!(row.cells));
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

/** R's `write.table` quotes the names, numbers the rows from "1", and gives that column no cell in the header. */
function hasRowNames(header: Row, first: Row): boolean {
  return first.cells.length === header.cells.length + 1 && startsWith(header, '"') &&
    startsWith(first, '"1"');
}

const startsWith = ({ raw }: Row, text: string) => raw.toString("utf8", 0, text.length) === text;
const isFilled = (cell: string) => cell.trim() !== "";

/** Throws {@link UsageError} if a row shows that the first line is no header, or that the delimiter is another one. */
function checkShape(row: Row, columns: number, { delimiter }: CsvOptions): void {
  if (!fitsColumns(row.cells, columns)) {
    throw new UsageError(`${columnMismatch(row.cells, columns)}; ${TITLE_ADVICE}`);
  }
  const other = delimiter === undefined && row.cells.length === 1 ? /[;\t|]/.exec(unquotedText(row)) : null;
  if (other === null) return;
  throw new UsageError(
    `the delimiter is unclear: the header line has one column, and this row has ${
      JSON.stringify(other[0])
    }; ` +
      `pass --delimiter, or ${TITLE_ADVICE}`,
  );
}

function isEmptyRow({ cells, raw }: Row): boolean {
  return !cells.some(isFilled) && !raw.includes('"');
}

/** Whether a row has the header's columns. Further cells must be empty, as spreadsheets write them. */
function fitsColumns(cells: readonly string[], columns: number): boolean {
  return cells.length === columns || (cells.length > columns && !cells.slice(columns).some(isFilled));
}

const columnMismatch = (cells: readonly string[], columns: number) =>
  `the header line has ${columns} columns, and this row has ${cells.length}`;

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

/** Returns the function that converts the cells of a row to a record. */
function converterFor(names: readonly string[], options: CsvOptions) {
  const { topic, keyColumn, types } = options;
  const jsonColumns = options.jsonColumns.map((given) => columnNamed(given, names));
  const fieldTypes = new Map(types?.value?.fields);
  const readerOf = (name: string, type = TEXT_CELL) =>
    jsonColumns.includes(name)
      ? (cell: string) => jsonCell(cell, name)
      : (cell: string) => typedCell(cell, name, type);
  const columns = names.map((name) => ({
    label: encodeUtf8(`,${JSON.stringify(name)}:`),
    read: readerOf(name, fieldTypes.get(name)),
  }));
  const keyIndex = keyColumn === undefined ? -1 : names.indexOf(columnNamed(keyColumn, names));
  const readKey = keyIndex < 0 ? () => null : readerOf(names[keyIndex]!, types?.key?.whole);
  // A JSON string is encoded only if its record names a schema.
  const keySchema = types?.key && { subject: `${topic}-key` };
  let output = new ByteWriter(BUFFER_BYTES);
  return (cells: readonly string[]): CsvLine => {
    if (!fitsColumns(cells, names.length)) return new UsageError(columnMismatch(cells, names.length));
    try {
      if (output.position > BUFFER_BYTES * 0.9) output = new ByteWriter(BUFFER_BYTES);
      const start = output.position;
      for (let index = 0; index < columns.length; index++) {
        const { label, read } = columns[index]!;
        const value = read(cells[index]!);
        if (value !== undefined) writeMember(output, label, value);
      }
      // The opening brace replaces the first comma.
      if (output.position === start) output.reserve(1);
      output.buffer[start] = OPEN_OBJECT;
      output.writeUint8(CLOSE_OBJECT);
      const key = readKey(cells[keyIndex]!);
      if (key === undefined) return new UsageError(`column "${keyColumn}" is empty; expected a key`);
      const record = emptyRecord();
      record.value = {
        utf8: output.buffer.subarray(start, output.position),
        isString: false,
        isWellFormed: true,
      };
      if (key === null || key === "") return record;
      const isString = typeof key === "string";
      const text = isString ? key : printExact(key);
      record.key = { utf8: bytesOfText(text), isString, isWellFormed: text.isWellFormed() };
      if (isString) record.keySchema = keySchema;
      return record;
    } catch (error) {
      if (error instanceof UsageError) return error;
      throw error;
    }
  };
}

/** Writes `label`, and then `value` as JSON. Most cells are short ASCII text, which needs only quotes. */
function writeMember(output: ByteWriter, label: Uint8Array, value: unknown): void {
  const text = typeof value === "string" ? value : null;
  output.ensure(label.length + (text?.length ?? 0) + 2);
  const { buffer } = output;
  let at = output.position;
  for (let index = 0; index < label.length; index++) buffer[at++] = label[index]!;
  output.position = at;
  if (text === null) return output.writeRaw(bytesOfText(printExact(value)));
  buffer[at++] = QUOTE;
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (code < 0x20 || code > 0x7f || code === QUOTE || code === BACKSLASH) {
      return output.writeRaw(bytesOfText(JSON.stringify(text)));
    }
    buffer[at++] = code;
  }
  buffer[at++] = QUOTE;
  output.position = at;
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

// Splits CSV input into rows with csv-parse. Its stream parser looks ahead, and so would hold back the newest row of an
// open pipe. The complete lines of each chunk are therefore parsed at once.

const DELIMITERS = [",", ";", "\t"];
/** Excel takes the delimiter from a first line such as `sep=;`, and does not count that line as a row. */
const DELIMITER_LINE = /^("?)sep=([^"\r\n])\1(?:\r\n?|\n)/i;
const QUOTE_ADVICE = 'put the whole cell in quotes, and write each quote in it as ""';
/** Maps the CSV parser's error codes to messages for the user. */
const REASONS: Readonly<Record<string, string>> = {
  INVALID_OPENING_QUOTE: `a cell has a quote but does not begin with one; ${QUOTE_ADVICE}`,
  CSV_INVALID_CLOSING_QUOTE:
    `a cell continues after its closing quote; remove any title above the header, or ${QUOTE_ADVICE}`,
  CSV_QUOTE_NOT_CLOSED: "a cell has no closing quote",
};

export interface Row {
  readonly cells: string[];
  /** The original bytes, with the line break. */
  readonly raw: Buffer;
}

/** The text of a row outside its quoted cells. */
const unquotedText = ({ raw }: Row): string => raw.toString().replace(/"[^"]*"/g, "");

/**
 * Yields each row as soon as its line break is read. Without `delimiter`, the header line must show it. Throws
 * {@link UsageError} after the rows before an error.
 */
async function* rowsOf(
  source: ByteSource,
  { delimiter, maxBytes }: { readonly delimiter: string | undefined; readonly maxBytes: number },
): AsyncGenerator<Row[]> {
  const chunks = chunksOf(source);
  let rest: Buffer = Buffer.alloc(0);
  let isAtStart = true;
  /** How much of `rest` is known to end within a quoted cell. Only a further quote is worth parsing it again. */
  let openLength = 0;
  for (let isEnd = false; !isEnd;) {
    if (rest.length > maxBytes) throw new UsageError("the row is too long, or a cell has no closing quote");
    const { done, value } = await chunks.next();
    isEnd = done === true;
    if (!isEnd) rest = Buffer.concat([rest, value]);
    // A final CR may be the first half of a CRLF.
    const end = isEnd ? rest.length : Math.max(rest.lastIndexOf("\n"), rest.lastIndexOf("\r", -2)) + 1;
    if (end === 0 || (openLength > 0 && !isEnd && !rest.includes('"', openLength))) continue;
    const [line = "", , declared] = isAtStart && DELIMITER_LINE.exec(rest.toString("utf8", 0, end)) || [];
    const lines = rest.subarray(Buffer.byteLength(line), end);
    delimiter ??= declared ?? delimiterOf(parsed(lines, DELIMITERS).rows);
    const { rows, length, error } = parsed(lines, delimiter ?? DELIMITERS, isEnd);
    rest = rest.subarray(Buffer.byteLength(line) + length);
    isAtStart = false;
    openLength = error ? lines.length - length : 0;
    yield rows;
    // A quoted cell may continue in the next chunk.
    if (error && (isEnd || error.code !== "CSV_QUOTE_NOT_CLOSED")) {
      throw new UsageError(REASONS[error.code] ?? error.message);
    }
  }
}

/** Returns the rows before the first error, and their length in bytes. */
function parsed(lines: Buffer, delimiter: string | string[], isEnd = false) {
  const rows: Row[] = [];
  let length = 0;
  for (let quote = true;; quote = !quote) {
    const start = length;
    try {
      parse(lines.subarray(start), {
        delimiter,
        ...!quote && { quote: false, to_line: 1 },
        record_delimiter: ["\r\n", "\n", "\r"],
        relax_column_count: true,
        on_record: (cells, { bytes }) =>
          void rows.push({
            cells: quote ? cells : cells.map(unquoted),
            raw: lines.subarray(length, length = start + bytes),
          }),
      });
      if (quote) return { rows, length };
    } catch (error) {
      if (!(error instanceof CsvError)) throw error;
      // Many programs write TSV without quoting, so a line with an irregular quote is split at every tab.
      const isBare = delimiter === "\t" && (isEnd || error.code !== "CSV_QUOTE_NOT_CLOSED");
      if (!isBare) return { rows, length, error };
    }
  }
}

/** Removes quotes that enclose a cell. The quotes within it are doubled, or follow a backslash as R writes them. */
function unquoted(cell: string): string {
  const escape = ['""', '\\"'].find((one) =>
    /^"[^"]*"$/.test(cell.slice(0, 1) + cell.slice(1, -1).replaceAll(one, "") + cell.slice(1).slice(-1))
  );
  return escape === undefined ? cell : cell.slice(1, -1).replaceAll(escape, '"');
}

/** Whether a row of TSV spans several lines, each of which could also be a row with a bare quote. */
function mayBeSeveralRows({ cells, raw }: Row): boolean {
  if (cells.length === 1 || !cells.some((cell) => cell.includes("\t"))) return false;
  const lines = raw.toString().split(/\r\n|\n|\r/).filter((line) => line !== "");
  // A line that begins with a tab is indented text, as in a stack trace.
  return lines.length > 1 &&
    lines.every((line) => !line.startsWith("\t") && line.split("\t").length === cells.length);
}

/** Returns the delimiter of the first row that is not blank; undefined if there is no such row. */
function delimiterOf(rows: readonly Row[]): string | undefined {
  const header = rows.find(({ raw }) => raw.toString().trim() !== "");
  if (header === undefined) return undefined;
  const found = DELIMITERS.filter((one) => unquotedText(header).includes(one));
  if (found.length <= 1) return found[0] ?? ",";
  const names = found.map((one) => JSON.stringify(one)).join(" and ");
  throw new UsageError(
    `the delimiter is ambiguous: the header line has ${names}; choose one with --delimiter`,
  );
}
