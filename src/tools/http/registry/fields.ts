/**
 * Reads the fields of a JSON request body. As in Confluent's registry, a string is accepted in place of a number or
 * boolean. A number or boolean is also accepted in place of a string. Many clients send such values.
 */

import { BOOLEAN, described, integer, type Rule, STRING } from "../../../common/core/input/rules.ts";
import { isFields, plainNumber, WrittenNumber } from "../../../common/core/text/exact_json.ts";
import { RegistryError } from "../../registry/errors.ts";

export type Fields = Readonly<Record<string, unknown>>;

const MAX_INT = 2 ** 31 - 1;
const INT = described("a whole number below 2^31", integer(-MAX_INT, MAX_INT));
const OBJECT: Rule = ["an object", isFields];
const OBJECTS: Rule = ["a list of objects", (value) => Array.isArray(value) && value.every(isFields)];
const LIST: Rule = ["a list of strings", Array.isArray];

/**
 * Returns the value of a field if it follows the rule, or null if it is missing. Throws `RegistryError` (400) for any
 * other value.
 */
function checked<T>(name: string, value: unknown, [expected, accepts]: Rule): T | null {
  if (value === null || value === undefined) return null;
  if (!accepts(value)) throw unreadable(name, expected);
  return value as T;
}

export function textIn(fields: Fields, name: string): string | null {
  const value = fields[name] ?? null;
  if (value instanceof WrittenNumber) return value.text;
  return checked(name, typeof value === "object" ? value : String(value), STRING);
}

/** Reads a field as an int32, truncating any fraction. Returns null if the field is missing. */
export function numberIn(fields: Fields, name: string): number | null {
  const value = plainNumber(fields[name] ?? null);
  if (typeof value === "string" && value.trim() === "") return null;
  const isNumber = typeof value === "number" || (typeof value === "string" && /^\s*[-+]?\d+\s*$/.test(value));
  return checked(name, isNumber ? Math.trunc(Number(value)) : value, INT);
}

export function flagIn(fields: Fields, name: string): boolean | null {
  const value = plainNumber(fields[name] ?? null);
  if (typeof value === "number") return value !== 0;
  const text = typeof value === "string" ? value.trim().toLowerCase() : null;
  if (text === "") return null;
  return checked(name, text === "true" || text === "false" ? text === "true" : value, BOOLEAN);
}

export function objectIn(fields: Fields, name: string): Fields | null {
  return checked(name, fields[name], OBJECT);
}

/** Reads a field as a list of objects. Returns null if the field is missing. */
export function objectsIn(fields: Fields, name: string): readonly Fields[] | null {
  return checked(name, fields[name], OBJECTS);
}

/** Reads a field as a sorted list of strings without duplicates. Returns null if the field is missing. */
export function textsIn(fields: Fields, name: string): readonly string[] | null {
  const list = checked<readonly unknown[]>(name, fields[name], LIST);
  if (list === null) return null;
  const texts = list.map((_, index) => textIn(list as unknown as Fields, String(index)));
  return [...new Set(texts.filter((one) => one !== null))].sort();
}

/** Reads an object whose values all have one type, ordered by key. */
export function mapIn<T>(
  fields: Fields,
  name: string,
  read: (map: Fields, key: string) => T | null,
): Readonly<Record<string, T>> | null {
  const map = objectIn(fields, name);
  if (map === null) return null;
  const entries = Object.keys(map).sort().map((key) => [key, read(map, key)] as const);
  return Object.fromEntries(entries.filter((one): one is readonly [string, T] => one[1] !== null));
}

/** Returns `fields` without the entries that are null. */
export function given<T extends object>(fields: { readonly [K in keyof T]: T[K] | null }): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null)) as T;
}

export function unreadable(name: string, wanted: string): RegistryError {
  return new RegistryError(400, `invalid field "${name}"; expected ${wanted}`);
}
