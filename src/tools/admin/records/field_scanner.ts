/**
 * Reads one field of a JSON object straight from its bytes, because parsing takes most of the time of a filter. It
 * checks the syntax of the whole text, and gives up wherever its result could differ from that of a parser. It also
 * gives up on string escapes, exponents, most whitespace, and a field that is an object or array. The caller then
 * parses the text.
 */

import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  MINUS,
  OPEN_ARRAY,
  OPEN_OBJECT,
  POINT,
  QUOTE,
  ZERO,
} from "../../../common/core/text/json_characters.ts";

/** The result for a text that must be parsed. */
export const NEEDS_PARSING = Symbol("needs parsing");

/** Returned in place of an end position for a value that the scanner cannot handle. */
const FAILED = -1;
const MAX_DEPTH = 32;
/** JavaScript represents a number of this length without rounding. */
const MAX_NUMBER_LENGTH = 15;

const WORDS = [true, false, null].map((value) => ({ value, bytes: encodeUtf8(String(value)) }));

export class FieldScanner {
  readonly #path: readonly Uint8Array[];
  /** The position of the field's value; `FAILED` if the field is missing. */
  #from = FAILED;
  #to = 0;
  /** The end of the text. */
  #end = 0;

  /** `path` has the names that lead to the field, in ASCII. */
  constructor(path: readonly string[]) {
    this.#path = path.map((name) => encodeUtf8(name));
  }

  /** Returns the field of the text from `from` to `to`: a primitive, undefined if it is missing, or NEEDS_PARSING. */
  read(bytes: Uint8Array, from: number, to: number): unknown {
    this.#from = FAILED;
    this.#end = to;
    if (this.#value(bytes, from, 0, true) !== to) return NEEDS_PARSING;
    return this.#from === FAILED ? undefined : primitiveAt(bytes, this.#from, this.#to);
  }

  /** Returns the end of the value at `at`. `isOnPath` is set if the first `depth` names of the path lead to it. */
  #value(bytes: Uint8Array, at: number, depth: number, isOnPath: boolean): number {
    if (at >= this.#end || depth > MAX_DEPTH) return FAILED;
    const first = bytes[at];
    if (isOnPath && depth === this.#path.length) {
      this.#from = at;
      return this.#to = endOfPrimitive(bytes, at);
    }
    if (first === OPEN_OBJECT) return this.#object(bytes, at, depth, isOnPath);
    // Strings and arrays have fields too, such as `length`.
    if (isOnPath) return FAILED;
    return first === OPEN_ARRAY ? this.#array(bytes, at, depth) : endOfPrimitive(bytes, at);
  }

  #object(bytes: Uint8Array, start: number, depth: number, isOnPath: boolean): number {
    if (bytes[start + 1] === CLOSE_OBJECT) return start + 2;
    const wanted = isOnPath ? this.#path[depth]! : null;
    let at = start;
    do {
      const nameAt = afterSpaces(bytes, at + 1);
      at = bytes[nameAt] === QUOTE ? endOfString(bytes, nameAt) : FAILED;
      if (at === FAILED || bytes[at] !== COLON) return FAILED;
      const isWanted = wanted !== null && at - nameAt - 2 === wanted.length &&
        isAt(bytes, nameAt + 1, wanted);
      // The last member with a name replaces earlier ones.
      if (isWanted) this.#from = FAILED;
      at = this.#value(bytes, afterSpaces(bytes, at + 1), depth + 1, isWanted);
      if (at === FAILED) return FAILED;
    } while (bytes[at] === COMMA);
    return bytes[at] === CLOSE_OBJECT ? at + 1 : FAILED;
  }

  #array(bytes: Uint8Array, start: number, depth: number): number {
    if (bytes[start + 1] === CLOSE_ARRAY) return start + 2;
    let at = start;
    do {
      at = this.#value(bytes, afterSpaces(bytes, at + 1), depth + 1, false);
      if (at === FAILED) return FAILED;
    } while (bytes[at] === COMMA);
    return bytes[at] === CLOSE_ARRAY ? at + 1 : FAILED;
  }
}

function afterSpaces(bytes: Uint8Array, from: number): number {
  let at = from;
  while (bytes[at] === 0x20) at++;
  return at;
}

function isAt(bytes: Uint8Array, at: number, wanted: Uint8Array): boolean {
  for (let index = 0; index < wanted.length; index++) if (bytes[at + index] !== wanted[index]) return false;
  return true;
}

const wordAt = (bytes: Uint8Array, at: number) => WORDS.find((word) => isAt(bytes, at, word.bytes));

/** A number ends before its exponent, so the caller fails there. */
function endOfPrimitive(bytes: Uint8Array, start: number): number {
  const first = bytes[start]!;
  if (first === QUOTE) return endOfString(bytes, start);
  if (first > ZERO + 9) {
    const word = wordAt(bytes, start);
    return word === undefined ? FAILED : start + word.bytes.length;
  }
  const digitsAt = first === MINUS ? start + 1 : start;
  const end = bytes[digitsAt] === ZERO ? digitsAt + 1 : endOfDigits(bytes, digitsAt);
  return end !== FAILED && bytes[end] === POINT ? endOfDigits(bytes, end + 1) : end;
}

function endOfDigits(bytes: Uint8Array, start: number): number {
  let at = start;
  while (bytes[at]! >= ZERO && bytes[at]! <= ZERO + 9) at++;
  return at === start ? FAILED : at;
}

/** Fails for a string with escapes. */
function endOfString(bytes: Uint8Array, start: number): number {
  for (let at = start + 1; at < bytes.length; at++) {
    const byte = bytes[at]!;
    if (byte === QUOTE) return at + 1;
    if (byte < 0x20 || byte === BACKSLASH) break;
  }
  return FAILED;
}

function primitiveAt(bytes: Uint8Array, from: number, to: number): unknown {
  const first = bytes[from]!;
  if (first === QUOTE) return decodeUtf8(bytes, from + 1, to - 1);
  if (first > ZERO + 9) return wordAt(bytes, from)!.value;
  if (to - from > MAX_NUMBER_LENGTH) return NEEDS_PARSING;
  let digits = 0;
  let divisor = 0;
  for (let at = first === MINUS ? from + 1 : from; at < to; at++) {
    divisor *= 10;
    if (bytes[at] === POINT) divisor = 1;
    else digits = 10 * digits + (bytes[at]! - ZERO);
  }
  // Both integers are exact, so their quotient is rounded as a parser rounds the text.
  return (first === MINUS ? -digits : digits) / (divisor || 1);
}
