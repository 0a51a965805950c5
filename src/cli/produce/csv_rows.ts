/**
 * Splits CSV input into rows. The library's stream parser looks ahead, and so holds back the newest row of an open
 * pipe. This file therefore finds the ends of rows itself, and has the library parse the complete rows of each chunk.
 */

import { CsvError, parse } from "csv-parse/sync";
import { UsageError } from "../../common/core/errors.ts";
import { type ByteSource, chunksOf } from "../shared/records/lines.ts";

const DELIMITERS = [",", ";", "\t"];
/** Excel takes the delimiter from a first line such as `sep=;`, and does not count that line as a row. */
const DELIMITER_LINE = /^("?)sep=([^"\r\n])\1(?=[\r\n]|$)/i;
const QUOTE_ADVICE = 'put the whole cell in quotes, and write each quote in it as ""';
const TOO_LONG = "the row is too long, or a cell has no closing quote";
/** Maps the CSV parser's error codes to messages for the user. */
const REASONS: Readonly<Record<string, string>> = {
  INVALID_OPENING_QUOTE: `a cell has a quote but does not begin with one; ${QUOTE_ADVICE}`,
  CSV_INVALID_CLOSING_QUOTE: `a cell continues after its closing quote; ${QUOTE_ADVICE}`,
  CSV_QUOTE_NOT_CLOSED: "a cell has no closing quote",
  CSV_MAX_RECORD_SIZE: TOO_LONG,
};

/** A CSV row. `record` holds the parsed cells, and `raw` holds the original text. */
export interface Row {
  readonly record: string[];
  readonly raw: string;
}

interface Dialect {
  /** Undefined if the header line is to show it. */
  readonly delimiter: string | undefined;
  readonly maxBytes: number;
}

/** Yields each row as soon as its line break is read. Throws {@link UsageError} after the rows before an error. */
export async function* rowsOf(source: ByteSource, { delimiter, maxBytes }: Dialect): AsyncGenerator<Row[]> {
  let cutter: RowCutter | undefined;
  for await (const text of textsOf(source, maxBytes)) {
    const declared = cutter === undefined ? DELIMITER_LINE.exec(text)?.[2] : undefined;
    delimiter ??= declared ?? delimiterOf(text);
    cutter ??= new RowCutter(delimiter);
    const rows = cutter.completeRows(text);
    yield* parsed(declared === undefined ? rows : rows.replace(/^.*\r?\n?/, ""), { delimiter, maxBytes });
    if (cutter.rest.length > maxBytes) throw new UsageError(TOO_LONG);
  }
  if (cutter !== undefined) yield* parsed(cutter.rest, { delimiter, maxBytes });
}

function* parsed(text: string, { delimiter, maxBytes }: Dialect): Generator<Row[]> {
  const rows: Row[] = [];
  let reason: string | undefined;
  try {
    parse(text, {
      delimiter: delimiter!,
      record_delimiter: ["\r\n", "\n", "\r"],
      relax_column_count: true,
      max_record_size: maxBytes,
      raw: true,
      on_record: (row: unknown) => void rows.push(row as Row),
    });
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    reason = REASONS[error.code] ?? error.message;
  }
  yield rows;
  if (reason !== undefined) throw new UsageError(reason);
}

/** Cuts text at its last line break outside a quoted cell. */
class RowCutter {
  /** The beginning of a row whose end has not been read. */
  rest = "";
  readonly #delimiter: string;
  #isQuoted = false;
  /** Whether the last row ended in CR, so that an LF at the start of the next piece still belongs to it. */
  #endsInReturn = false;

  constructor(delimiter: string) {
    this.#delimiter = delimiter;
  }

  /** Takes the next piece of the input, which is not empty, and returns the text of the rows that it completes. */
  completeRows(piece: string): string {
    const text = this.rest + (this.#endsInReturn ? piece.replace(/^\n/, "") : piece);
    let end = 0;
    for (let at = this.rest.length; at < text.length; at++) {
      const sign = text[at];
      if (sign === '"') {
        // A quote elsewhere in a cell is an error, which the parser reports at the end of the line.
        const mayOpen = at === end || text[at - 1] === '"' || text.endsWith(this.#delimiter, at);
        this.#isQuoted = !this.#isQuoted && mayOpen;
      } else if (!this.#isQuoted && (sign === "\n" || sign === "\r")) end = at + 1;
    }
    this.rest = text.slice(end);
    this.#endsInReturn = this.rest === "" && text.endsWith("\r");
    return text.slice(0, end);
  }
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
      // Yields the valid text before the invalid byte.
      yield text + piece.slice(0, piece.indexOf("\uFFFD"));
      throw new UsageError("the input is neither UTF-8 nor UTF-16; save it as UTF-8");
    }
  }
  let hasHeader = false;
  for await (const chunk of chunksOf(source)) {
    yield* append(chunk);
    hasHeader ||= /[\r\n]/.test(text.trimStart()) || text.length > maxBytes;
    if (!hasHeader || text === "") continue;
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
