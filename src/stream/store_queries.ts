/** Finds the rows of a store that a query asks for. */

import { UsageError } from "../core/errors.ts";
import type { KeyCodec } from "./stores/rows/key_codec.ts";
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

/** Converts the key text of a query into a key of the store. */
export type KeyOfText = (text: string, keys: KeyCodec<unknown>) => unknown;

/**
 * Yields the rows of `store` that match `query`. Throws {@link UsageError} if this kind of store does not support the
 * query.
 */
export function* rowsOf(store: Store, query: RowQuery, keyOf: KeyOfText): Generator<QueriedRow> {
  const { key, from, to, sinceMs, untilMs } = query;
  const refuse = (isGiven: unknown, what: string) => {
    if (isGiven !== undefined) throw new UsageError(what);
  };
  if (key !== undefined) refuse(from ?? to, "a query takes either one key or a range of keys");
  if (store instanceof KeyValueStore) {
    refuse(sinceMs ?? untilMs, "the store has no windows and no history, so it cannot be queried by time");
    const [first, last] = [key ?? from, key ?? to].map((text) =>
      text === undefined ? null : keyOf(text, store.keys)
    );
    for (const [found, row] of store.range(first, last)) {
      yield { key: found, ...row, order: store.keys.idOf(found) };
    }
  } else if (store instanceof VersionedStore) {
    refuse(
      key === undefined ? true : sinceMs,
      "a query of a versioned store requires exactly one key, and does not support a time range",
    );
    const wanted = keyOf(key!, store.keys);
    const row = store.get(wanted, untilMs);
    if (row !== null) yield { key: wanted, ...row, order: "" };
  } else if (store instanceof TimeStore) {
    refuse(from ?? to, "a window store can be queried by one key or by time, but not by a range of keys");
    const [first, last] = [sinceMs ?? 0, untilMs ?? Infinity];
    const wanted = key === undefined ? null : keyOf(key, store.keys);
    const rows = wanted === null
      ? store.between(first, last)
      : withKey(wanted, store.scan(wanted, first, last));
    for (const [found, row] of rows) {
      const order = idOfNumber(row.time) + idOfNumber(row.second) + store.keys.idOf(found);
      yield { key: found, value: row.value, timestamp: row.timestamp, ...store.windowOf(row), order };
    }
  } else throw new UsageError("the store is internal to a join, and cannot be queried");
}

function* withKey<T>(key: unknown, rows: Iterable<T>): Generator<[unknown, T]> {
  for (const row of rows) yield [key, row];
}
