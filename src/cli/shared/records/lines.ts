/**
 * Defines `Lines`, the input of commands that read records, and `LineReader`, which splits bytes into lines without
 * copying each line. A caller awaits `fill`, calls `next` until it returns undefined, and repeats.
 */

import { ByteWriter, concatenate, encodeUtf8, textOf } from "../../../common/core/bytes/bytes.ts";
import { UsageError } from "../../../common/core/errors.ts";
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COMMA,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
} from "../../../common/core/text/json_characters.ts";
import { encodingOf, latin1Of } from "../../../common/core/text/text_file.ts";

/** Where bytes come from: standard input or a file. */
export interface ByteSource {
  /** Reads at least one byte into `target`; returns how many, or 0 at the end. */
  read(target: Uint8Array): Promise<number>;
}

const INITIAL_BYTES = 256 * 1024;
const PEEKED_BYTES = 4_096;
export const NEWLINE = 10;
export const RETURN = 13;
const SPACE = 32;
const MAX_ASCII = 127;

/** Stands in for a line that was skipped because it is too long. */
export const TOO_LONG = Symbol("a line that is too long");

/** One input item: the text of a record, {@link TOO_LONG}, or an error that explains why the item is invalid. */
export type Line<Item = Uint8Array> = Item | typeof TOO_LONG | UsageError;

/** A sequence of input items, one for each record. {@link LineReader} documents the methods. */
export interface Lines<Item = Uint8Array> {
  /** The name of one input item in error messages, such as "line" or "row". */
  readonly unit: string;
  next(): Line<Item> | undefined;
  fill(): Promise<boolean>;
  /** Whether complete items have been read, but must wait for later ones before `next` returns them. */
  isHolding?(): boolean;
  /** Only lines of text have this method. */
  readonly takeWhile?: LineReader["takeWhile"];
}

/** Adapts an iterator of batches to {@link Lines}. Each `fill` takes the next batch. */
export function generatedLines<Item>(
  unit: string,
  batches: AsyncIterator<Line<Item>[]> | Iterator<Line<Item>[]>,
): Lines<Item> {
  let batch: Iterator<Line<Item>, undefined> = [].values();
  return {
    unit,
    next: () => batch.next().value,
    async fill() {
      const { done, value } = await batches.next();
      if (!done) batch = value.values();
      return done !== true;
    },
  };
}

/** Whether the bytes from `from` up to `to` are only white space. */
export function isBlank(bytes: Uint8Array, from = 0, to = bytes.length): boolean {
  const first = from < to ? bytes[from]! : SPACE;
  return (first <= SPACE || first > MAX_ASCII) && textOf(bytes.subarray(from, to))?.trim() === "";
}

/** An error after which the rest of the input cannot be read. It is always the last item of the input. */
export class UnreadableRest extends UsageError {}

/** The chunks of a source. Each is valid until the next one is read. */
export async function* chunksOf(source: ByteSource): AsyncGenerator<Uint8Array> {
  const buffer = new Uint8Array(INITIAL_BYTES);
  for (let count = await source.read(buffer); count > 0; count = await source.read(buffer)) {
    yield buffer.subarray(0, count);
  }
}

/** Returns a source that yields `chunks` and then `rest`. */
function sourceOf(chunks: AsyncIterator<Uint8Array> | Iterator<Uint8Array>, rest?: ByteSource): ByteSource {
  let chunk: Uint8Array = new Uint8Array(0);
  return {
    async read(target) {
      while (chunk.length === 0) {
        const { done, value } = await chunks.next();
        if (done) return await rest?.read(target) ?? 0;
        chunk = value;
      }
      const count = Math.min(chunk.length, target.length);
      target.set(chunk.subarray(0, count));
      chunk = chunk.subarray(count);
      return count;
    },
  };
}

/**
 * Reads for as long as the start of the input matches `undecided`, so that the result does not depend on how a pipe
 * splits it. Returns that start, and a source of the whole input.
 */
async function peek(source: ByteSource, undecided: RegExp): Promise<[Uint8Array, ByteSource]> {
  let start: Uint8Array = new Uint8Array(0);
  for await (const chunk of chunksOf(source)) {
    start = concatenate([start, chunk]);
    if (start.length > PEEKED_BYTES || !undecided.test(latin1Of(start))) {
      return [start, sourceOf([start].values(), source)];
    }
  }
  return [start, sourceOf([start].values())];
}

/**
 * Converts input that begins with a byte-order mark to UTF-8 without one; editors, spreadsheets and PowerShell write such
 * marks. Other input is passed on unchanged. A read throws {@link UnreadableRest} for invalid UTF-16.
 */
export function withoutMark(input: ByteSource): ByteSource {
  const opened = async () => {
    const [start, source] = await peek(input, /^(\xef\xbb?|\xfe|\xff)$/);
    const encoding = encodingOf(start);
    if (encoding !== "utf-8") return sourceOf(asUtf8(source, encoding));
    if (latin1Of(start.subarray(0, 3)) === "\xef\xbb\xbf") await source.read(new Uint8Array(3));
    return source;
  };
  let source: Promise<ByteSource> | undefined;
  return { read: async (target) => await (await (source ??= opened())).read(target) };
}

async function* asUtf8(source: ByteSource, encoding: string): AsyncGenerator<Uint8Array> {
  const decoder = new TextDecoder(encoding, { fatal: true });
  const converted = (chunk?: Uint8Array) => {
    try {
      return encodeUtf8(decoder.decode(chunk, { stream: chunk !== undefined }));
    } catch {
      throw new UnreadableRest(
        "the input has the byte-order mark of UTF-16, but is not valid UTF-16; save it as UTF-8",
      );
    }
  };
  for await (const chunk of chunksOf(source)) yield converted(chunk);
  yield converted();
}

export class LineReader implements Lines {
  readonly unit: string;
  /** The bytes that end a line; null for a line break, which is \n or \r\n. */
  readonly #delimiter: Uint8Array | null;
  readonly #source: ByteSource;
  readonly maxLineBytes: number;
  #buffer = new Uint8Array(INITIAL_BYTES);
  /** The filled part of the buffer. Searches use this view, so that they do not find stale bytes. */
  #filled = this.#buffer.subarray(0, 0);
  #from = 0;
  #to = 0;
  /** The position up to which the buffer has been searched: there is no line break between {@link #from} and here. */
  #searched = 0;
  #atEnd = false;
  #skipping = false;

  constructor(source: ByteSource, maxLineBytes: number, delimiter?: string) {
    this.unit = delimiter === undefined ? "line" : "record";
    this.#delimiter = delimiter === undefined ? null : encodeUtf8(delimiter);
    this.#source = source;
    this.maxLineBytes = maxLineBytes;
  }

  /**
   * Returns the next buffered line without its delimiter. The result is a view that {@link fill}
   * overwrites. Returns undefined if more input must be read first, and {@link TOO_LONG} for a skipped line.
   */
  next(): Uint8Array | typeof TOO_LONG | undefined {
    const at = this.#findEnd();
    if (at < 0) {
      this.#searched = this.#to;
      return this.#atEnd ? this.#last() : undefined;
    }
    const from = this.#from;
    this.#from = this.#searched = at + 1;
    const end = this.#contentEnd(from, at);
    if (this.#skipping || end - from > this.maxLineBytes) {
      this.#skipping = false;
      return TOO_LONG;
    }
    return this.#buffer.subarray(from, end);
  }

  /** Returns the position of the last byte of the next delimiter, or -1. */
  #findEnd(): number {
    const filled = this.#filled;
    const delimiter = this.#delimiter;
    if (delimiter === null) return filled.indexOf(NEWLINE, this.#searched);
    const last = delimiter.length - 1;
    for (
      let at = Math.max(this.#searched, this.#from + last);
      (at = filled.indexOf(delimiter[last]!, at)) >= 0;
      at++
    ) {
      if (delimiter.every((byte, index) => filled[at - last + index] === byte)) return at;
    }
    return -1;
  }

  /** Returns where the delimiter that ends at `at` begins. */
  #contentEnd(from: number, at: number): number {
    if (this.#delimiter !== null) return at + 1 - this.#delimiter.length;
    return at > from && this.#buffer[at - 1] === RETURN ? at - 1 : at;
  }

  /**
   * Consumes complete lines without a view for each, while the function that `taker` makes for the buffer returns true.
   * Leaves a long line to {@link next}.
   */
  takeWhile(taker: (buffer: Uint8Array) => (from: number, to: number) => boolean): void {
    if (this.#skipping) return;
    const take = taker(this.#buffer);
    for (;;) {
      const from = this.#from;
      const at = this.#findEnd();
      if (at < 0 || at - from > this.maxLineBytes || !take(from, this.#contentEnd(from, at))) return;
      this.#from = this.#searched = at + 1;
    }
  }

  /** Returns the last line of an input that does not end with a line break. */
  #last(): Uint8Array | typeof TOO_LONG | undefined {
    const line = this.#buffer.subarray(this.#from, this.#to);
    this.#from = this.#to;
    if (this.#skipping || line.length > this.maxLineBytes) {
      this.#skipping = false;
      return TOO_LONG;
    }
    return line.length === 0 ? undefined : line;
  }

  /** Reads more input into the buffer. Resolves with false if the input has ended and no last line is left. */
  async fill(): Promise<boolean> {
    if (this.#atEnd) return false;
    this.#makeRoom();
    const count = await this.#source.read(this.#buffer.subarray(this.#to));
    this.#to += count;
    this.#filled = this.#buffer.subarray(0, this.#to);
    if (count > 0) return true;
    this.#atEnd = true;
    return this.#from < this.#to || this.#skipping;
  }

  #makeRoom(): void {
    const delimiterBytes = this.#delimiter?.length ?? 2;
    if (this.#to - this.#from >= this.maxLineBytes + delimiterBytes) {
      // The line is already too long, so it is skipped, except for what may be the start of its delimiter.
      this.#skipping = true;
      this.#from = this.#to + 1 - delimiterBytes;
    }
    const held = this.#to - this.#from;
    if (held * 2 > this.#buffer.length) {
      const larger = new Uint8Array(this.#buffer.length * 2);
      larger.set(this.#buffer.subarray(this.#from, this.#to));
      this.#buffer = larger;
      this.#from = 0;
      this.#to = held;
    } else {
      this.#buffer.copyWithin(0, this.#from, this.#to);
      this.#from = 0;
      this.#to = held;
    }
    this.#searched = this.#to;
  }
}

// Splits JSON input: an object on each line, objects over several lines, or an array of objects.

/** Matches input that is not one object per line: an array, or an object that begins with a line of its own. */
const NOT_BY_LINES = /^\s*(\[|\{[ \t]*[\r\n])/;

/**
 * Splits JSON input into the texts of its objects. Each line is an object, so that an invalid line does not affect the
 * following ones, unless the input begins with "[" or with a line that has only "{".
 */
export function jsonLines(input: ByteSource, maxBytes: number): Lines {
  let lines: Lines | undefined;
  return {
    get unit() {
      return lines?.unit ?? "line";
    },
    next: () => lines?.next(),
    async fill() {
      if (lines === undefined) {
        const [start, source] = await peek(withoutMark(input), /^\s*(\{[ \t]*)?$/);
        lines = NOT_BY_LINES.test(latin1Of(start))
          ? generatedLines("object", valuesOf(source, maxBytes))
          : new LineReader(source, maxBytes);
      }
      return await lines.fill();
    },
  };
}

async function* valuesOf(source: ByteSource, maxBytes: number): AsyncGenerator<Line[]> {
  const splitter = new Splitter(maxBytes);
  for await (const chunk of chunksOf(source)) yield splitter.split(chunk);
  yield splitter.end();
}

/** Finds the top-level values, and the elements of top-level arrays, without parsing them. */
class Splitter {
  readonly #maxBytes: number;
  /** The current value; null between values. */
  #value: ByteWriter | null = null;
  #depth = 0;
  #isInArray = false;
  #isInString = false;
  #isEscaped = false;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Scans the next chunk, and returns the values that end in it. */
  split(chunk: Uint8Array): Line[] {
    const found: Line[] = [];
    for (const byte of chunk) {
      if (this.#depth === 0 && !this.#isInString && this.#consumeSeparator(byte)) {
        found.push(...this.#take());
        continue;
      }
      this.#value ??= new ByteWriter(256);
      if (this.#value.length <= this.#maxBytes) this.#value.writeUint8(byte);
      if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === QUOTE) this.#isInString = !this.#isInString;
      else if (this.#isInString) this.#isEscaped = byte === BACKSLASH;
      else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) this.#depth++;
      else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) {
        this.#depth = Math.max(0, this.#depth - 1);
        if (this.#depth === 0) found.push(...this.#take());
      }
    }
    return found;
  }

  end(): Line[] {
    if (!this.#isInArray && this.#depth === 0) return this.#take();
    return [new UsageError("invalid JSON: the input ends before its last bracket is closed")];
  }

  /** Returns whether `byte` separates values. A bracket of a top-level array does, and also toggles `#isInArray`. */
  #consumeSeparator(byte: number): boolean {
    if (byte !== (this.#isInArray ? CLOSE_ARRAY : OPEN_ARRAY)) return byte <= SPACE || byte === COMMA;
    this.#isInArray = !this.#isInArray;
    return true;
  }

  #take(): Line[] {
    const value = this.#value;
    this.#value = null;
    return value === null ? [] : [value.length > this.#maxBytes ? TOO_LONG : value.toBytes()];
  }
}
