/**
 * Converts each CSV row to a JSON record, with the field names from the header line. Rows are numbered as in a
 * spreadsheet.
 */

import { CsvError, Parser } from "csv-parse";
import { encodeUtf8 } from "../../core/bytes/bytes.ts";
import { UsageError } from "../../core/errors.ts";
import { parseExact, printExact } from "../../core/text/exact_json.ts";
import { type ByteSource, chunksOf, generatedLines, type Line, type Lines } from "../shared/records/lines.ts";
import type { ProduceOptions } from "./command.ts";

type CsvOptions = Pick<ProduceOptions, "keyColumn" | "jsonColumns" | "delimiter">;

/** Stands for the header and for empty rows, which are counted and not sent. */
const NO_RECORD = new Uint8Array(0);
const DELIMITERS = [",", ";", "\t"];

export function csvLines(source: ByteSource, options: CsvOptions, maxBytes: number): Lines {
  return generatedLines("row", recordsOf(rowsOf(source, options, maxBytes), options));
}

/** An error that makes the rest of the input unreadable becomes its last line. */
async function* recordsOf(batches: AsyncIterable<string[][]>, options: CsvOptions): AsyncGenerator<Line[]> {
  let names: readonly string[] | null = null;
  const lines: Line[] = [];
  try {
    for await (const rows of batches) {
      for (const cells of rows) {
        const isEmpty = cells.every((cell) => cell.trim() === "");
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
    yield [...lines, new UsageError(`${error.message}; this row and all later ones were not sent`)];
  }
}

/** The rows of each chunk. Throws after the last row that can be read. */
async function* rowsOf(
  source: ByteSource,
  options: CsvOptions,
  maxBytes: number,
): AsyncGenerator<string[][]> {
  const rows: string[][] = [];
  let parser: Parser | undefined;
  for await (const text of textsOf(source, maxBytes)) {
    parser ??= new Parser({
      delimiter: options.delimiter ?? delimiterOf(text),
      record_delimiter: ["\r\n", "\n", "\r"],
      relax_column_count: true,
      max_record_size: maxBytes,
      on_record: (cells) => void rows.push(cells),
      // The callbacks of `write` and `end` get the errors.
    }).on("error", () => {});
    const error = await new Promise((resolve) => parser!.write(text, resolve));
    yield rows.splice(0);
    if (error) throw error;
  }
  const error = parser && await new Promise<unknown>((resolve) => parser.end(resolve as () => void));
  yield rows;
  if (error) throw error;
}

/** The text in pieces; the first piece contains the whole header line. */
async function* textsOf(source: ByteSource, maxBytes: number): AsyncGenerator<string> {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  const decode = (chunk?: Uint8Array) => {
    try {
      return decoder.decode(chunk, { stream: chunk !== undefined });
    } catch {
      throw new UsageError("the input is neither UTF-8 nor UTF-16; save it as UTF-8");
    }
  };
  let text = "";
  let hasHeader = false;
  for await (const chunk of chunksOf(source)) {
    text += decode(chunk);
    hasHeader ||= /[\r\n]/.test(text.trimStart()) || text.length > maxBytes;
    if (!hasHeader) continue;
    yield text;
    text = "";
  }
  text += decode();
  if (text !== "") yield text;
}

function delimiterOf(text: string): string {
  const [header = ""] = text.replace(/"[^"]*"/g, "x").trimStart().split(/[\r\n]/, 1);
  const found = DELIMITERS.filter((one) => header.includes(one));
  if (found.length <= 1) return found[0] ?? ",";
  throw new UsageError(
    `the header line has ${
      found.map((one) => JSON.stringify(one)).join(" and ")
    }; choose one with --delimiter`,
  );
}

function headerOf(cells: readonly string[], { keyColumn, jsonColumns }: CsvOptions): string[] {
  const names = cells.map((cell) => cell.trim());
  // Spreadsheets write empty columns at the end.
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
      values[index] = cells[index]!.trim() === "" ? null : parseExact(cells[index]!);
    } catch {
      return new UsageError(
        `column "${name}": "${cells[index]}" is not JSON; expected a value such as 1234.5 or true`,
      );
    }
  }
  const value = Object.fromEntries(names.map((name, index) => [name, values[index]]));
  const key = keyColumn === undefined ? null : values[names.indexOf(keyColumn)];
  return encodeUtf8(printExact({ key, value }));
}
