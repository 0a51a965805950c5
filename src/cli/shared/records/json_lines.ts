/** Splits JSON input: an object on each line, objects over several lines, or an array of objects. */

import { ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { latin1Of } from "../../../common/core/text/text_file.ts";
import { withoutMark } from "./byte_order_mark.ts";
import {
  type ByteSource,
  chunksOf,
  generatedLines,
  type Line,
  LineReader,
  type Lines,
  TOO_LONG,
} from "./lines.ts";

/** How many bytes at the start of the input are examined to detect whether it has one JSON object per line. */
const SAMPLE_BYTES = 4_096;
/** Matches input that is not one object per line: an array, or an object that continues on the next line. */
const NOT_BY_LINES = /^\s*(\[|\{[ \t]*[\r\n]+[ \t]*")/;

/**
 * Splits JSON input into the texts of its objects. If the input starts with one object per line, it is split at line
 * breaks. An invalid line then does not affect the following lines.
 */
export function jsonLines(input: ByteSource, maxBytes: number): Lines {
  const source = withoutMark(input);
  let lines: Lines | null = null;
  return {
    get unit() {
      return lines?.unit ?? "line";
    },
    next: () => lines?.next(),
    async fill() {
      if (lines === null) {
        const sample = await sampleOf(source);
        const whole = startingWith(sample, source);
        lines = NOT_BY_LINES.test(latin1Of(sample))
          ? generatedLines("object", valuesOf(whole, maxBytes))
          : new LineReader(whole, maxBytes);
      }
      return await lines.fill();
    },
  };
}

/** Reads until the input shows its form, however a pipe has split it. */
async function sampleOf(source: ByteSource): Promise<Uint8Array> {
  const buffer = new Uint8Array(SAMPLE_BYTES);
  let length = 0;
  while (length < SAMPLE_BYTES && /^\s*(\{\s*)?$/.test(latin1Of(buffer.subarray(0, length)))) {
    const count = await source.read(buffer.subarray(length));
    if (count === 0) break;
    length += count;
  }
  return buffer.subarray(0, length);
}

/**
 * Returns a source that yields `first` and then `rest`.
 *
 * The buffer of the first read must have room for all of `first`. Callers meet this requirement because `first` is only
 * a small sample.
 */
function startingWith(first: Uint8Array, rest: ByteSource): ByteSource {
  let isRead = false;
  return {
    read(target) {
      if (isRead) return rest.read(target);
      isRead = true;
      target.set(first);
      return Promise.resolve(first.length);
    },
  };
}

async function* valuesOf(source: ByteSource, maxBytes: number): AsyncGenerator<Line[]> {
  const splitter = new Splitter(maxBytes);
  for await (const chunk of chunksOf(source)) yield splitter.split(chunk);
  yield splitter.end();
}

const codeOf = (sign: string) => sign.charCodeAt(0);
const [QUOTE, BACKSLASH, COMMA, SPACE] = [...'"\\, '].map(codeOf) as [number, number, number, number];
const [OPEN_ARRAY, CLOSE_ARRAY, OPEN_OBJECT, CLOSE_OBJECT] = [..."[]{}"].map(codeOf);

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
