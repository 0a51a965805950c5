/**
 * Rewrites JSON so that texts which JSON tools treat as equal become the same bytes. The checksums in exports depend on
 * this exact form: no whitespace, members sorted by name as JavaScript sorts strings, only the last of a repeated name,
 * and strings and numbers as `JSON.stringify` prints them. It works on bytes, because every decoded record of an export
 * passes through it.
 */

import { ByteWriter, decodeUtf8 } from "../../../common/core/bytes/bytes.ts";

const QUOTE = 0x22;
const COMMA = 0x2c;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
const OPEN_LIST = 0x5b;
const CLOSE_LIST = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
/** A double keeps this many digits. */
const EXACT_DIGITS = 15;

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
    if (first !== OPEN_LIST) return this.#word();
    this.writeUint8(OPEN_LIST);
    const start = this.position;
    for (this.#at++; this.#next() !== CLOSE_LIST;) {
      if (this.position > start) this.writeUint8(COMMA);
      this.#value();
    }
    this.#at++;
    this.writeUint8(CLOSE_LIST);
  }

  /** Writes the members as they come, copies them in order behind themselves, and moves that copy back. */
  #object(): void {
    const start = this.position;
    const members: Member[] = [];
    for (this.#at++; this.#next() !== CLOSE_OBJECT;) {
      const from = this.position;
      this.writeUint8(COMMA);
      this.#string();
      const nameEnd = this.position;
      this.writeUint8(COLON);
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
    this.writeUint8(CLOSE_OBJECT);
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
    let end = this.#at + 1;
    let isNormal = true;
    for (; end < json.length && json[end] !== QUOTE; end++) {
      if (json[end] !== BACKSLASH) continue;
      isNormal = false;
      end++;
    }
    this.#leaf(end + 1, isNormal);
  }

  /** Writes a number, `true`, `false` or `null`. */
  #word(): void {
    const json = this.#json;
    const from = this.#at;
    let end = from;
    let hasPoint = false;
    let hasExponent = false;
    for (; end < json.length; end++) {
      const byte = json[end]!;
      if (byte <= 0x20 || byte === COMMA || byte === CLOSE_LIST || byte === CLOSE_OBJECT) break;
      hasPoint ||= byte === POINT;
      hasExponent ||= (byte | 0x20) === 0x65;
    }
    if (end === from) throw new SyntaxError("the JSON text lacks a value");
    const first = json[from]!;
    const hasSpareZero = (hasPoint && json[end - 1] === ZERO) ||
      (end - from > 1 && json[first === MINUS ? from + 1 : from] === ZERO);
    this.#leaf(end, first > COLON || (end - from <= EXACT_DIGITS && !hasExponent && !hasSpareZero));
  }

  /** Writes the input up to `end`, which is one string or word. */
  #leaf(end: number, isNormal: boolean): void {
    const json = this.#json;
    const from = this.#at;
    this.#at = end;
    if (!isNormal) return void this.writeUtf8(JSON.stringify(JSON.parse(decodeUtf8(json, from, end))));
    const shift = this.reserve(end - from) - from;
    const { buffer } = this;
    for (let at = from; at < end; at++) buffer[at + shift] = json[at]!;
  }
}
