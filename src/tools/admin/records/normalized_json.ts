/**
 * Rewrites JSON so that texts which JSON tools treat as equal become the same bytes. The checksums in exports depend on
 * this exact form: no whitespace, members sorted by name as JavaScript sorts strings, only the last of a repeated name,
 * and strings and numbers as `JSON.stringify` prints them. It works on bytes, because every decoded record of an export
 * passes through it.
 */

import { ByteWriter, decodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import {
  BACKSLASH,
  CLOSE_ARRAY,
  CLOSE_OBJECT,
  COLON,
  COMMA,
  MINUS,
  OPEN_ARRAY,
  OPEN_OBJECT,
  QUOTE,
  ZERO,
} from "../../../common/core/text/json_characters.ts";

/** A double keeps this many digits. */
const EXACT_DIGITS = 15;

const HAS_POINT = 2;
const HAS_LETTER = 4;
/** For each byte of a number or a name such as `true`: 1, or what it says about a number. 0 for other bytes. */
const MARKS = Uint8Array.from({ length: 256 }, (_, byte) => {
  const character = String.fromCharCode(byte);
  return character === "."
    ? HAS_POINT
    : /[a-zE]/.test(character)
    ? HAS_LETTER
    : Number(/[\d+-]/.test(character));
});

/** The place of `,"name":value` in the output. */
interface Member {
  readonly from: number;
  readonly nameEnd: number;
  readonly to: number;
}

/** A stable sort. For the few members of most objects, the call of the built-in one costs more than the sorting. */
function sort(members: Member[], compare: (one: Member, other: Member) => number): void {
  if (members.length > 16) return void members.sort(compare);
  for (let next = 1; next < members.length; next++) {
    const member = members[next]!;
    let at = next;
    for (; at > 0 && compare(members[at - 1]!, member) > 0; at--) members[at] = members[at - 1]!;
    members[at] = member;
  }
}

export class JsonNormalizer extends ByteWriter {
  #json: Uint8Array = new Uint8Array();
  #at = 0;

  /** Replaces the written bytes. `json` must be valid. Throws `RangeError` if it is nested too deeply. */
  normalize(json: Uint8Array): this {
    this.reset();
    this.#json = json;
    this.#at = 0;
    this.#ensureRest();
    this.#value();
    return this;
  }

  /** Skips whitespace, commas and colons, and returns the byte after them. */
  #next(): number {
    for (const json = this.#json; this.#at < json.length; this.#at++) {
      const byte = json[this.#at]!;
      if (byte > 0x20 && byte !== COMMA && byte !== COLON) return byte;
    }
    throw new SyntaxError("the JSON text is incomplete");
  }

  #value(): void {
    const first = this.#next();
    if (first === QUOTE) return this.#string();
    if (first === OPEN_OBJECT) return this.#object();
    if (first !== OPEN_ARRAY) return this.#word();
    this.buffer[this.position++] = OPEN_ARRAY;
    const start = this.position;
    for (this.#at++; this.#next() !== CLOSE_ARRAY;) {
      if (this.position > start) this.buffer[this.position++] = COMMA;
      this.#value();
    }
    this.#at++;
    this.buffer[this.position++] = CLOSE_ARRAY;
  }

  /** Writes the members as they come, copies them in order behind themselves, and moves that copy back. */
  #object(): void {
    const start = this.position;
    const members: Member[] = [];
    for (this.#at++; this.#next() !== CLOSE_OBJECT;) {
      const from = this.position;
      this.buffer[this.position++] = COMMA;
      this.#string();
      const nameEnd = this.position;
      this.buffer[this.position++] = COLON;
      this.#value();
      members.push({ from, nameEnd, to: this.position });
    }
    this.#at++;
    const end = this.position;
    this.ensure(end - start + 1);
    sort(members, this.#compare);
    for (let at = 0; at < members.length; at++) {
      const member = members[at]!;
      const isRepeated = at + 1 < members.length && this.#compare(member, members[at + 1]!) === 0;
      if (!isRepeated) this.writeRange(this.view, member.from, member.to);
    }
    this.buffer.copyWithin(start, end, this.position);
    this.buffer[start] = OPEN_OBJECT;
    this.position = start + Math.max(1, this.position - end);
    this.buffer[this.position++] = CLOSE_OBJECT;
  }

  readonly #compare = (one: Member, other: Member): number => {
    const { buffer } = this;
    for (let at = 2;; at++) {
      const a = buffer[one.from + at]!;
      const b = buffer[other.from + at]!;
      // Escapes and UTF-8 have another order than the characters of a string.
      if (a === BACKSLASH || b === BACKSLASH || (a & b) >= 0x80) break;
      if (a === QUOTE || b === QUOTE) return Number(b === QUOTE) - Number(a === QUOTE);
      if (a !== b) return a - b;
    }
    const [a, b] = [one, other].map(({ from, nameEnd }) => JSON.parse(decodeUtf8(buffer, from + 1, nameEnd)));
    return a < b ? -1 : Number(a > b);
  };

  #string(): void {
    const json = this.#json;
    const from = this.#at;
    const { buffer } = this;
    const shift = this.position - from;
    let at = from;
    let isNormal = true;
    do {
      const byte = buffer[at + shift] = json[at++]!;
      if (byte !== BACKSLASH) continue;
      isNormal = false;
      at++;
    } while (at < json.length && json[at] !== QUOTE);
    buffer[at + shift] = QUOTE;
    this.#endLeaf(at + 1, isNormal);
  }

  /** Writes a number, `true`, `false` or `null`. */
  #word(): void {
    const json = this.#json;
    const from = this.#at;
    const { buffer } = this;
    const shift = this.position - from;
    let end = from;
    let marks = 0;
    for (; end < json.length && MARKS[json[end]!] !== 0; end++) {
      marks |= MARKS[buffer[end + shift] = json[end]!]!;
    }
    if (end === from) throw new SyntaxError("the JSON text lacks a value");
    const first = json[from]!;
    const hasLeadingZero = end - from > 1 && json[first === MINUS ? from + 1 : from] === ZERO;
    const hasTrailingZero = (marks & HAS_POINT) !== 0 && json[end - 1] === ZERO;
    const isShort = end - from <= EXACT_DIGITS && (marks & HAS_LETTER) === 0;
    this.#endLeaf(end, first > COLON || (isShort && !hasLeadingZero && !hasTrailingZero));
  }

  /** Keeps the copy of the string or word that ends at `end`, or else writes its normal form over the copy. */
  #endLeaf(end: number, isNormal: boolean): void {
    const from = this.#at;
    this.#at = end;
    if (isNormal) return void (this.position += end - from);
    this.writeUtf8(JSON.stringify(JSON.parse(decodeUtf8(this.#json, from, end))));
    this.#ensureRest();
  }

  /** The leaves and the punctuation are written without a check, because only a rewritten leaf can grow. */
  #ensureRest(): void {
    this.ensure(this.#json.length - this.#at + 2);
  }
}
