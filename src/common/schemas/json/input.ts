/**
 * Parses the JSON text of keys and values in one pass. `JSON.parse` would need three more: for the nesting depth, for
 * the digits of numbers, and for repeated names. It only explains why a text is invalid.
 */

import { Buffer, isUtf8 } from "node:buffer";
import type { ByteReader } from "../../core/bytes/byte_reader.ts";
import { memoized } from "../../core/collections/maps.ts";
import { messageOf } from "../../core/errors.ts";
import {
  endOfString,
  MAX_NESTING,
  parseExact,
  repeatedName,
  setField,
  WrittenNumber,
} from "../../core/text/exact_json.ts";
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
} from "../../core/text/json_characters.ts";
import type { Sink, Write } from "../encoding.ts";
import { SchemaError } from "../schema.ts";

const END = -1;

/** Up to this many digits, a number is an exact integer divided by an exact power of ten. */
const MAX_SHORT_DIGITS = 15;
const POWERS = Array.from({ length: MAX_SHORT_DIGITS + 1 }, (_, exponent) => Number(`1e${exponent}`));
const EXPONENT = /[eE][+-]?\d+/y;
/** `JSON.parse` reads a longer string faster than a loop does. */
const MAX_LOOP_LENGTH = 128;
/** The parser forgets the names that it knows once it has learned this many. */
const MAX_NAMES = 10_000;

/**
 * A name in an object. Records mostly have the same names in the same order, so the parser expects those of the last
 * record. An expected name needs no new string, and is known to differ from the names before it.
 */
class Name {
  readonly text: string;
  /** The name as it was written, with its quotes and its colon. */
  readonly token: string;
  /** The name that followed this one. */
  next: Name | null = null;
  /** Precedes the first name of the objects within this member's value. */
  inner: Name | null = null;

  constructor(text = "", token = "") {
    this.text = text;
    this.token = token;
  }
}

export class JsonParser {
  /** Whether the last text had neither white space between its tokens nor escapes. */
  isCompact = true;
  /** Whether the last text had a number with an exponent or more than 15 digits, which a double may round. */
  hasLongNumbers = false;
  readonly #isExact: boolean;
  #text = "";
  #at = 0;
  #depth = 0;
  #root = new Name();
  #names = 0;

  /** With "exact", values are those of `parseExact`, and a repeated name is refused. With "plain", those of `JSON.parse`. */
  constructor(mode: "exact" | "plain") {
    this.#isExact = mode === "exact";
  }

  /** Throws `SyntaxError`, also for nesting deeper than {@link MAX_NESTING}, or {@link SchemaError} for a repeated name. */
  parse(text: string): unknown {
    if (this.#names > MAX_NAMES) [this.#root, this.#names] = [new Name(), 0];
    this.#text = text;
    this.#at = this.#depth = 0;
    this.isCompact = true;
    this.hasLongNumbers = false;
    const value = this.#value(this.#root);
    return this.#peek() === END ? value : this.#refuse();
  }

  #refuse(): never {
    parseExact(this.#text);
    const name = JSON.stringify(repeatedName(this.#text, Infinity));
    throw new SchemaError(`The value has the name ${name} twice in one object`);
  }

  /** Skips white space, and returns the next character. */
  #peek(): number {
    const text = this.#text;
    for (; this.#at < text.length; this.#at++) {
      const code = text.charCodeAt(this.#at);
      if (code > 0x20 || (code !== 0x20 && code !== 0x0a && code !== 0x0d && code !== 0x09)) return code;
      this.isCompact = false;
    }
    return END;
  }

  /** `owner` is the name of the closest member that contains the value. */
  #value(owner: Name): unknown {
    switch (this.#peek()) {
      case QUOTE:
        return this.#string();
      case OPEN_OBJECT:
        return this.#object(owner.inner ??= new Name());
      case OPEN_ARRAY:
        return this.#array(owner);
      case 0x74:
        return this.#skips("true") || this.#refuse();
      case 0x66:
        return this.#skips("false") ? false : this.#refuse();
      case 0x6e:
        return this.#skips("null") ? null : this.#refuse();
      default:
        return this.#number();
    }
  }

  /** Moves past `word` if it comes next. */
  #skips(word: string): boolean {
    if (!this.#text.startsWith(word, this.#at)) return false;
    this.#at += word.length;
    return true;
  }

  /** Moves past an opening bracket, and returns whether an item follows. */
  #opens(close: number): boolean {
    if (++this.#depth > MAX_NESTING) this.#refuse();
    this.#at++;
    return this.#peek() !== close || this.#continues(close);
  }

  /** Moves past a comma or the closing bracket, and returns whether an item follows. */
  #continues(close: number): boolean {
    const code = this.#peek();
    this.#at++;
    if (code === COMMA) return true;
    this.#depth--;
    return code === close ? false : this.#refuse();
  }

  #array(owner: Name): unknown[] {
    const items: unknown[] = [];
    for (let more = this.#opens(CLOSE_ARRAY); more; more = this.#continues(CLOSE_ARRAY)) {
      items.push(this.#value(owner));
    }
    return items;
  }

  #object(start: Name): object {
    const fields = {};
    let name = start;
    for (let more = this.#opens(CLOSE_OBJECT); more; more = this.#continues(CLOSE_OBJECT)) {
      name = this.#nameAfter(name, fields);
      setField(fields, name.text, this.#value(name));
    }
    return fields;
  }

  /** Reads the name of a member, and its colon. */
  #nameAfter(last: Name, fields: object): Name {
    if (this.#peek() !== QUOTE) this.#refuse();
    const { next } = last;
    if (next !== null && this.#skips(next.token)) return next;
    const from = this.#at;
    const text = this.#string();
    if (this.#peek() !== COLON || (this.#isExact && Object.hasOwn(fields, text))) this.#refuse();
    const name = new Name(text, this.#text.slice(from, ++this.#at));
    this.#names++;
    // Skipping a token with escapes or white space would leave `isCompact` set.
    if (name.token.length === text.length + 3) last.next = name;
    return name;
  }

  #string(): string {
    const text = this.#text;
    const from = this.#at + 1;
    const end = Math.min(text.length, from + MAX_LOOP_LENGTH);
    for (let at = from; at < end; at++) {
      const code = text.charCodeAt(at);
      if (code === BACKSLASH || code < 0x20) break;
      if (code !== QUOTE) continue;
      this.#at = at + 1;
      return text.slice(from, at);
    }
    this.#at = endOfString(text, from) + 1;
    let string: string;
    try {
      string = JSON.parse(text.slice(from - 1, this.#at));
    } catch {
      return this.#refuse();
    }
    if (string.length !== this.#at - from - 1) this.isCompact = false;
    return string;
  }

  #number(): number | WrittenNumber {
    const text = this.#text;
    const from = this.#at;
    const first = from < text.length && text.charCodeAt(from) === MINUS ? from + 1 : from;
    let at = first;
    let point = -1;
    let unscaled = 0;
    let code = END;
    for (; at < text.length; at++) {
      code = text.charCodeAt(at);
      if (code >= ZERO && code <= ZERO + 9) unscaled = unscaled * 10 + (code - ZERO);
      else if (code === POINT && point < 0) point = at;
      else break;
    }
    const whole = (point < 0 ? at : point) - first;
    const scale = point < 0 ? 0 : at - point - 1;
    if (whole === 0 || (whole > 1 && text.charCodeAt(first) === ZERO) || (point >= 0 && scale === 0)) {
      this.#refuse();
    }
    this.#at = at;
    if ((code | 0x20) === 0x65 || whole + scale > MAX_SHORT_DIGITS) return this.#longNumber(from);
    const size = scale === 0 ? unscaled : unscaled / POWERS[scale]!;
    // JavaScript prints neither trailing zeros nor the sign of zero, and prints tiny numbers with an exponent.
    const isChanged = scale > 0
      ? text.charCodeAt(at - 1) === ZERO || size < 1e-6
      : size === 0 && first > from;
    if (isChanged && this.#isExact) return new WrittenNumber(text.slice(from, at));
    return first > from ? -size : size;
  }

  #longNumber(from: number): number | WrittenNumber {
    this.hasLongNumbers = true;
    EXPONENT.lastIndex = this.#at;
    if (EXPONENT.test(this.#text)) this.#at = EXPONENT.lastIndex;
    const written = this.#text.slice(from, this.#at);
    const number = Number(written);
    return this.#isExact && String(number) !== written ? new WrittenNumber(written) : number;
  }
}

/** Returns a function that parses a JSON text exactly, and passes its value to `write`. It throws {@link SchemaError}. */
export function fromJsonText(write: Write): (json: string, sink: Sink) => void {
  const parser = new JsonParser("exact");
  return (json, sink) => {
    let value: unknown;
    try {
      value = parser.parse(json);
    } catch (error) {
      throw error instanceof SchemaError
        ? error
        : new SchemaError(`The value is not JSON: ${messageOf(error)}`);
    }
    write(value, sink);
  };
}

/** A `Buffer` decodes a range without a view of it, which would cost as much as the decoding. */
const bufferOf = memoized((bytes: Uint8Array) => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length));

/** Reads the remaining bytes as text; null if they are not UTF-8. */
export function readText(data: ByteReader): string | null {
  const from = data.take(data.remaining);
  const text = bufferOf(data.bytes).toString("utf8", from, data.end);
  return text.includes("\uFFFD") && !isUtf8(data.bytes.subarray(from, data.end)) ? null : text;
}
