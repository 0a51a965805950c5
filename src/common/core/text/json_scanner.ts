/**
 * Reads JSON from its UTF-8 bytes in one pass, for callers that store most of it and need few values as JavaScript
 * values. It checks the whole syntax, and throws `SyntaxError`. The caller checks that the bytes are UTF-8.
 */

import { partOf, viewOf } from "../bytes/buffers.ts";
import { decodeUncached, decodeUtf8, encodeUtf8 } from "../bytes/utf8.ts";
import { MAX_NESTING } from "./exact_json.ts";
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
} from "./json_characters.ts";
import { hasEscapedByte } from "./json_string.ts";

const SPACE = 0x20;
const PLUS = 0x2b;
const LETTER_E = 0x65;
const LETTER_U = 0x75;
/** Turns an ASCII letter into lower case. */
const LOWER_CASE = 0x20;
/** Stands for the byte after the last one. */
const END = -1;

const NO_BYTES = new Uint8Array();
const NULL = encodeUtf8("null");
const TRUE = encodeUtf8("true");
const FALSE = encodeUtf8("false");
/** Any integer of this many digits is exact as a JavaScript number. */
const MAX_DIGITS = 15;
/** The results of further texts share a buffer of this size, and so keep it alive. */
const CHUNK_BYTES = 65_536;
/** After this many bytes without an escape, a string is copied four bytes at a time. */
const PLAIN_RUN_BYTES = 64;

/** The character that each letter after a backslash stands for; 0 for any other letter. */
const UNESCAPED = new Uint8Array(256);
for (const letter of '"\\/bfnrt') UNESCAPED[letter.charCodeAt(0)] = JSON.parse(`"\\${letter}"`).charCodeAt(0);

const escapeOf = (code: number) => encodeUtf8(JSON.stringify(String.fromCharCode(code)).slice(1, -1));
/** How `JSON.stringify` writes each ASCII character. */
const ASCII_ESCAPES = Array.from({ length: 0x80 }, (_, code) => escapeOf(code));

/** A JSON value other than null, in the form in which a record stores it. */
export interface JsonData {
  /** The content of a string, or the compact JSON text of any other value. */
  readonly utf8: Uint8Array;
  readonly isString: boolean;
  /** False for a string with half of a surrogate pair. JSON can express one, but UTF-8 cannot. */
  readonly isWellFormed: boolean;
}

/** Returns the compact JSON text of a value. */
export function jsonBytesOf(data: JsonData | null): Uint8Array {
  if (data === null) return NULL;
  return data.isString ? encodeUtf8(JSON.stringify(decodeUncached(data.utf8))) : data.utf8;
}

export class JsonScanner {
  /** The number of arrays, objects and primitives in the value that {@link json} has returned last. */
  valueCount = 0;
  #bytes: Uint8Array = NO_BYTES;
  #at = 0;
  #depth = 0;
  /** Whether nothing has been read since an opening bracket. */
  #isFirst = false;
  #isWellFormed = true;
  /** Holds the results. A full buffer is replaced and never reused, so the results stay valid. */
  #output = NO_BYTES;
  #to = 0;

  /** Starts reading another text. */
  restart(bytes: Uint8Array): void {
    this.#bytes = bytes;
    this.rewind(0, 0);
  }

  get position(): number {
    return this.#at;
  }

  get depth(): number {
    return this.#depth;
  }

  /** Returns to an earlier {@link position} and {@link depth}, at which a value begins. */
  rewind(position: number, depth: number): void {
    this.#at = position;
    this.#depth = depth;
    // No result is longer than its source.
    const needed = this.#bytes.length - position;
    if (this.#to + needed <= this.#output.length) return;
    this.#output = new Uint8Array(this.#output.length === 0 ? needed : Math.max(CHUNK_BYTES, needed));
    this.#to = 0;
  }

  /** Copies the text that was read since an earlier {@link position}. */
  copySince(position: number): Uint8Array {
    return new Uint8Array(this.#bytes.subarray(position, this.#at));
  }

  /** Skips white space, and returns the first byte of what follows. */
  peek(): number {
    const bytes = this.#bytes;
    for (; this.#at < bytes.length; this.#at++) {
      const byte = bytes[this.#at]!;
      if (byte > SPACE || (byte !== SPACE && byte !== 0x0a && byte !== 0x0d && byte !== 0x09)) return byte;
    }
    return END;
  }

  /** Throws unless the text ends here. */
  end(): void {
    if (this.peek() !== END) throw this.#unexpected("the end");
  }

  /** Moves past the opening bracket that {@link peek} has returned. */
  open(): void {
    if (++this.#depth > MAX_NESTING) {
      throw new SyntaxError(`the JSON text is nested deeper than ${MAX_NESTING} levels`);
    }
    this.#at++;
    this.#isFirst = true;
  }

  /** Moves to the next name of the open object, or past its end. */
  hasMember(): boolean {
    return this.#hasNext(CLOSE_OBJECT);
  }

  /** Moves to the next item of the open array, or past its end. */
  hasItem(): boolean {
    return this.#hasNext(CLOSE_ARRAY);
  }

  #hasNext(close: number): boolean {
    const byte = this.peek();
    const isFirst = this.#isFirst;
    this.#isFirst = false;
    if (byte === close) this.#depth--;
    else if (isFirst) return true;
    else if (byte !== COMMA) throw this.#unexpected(`"," or "${String.fromCharCode(close)}"`);
    this.#at++;
    return byte !== close;
  }

  /** Moves past `token` if it comes next. */
  skipToken(token: Uint8Array): boolean {
    this.peek();
    const bytes = this.#bytes;
    const at = this.#at;
    if (at + token.length > bytes.length) return false;
    for (let index = 0; index < token.length; index++) if (bytes[at + index] !== token[index]) return false;
    this.#at += token.length;
    return true;
  }

  /** Reads the name of a member, and its colon. */
  name(): string {
    const name = this.string();
    this.#expect(COLON);
    return name;
  }

  string(): string {
    const { position } = this;
    const from = this.#to;
    this.#copyString(false);
    const to = this.#to;
    this.#to = from;
    return this.#isWellFormed
      ? decodeUtf8(this.#output, from, to)
      : JSON.parse(decodeUtf8(this.#bytes, position, this.#at));
  }

  /** Reads a number that consists of at most 15 digits. Returns -1, and reads nothing, for any other value. */
  naturalNumber(): number {
    const first = this.peek();
    const bytes = this.#bytes;
    const from = this.#at;
    let at = from;
    let value = 0;
    for (; at < bytes.length && isDigit(bytes[at]!); at++) value = 10 * value + (bytes[at]! - ZERO);
    const next = at < bytes.length ? bytes[at]! : END;
    if (at === from || at - from > (first === ZERO ? 1 : MAX_DIGITS)) return -1;
    if (next === POINT || (next | LOWER_CASE) === LETTER_E) return -1;
    this.#at = at;
    return value;
  }

  data(): JsonData | null {
    if (this.peek() !== QUOTE) {
      return this.skipToken(NULL) ? null : { utf8: this.json(), isString: false, isWellFormed: true };
    }
    const from = this.#to;
    this.#copyString(false);
    return { utf8: partOf(this.#output, from, this.#to), isString: true, isWellFormed: this.#isWellFormed };
  }

  /**
   * Reads any value, and returns its compact text. Strings are written as `JSON.stringify` writes them. Numbers, the
   * order of members and repeated names stay as they are.
   */
  json(): Uint8Array {
    const from = this.#to;
    this.valueCount = 0;
    this.#copyValue();
    return this.#output.subarray(from, this.#to);
  }

  skipValue(): void {
    const from = this.#to;
    this.#copyValue();
    this.#to = from;
  }

  #copyValue(): void {
    const first = this.peek();
    const output = this.#output;
    this.valueCount++;
    if (first === QUOTE) return this.#copyString(true);
    if (first === MINUS || isDigit(first)) return this.#copyNumber();
    if (first !== OPEN_OBJECT && first !== OPEN_ARRAY) return this.#copyWord(first);
    const close = first === OPEN_OBJECT ? CLOSE_OBJECT : CLOSE_ARRAY;
    this.open();
    output[this.#to++] = first;
    for (let count = 0; this.#hasNext(close); count++) {
      if (count > 0) output[this.#to++] = COMMA;
      if (first === OPEN_OBJECT) {
        this.#copyString(true);
        this.#expect(COLON);
        output[this.#to++] = COLON;
      }
      this.#copyValue();
    }
    output[this.#to++] = close;
  }

  #copyWord(first: number): void {
    const word = first === TRUE[0] ? TRUE : first === FALSE[0] ? FALSE : NULL;
    if (!this.skipToken(word)) throw this.#unexpected("a value");
    this.#write(word);
  }

  #copyNumber(): void {
    this.#copyIf(MINUS);
    if (!this.#copyIf(ZERO)) this.#copyDigits();
    if (this.#copyIf(POINT)) this.#copyDigits();
    if (!this.#copyIf(LETTER_E) && !this.#copyIf(LETTER_E & ~LOWER_CASE)) return;
    if (!this.#copyIf(PLUS)) this.#copyIf(MINUS);
    this.#copyDigits();
  }

  #copyIf(byte: number): boolean {
    if (this.#at >= this.#bytes.length || this.#bytes[this.#at] !== byte) return false;
    this.#output[this.#to++] = byte;
    this.#at++;
    return true;
  }

  #copyDigits(): void {
    const bytes = this.#bytes;
    const output = this.#output;
    let at = this.#at;
    let to = this.#to;
    while (at < bytes.length && isDigit(bytes[at]!)) output[to++] = bytes[at++]!;
    if (at === this.#at) throw this.#unexpected("a digit");
    this.#at = at;
    this.#to = to;
  }

  /** Copies a string as JSON, or else its content. */
  #copyString(asJson: boolean): void {
    this.#expect(QUOTE);
    const bytes = this.#bytes;
    const output = this.#output;
    let at = this.#at;
    let to = this.#to;
    this.#isWellFormed = true;
    if (asJson) output[to++] = QUOTE;
    for (let wordsAt = at + PLAIN_RUN_BYTES;; at++) {
      if (at === wordsAt) {
        const length = this.#copyWords(at, to);
        at += length;
        to += length;
      }
      let byte = at < bytes.length ? bytes[at]! : END;
      if (byte === QUOTE) break;
      if (byte < SPACE) {
        this.#at = at;
        throw this.#unexpected("a closing quote");
      }
      if (byte === BACKSLASH) {
        byte = UNESCAPED[bytes[++at] ?? 0]!;
        wordsAt = at + PLAIN_RUN_BYTES;
        if (asJson || byte === 0) {
          this.#at = at;
          this.#to = to;
          this.#writeCharacter(byte === 0 ? this.#codePoint() : byte, asJson);
          at = this.#at;
          to = this.#to;
          continue;
        }
      }
      output[to++] = byte;
    }
    if (asJson) output[to++] = QUOTE;
    this.#at = at + 1;
    this.#to = to;
  }

  /** Copies whole words of a string from `at` to `to` until one needs a closer look. Returns the number of bytes. */
  #copyWords(at: number, to: number): number {
    const source = viewOf(this.#bytes);
    const target = viewOf(this.#output);
    let length = 0;
    for (const last = source.byteLength - at - 4; length <= last; length += 4) {
      const word = source.getInt32(at + length, true);
      if (hasEscapedByte(word)) break;
      target.setInt32(to + length, word, true);
    }
    return length;
  }

  /** Reads an escape from its letter `u` to its last digit, and a second one if they are a surrogate pair. */
  #codePoint(): number {
    const code = this.#codeUnitAt(this.#at);
    if (code < 0) throw this.#unexpected("an escape sequence");
    this.#at += 4;
    const isHigh = code >= 0xd800 && code < 0xdc00 && this.#bytes[this.#at + 1] === BACKSLASH;
    const low = isHigh ? this.#codeUnitAt(this.#at + 2) : -1;
    if (low < 0xdc00 || low >= 0xe000) return code;
    this.#at += 6;
    return 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
  }

  /** Returns the value of the four hexadecimal digits after the letter `u`; -1 if the text has something else. */
  #codeUnitAt(letterAt: number): number {
    if (this.#bytes[letterAt] !== LETTER_U) return -1;
    let code = 0;
    for (let at = letterAt + 1; at <= letterAt + 4; at++) {
      const byte = this.#bytes[at] ?? 0;
      const digit = isDigit(byte) ? byte - ZERO : (byte | LOWER_CASE) - 0x57;
      if (!isDigit(byte) && (digit < 10 || digit > 15)) return -1;
      code = 16 * code + digit;
    }
    return code;
  }

  #writeCharacter(code: number, asJson: boolean): void {
    const isSurrogate = code >= 0xd800 && code < 0xe000;
    if (isSurrogate) this.#isWellFormed = false;
    if (isSurrogate || (asJson && code < 0x80)) return this.#write(ASCII_ESCAPES[code] ?? escapeOf(code));
    const following = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    this.#output[this.#to++] = following === 0 ? code : (0xff80 >> following) | (code >> 6 * following);
    for (let shift = 6 * (following - 1); shift >= 0; shift -= 6) {
      this.#output[this.#to++] = 0x80 | ((code >> shift) & 0x3f);
    }
  }

  #write(bytes: Uint8Array): void {
    for (let index = 0; index < bytes.length; index++) this.#output[this.#to++] = bytes[index]!;
  }

  #expect(byte: number): void {
    if (this.peek() !== byte) throw this.#unexpected(JSON.stringify(String.fromCharCode(byte)));
    this.#at++;
  }

  #unexpected(wanted: string): SyntaxError {
    const rest = this.#bytes.subarray(this.#at, this.#at + 4);
    const found = rest.length === 0 ? "end" : JSON.stringify([...decodeUncached(rest)][0]);
    return new SyntaxError(`unexpected ${found} at byte ${this.#at + 1}; expected ${wanted}`);
  }
}

function isDigit(byte: number): boolean {
  return byte >= ZERO && byte <= ZERO + 9;
}
