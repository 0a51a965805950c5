/**
 * Formats keys and values for the results of store queries, and finds the store keys that a user's query text may mean.
 * The text is JSON, so it can have several readings: 42 may stand for a number, a bigint, a decimal or a string.
 */

import { Buffer } from "node:buffer";
import { isFields, parseExact, WrittenNumber } from "../common/core/text/exact_json.ts";
import { parseMoment } from "../common/core/text/moment.ts";
import { Decimal, isDecimal } from "../common/schemas/decimal.ts";
import { isRecord, typeOf } from "../common/schemas/typed.ts";
import { isJson, jsonOf, TYPED } from "./serdes/values.ts";
import type { KeyCodec } from "./stores/rows/key_codec.ts";
import { exactValueOf } from "../common/schemas/json/values.ts";

/** How many readings of a text are looked up. A key with more of them is found by {@link searchedKeys}. */
const MAX_READINGS = 256;

export interface KeyedStore {
  readonly keys: KeyCodec<unknown>;
  /** Yields the id of each key that begins with `begin`. */
  keyIds(begin: string): Iterable<string>;
}

/** Replaces the values that JSON lacks with their names. */
function printable(value: unknown): unknown {
  if (typeof value === "number") return Number.isFinite(value) ? value : String(value);
  const type = typeOf(value);
  if (type === "Date") return Number.isNaN(Number(value)) ? "Invalid Date" : value;
  if (type === "Array" || type === "Set") return Array.from(value as Iterable<unknown>, printable);
  if (type === "Map") return new Map(printable([...value as Map<unknown, unknown>]) as [unknown, unknown][]);
  if (!isRecord(value) || typeof value["toJSON"] === "function") return value;
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, printable(field)]));
}

/** The JSON of a key or value in the result of a query. */
export const shownJson = (value: unknown): string => jsonOf(isJson(value) ? value : printable(value));

/** Removes the white space between the tokens of JSON. */
export const compactJson = (text: string): string => text.replace(/("(?:[^"\\]|\\.)*")|\s+/g, "$1");

/** Whether a key is shown as `text`. A table on a terminal shows strings without their quotes. */
function isShownAs(text: string): (key: unknown) => boolean {
  const texts = [compactJson(text), JSON.stringify(text)];
  return (key) => texts.includes(shownJson(key));
}

/** The usual reading of a text: as JSON, unless it is none or the store has text keys. */
function usualKey(text: string, keys: KeyCodec<unknown>): unknown {
  if (keys.isText) return text;
  try {
    return (keys.isJson && /^-?\d+$/.test(text) ? exactValueOf(text) : JSON.parse(text)) ?? text;
  } catch {
    return text;
  }
}

function readingsOfString(text: string): unknown[] {
  const bytes = Buffer.from(text, "base64");
  return [
    text,
    ...new Date(text).toJSON() === text || text === "Invalid Date" ? [new Date(text)] : [],
    ...bytes.toString("base64") === text ? [new Uint8Array(bytes)] : [],
    ...["NaN", "Infinity", "-Infinity"].includes(text) ? [Number(text)] : [],
  ];
}

/** The values that are shown as the parsed `json`, without those that have a map or a set in them. */
function readingsOfJson(json: unknown): unknown[] {
  if (typeof json === "string") return readingsOfString(json);
  if (typeof json === "number" || json instanceof WrittenNumber) {
    const text = json instanceof WrittenNumber ? json.text : String(json);
    const isInteger = /^-?\d{1,100}$/.test(text);
    return [
      ...isInteger && String(Number(text)) !== text ? [] : [Number(text)],
      ...isInteger ? [BigInt(text)] : [],
      ...isDecimal(text) ? [new Decimal(text)] : [],
    ];
  }
  if (!Array.isArray(json) && !isFields(json)) return [json];
  let all: [string, unknown][][] = [[]];
  for (const [name, field] of Object.entries(json)) {
    const readings = readingsOfJson(field).map((one): [string, unknown] => [name, one]);
    all = readings.slice(0, MAX_READINGS / all.length).flatMap((one) =>
      all.map((before) => [...before, one])
    );
  }
  return all.map((fields) => Array.isArray(json) ? fields.map(([, one]) => one) : Object.fromEntries(fields));
}

function readingsOf(text: string): unknown[] {
  let json: unknown = null;
  try {
    json = parseExact(text);
  } catch {
    // The text is a string without quotes.
  }
  const ms = parseMoment(text.replaceAll('"', ""));
  return [
    ...json === null ? [] : readingsOfJson(json),
    ...readingsOfString(text),
    ...text === "0" ? [-0] : [],
    ...ms === null ? [] : [new Date(ms)],
  ];
}

/**
 * The keys that `text` may stand for, the usual one first. If the store's serde accepts none, throws for a built-in
 * serde, and returns an empty list for a custom one.
 */
export function keysOfText(text: string, { keys }: KeyedStore): unknown[] {
  if (keys.isText) return [text];
  const isShown = isShownAs(text);
  const found = new Map<string, unknown>();
  const errors: unknown[] = [];
  for (const [index, reading] of [usualKey(text, keys), ...readingsOf(text)].entries()) {
    try {
      const id = keys.idOf(reading);
      const key = keys.keyOf(id);
      // A serde of the application may turn a value of the wrong type into the bytes of another key.
      if (index === 0 || keys.isJson || isShown(key)) found.set(id, key);
    } catch (error) {
      errors.push(error);
    }
  }
  if (found.size === 0 && keys.isBuiltIn) throw errors[0];
  return [...found.values()];
}

/** Yields the keys that {@link keysOfText} may miss: objects with types that JSON lacks, and those of other serdes. */
export function* typedKeys(store: KeyedStore): Generator<unknown> {
  const { keys } = store;
  if (keys.isJson) {
    for (const begin of ['["Array"', '["Map"', '["Set"', "{"]) {
      for (const id of store.keyIds(TYPED + begin)) yield keys.keyOf(id);
    }
  } else if (!keys.isBuiltIn) {
    const [first] = store.keyIds("");
    if (first === undefined || isJson(keys.keyOf(first))) return;
    for (const id of store.keyIds("")) yield keys.keyOf(id);
  }
}

/** Searches the {@link typedKeys} of a store for those that are shown as `text`. */
export function searchedKeys(text: string, store: KeyedStore): unknown[] {
  if (store.keys.isJson && !/^\s*[[{]/.test(text)) return [];
  const isShown = isShownAs(text);
  const found: unknown[] = [];
  for (const key of typedKeys(store)) if (typeof key === "object" && isShown(key)) found.push(key);
  return found;
}
