/**
 * Splits CSV input into rows (RFC 4180). The cells stay bytes, because they are written into a record as bytes. The
 * libraries make a string of each cell, which takes longer than all the rest of `produce`. They also hold back the
 * newest row of an open pipe, or accept stray quotes.
 */

import { Buffer, isUtf8 } from "node:buffer";
import { encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import { UsageError } from "../../common/core/errors.ts";
import { QUOTE } from "../../common/core/text/json_characters.ts";
import { textOfBytes } from "../../common/serdes/small_bytes.ts";
import { type ByteSource, chunksOf, isBlank, NEWLINE, RETURN } from "../shared/records/lines.ts";

const DELIMITERS = [",", ";", "\t"];
/** Excel takes the delimiter from a first line such as `sep=;`, and does not count that line as a row. */
const DELIMITER_LINE = /^("?)sep=([^"\r\n])\1(?:\r\n?|\n)/i;

const QUOTE_ADVICE = 'put the whole cell in quotes, and write each quote in it as ""';
const STRAY_QUOTE = `a cell has a quote but does not begin with one; ${QUOTE_ADVICE}`;
const EARLY_QUOTE =
  `a cell continues after its closing quote; remove any title above the header, or ${QUOTE_ADVICE}`;
const OPEN_QUOTE = "a cell has no closing quote";
const SEVERAL_ROWS =
  "a cell begins with a quote that a later line closes, but these lines could also be rows; save the file as CSV";
const NOT_UTF8 = "the input is neither UTF-8 nor UTF-16; save it as UTF-8";

export class Row {
  /** Holds the cells without their quotes, one after the other. */
  readonly content: Uint8Array;
  /** Where each cell begins in {@link content}, and where the last one ends. */
  readonly bounds: readonly number[];
  readonly #lines: Buffer;
  readonly #from: number;
  readonly #to: number;

  constructor({ content, lines }: Splitter, bounds: readonly number[], from: number, to: number) {
    this.content = content;
    this.bounds = bounds;
    this.#lines = lines;
    this.#from = from;
    this.#to = to;
  }

  /** The number of cells. */
  get length(): number {
    return this.bounds.length - 1;
  }

  /** The original text, with its line break. */
  get raw(): string {
    return this.#lines.toString("utf8", this.#from, this.#to);
  }

  /** The original text outside quoted cells. */
  get unquoted(): string {
    return this.raw.replace(/"[^"]*"/g, "");
  }

  get cells(): string[] {
    return Array.from({ length: this.length }, (_, index) => this.cell(index));
  }

  cell(index: number): string {
    return textOfBytes(this.content, this.bounds[index]!, this.bounds[index + 1]!);
  }

  /** Whether the cells from `index` on have nothing but white space. */
  isBlankFrom(index: number): boolean {
    return isBlank(this.content, this.bounds[index]!, this.bounds[this.length]!);
  }
}

/**
 * Yields each row as soon as its line break is read. Without `delimiter`, the header line must show it. Throws
 * {@link UsageError} after the rows before an error.
 */
export async function* rowsOf(
  source: ByteSource,
  { delimiter, maxBytes }: { readonly delimiter: string | undefined; readonly maxBytes: number },
): AsyncGenerator<Row[]> {
  const chunks = chunksOf(source);
  let rest: Buffer = Buffer.alloc(0);
  let isAtStart = true;
  /** How much of `rest` is known to end within a quoted cell. Only a further quote is worth splitting it again. */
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
    delimiter ??= declared ?? delimiterOf(new Splitter(lines, DELIMITERS).split(false).rows);
    const splitter = new Splitter(lines, delimiter === undefined ? DELIMITERS : [delimiter]);
    const { rows, length, problem } = splitter.split(isEnd);
    rest = rest.subarray(Buffer.byteLength(line) + length);
    isAtStart = false;
    openLength = lines.length - length;
    yield rows;
    // A quoted cell may continue in the next chunk.
    if (problem !== null && (isEnd || problem !== OPEN_QUOTE)) throw new UsageError(problem);
  }
}

/** Returns the delimiter of the first row that is not blank; undefined if there is no such row. */
function delimiterOf(rows: readonly Row[]): string | undefined {
  const header = rows.find(({ raw }) => raw.trim() !== "");
  if (header === undefined) return undefined;
  const found = DELIMITERS.filter((one) => header.unquoted.includes(one));
  if (found.length <= 1) return found[0] ?? ",";
  const names = found.map((one) => JSON.stringify(one)).join(" and ");
  throw new UsageError(
    `the delimiter is ambiguous: the header line has ${names}; choose one with --delimiter`,
  );
}

/** Splits complete lines. A cell ends at any of the delimiters. */
class Splitter {
  readonly lines: Buffer;
  readonly content: Uint8Array;
  readonly #delimiters: readonly Uint8Array[];
  /** Many programs write TSV without quoting, so a line with an irregular quote is split at every tab. */
  readonly #takesBareQuotes: boolean;
  /** Is 1 for each byte at which a cell without quotes may end. */
  readonly #stops = new Uint8Array(256);
  /** The positions in `lines` and in `content`. */
  #at = 0;
  #to = 0;
  #hasQuotedNewline = false;

  constructor(lines: Buffer, delimiters: readonly string[]) {
    this.lines = lines;
    this.content = new Uint8Array(lines.length);
    this.#delimiters = delimiters.map((one) => encodeUtf8(one));
    this.#takesBareQuotes = delimiters.join() === "\t";
    for (const byte of [QUOTE, NEWLINE, RETURN, ...this.#delimiters.map(([first]) => first!)]) {
      this.#stops[byte] = 1;
    }
  }

  /** Returns the rows before the first problem, and their length in bytes. `isEnd` tells that no lines will follow. */
  split(isEnd: boolean): { rows: Row[]; length: number; problem: string | null } {
    const { lines } = this;
    const isAllUtf8 = isUtf8(lines);
    const rows: Row[] = [];
    while (this.#at < lines.length) {
      const from = this.#at;
      const start = this.#to;
      let row = this.#row(from, start, true);
      if (typeof row === "string" && this.#takesBareQuotes && (isEnd || row !== OPEN_QUOTE)) {
        const bare = this.#row(from, start, false);
        if (row !== OPEN_QUOTE || this.#hasCompleteLinesLeft) row = bare;
      }
      if (typeof row !== "string" && !isAllUtf8 && !isUtf8(lines.subarray(from, this.#at))) row = NOT_UTF8;
      const spansTsvLines = this.#hasQuotedNewline && this.#takesBareQuotes;
      if (typeof row !== "string" && spansTsvLines && mayBeSeveralRows(row)) row = SEVERAL_ROWS;
      if (typeof row === "string") return { rows, length: from, problem: row };
      rows.push(row);
    }
    return { rows, length: lines.length, problem: null };
  }

  /** If none follow a quote that is never closed, the input may have been cut off within a quoted cell. */
  get #hasCompleteLinesLeft(): boolean {
    const { lines } = this;
    return !isBlank(lines, this.#at, lines.length) && (lines.at(-1) === NEWLINE || lines.at(-1) === RETURN);
  }

  /** Returns the row that begins at `from`, or its problem. Its cells are copied to `start`. */
  #row(from: number, start: number, isQuoting: boolean): Row | string {
    const { lines } = this;
    const bounds = [start];
    this.#at = from;
    this.#to = start;
    this.#hasQuotedNewline = false;
    for (;;) {
      const isQuoted = isQuoting && this.#at < lines.length && lines[this.#at] === QUOTE;
      if (!isQuoted) this.#copyPlain(isQuoting);
      else if (!this.#copyQuoted()) return OPEN_QUOTE;
      if (!isQuoting) this.#unquoteFrom(bounds.at(-1)!);
      bounds.push(this.#to);
      if (this.#skipLineBreak()) return new Row(this, bounds, from, this.#at);
      const length = this.#delimiterLengthAt(this.#at);
      if (length === 0) return isQuoted ? EARLY_QUOTE : STRAY_QUOTE;
      this.#at += length;
    }
  }

  #copyPlain(endsAtQuote: boolean): void {
    const { lines, content } = this;
    const stops = this.#stops;
    let at = this.#at;
    let to = this.#to;
    for (; at < lines.length; at++) {
      const byte = lines[at]!;
      if (stops[byte] === 1) {
        if (byte === NEWLINE || byte === RETURN) break;
        if (byte === QUOTE ? endsAtQuote : this.#delimiterLengthAt(at) > 0) break;
      }
      content[to++] = byte;
    }
    this.#at = at;
    this.#to = to;
  }

  /** Returns false if the lines end before the closing quote. */
  #copyQuoted(): boolean {
    const { lines, content } = this;
    let to = this.#to;
    for (let at = this.#at + 1; at < lines.length; at++) {
      const byte = lines[at]!;
      if (byte === QUOTE && (++at === lines.length || lines[at] !== QUOTE)) {
        this.#at = at;
        this.#to = to;
        return true;
      }
      if (byte === NEWLINE || byte === RETURN) this.#hasQuotedNewline = true;
      content[to++] = byte;
    }
    return false;
  }

  /** Removes quotes that enclose the last cell. The quotes within it are doubled, or follow a backslash as R writes them. */
  #unquoteFrom(start: number): void {
    const bytes = Buffer.from(this.content.buffer, start, this.#to - start);
    const [, inner] = /^"(.*)"$/s.exec(bytes.toString("latin1")) ?? [];
    const escape = ['""', '\\"'].find((one) => inner?.replaceAll(one, "").includes('"') === false);
    if (escape !== undefined) this.#to = start + bytes.write(inner!.replaceAll(escape, '"'), "latin1");
  }

  /** Moves past a line break. The end of the input counts as one. */
  #skipLineBreak(): boolean {
    const { lines } = this;
    const from = this.#at;
    if (this.#at < lines.length && lines[this.#at] === RETURN) this.#at++;
    if (this.#at < lines.length && lines[this.#at] === NEWLINE) this.#at++;
    return this.#at > from || from === lines.length;
  }

  /** Returns 0 if no delimiter begins at `at`. */
  #delimiterLengthAt(at: number): number {
    const { lines } = this;
    for (let index = 0; index < this.#delimiters.length; index++) {
      const delimiter = this.#delimiters[index]!;
      let length = 0;
      while (length < delimiter.length && lines[at + length] === delimiter[length]) length++;
      if (length === delimiter.length) return length;
    }
    return 0;
  }
}

/** Whether the lines of a row of TSV are also valid as rows with bare quotes. */
function mayBeSeveralRows({ length, raw }: Row): boolean {
  const isRow = (line: string) => {
    const cells = line.split("\t");
    return cells.length >= length && cells.slice(length).join("").trim() === "";
  };
  const lines = raw.split(/\r\n|\n|\r/).filter((line) => line.trim() !== "");
  // If all later lines begin with a tab, they are indented text, as in a stack trace.
  return length > 1 && lines.every(isRow) && lines.slice(1).some((line) => !line.startsWith("\t"));
}
