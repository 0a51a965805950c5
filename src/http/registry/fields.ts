/**
 * Reads the fields of a JSON request body. As in Confluent's registry, a string is accepted in place of a number or
 * boolean. A number or boolean is also accepted in place of a string. Many clients send such values.
 */

import { isFields, plainNumber, WrittenNumber } from "../../core/text/exact_json.ts";
import { RegistryError } from "../../registry/errors.ts";

export type Fields = Readonly<Record<string, unknown>>;

const MAX_INT = 2 ** 31 - 1;

export function textIn(fields: Fields, name: string): string | null {
  const value = fields[name] ?? null;
  if (value === null || typeof value === "string") return value;
  if (value instanceof WrittenNumber) return value.text;
  if (typeof value === "object") throw unreadable(name, "a string");
  return String(value);
}

/** Reads a field as an int32, truncating any fraction. Returns null if the field is missing. */
export function numberIn(fields: Fields, name: string): number | null {
  const value = plainNumber(fields[name] ?? null);
  if (value === null || (typeof value === "string" && value.trim() === "")) return null;
  const isNumber = typeof value === "number" || (typeof value === "string" && /^\s*[-+]?\d+\s*$/.test(value));
  const number = isNumber ? Math.trunc(Number(value)) : NaN;
  if (!(Math.abs(number) <= MAX_INT)) throw unreadable(name, "a whole number below 2^31");
  return number;
}

export function flagIn(fields: Fields, name: string): boolean | null {
  const value = plainNumber(fields[name] ?? null);
  if (value === null || typeof value === "boolean") return value;
  if (typeof value === "number") return value !== 0;
  const text = typeof value === "string" ? value.trim().toLowerCase() : null;
  if (text === "") return null;
  if (text !== "true" && text !== "false") throw unreadable(name, "true or false");
  return text === "true";
}

export function objectIn(fields: Fields, name: string): Fields | null {
  const value = fields[name] ?? null;
  if (value === null || isFields(value)) return value;
  throw unreadable(name, "an object");
}

/** Reads a field as a list of objects. Returns null if the field is missing. */
export function objectsIn(fields: Fields, name: string): readonly Fields[] | null {
  const value = fields[name] ?? null;
  if (value === null) return null;
  if (!Array.isArray(value) || !value.every(isFields)) throw unreadable(name, "a list of objects");
  return value;
}

/** Reads a field as a sorted list of strings without duplicates. Returns null if the field is missing. */
export function textsIn(fields: Fields, name: string): readonly string[] | null {
  const value = fields[name] ?? null;
  if (value === null) return null;
  if (!Array.isArray(value)) throw unreadable(name, "a list of strings");
  const texts = value.map((_, index) => textIn(value as unknown as Fields, String(index)));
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
