/** Finds the rows of a store that a query asks for. */

import { Buffer } from "node:buffer";
import { UsageError } from "../common/core/errors.ts";
import { isFields, parseExact, WrittenNumber } from "../common/core/text/exact_json.ts";
import { parseMoment } from "../common/core/text/moment.ts";
import { Decimal, isDecimal } from "../common/schemas/decimal.ts";
import { exactValueOf } from "../common/schemas/json/values.ts";
import { isRecord, typeOf } from "../common/schemas/typed.ts";
import type { ReadKeys } from "../common/serdes/read_keys.ts";
import { isBytes } from "../common/serdes/serde.ts";
import { isJson, jsonOf, storedText, TYPED, valueOfStored } from "../common/serdes/values.ts";
import { KeyValueStore } from "./stores/key_value_store.ts";
import type { KeyCodec } from "./stores/rows/key_codec.ts";
import { idOfNumber } from "./stores/rows/ordered_ids.ts";
import type { Store } from "./stores/store.ts";
import { TimeStore } from "./stores/time_store.ts";
import { VersionedStore } from "./stores/versioned_store.ts";

export interface RowQuery {
  readonly key?: string | undefined;
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
  readonly limit: number;
  /** Whether the keys are given as a store writes them. Otherwise they are given as a query shows them. */
  readonly isTyped?: boolean;
}

export interface QueriedRow {
  readonly key: unknown;
  readonly value: unknown;
  readonly timestamp: number;
  readonly start?: number;
  readonly end?: number;
  /** The sort key of the row in query results. */
  readonly order: string;
}

type QueriedStore =
  | KeyValueStore<unknown, unknown>
  | VersionedStore<unknown, unknown>
  | TimeStore<unknown, unknown>;

/** Throws {@link UsageError} if this kind of store does not support the query. */
function checked(store: Store, { key, from, to, sinceMs, untilMs }: RowQuery): QueriedStore {
  const refuse = (isGiven: unknown, what: string) => {
    if (isGiven !== undefined) throw new UsageError(what);
  };
  if (key !== undefined) refuse(from ?? to, "a query takes either one key or a range of keys");
  if (store instanceof KeyValueStore) {
    refuse(sinceMs ?? untilMs, "the store has no windows and no history, so it cannot be queried by time");
  } else if (store instanceof VersionedStore) {
    refuse(
      key === undefined ? true : sinceMs,
      "a query of a versioned store requires exactly one key, and does not support a time range",
    );
  } else if (store instanceof TimeStore) {
    refuse(from ?? to, "a window store can be queried by one key or by time, but not by a range of keys");
  } else throw new UsageError("the store is internal to a join, and cannot be queried");
  return store;
}

/**
 * Returns the first rows of each store that match `query`. Throws {@link UsageError} if the query does not fit them.
 */
export function rowsOf(stores: readonly Store[], query: RowQuery, readKeys?: ReadKeys): QueriedRow[][] {
  const { key, from, to, limit, isTyped } = query;
  const all = stores.map((store) => checked(store, query));
  const byKeys = (keysOf: (text: string, store: QueriedStore) => unknown[]) =>
    all.map((store) => keysOf(key!, store).flatMap((one) => firstOf(rowsOfKey(store, one, query), limit)));
  if (key !== undefined) {
    const keysOf = isTyped ? (text: string) => [valueOfStored(text)] : keysOfText;
    let found = byKeys(keysOf);
    if (readKeys !== undefined && found.flat().length === 0) {
      found = byKeys((text, store) => {
        const forms = keysOf(text, store).map((one) => readKeys.of(one));
        return [...new Map(forms.map((one) => [storedText(one), one])).values()];
      });
    }
    if (isTyped || found.flat().some((row) => typeof row.key === "object")) return found;
    return byKeys(searchedKeys).map((rows, at) => [...found[at]!, ...rows]);
  }
  return all.map((store) => {
    if (!(store instanceof KeyValueStore)) return firstOf(rowsOfKey(store, null, query), limit);
    if (!isTyped && (from ?? to) !== undefined) return rowsBetweenTexts(store, query);
    const [first, last] = [from, to].map((text) => text === undefined ? null : valueOfStored(text));
    return firstOf(rowsBetween(store, first, last), limit);
  });
}

function firstOf<T>(all: Iterable<T>, limit: number): T[] {
  const first: T[] = [];
  for (const one of all) if (first.push(one) === limit) break;
  return first;
}

/** For a store of windows, a `key` of null stands for all keys. */
function* rowsOfKey(
  store: QueriedStore,
  key: unknown,
  { sinceMs, untilMs }: RowQuery,
): Generator<QueriedRow> {
  if (store instanceof TimeStore) {
    const first = sinceMs ?? 0;
    const last = untilMs ?? Infinity;
    const rows = key === null ? store.between(first, last) : withKey(key, store.scan(key, first, last));
    for (const [found, row] of rows) {
      const order = idOfNumber(row.time) + idOfNumber(row.second) + store.keys.idOf(found);
      yield { key: found, value: row.value, timestamp: row.timestamp, ...store.windowOf(row), order };
    }
  } else if (store instanceof VersionedStore) {
    const row = store.get(key, untilMs);
    if (row !== null) yield { key, ...row, order: "" };
  } else yield* rowsBetween(store, key, key);
}

function* rowsBetween(
  store: KeyValueStore<unknown, unknown>,
  first: unknown,
  last: unknown,
): Generator<QueriedRow> {
  for (const [key, row] of store.range(first, last)) yield { key, ...row, order: store.keys.idOf(key) };
}

/** The bounds may have several types. The first type that both can have, and that has rows, counts. */
function rowsBetweenTexts(
  store: KeyValueStore<unknown, unknown>,
  { from, to, limit }: RowQuery,
): QueriedRow[] {
  const [firsts, lasts] = [from, to].map((text) => text === undefined ? [null] : keysOfText(text, store));
  if (firsts!.length === 0 || lasts!.length === 0) {
    throw new UsageError("the serde of the keys refuses the range");
  }
  const low = firsts![0];
  const high = lasts![0];
  if (store.keys.isJson && typeof low === "object" && typeof high === "object") {
    return firstOf(objectsBetween(store, [low, high], [from, to]), limit);
  }
  const isAlike = (one: unknown, other: unknown) =>
    one === null || other === null || typeOf(one) === typeOf(other);
  const pairs = firsts!.flatMap((first) =>
    lasts!.filter((last) => isAlike(first, last)).map((last) => [first, last])
  );
  for (
    const [first, last] of store.keys.isJson || pairs.length === 0
      ? [[low, high], ...pairs]
      : pairs.slice(0, 1)
  ) {
    const rows = firstOf(rowsBetween(store, first, last), limit);
    // Bytes have no range by value in a store of JSON, so an open range of them would take in other keys.
    if (rows.length > 0 && !(store.keys.isJson && isBytes(first ?? last) && !isBytes(rows[0]!.key))) {
      return rows;
    }
  }
  return [];
}

/** Objects are in the order of their JSON, also those whose ids have types in them. */
function* objectsBetween(
  store: KeyValueStore<unknown, unknown>,
  [first, last]: readonly unknown[],
  texts: readonly (string | undefined)[],
): Generator<QueriedRow> {
  for (const row of rowsBetween(store, first, last)) {
    if (row.order.startsWith(TYPED)) break;
    yield row;
  }
  const [from, to] = texts.map((text) => text && compactJson(text));
  for (const key of typedKeys(store)) {
    const shown = shownJson(key);
    if ((from ?? shown) <= shown && shown <= (to ?? shown)) yield* rowsBetween(store, key, key);
  }
}

function* withKey<T>(key: unknown, rows: Iterable<T>): Generator<[unknown, T]> {
  for (const row of rows) yield [key, row];
}

// Formats keys and values for the results of store queries, and finds the state store keys that a user's query text may
// mean. The text is JSON, so it can have several readings: 42 may stand for a number, a bigint, a decimal or a string.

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
const compactJson = (text: string): string => text.replace(/("(?:[^"\\]|\\.)*")|\s+/g, "$1");

/** Whether a key is shown as `text`. A table on a terminal shows strings without their quotes. */
function isShownAs(text: string): (key: unknown) => boolean {
  const texts = [compactJson(text), JSON.stringify(text)];
  return (key) => texts.includes(shownJson(key));
}

/** The usual reading of a text: as JSON, unless it is none or the state store has text keys. */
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
 * The keys that `text` may stand for, the usual one first. If the state store's serde accepts none, throws for a
 * built-in serde, and returns an empty list for a custom one.
 */
function keysOfText(text: string, { keys }: KeyedStore): unknown[] {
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
function* typedKeys(store: KeyedStore): Generator<unknown> {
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
function searchedKeys(text: string, store: KeyedStore): unknown[] {
  if (store.keys.isJson && !/^\s*[[{]/.test(text)) return [];
  const isShown = isShownAs(text);
  const found: unknown[] = [];
  for (const key of typedKeys(store)) if (typeof key === "object" && isShown(key)) found.push(key);
  return found;
}
