/**
 * The key-value state store: the last value of each key. A row's id is its serialized key, with one character per byte.
 */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { Decimal } from "../../common/schemas/decimal.ts";
import { typeOf } from "../../common/schemas/typed.ts";
import type { AnySerde } from "../../common/serdes/serde.ts";
import { TYPED } from "../../common/serdes/values.ts";
import { type Timed, ValueCodec } from "./rows/cell.ts";
import { idOfBytes, KeyCodec } from "./rows/key_codec.ts";
import type { Rows } from "./rows/rows.ts";
import type { Store, StoreParts, StoreSpec } from "./store.ts";

export interface KeyValueOptions {
  readonly name: string;
  readonly keySerde: AnySerde;
  readonly valueSerde: AnySerde;
  readonly source?: StoreSpec["source"];
}

/**
 * The maximum number of scans that are tracked at a time. The limit is needed because an application may never finish a
 * scan.
 */
const MAX_SCANS = 8;

export class KeyValueStore<K, V> implements Store {
  readonly keys: KeyCodec<K>;
  readonly #values: ValueCodec<V>;
  readonly #parts: StoreParts;
  readonly #rows: Rows;
  /** For each scan in progress, the ids that were added since it began. */
  #scans: Set<string>[] = [];

  constructor({ name, keySerde, valueSerde }: KeyValueOptions, parts: StoreParts) {
    this.keys = new KeyCodec(keySerde, name, parts.keyForm);
    this.#values = new ValueCodec(valueSerde, name);
    this.#parts = parts;
    this.#rows = parts.rows();
  }

  get(key: K): Timed<V> | null {
    return this.#values.timed(this.#rows.get(this.keys.idOf(key)));
  }

  /** Sets the value of `key`. A null value removes the key. */
  put(key: K, value: V | null, timestamp: number): void {
    const id = this.keys.idOf(key);
    const held = this.#values.heldOf(value);
    this.#parts.checkRow(id, held, timestamp);
    if (this.#scans.length > 0 && this.#rows.get(id) === null) {
      for (const added of this.#scans) added.add(id);
    }
    this.#rows.put(id, held, timestamp);
  }

  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    this.#rows.set(this.keys.restoredId(key), this.#values.restored(value), timestamp);
  }

  /** Loads a record from the table's source topic. Unlike {@link restore}, it also writes the row to the changelog. */
  takeOver(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    this.#rows.put(this.keys.restoredId(key), this.#values.restored(value), timestamp);
  }

  /** Yields the id of each key that begins with `begin`. */
  *keyIds(begin: string): Generator<string> {
    for (const [id] of this.#rows.range(begin, null)) {
      if (!id.startsWith(begin)) return;
      yield id;
    }
  }

  /**
   * The rows from one key to another, both included, in byte order of the keys. Rows added during the scan are skipped.
   */
  *range(from: K | null, to: K | null): Generator<[K, Timed<V>]> {
    const { first, end, also, has } = keyRange(this.keys, from, to);
    const added = new Set<string>();
    this.#scans = [...this.#scans.slice(1 - MAX_SCANS), added];
    try {
      for (const span of [{ first, end }, ...also ?? []]) {
        for (const [id, cell] of this.#rows.range(span.first, span.end)) {
          if (added.has(id)) continue;
          const key = this.keys.keyOf(id);
          if (has(key)) yield [key, this.#values.timed(cell)!];
        }
      }
    } finally {
      this.#scans = this.#scans.filter((one) => one !== added);
    }
  }
}

export function keyValueStore<K, V>(options: KeyValueOptions): StoreSpec<KeyValueStore<K, V>> {
  return {
    name: options.name,
    layout: "rows by key",
    serdes: options,
    retentionMs: null,
    ...(options.source === undefined ? {} : { source: options.source }),
    open: (parts) => new KeyValueStore<K, V>(options, parts),
  };
}

// Plans the scan for a range query of a store. Rows are sorted by id, which is the serialized key, so 10 may come
// before 9, and -1 may come last. For numbers, dates and JSON strings, the scan may therefore cover more ids, up to the
// whole store, and `has` filters the keys by value.

export interface KeyRange<K> {
  /** The first id to read. */
  readonly first: string;
  /** The id before which reading stops; null to read to the end. */
  readonly end: string | null;
  /** Later ids to read as well. */
  readonly also?: readonly { readonly first: string; readonly end: string }[];
  /** Whether the key of an id that was read is in the range. */
  readonly has: (key: K) => boolean;
}

type Numeric = number | bigint | Decimal;

const isNumber = (value: unknown): value is Numeric =>
  typeof value === "number" || typeof value === "bigint" || typeOf(value) === "SluiceDecimal";

function isAtMost(one: Numeric, other: Numeric): boolean {
  const isExact = [one, other].some((number) => typeof number === "object") &&
    [one, other].every((number) => typeof number !== "number" || Number.isFinite(number));
  return isExact ? new Decimal(one).compare(other) <= 0 : one <= other;
}

/** The ids of decimals and bigints in a store of JSON. They come after those of all plain numbers. */
const TYPED_NUMBERS = ["Decimal", "bigint"].map((type) => ({
  first: `${TYPED}["${type}"`,
  end: `${TYPED}["${type}"\xff`,
}));

const isDate = (value: unknown): value is Date => typeOf(value) === "Date";

/** The range from one key to another, both included. Null leaves that side open. */
function keyRange<K>(keys: KeyCodec<K>, from: K | null, to: K | null): KeyRange<K> {
  const first = from === null ? "" : keys.idOf(from);
  const last = to === null ? null : keys.idOf(to);
  const end = last === null ? null : `${last}\0`;
  if (keys.isJson && first !== last && [from ?? to, to ?? from].every((one) => typeof one === "string")) {
    return quotedRange(from as string | null, to as string | null);
  }
  if (keys.isJson && first !== last && [from ?? to, to ?? from].every(isDate)) {
    const since = Number(from ?? -Infinity);
    const until = Number(to ?? Infinity);
    return { first: "", end: null, has: (key) => isDate(key) && since <= +key && +key <= until };
  }
  const low = from ?? -Infinity;
  const high = to ?? Infinity;
  const isByValue = (keys.isJson || keys.isBinaryNumber) && (from ?? to) !== null && first !== last;
  if (!isByValue || !isNumber(low) || !isNumber(high)) return { first, end, has: () => true };
  const has = (key: K) => isNumber(key) && isAtMost(low, key) && isAtMost(key, high);
  // Between such bounds, all numbers of the range have their ids between those of the bounds.
  const isInOrder = keys.isBinaryNumber
    ? Number(low) >= 0
    : Number(low) >= 1 && first.length === last?.length && [low, high].every(Number.isSafeInteger);
  return isInOrder
    ? { first, end, also: keys.isJson ? TYPED_NUMBERS : [], has }
    : { first: "", end: null, has };
}

/** The texts between two others, in a store of JSON. Its quotes and escapes sort "a b" before "a". */
function quotedRange<K>(from: string | null, to: string | null): KeyRange<K> {
  const idOf = (text: string) => idOfBytes(encodeUtf8(text));
  const low = idOf(from ?? "");
  const high = to === null ? null : idOf(to);
  // All of them begin as both bounds do, and JSON writes these characters as they are.
  let length = 0;
  while (low[length] === high?.[length] && /[ !#-[\]-~]/.test(low.charAt(length))) length++;
  const first = `"${low.slice(0, length)}`;
  const isBetween = (id: string) => low <= id && (high === null || id <= high);
  return { first, end: `${first}\xff`, has: (key) => typeof key === "string" && isBetween(idOf(key)) };
}
