/**
 * Converts keys and values to and from text. Also deep-copies values, sorts the fields of keys, and prepares values for
 * schema encoders.
 *
 * Plain JSON cannot represent dates, sets, maps, bytes, decimals, big integers and non-finite numbers. These values are
 * written:
 * - with a type tag in stores and internal topics, so that they can be restored,
 * - in the closest JSON form in sink topics, except that non-finite numbers are rejected there.
 *
 * Stores reject instances of other classes with methods. Sinks write their `toJSON` result or their own fields.
 */

import { Buffer } from "node:buffer";
import { inspect } from "node:util";
import { UsageError } from "../core/errors.ts";
import { Decimal } from "../schemas/decimal.ts";
import { typeOf } from "../schemas/typed.ts";
import { refusePromise } from "./promises.ts";

/** The prefix that marks a text as a value with type tags. Valid JSON never begins with this prefix. */
export const TYPED = "~";
const MAX_DEPTH = 1_000;
const SHOWN_LENGTH = 80;
/** The binary types that are rejected, because `JSON.stringify` would write `{}` and lose their bytes. */
const OPAQUE_BYTES = new Set(["ArrayBuffer", "SharedArrayBuffer", "DataView", "Blob", "File"]);

type Fields = Record<string, unknown>;

/** Whether an object is plain data: an object literal, or an instance of a class without methods. */
function isFields(value: object): value is Fields {
  for (let of = Object.getPrototypeOf(value); of !== null && of !== Object.prototype;) {
    const parent = Object.getPrototypeOf(of);
    if (parent !== null && Reflect.ownKeys(of).length > 1) return false;
    of = parent;
  }
  return true;
}

const isJsonNumber = (value: number, isExact: boolean) =>
  Number.isFinite(value) && !(isExact && Object.is(value, -0));

/**
 * Whether a value survives a round trip through JSON. An undefined field counts as missing, and -0 as 0 unless
 * `isExact` is set. Only with `isStored` do the fields and methods of arrays count.
 */
export function isJson(value: unknown, depth = 0, isExact = false, isStored = false): boolean {
  if (typeof value === "string" || typeof value === "boolean" || value === null) return true;
  if (typeof value === "number") return isJsonNumber(value, isExact);
  if (typeof value !== "object") return false;
  if (depth > MAX_DEPTH) {
    throw new UsageError(`a key or value has a circular reference, or is more than ${MAX_DEPTH} levels deep`);
  }
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) {
      if (!isJson(value[index], depth + 1, isExact, isStored)) return false;
    }
    if (!isStored) return true;
    // The array has no holes, so any further key is a field.
    const isPlain = Object.getPrototypeOf(value) === Array.prototype &&
      Object.keys(value).length === value.length;
    return isPlain || extrasOf(value, "Array") === null;
  }
  if (!isFields(value)) return false;
  for (const name in value) {
    const field = value[name];
    if (field !== undefined && !isJson(field, depth + 1, isExact, isStored)) return false;
  }
  return true;
}

/**
 * Returns a deep copy of a value that is needed again after a function of the application has had it, because that
 * function may modify it. Objects that cannot be stored cannot be copied either, and stay shared.
 */
export function unshared<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  return isFlat(value) ? { ...value } : deepCopy(value, new Map()) as T;
}

/** Whether a value is an object literal without other objects in it, as most are. */
function isFlat(value: object): boolean {
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const name in value) {
    const field = (value as Fields)[name];
    if (typeof field === "object" && field !== null) return false;
  }
  return true;
}

/** `copies` has the objects that were copied so far, so that a circular reference ends. */
function deepCopy(value: unknown, copies: Map<object, unknown>): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (copies.has(value)) return copies.get(value);
  const noted = <T>(copy: T): T => (copies.set(value, copy), copy);
  const type = typeOf(value);
  if (extrasOf(value, type) !== null) return value;
  if (Array.isArray(value)) {
    const copy = noted(value.slice());
    value.forEach((one, index) => copy[index] = deepCopy(one, copies));
    return copy;
  }
  if (type === "Date") return noted(new Date(value as Date));
  if (type === "Uint8Array") return noted(Uint8Array.prototype.slice.call(value));
  if (type === "Set") {
    const copy = noted(new Set());
    for (const one of value as Set<unknown>) copy.add(deepCopy(one, copies));
    return copy;
  }
  if (type === "Map") {
    const copy = noted(new Map());
    for (const [key, one] of value as Map<unknown, unknown>) copy.set(key, deepCopy(one, copies));
    return copy;
  }
  if (type !== "Object" || !isFields(value)) return value;
  const copy = noted<Fields>(Object.setPrototypeOf({ ...value }, Object.getPrototypeOf(value)));
  for (const name of Object.keys(copy)) copy[name] = deepCopy(copy[name], copies);
  return copy;
}

const base64Of = (bytes: object) => Buffer.from(bytes as Uint8Array).toString("base64");

const mapFields = (fields: object, map: (field: unknown) => unknown): Fields =>
  Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, map(field)]));

/**
 * Converts a value to JSON with type tags. Each array and each non-JSON value becomes an array that begins with the
 * name of its type.
 */
function typed(value: unknown, depth: number, isExact: boolean, keepsBuffer: boolean): unknown {
  if (value === undefined) return ["undefined"];
  if (typeof value === "bigint") return ["bigint", String(value)];
  if (typeof value === "number") {
    return isJsonNumber(value, isExact) ? value : ["number", value === 0 ? "-0" : String(value)];
  }
  if (typeof value === "string" || typeof value === "boolean" || value === null) return value;
  if (typeof value !== "object") {
    throw new UsageError(`cannot store a value of type ${typeof value} in a state store`);
  }
  // The value is nested too deeply. `isJson` is called here only because it throws the right error.
  if (depth > MAX_DEPTH) isJson(value, depth);
  refusePromise(value, "a key or value");
  const inner = (one: unknown) => typed(one, depth + 1, isExact, keepsBuffer);
  const type = typeOf(value);
  const extras = extrasOf(value, type);
  if (extras !== null) throw unstorable(value, extras);
  if (type === "Date") return [type, String((value as Date).getTime())];
  if (type === "Uint8Array") {
    return keepsBuffer && Buffer.isBuffer(value)
      ? [type, base64Of(value), "Buffer"]
      : [type, base64Of(value)];
  }
  if (type === "SluiceDecimal") return ["Decimal", String(value)];
  if (["Array", "Set", "Map"].includes(type)) return [type, Array.from(value as Iterable<unknown>, inner)];
  if (isFields(value)) return mapFields(value, inner);
  throw unstorable(value, "methods");
}

function unstorable(value: object, lost: string): UsageError {
  return new UsageError(
    `an object of class ${value.constructor?.name} cannot be stored, because its ${lost} would be lost; ` +
      'use plain objects, arrays, Date, Set, Map, Uint8Array or bigint, or set a serde in the option "value"',
  );
}

function untyped(json: unknown): unknown {
  if (typeof json !== "object" || json === null) return json;
  if (!Array.isArray(json)) return mapFields(json, untyped);
  const [type, content, subclass] = json;
  if (type === "undefined") return undefined;
  if (type === "bigint") return BigInt(content);
  if (type === "number") return Number(content);
  if (type === "Decimal") return new Decimal(content);
  if (type === "Date") return new Date(Number(content));
  if (subclass === "Buffer") return Buffer.from(content, "base64");
  if (type === "Uint8Array") return new Uint8Array(Buffer.from(content, "base64"));
  const elements = content.map(untyped);
  return type === "Set" ? new Set(elements) : type === "Map" ? new Map(elements) : elements;
}

/**
 * Serializes a value so that {@link valueOfStored} can restore it. Uses plain JSON if that loses nothing, and JSON with
 * type tags otherwise. Keeping -0 (`isExact`) and the class `Buffer` is optional, because neither may make keys differ.
 */
export function storedText(value: unknown, isExact = false, keepsBuffer = isExact): string {
  return isJson(value, 0, isExact, true)
    ? JSON.stringify(value)
    : TYPED + JSON.stringify(typed(value, 0, isExact, keepsBuffer));
}

/** `parse` reads a text without type tags. */
export function valueOfStored(text: string, parse: (json: string) => unknown = JSON.parse): unknown {
  return text.startsWith(TYPED) ? untyped(JSON.parse(text.slice(TYPED.length))) : parse(text);
}

/** The beginning of a value as JavaScript writes it, for a message. */
export function shownValue(value: unknown): string {
  const text = inspect(value, { breakLength: Infinity, compact: true, depth: 4 });
  return text.length > SHOWN_LENGTH ? `${text.slice(0, SHOWN_LENGTH)}…` : text;
}

const byName = (entries: Iterable<readonly [unknown, unknown]>) =>
  new Map(Array.from(entries, ([name, field]) => [String(name), field]));

/** Throws unless the items, entries or fields that are written for an object are all that it has. */
function checkContent(value: object, type: string): void {
  if (type === "Array") return;
  if (extraFieldOf(value, type) !== undefined) {
    throw new UsageError(
      `an object of type ${type} would be written without its own fields; convert it to plain data`,
    );
  }
  if (type === "Map") {
    const map = value as Map<unknown, unknown>;
    if (![...map.keys()].some((key) => typeof key === "object") && byName(map).size < map.size) {
      throw new UsageError(
        "keys of a Map have the same text, so only one of their values would be written; use keys of one type",
      );
    }
  } else if (type !== "Object" && type !== "Set" && !ArrayBuffer.isView(value) && !OPAQUE_BYTES.has(type)) {
    throw new UsageError(
      `an object of type ${type} would be written without its content; convert it to plain data`,
    );
  }
}

/**
 * Converts a value to the closest JSON text. Returns undefined for values that JSON omits from objects, such as
 * functions.
 */
function nearestJson(value: unknown, depth: number): string | undefined {
  if (typeof value === "bigint") return String(value);
  if (typeof value === "number" && !Number.isFinite(value)) {
    throw new UsageError(`${value} cannot be represented in JSON`);
  }
  // Without an exponent, such a number would be read back as a bigint, like those beside it.
  if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER) return value.toExponential();
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (depth > MAX_DEPTH) isJson(value, depth);
  refusePromise(value, "a key or value");
  const inner = (one: unknown) => nearestJson(one, depth + 1);
  const type = typeOf(value);
  if (type === "SluiceDecimal") return String(value);
  if (type === "Date" && Number.isNaN(Number(value))) {
    throw new UsageError("an invalid Date cannot be represented in JSON");
  }
  if (typeof (value as Fields)["toJSON"] === "function") return JSON.stringify(value);
  checkContent(value, type);
  if (type === "Uint8Array") return `"${base64Of(value)}"`;
  if (OPAQUE_BYTES.has(type)) {
    throw new UsageError(
      `an object of type ${type} cannot be represented in JSON; convert it to a Uint8Array`,
    );
  }
  if (type === "Array" || type === "Set") {
    return `[${Array.from(value as Iterable<unknown>, (one) => inner(one) ?? "null").join()}]`;
  }
  const entries = type === "Map" ? [...value as Map<unknown, unknown>] : Object.entries(value);
  // A map with object keys is written as a list of pairs, because no other form can hold such keys.
  if (entries.some(([name]) => typeof name === "object")) return inner(entries);
  const fields = (type === "Map" ? [...byName(entries)] : entries).flatMap(([name, field]) => {
    const text = inner(field);
    return text === undefined ? [] : `${JSON.stringify(String(name))}:${text}`;
  });
  return `{${fields.join()}}`;
}

/**
 * Serializes a value as JSON for a sink topic. A set becomes an array, a map becomes an object, and bytes become
 * Base64. Throws for values that JSON cannot represent.
 */
export function jsonOf(value: unknown): string {
  if (Number.isFinite(value)) return `${value}`;
  const text = isJson(value) ? JSON.stringify(value) : nearestJson(value, 0);
  if (text === undefined) {
    throw new UsageError(`a value of type ${typeof value} cannot be represented in JSON`);
  }
  if (text === "null") throw new UsageError(`${value} cannot be represented in JSON`);
  return text;
}

/**
 * Returns a value as the encoders of schemas take it: with the structure of its JSON, but with bytes, dates, decimals
 * and numbers as they are. A `Map` becomes an object unless `keepsMaps` is set.
 */
export function forSchema(value: unknown, keepsMaps: boolean, depth = 0): unknown {
  if (typeof value === "function" || typeof value === "symbol") return undefined;
  if (typeof value !== "object" || value === null) return value;
  if (depth > MAX_DEPTH) isJson(value, depth);
  refusePromise(value, "a key or value");
  const inner = (one: unknown) => forSchema(one, keepsMaps, depth + 1);
  const type = typeOf(value);
  if (type === "Uint8Array" || type === "Date" || type === "SluiceDecimal") return value;
  const isList = type === "Array" || type === "Set";
  if (!isList && (OPAQUE_BYTES.has(type) || typeof (value as Fields)["toJSON"] === "function")) {
    return JSON.parse(jsonOf(value));
  }
  checkContent(value, type);
  if (isList) return Array.from(value as Iterable<unknown>, (one) => inner(one) ?? null);
  const entries = (type === "Map" ? [...value as Map<unknown, unknown>] : Object.entries(value))
    .map(([name, field]) => [name, inner(field)] as const).filter(([, field]) => field !== undefined);
  if (type === "Map" && keepsMaps) return new Map(entries);
  return entries.some(([name]) => typeof name === "object") ? inner(entries) : Object.fromEntries(entries);
}

/**
 * Returns the key with its properties sorted by name, so that equal keys have equal bytes. Objects of a class, such as
 * sets, stay as they are.
 */
export function sortedKey(key: unknown): unknown {
  if (typeof key !== "object" || key === null) return key;
  if (Array.isArray(key)) return key.map(sortedKey);
  if (Object.getPrototypeOf(Object.getPrototypeOf(key) ?? Object.prototype) !== null) return key;
  return Object.fromEntries(
    Object.keys(key).sort().map((name) => [name, sortedKey((key as Fields)[name])]),
  );
}

// Detects custom fields and subclass methods on an Array, Set, Map, Date or Uint8Array. Serialization keeps only the
// content of these types, so callers use this to reject such a value or to warn of the loss.

const TYPES = new Set(["Array", "Set", "Map", "Date", "Uint8Array"]);
/** The fields of the result of `match` that only repeat its arguments and their position. */
const OF_MATCH = ["index", "input"];

/** Whether a class between `value` and its built-in `type` has methods. Names also identify those of another realm. */
function hasMethods(value: object, type: string): boolean {
  for (let of = Object.getPrototypeOf(value); of !== null; of = Object.getPrototypeOf(of)) {
    const name = Object.hasOwn(of, "constructor") ? of.constructor.name : "";
    if (name === type || name === "Buffer") return false;
    if (Reflect.ownKeys(of).length > 1) return true;
  }
  return false;
}

function extraFieldOf(value: object, type: string): string | undefined {
  if (!TYPES.has(type)) return undefined;
  // Listing the keys of bytes would make a text for each byte.
  if (type === "Uint8Array" && [type, "Buffer"].includes(value.constructor?.name)) return undefined;
  const names = Object.keys(value);
  const { length = 0 } = type === "Array" || type === "Uint8Array" ? value as ArrayLike<unknown> : {};
  // The indexes come first.
  const extra = names.slice(names.findLastIndex((name) => Number(name) < length) + 1);
  const isMatch = type === "Array" && OF_MATCH.every((name) => extra.includes(name));
  return extra.find((name) =>
    Reflect.get(value, name) !== undefined && !(isMatch && OF_MATCH.includes(name))
  );
}

/**
 * Returns, in words, what a copy of the content of `value` would lack; null if nothing, or if `type` is another one.
 */
function extrasOf(value: object, type: string): string | null {
  if (!TYPES.has(type)) return null;
  if (hasMethods(value, type)) return "methods";
  const field = extraFieldOf(value, type);
  return field === undefined ? null : `field "${field}"`;
}
