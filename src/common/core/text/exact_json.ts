/**
 * JSON whose numbers keep their original text. Amounts such as 10.50 and 64-bit ids are common in records, and a
 * JavaScript number would change them.
 */

import { type Long, parseLong } from "../bytes/long.ts";
import { decodeUtf8 } from "../bytes/utf8.ts";

/**
 * Matches every JSON number whose text could change if JavaScript parsed and printed it. Examples are negative zero,
 * exponents, more than 15 digits, and fractions with trailing zeros or many leading zeros.
 */
const MAY_LOSE_PRECISION = /\d(?:[eE]|\.(?:\d*0(?!\d)|0{6})|[\d.]{15})|-0(?![\d.])/;

/** `JSON.rawJSON` (ECMAScript 2026), which makes JSON.stringify write a text verbatim. Undefined in older runtimes. */
const { rawJSON } = JSON as { readonly rawJSON?: (text: string) => unknown };

/** A JSON number kept as its source text, because converting it to a JavaScript number would change its digits. */
export class WrittenNumber {
  /** The number exactly as written in its JSON source. */
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }

  /**
   * Lets JSON.stringify write the number verbatim. Throws on runtimes without `JSON.rawJSON`; use {@link printExact}
   * there.
   */
  toJSON(): unknown {
    if (rawJSON === undefined) throw new TypeError("this runtime does not support JSON.rawJSON");
    return rawJSON(this.text);
  }
}

/** Valid JSON that {@link printExact} writes unchanged, so that it does not have to be parsed. */
export class WrittenJson {
  readonly utf8: Uint8Array;

  constructor(utf8: Uint8Array) {
    this.utf8 = utf8;
  }

  get text(): string {
    return decodeUtf8(this.utf8, 0, this.utf8.length);
  }

  toJSON(): never {
    throw NEEDS_PRINTING;
  }
}

/** Thrown by `toJSON` to abort JSON.stringify, so that {@link printExact} falls back to its own printer. */
const NEEDS_PRINTING = new TypeError("raw JSON must be written with printExact");

/** Converts a {@link WrittenNumber} to the nearest JavaScript number. Returns any other value unchanged. */
export function plainNumber(value: unknown): unknown {
  return value instanceof WrittenNumber ? Number(value.text) : value;
}

/** Whether a parsed JSON value is an object. */
export function isFields(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value) &&
    !(value instanceof WrittenNumber);
}

/** Converts a JSON value to an int64; null if it is not one. */
export function longOf(value: unknown): Long | null {
  if (Number.isSafeInteger(value)) return value as number;
  // `String(value)` gives the original digits even outside the safe integer range. If the digits were different, the
  // parser would have returned a `WrittenNumber` instead of a number.
  if (typeof value === "number") return parseLong(String(value));
  if (!(value instanceof WrittenNumber)) return null;
  const { whole, hasFraction } = splitNumber(value.text);
  return hasFraction ? null : parseLong(whole);
}

/**
 * Splits the text of a JSON number at its decimal point, after applying the exponent. It works on the digits, because a
 * double would lose the fraction of 1e-400 or 1.0000000000000000001. `whole` is cut off after 40 digits.
 */
function splitNumber(text: string): { readonly whole: string; readonly hasFraction: boolean } {
  const [, sign, before = "", after = "", exponent = 0] = /(-?)(\d+)\.?(\d*)(?:e(.+))?/i.exec(text) ?? [];
  const digits = (before + after).replace(/^0+/, "");
  const point = digits === "" ? 0 : Math.max(0, digits.length - after.length + Number(exponent));
  const length = Math.min(point, 40);
  const whole = sign + (digits.slice(0, length).padEnd(length, "0") || "0");
  return { whole, hasFraction: /[1-9]/.test(digits.slice(point)) };
}

/**
 * The maximum nesting depth of arrays and objects. It is limited because the functions that walk them are recursive.
 */
export const MAX_NESTING = 512;

/**
 * Parses JSON; a number that JavaScript would format differently becomes a {@link WrittenNumber}. Throws `SyntaxError`,
 * also for nesting deeper than {@link MAX_NESTING}.
 */
export function parseExact(text: string): unknown {
  checkNesting(text);
  return parseDigits(text);
}

/** Throws `SyntaxError` for nesting deeper than {@link MAX_NESTING}. */
export function checkNesting(text: string): void {
  if (text.length > MAX_NESTING && isTooDeep(text)) {
    throw new SyntaxError(`the JSON text is nested deeper than ${MAX_NESTING} levels`);
  }
}

/** Like {@link parseExact}, but without the nesting check. The caller must have checked the depth. */
export function parseDigits(text: string): unknown {
  const value: unknown = JSON.parse(text);
  return MAY_LOSE_PRECISION.test(text) ? new Parser(text, Object.fromEntries).value() : value;
}

/**
 * Like {@link parseExact}, for the keys and values of records. {@link printExact} also writes the members of each object
 * as they were given, although JavaScript moves names such as "2026" to the front and drops repeated names.
 */
export function parseGiven(text: string): unknown {
  checkNesting(text);
  const value: unknown = JSON.parse(text);
  return JSON.stringify(value) === text.trim() ? value : new Parser(text, objectOf).value();
}

export type Member = readonly [name: string, value: unknown];

/** The original members of each object in which JavaScript has reordered names or dropped duplicates. */
const givenMembers = new WeakMap<object, readonly Member[]>();

/** Like `Object.entries`, but keeps the order and the repeated names of {@link objectOf}. */
export function membersOf(fields: object): readonly Member[] {
  return givenMembers.get(fields) ?? Object.entries(fields);
}

/** Like `Object.fromEntries`, but {@link printExact} writes exactly these members. The object must not be changed. */
function objectOf(members: readonly Member[]): object {
  const fields = {};
  for (const [name, value] of members) setField(fields, name, value);
  const names = Object.keys(fields);
  if (members.every(([name], at) => name === names[at])) return fields;
  givenMembers.set(fields, members);
  return Object.defineProperty(fields, "toJSON", { value: WrittenJson.prototype.toJSON });
}

/** Parses a text that is known to be JSON. */
class Parser {
  readonly #text: string;
  readonly #objectOf: typeof objectOf;
  #at = 0;

  constructor(text: string, makeObject: typeof objectOf) {
    this.#text = text;
    this.#objectOf = makeObject;
  }

  value(): unknown {
    switch (this.#next()) {
      case "[":
        return this.#list();
      case "{":
        return this.#fields();
      case '"':
        return this.#string();
    }
    WORD.lastIndex = this.#at;
    const word = WORD.exec(this.#text)![0];
    this.#at += word.length;
    const value: unknown = JSON.parse(word);
    return typeof value === "number" && String(value) !== word ? new WrittenNumber(word) : value;
  }

  /**
   * Skips to the next value, name or closing bracket, and returns its first character. Commas and colons are skipped,
   * because they add no information in JSON.
   */
  #next(): string {
    for (;; this.#at++) {
      const character = this.#text[this.#at]!;
      if (character > " " && character !== "," && character !== ":") return character;
    }
  }

  #list(): unknown[] {
    const list: unknown[] = [];
    for (this.#at++; this.#next() !== "]";) list.push(this.value());
    this.#at++;
    return list;
  }

  #fields(): object {
    const members: Member[] = [];
    for (this.#at++; this.#next() !== "}";) members.push([this.#string(), this.value()]);
    this.#at++;
    return this.#objectOf(members);
  }

  #string(): string {
    const from = this.#at;
    this.#at = endOfString(this.#text, from + 1) + 1;
    return JSON.parse(this.#text.slice(from, this.#at));
  }
}

/** Matches an unquoted JSON value: a number, `true`, `false` or `null`. */
const WORD = /[^,\]}\s]+/y;

/** Sets an own property as JSON.parse does, even if its name is `__proto__`. */
export function setField(target: object, name: string, value: unknown): void {
  if (name !== "__proto__") (target as Record<string, unknown>)[name] = value;
  else Object.defineProperty(target, name, { value, configurable: true, enumerable: true, writable: true });
}

/**
 * Like `JSON.stringify(value, null, indent)` for plain data, but numbers may also be a {@link WrittenNumber} or a
 * bigint.
 */
export function printExact(value: unknown, indent = 0): string {
  try {
    return JSON.stringify(value, null, indent);
  } catch {
    return printed(value, { margin: indent === 0 ? "" : "\n", indent: " ".repeat(indent) });
  }
}

/**
 * Formats one JSON value recursively. `layout.margin` is the line break and indentation of the current level; it is
 * empty for compact output.
 */
function printed(value: unknown, layout: { readonly margin: string; readonly indent: string }): string {
  if (typeof value === "bigint") return String(value);
  if (value instanceof WrittenNumber || value instanceof WrittenJson) return value.text;
  if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "null";
  const inner = { ...layout, margin: layout.margin + layout.indent };
  const colon = layout.margin === "" ? ":" : ": ";
  const [open, close] = Array.isArray(value) ? "[]" : "{}";
  const items = Array.isArray(value)
    ? value.map((one) => printed(one, inner))
    : membersOf(value).filter(([, one]) => one !== undefined)
      .map(([name, one]) => `${JSON.stringify(name)}${colon}${printed(one, inner)}`);
  if (items.length === 0) return `${open}${close}`;
  return `${open}${inner.margin}${items.join(`,${inner.margin}`)}${layout.margin}${close}`;
}

/**
 * Returns the first name that an object in the outer `levels` of a valid JSON text has twice; null if there is none.
 * Parsing keeps only the last value of such a name.
 */
export function repeatedName(text: string, levels: number): string | null {
  const open: (Set<string> | null)[] = [];
  let lastString = 0;
  for (let at = 0; at < text.length; at++) {
    const character = text[at];
    if (character === '"') {
      lastString = at;
      at = endOfString(text, at + 1);
    } else if (character === "{" || character === "[") open.push(open.length < levels ? new Set() : null);
    else if (character === "}" || character === "]") open.pop();
    else if (character === ":" && open.length <= levels) {
      const name: string = JSON.parse(text.slice(lastString, at));
      if (open.at(-1)!.has(name)) return name;
      open.at(-1)!.add(name);
    }
  }
  return null;
}

/**
 * Returns whether JSON text is nested deeper than {@link MAX_NESTING}. It only scans the text, because parsing very
 * deep nesting would take seconds.
 */
function isTooDeep(text: string): boolean {
  let depth = 0;
  for (let at = 0; at < text.length; at++) {
    switch (text.charCodeAt(at)) {
      case 0x22: // "
        at = endOfString(text, at + 1);
        break;
      case 0x5b: // [
      case 0x7b: // {
        if (++depth > MAX_NESTING) return true;
        break;
      case 0x5d: // ]
      case 0x7d: // }
        depth--;
    }
  }
  return false;
}

/** The position of a string's closing quote; the length of the text if it is missing. */
export function endOfString(text: string, from: number): number {
  for (let at = from;; at++) {
    at = text.indexOf('"', at);
    if (at < 0) return text.length;
    let escapes = 0;
    while (text.charCodeAt(at - 1 - escapes) === 0x5c) escapes++;
    if (escapes % 2 === 0) return at;
  }
}
