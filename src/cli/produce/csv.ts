/**
 * Converts each CSV row to a JSON record, with the field names from the header line. Rows are numbered as in a
 * spreadsheet.
 */

import { CsvError, Parser } from "csv-parse";
import { encodeUtf8 } from "../../core/bytes/bytes.ts";
import { UsageError } from "../../core/errors.ts";
import { objectOf, parseGiven, printExact } from "../../core/text/exact_json.ts";
import {
  type ByteSource,
  chunksOf,
  generatedLines,
  type Line,
  type Lines,
  UnreadableRest,
} from "../shared/records/lines.ts";
import type { ProduceOptions } from "./command.ts";

type CsvOptions = Pick<ProduceOptions, "keyColumn" | "jsonColumns" | "delimiter">;

/** A placeholder for the header row and for empty rows. They count for row numbers, but are not sent. */
const NO_RECORD = new Uint8Array(0);
const DELIMITERS = [",", ";", "\t"];
const QUOTE_ADVICE = 'put the whole cell in quotes, and write each quote in it as ""';
/** Maps the CSV parser's error codes to messages for the user. */
const REASONS: Readonly<Record<string, string>> = {
  INVALID_OPENING_QUOTE: `a cell has a quote but does not begin with one; ${QUOTE_ADVICE}`,
  CSV_INVALID_CLOSING_QUOTE: `a cell continues after its closing quote; ${QUOTE_ADVICE}`,
  CSV_QUOTE_NOT_CLOSED: "a cell has no closing quote",
  CSV_MAX_RECORD_SIZE: "the row is too long, or a cell has no closing quote",
};

/** A CSV row. `record` holds the parsed cells, and `raw` holds the original text. */
interface Row {
  readonly record: string[];
  readonly raw: string;
}

export function csvLines(source: ByteSource, options: CsvOptions, maxBytes: number): Lines {
  return generatedLines("row", recordsOf(rowsOf(source, options, maxBytes), options));
}

/**
 * Converts batches of CSV rows to JSON lines. If an error makes the rest of the input unreadable, the error is yielded
 * as the last item.
 */
async function* recordsOf(batches: AsyncIterable<Row[]>, options: CsvOptions): AsyncGenerator<Line[]> {
  let names: readonly string[] | null = null;
  const lines: Line[] = [];
  try {
    for await (const rows of batches) {
      for (const { record: cells, raw } of rows) {
        const isEmpty = cells.every((cell) => cell.trim() === "") && !raw.includes('"');
        if (!isEmpty && names !== null) lines.push(recordOf(cells, names, options));
        else {
          if (!isEmpty) names = headerOf(cells, options);
          lines.push(NO_RECORD);
        }
      }
      yield lines.splice(0);
    }
  } catch (error) {
    if (!(error instanceof UsageError || error instanceof CsvError)) throw error;
    const reason = (error instanceof CsvError ? REASONS[error.code] : null) ?? error.message;
    yield [...lines, new UnreadableRest(`${reason}; this row and all later ones were not sent`)];
  }
}

/**
 * Parses the input and yields the rows of each chunk. On a parse error, it first yields the valid rows before the
 * error, then throws.
 */
async function* rowsOf(
  source: ByteSource,
  options: CsvOptions,
  maxBytes: number,
): AsyncGenerator<Row[]> {
  const rows: Row[] = [];
  let parser: Parser | undefined;
  for await (const text of textsOf(source, maxBytes)) {
    parser ??= new Parser({
      delimiter: options.delimiter ?? delimiterOf(text),
      record_delimiter: ["\r\n", "\n", "\r"],
      relax_column_count: true,
      max_record_size: maxBytes,
      raw: true,
      on_record: (row: unknown) => void rows.push(row as Row),
      // Error events are ignored, because the callbacks of `write` and `end` get the same errors.
    }).on("error", () => {});
    const error = await new Promise((resolve) => parser!.write(text, resolve));
    yield rows.splice(0);
    if (error) throw error;
  }
  const error = parser && await new Promise<unknown>((resolve) => parser.end(resolve as () => void));
  yield rows;
  if (error) throw error;
}

/** Decodes the input and yields its text in pieces. The first piece contains the whole header line. */
async function* textsOf(source: ByteSource, maxBytes: number): AsyncGenerator<string> {
  const strict = new TextDecoder("utf-8", { fatal: true });
  const lenient = new TextDecoder();
  let text = "";
  function* append(chunk?: Uint8Array): Generator<string> {
    const options = { stream: chunk !== undefined };
    const piece = lenient.decode(chunk, options);
    try {
      text += strict.decode(chunk, options);
    } catch {
      // Yields the valid text before the invalid byte, followed by padding. The CSV parser looks ahead, so without the
      // padding it would not emit the last valid row.
      yield `${text}${piece.slice(0, piece.indexOf("\uFFFD"))}????????`;
      throw new UsageError("the input is neither UTF-8 nor UTF-16; save it as UTF-8");
    }
  }
  let hasHeader = false;
  for await (const chunk of chunksOf(source)) {
    yield* append(chunk);
    hasHeader ||= /[\r\n]/.test(text.trimStart()) || text.length > maxBytes;
    if (!hasHeader) continue;
    yield text;
    text = "";
  }
  yield* append();
  if (text !== "") yield text;
}

function delimiterOf(text: string): string {
  const [header = ""] = text.replace(/"[^"]*"/g, "x").trimStart().split(/[\r\n]/, 1);
  const found = DELIMITERS.filter((one) => header.includes(one));
  if (found.length <= 1) return found[0] ?? ",";
  throw new UsageError(
    `the delimiter is ambiguous: the header line has ${
      found.map((one) => JSON.stringify(one)).join(" and ")
    }; choose one with --delimiter`,
  );
}

function headerOf(cells: readonly string[], { keyColumn, jsonColumns }: CsvOptions): string[] {
  const names = cells.map((cell) => cell.trim());
  // Drops trailing empty columns, which spreadsheets write.
  while (names.at(-1) === "") names.pop();
  const seen = new Set<string>();
  for (const [index, name] of names.entries()) {
    if (name === "") throw new UsageError(`column ${index + 1} has no name in the header line`);
    if (seen.has(name)) throw new UsageError(`the header line has the column "${name}" twice`);
    seen.add(name);
  }
  const unknown = [...jsonColumns, ...keyColumn === undefined ? [] : [keyColumn]].find((name) =>
    !seen.has(name)
  );
  if (unknown === undefined) return names;
  throw new UsageError(`unknown column "${unknown}"; the header line has ${names.join(", ")}`);
}

function recordOf(
  cells: readonly string[],
  names: readonly string[],
  { keyColumn, jsonColumns }: CsvOptions,
): Line {
  if (cells.length < names.length || cells.slice(names.length).some((cell) => cell.trim() !== "")) {
    return new UsageError(`the header line has ${names.length} columns, and this row has ${cells.length}`);
  }
  const values: unknown[] = [...cells];
  for (const name of jsonColumns) {
    const index = names.indexOf(name);
    try {
      values[index] = cells[index]!.trim() === "" ? null : parseGiven(cells[index]!);
    } catch {
      return new UsageError(
        `column "${name}": "${cells[index]}" is not JSON; expected a value such as 1234.5 or true`,
      );
    }
  }
  const value = objectOf(names.map((name, index) => [name, values[index]]));
  const key = keyColumn === undefined ? null : values[names.indexOf(keyColumn)];
  return encodeUtf8(printExact({ key, value }));
}
