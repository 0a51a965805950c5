/** The values that a filter works with: the parts of one record, and the operators and methods on them. */

import { decodeUncached, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { parseExact, plainNumber, printExact, WrittenNumber } from "../../../common/core/text/exact_json.ts";
import { parseMoment } from "../../../common/core/text/moment.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import type { Decoded, ReadableRecord } from "../../registry/reading/readable_records.ts";
import { Decimal, fitsNumber, isDecimal } from "../../../common/schemas/decimal.ts";
import { type RecordPart, statedTypeIn, TYPE_HEADERS } from "../../../common/schemas/wire_format.ts";
import { type FieldScanner, NEEDS_PARSING } from "./field_scanner.ts";

// Comparison and arithmetic for record filters. They work as in JavaScript, except that "long" numbers, which a double
// would round, keep their digits. These include decimals as well as 64-bit integers.

/** A long integer is a `bigint`, and any other number that JavaScript would round is a {@link WrittenNumber}. */
type Numeric = number | bigint | WrittenNumber;

/** Longer numbers are rounded, so that the time of an operation stays bounded. */
const MAX_DIGITS = 400;
/** A quotient that does not end is cut off after at least this many digits. */
const QUOTIENT_DIGITS = 40;

const isBounded = (text: string) =>
  text.length <= MAX_DIGITS && !/e[+-]?\d{3}/i.test(text) && isDecimal(text);

export function numberOf(text: string): Numeric {
  const rounded = Number(text);
  if (text.length < 16 || !isBounded(text)) return rounded;
  if (/^-?\d+$/.test(text)) return Number.isSafeInteger(rounded) ? rounded : BigInt(text);
  return fitsNumber(text) ? rounded : new WrittenNumber(text);
}

export const isLong = (value: unknown) => typeof value === "bigint" || value instanceof WrittenNumber;
export const isNumeric = (value: unknown) => typeof value === "number" || isLong(value);

/** Converts an operand of arithmetic to a number. */
export function numeric(value: unknown): Numeric {
  return isLong(value) ? value : typeof value === "string" ? numberOf(value) : Number(value);
}

/** Returns two numbers as integers of the same scale; null if one is not finite or too long. */
function scaled(a: Numeric, b: Numeric): [bigint, bigint, scale: number] | null {
  const texts = [a, b].map((one) => one instanceof WrittenNumber ? one.text : String(one));
  if (!texts.every(isBounded)) return null;
  const [one, two] = texts.map((text) => new Decimal(text)) as [Decimal, Decimal];
  const scale = Math.max(one.scale, two.scale);
  const integer = (decimal: Decimal) => decimal.unscaled * 10n ** BigInt(scale - decimal.scale);
  return [integer(one), integer(two), scale];
}

const nearest = (value: unknown) => Number(plainNumber(value));

/** Makes a comparison see all digits of a long number, also of one in a text that is compared with a number. */
function comparison(compare: (a: number, b: number) => boolean) {
  return (left: unknown, right: unknown): boolean => {
    if (typeof left === "number" && typeof right === "number") return compare(left, right);
    const [a, b] = isNumeric(left) || isNumeric(right)
      ? [left, right].map((one) => typeof one === "string" ? numberOf(one) : one)
      : [left, right];
    const exact = (isLong(a) || isLong(b)) && isNumeric(a) && isNumeric(b) && scaled(a, b);
    // JavaScript's operators take bigints as they take numbers.
    const [one, two] = exact || [plainNumber(a), plainNumber(b)];
    return compare(one as number, two as number);
  };
}

/** Calculates with two integers of one scale. Returns the result with its scale, or null for a division by zero. */
type Exact = (a: bigint, b: bigint, scale: number) => readonly [bigint, scale: number] | null;

/** Makes an operator keep all digits if an operand is long, or if integers give a long result. */
function arithmetic(operate: (a: number, b: number) => number, exactly: Exact) {
  return (left: unknown, right: unknown): Numeric => {
    const [a, b] = [numeric(left), numeric(right)];
    const rounded = operate(nearest(a), nearest(b));
    const overflows = Math.abs(rounded) > Number.MAX_SAFE_INTEGER && Number.isSafeInteger(a) &&
      Number.isSafeInteger(b);
    const operands = isLong(a) || isLong(b) || overflows ? scaled(a, b) : null;
    const result = operands && exactly(...operands);
    if (result === null) return rounded;
    const text = String(new Decimal(`${result[0]}e-${result[1]}`));
    return numberOf(text.includes(".") ? text.replace(/(?<!0)0+$/, "").replace(/\.$/, "") : text);
  };
}

const add = arithmetic((a, b) => a + b, (a, b, scale) => [a + b, scale]);
const subtract = arithmetic((a, b) => a - b, (a, b, scale) => [a - b, scale]);
export const multiply = arithmetic((a, b) => a * b, (a, b, scale) => [a * b, 2 * scale]);
const remainder = arithmetic((a, b) => a % b, (a, b, scale) => b === 0n ? null : [a % b, scale]);
const divide = arithmetic((a, b) => a / b, (a, b, scale) => {
  const digits = scale + QUOTIENT_DIGITS + String(b).length;
  return b === 0n ? null : [a * 10n ** BigInt(digits) / b, digits];
});

/**
 * The maximum work of a filter for one record, measured in characters read. One million characters take a few
 * milliseconds.
 */
const MAX_COST = 16_000_000;
/** Beyond these limits, parsing a value once is faster than scanning it for each field. */
const MAX_SCANS = 2;
const MAX_SCANNED_BYTES = 1_024;
/** The cost of trying to read a text as a time. */
const TIME_COST = 100;
/** Only a number with at least 16 digits may be rounded when JavaScript parses it. */
const LONG_NUMBER = /\d[\d.]{15}/;
const LONG_NUMBERS = /\d[\d.]{15,}(?:[eE][+-]?\d+)?/g;
const TYPE_HEADER_BYTES = { key: encodeUtf8(TYPE_HEADERS.key), value: encodeUtf8(TYPE_HEADERS.value) };

/** Whether the type header of a key or value says that it is JSON; null if there is no such header. */
function isStatedJson(record: ReadableRecord, part: RecordPart): boolean | null {
  if (record instanceof RecordCursor && !record.hasHeader(TYPE_HEADER_BYTES[part])) return null;
  const type = statedTypeIn(part, record.headers);
  return type && type !== "text" && type !== "bytes";
}

/** The evaluation context of a filter for one record. The record's key and value are parsed on first use. */
export class Scope {
  readonly record: ReadableRecord;
  readonly partition: number;
  /** The current array element of each enclosing `some` or `every` call, outermost first. */
  readonly elements: unknown[] = [];
  /**
   * How the filter has used a key or value that its schema could not decode: not at all, as raw text ("read"), or by
   * accessing a field of it.
   */
  undecoded: "unused" | "read" | "field" = "unused";
  /** Whether a text could not be parsed as a time where one was expected. A non-match then counts as unknown. */
  hasUnreadTime = false;
  /** The raw texts of the key and the value, if they could not be decoded. */
  #undecodedTexts: string[] | null = null;
  /** Whether the filter has used something that may have lost digits. It must then run again with `isExact`. */
  needsExact = false;
  readonly #isExact: boolean;
  /** The long numbers of the key and the value, as they were rounded, without their signs. */
  #rounded: Set<number> | null = null;
  #key: unknown;
  #value: unknown;
  #cost = 0;
  #scans = 0;

  /**
   * `isExact` selects the JSON parser that keeps all digits. It is several times slower, so a filter first runs without
   * it, and runs again only if `needsExact` is set.
   */
  constructor(record: ReadableRecord, partition: number, isExact: boolean) {
    this.#isExact = isExact;
    this.record = record;
    this.partition = partition;
  }

  get key(): unknown {
    return this.#key ??= this.#read("key", this.record.decodedKey);
  }

  get value(): unknown {
    return this.#value ??= this.#read("value", this.record.decodedValue);
  }

  /** Reads a field of a value that has no schema, or returns NEEDS_PARSING. */
  scanValue(scanner: FieldScanner): unknown {
    const { record } = this;
    if (this.#value !== undefined || record.decodedValue !== undefined || !(record instanceof RecordCursor)) {
      return NEEDS_PARSING;
    }
    const { payload, valueAt, valueEnd } = record;
    if (++this.#scans > MAX_SCANS || valueEnd - valueAt > MAX_SCANNED_BYTES) return NEEDS_PARSING;
    if (isStatedJson(record, "value") === false) return NEEDS_PARSING;
    return scanner.read(payload, valueAt, valueEnd);
  }

  /** The record's headers as an object. If a header name occurs several times, the last value wins. */
  get headers(): unknown {
    const { headers } = this.record;
    this.spend(headers.length * 100);
    return Object.fromEntries(headers.map(({ key, value }) => [key, value && this.#decode(value)]));
  }

  /**
   * Adds `cost` to the work done for this record. Throws {@link UsageError} if the total exceeds the limit. The search
   * fails in that case, because silently skipping the record could hide a match.
   */
  spend(cost: number): void {
    if ((this.#cost += cost) <= MAX_COST) return;
    throw new UsageError(
      `the filter is too expensive to evaluate for the record at offset ${this.record.offset} of ` +
        `partition ${this.partition}; simplify the filter, or skip this record by starting the filter ` +
        `with "offset != ${this.record.offset} &&"`,
    );
  }

  /** Returns a field of a value, and notes if the value only stands in for one that could not be decoded. */
  fieldOf(owner: unknown, name: unknown): unknown {
    if (this.#undecodedTexts?.includes(owner as string) && name !== "length") this.undecoded = "field";
    const field = fieldOf(owner, name);
    if (this.#rounded !== null) {
      this.needsExact ||= Array.isArray(field) ||
        (isNumeric(field) && this.#rounded.has(Math.abs(Number(plainNumber(field)))));
    }
    return field;
  }

  /** Converts a text that is compared with a number to Unix milliseconds, if it is a time. */
  timeOrText(text: string, isTimeExpected: boolean): number | string {
    if (!Number.isNaN(Number(text))) return text;
    this.spend(TIME_COST);
    const ms = parseTime(text);
    if (ms === null && isTimeExpected) this.hasUnreadTime = true;
    return ms ?? text;
  }

  /** Converts a value to text. Returns null for null and undefined. */
  textOf(value: unknown): string | null {
    if (value === null || value === undefined) return null;
    if (typeof value === "object" && this.#rounded !== null) this.needsExact = true;
    const text = typeof value === "object" ? printExact(value) : String(value);
    this.spend(text.length * (typeof value === "object" ? 4 : 1));
    return text;
  }

  #decode(bytes: Uint8Array): string {
    this.spend(bytes.length);
    return decodeUncached(bytes);
  }

  /**
   * Parses a key or value. Without a schema or a type header, only objects and arrays are parsed as JSON, so a key such
   * as "007" stays text.
   */
  #read(part: RecordPart, decoded: Decoded | undefined): unknown {
    const bytes = this.record[part];
    if (bytes === null) return null;
    const text = this.#decode(decoded?.withNumbers ?? decoded?.json ?? bytes);
    if (decoded?.json === null) {
      (this.#undecodedTexts ??= []).push(text);
      if (this.undecoded === "unused") this.undecoded = "read";
      return text;
    }
    const isJson = decoded !== undefined ||
      (isStatedJson(this.record, part) ?? (text[0] === "{" || /^\s*[[{]/.test(text)));
    if (!isJson) return text;
    try {
      if (!LONG_NUMBER.test(text)) return plain(JSON.parse(text));
      if (this.#isExact || text[0] !== "{") return plain(parseExact(text));
      for (const digits of text.match(LONG_NUMBERS)!) (this.#rounded ??= new Set()).add(Number(digits));
      return JSON.parse(text);
    } catch (error) {
      if (error instanceof SyntaxError) return text;
      throw error;
    }
  }
}

/**
 * Converts a parsed JSON number to a number of a filter, which keeps its digits. Other values are returned
 * unchanged.
 */
export function plain(value: unknown): unknown {
  if (value instanceof WrittenNumber) return numberOf(value.text);
  return typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER
    ? numberOf(String(value))
    : value;
}

/**
 * Returns the field `name` of `owner`, ignoring inherited properties. Returns undefined if `owner` is null or
 * undefined.
 */
function fieldOf(owner: unknown, name: unknown): unknown {
  if (owner === null || owner === undefined || typeof name === "object") return undefined;
  if (owner instanceof WrittenNumber) return undefined;
  const key = String(name);
  return Object.hasOwn(owner, key) ? plain((owner as Record<string, unknown>)[key]) : undefined;
}

/**
 * Replaces an object with NaN before an operator uses it. Otherwise JavaScript's type conversion could call a field
 * such as `toString`.
 */
export const primitive = (value: unknown): unknown =>
  typeof value === "object" && value !== null && !isNumeric(value) ? NaN : value;

// deno-lint-ignore eqeqeq -- the operator of the filter language
const looselyEqual = comparison((a, b) => a == b);
const strictlyEqual = (a: unknown, b: unknown) => isNumeric(a) && isNumeric(b) ? looselyEqual(a, b) : a === b;
const written = (value: unknown) => value instanceof WrittenNumber ? value.text : String(value);

/**
 * The implementations of the filter's binary operators, such as `<` and `+`. Both operands must be primitive values.
 */
export const operators: Readonly<Record<string, (a: unknown, b: unknown) => unknown>> = {
  "==": looselyEqual,
  "!=": (a, b) => !looselyEqual(a, b),
  "===": strictlyEqual,
  "!==": (a, b) => !strictlyEqual(a, b),
  "<": comparison((a, b) => a < b),
  "<=": comparison((a, b) => a <= b),
  ">": comparison((a, b) => a > b),
  ">=": comparison((a, b) => a >= b),
  "+": (a, b) => typeof a === "string" || typeof b === "string" ? written(a) + written(b) : add(a, b),
  "-": subtract,
  "*": multiply,
  "/": divide,
  "%": remainder,
};

/** Returns whether `list` contains `wanted`. A number and a bigint of the same value count as equal. */
export function hasElement(list: readonly unknown[], wanted: unknown): boolean {
  return list.some((one) => strictlyEqual(plain(one), wanted));
}

/**
 * The string methods that a filter may call. The filter compiler reads the `length` property of each function to know
 * how many arguments the method takes.
 */
export const textMethods: Readonly<Record<string, (text: string, argument: string) => unknown>> = {
  includes: (text, part) => text.includes(part),
  startsWith: (text, part) => text.startsWith(part),
  endsWith: (text, part) => text.endsWith(part),
  toLowerCase: (text) => text.toLowerCase(),
  toUpperCase: (text) => text.toUpperCase(),
  trim: (text) => text.trim(),
};

const MAX_TIME_LENGTH = 100;

/** Reads a time in ISO 8601, in UTC unless it has an offset. Returns null for any other text. */
export function parseTime(text: string): number | null {
  // Java writes the region after the offset (RFC 9557).
  return text.length > MAX_TIME_LENGTH
    ? null
    : parseMoment(text.replace(/(?<=Z|[+-]\d\d:\d\d)\[[^\]]+\]$/, ""));
}
