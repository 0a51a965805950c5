/** Finds the rows of a store that a query asks for. */

import { UsageError } from "../common/core/errors.ts";
import { typeOf } from "../common/schemas/typed.ts";
import { compactJson, keysOfText, searchedKeys, shownJson, typedKeys } from "./key_texts.ts";
import type { ReadKeys } from "./serdes/read_keys.ts";
import { isBytes } from "./serdes/serde.ts";
import { storedText, TYPED, valueOfStored } from "./serdes/values.ts";
import { KeyValueStore } from "./stores/key_value_store.ts";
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
