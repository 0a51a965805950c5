/**
 * A store whose rows have a key and a time. The time is a window's start, a session's end, or the timestamp of a record
 * that waits for a join. If the state store has a retention, rows expire when a row with a sufficiently later time is
 * written.
 */

import { UsageError } from "../../common/core/errors.ts";
import type { StatedType } from "../../common/schemas/wire_format.ts";
import type { AnySerde } from "../../common/serdes/serde.ts";
import { type Cell, type Held, ValueCodec } from "./rows/cell.ts";
import { bytesOfId, idOfBytes, KeyCodec } from "./rows/key_codec.ts";
import {
  AFTER_NUMBERS,
  idOfNumber,
  keyIdsIn,
  NUMBER_LENGTH,
  numberIn,
  PREFIX_LENGTH,
  prefixOf,
} from "./rows/ordered_ids.ts";
import type { Rows } from "./rows/rows.ts";
import type { Store, StoreParts, StoreSpec } from "./store.ts";

/** The layout of the state stores of a join of streams. */
export const JOINED_RECORDS = "records of a join";

export interface TimeStoreOptions {
  readonly name: string;
  readonly layout: string;
  readonly closing?: string | undefined;
  readonly keySerde: AnySerde;
  readonly valueSerde: AnySerde;
  /** How long rows are kept, in milliseconds of stream time. Null keeps them until they are removed explicitly. */
  readonly retentionMs: number | null;
  /** Whether a row is still there when it is exactly as old as the retention. */
  readonly includesLimit?: () => boolean;
  /** The size of {@link TimeRow.second} in a changelog key, in bytes: 4 for windows and joins, and 8 for sessions. */
  readonly secondBytes: 4 | 8;
  /** The length of the windows, if all have the same length. */
  readonly windowMs?: number;
}

export interface TimeRow<V> {
  readonly time: number;
  /**
   * The secondary sort key of the row:
   * - For a session, the start time.
   * - For a record, a sequence number that orders records with the same time.
   * - For a window, 0.
   */
  readonly second: number;
  readonly value: V;
  readonly timestamp: number;
  readonly keyType: StatedType | null;
}

/** A row to be stored. A null value removes the row. */
type NewRow<V> = Pick<TimeRow<V | null>, "time" | "value" | "timestamp"> & Partial<TimeRow<V | null>>;

/** The overhead of a row in {@link TimeStore.usedBytes}, besides its key and value. */
const ROW_BYTES = 400;
/** The combined length of the two encoded numbers in a row id, `time` and `second`. */
const TIMES_LENGTH = 2 * NUMBER_LENGTH;

export class TimeStore<K, V> implements Store {
  readonly keys: KeyCodec<K>;
  readonly #options: TimeStoreOptions;
  readonly #values: ValueCodec<V>;
  readonly #parts: StoreParts;
  /** The rows, sorted by key, then by time, then by the secondary sort key {@link TimeRow.second}. */
  readonly #rows: Rows;
  /** A time index of the rows, sorted by `time`, then by `second`, then by key. Its entries have no values. */
  readonly #times: Rows;
  /**
   * The saved counters of the state store. `observedMs` is the largest row time seen so far, capped by the task's limit
   * on stream time, and `firstMs` is a lower bound for all row times.
   */
  readonly #totals: { observedMs: number; firstMs: number; count: number; bytes: number };

  constructor(options: TimeStoreOptions, parts: StoreParts) {
    this.#options = options;
    this.keys = new KeyCodec(options.keySerde, options.name, parts.keyForm);
    this.#values = new ValueCodec(options.valueSerde, options.name);
    this.#parts = parts;
    this.#rows = parts.rows((id) => this.#changelogKey(id));
    this.#times = parts.rows();
    this.#totals = parts.totals({ observedMs: -1, firstMs: Number.MAX_SAFE_INTEGER, count: 0, bytes: 0 });
  }

  get size(): number {
    return this.#totals.count;
  }

  /** The time from which the retention counts back. */
  get observedMs(): number {
    return this.#totals.observedMs;
  }

  /** The estimated size of all rows if they were held in memory, in bytes. */
  get usedBytes(): number {
    return this.#totals.bytes;
  }

  /** Returns the start and end time of the window or session that a stored row belongs to. */
  windowOf({ time, second }: TimeRow<V>): { readonly start: number; readonly end: number } {
    const { secondBytes, windowMs = 0 } = this.#options;
    return secondBytes === 8 ? { start: second, end: time } : { start: time, end: time + windowMs };
  }

  /** Returns the rows of `key` with a time from `from` to `to`, both inclusive, oldest first. */
  fetch(key: K, from: number, to: number): TimeRow<V>[] {
    return [...this.scan(key, from, to)];
  }

  /** Like {@link fetch}, but yields the rows lazily, for callers that may stop early. */
  *scan(key: K, from: number, to: number): Generator<TimeRow<V>> {
    if (to < 0) return;
    const prefix = prefixOf(this.keys.idOf(key));
    const first = prefix + idOfNumber(Math.max(from, this.#firstUnexpiredMs));
    for (const [id, cell] of this.#rows.range(first, prefix + idOfNumber(to) + AFTER_NUMBERS)) {
      yield this.#read(cell, numberIn(id, prefix.length), numberIn(id, prefix.length + NUMBER_LENGTH));
    }
  }

  /** Yields the id of each key that begins with `begin`. */
  keyIds(begin: string): Iterable<string> {
    return keyIdsIn(this.#rows, begin);
  }

  /** Whether `key` has an expired session that reaches into the time from `from` to `to`, and is not deleted yet. */
  hasExpired(key: K, from: number, to: number): boolean {
    const first = Math.max(0, from);
    if (first >= this.#firstUnexpiredMs) return false;
    const prefix = prefixOf(this.keys.idOf(key));
    const [row] = this.#rows.range(prefix + idOfNumber(first), prefix + idOfNumber(this.#firstUnexpiredMs));
    return row !== undefined && numberIn(row[0], prefix.length + NUMBER_LENGTH) <= to;
  }

  get(key: K, time: number, second = 0): TimeRow<V> | null {
    if (time < this.#firstUnexpiredMs) return null;
    const cell = this.#rows.get(this.#idOf(this.keys.idOf(key), time, second));
    return cell === null ? null : this.#read(cell, time, second);
  }

  /**
   * Yields the rows of all keys with a time from `from` to `to`, both inclusive. They are sorted by time, `second` and
   * key.
   */
  *between(from: number, to: number): Generator<[K, TimeRow<V>]> {
    for (const [keyId, time, second] of this.#scanTimeIndex(Math.max(from, this.#firstStoredMs), to)) {
      yield [
        this.keys.keyOf(keyId),
        this.#read(this.#rows.get(this.#idOf(keyId, time, second))!, time, second),
      ];
    }
  }

  /** Whether any key has a row with a time from `from` to `to`, both inclusive. */
  hasBetween(from: number, to: number): boolean {
    const [first] = this.#scanTimeIndex(Math.max(from, this.#firstStoredMs), to);
    return first !== undefined;
  }

  /** Sets a row, or removes it if `value` is null. Returns false if the row is too old for the state store. */
  put(key: K, row: NewRow<V>): boolean {
    const { time, second = 0, value, timestamp, keyType } = row;
    this.#advance(time, "put");
    if (time < this.#firstStoredMs) return false;
    const id = this.#idOf(this.keys.idOf(key), time, second);
    const held = this.#values.heldOf(value);
    this.#parts.checkRow(id, held, timestamp);
    this.#index(id, time, held);
    this.#rows.put(id, held, timestamp, keyType);
    return true;
  }

  /** Adds a row and keeps the existing rows with the same key and time. Returns the same result as {@link put}. */
  append(key: K, time: number, value: V): boolean {
    const keyId = this.keys.idOf(key);
    const isTaken = (second: number) => this.#rows.get(this.#idOf(keyId, time, second)) !== null;
    // Finds the first free sequence number with a binary search. This works because rows with the same key and time are
    // numbered from 0 without gaps.
    let taken = -1;
    let free = 0;
    while (isTaken(free)) {
      taken = free;
      free = 2 * free + 1;
    }
    while (free - taken > 1) {
      const middle = (taken + free) >>> 1;
      if (isTaken(middle)) taken = middle;
      else free = middle;
    }
    return this.put(key, { time, second: free, value, timestamp: time });
  }

  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number, keyType?: StatedType | null): void {
    const { secondBytes } = this.#options;
    const keyBytes = key.length - 8 - secondBytes;
    if (keyBytes < 0) {
      throw new UsageError(`invalid window key of ${key.length} bytes: it is too short to contain a window`);
    }
    const view = new DataView(key.buffer, key.byteOffset + keyBytes);
    const time = Number(view.getBigInt64(0));
    // Rejects a negative time, and a time above `MAX_SAFE_INTEGER`. Such a large time would make all other rows expire.
    if (time < 0 || time > Number.MAX_SAFE_INTEGER) {
      throw new UsageError(`invalid timestamp ${time} in a window key`);
    }
    const second = secondBytes === 4 ? view.getInt32(8) : Number(view.getBigInt64(8));
    this.#advance(time, "set");
    if (time < this.#firstStoredMs) return;
    const id = this.#idOf(idOfBytes(key.subarray(0, keyBytes)), time, second);
    const held = this.#values.restored(value);
    this.#index(id, time, held);
    this.#rows.set(id, held, timestamp, keyType);
  }

  get #firstUnexpiredMs(): number {
    const { retentionMs, layout, includesLimit } = this.#options;
    if (retentionMs === null) return 0;
    // The window of a join includes both its ends.
    return this.#totals.observedMs - retentionMs + (layout === JOINED_RECORDS || includesLimit?.() ? 0 : 1);
  }

  /**
   * The earliest time that a row in the state store can still have.
   *
   * As in Kafka Streams, expired sessions are deleted in batches that each cover at least one minute. So a session may
   * stay in the state store for a while after it has expired. Such a session accepts no more records, but its final
   * result can still be emitted.
   */
  get #firstStoredMs(): number {
    const { retentionMs, secondBytes } = this.#options;
    if (retentionMs === null || secondBytes === 4) return this.#firstUnexpiredMs;
    const atOnceMs = Math.max(Math.floor(retentionMs / 2), 60_000);
    return Math.floor((this.#totals.observedMs - retentionMs) / atOnceMs) * atOnceMs;
  }

  /** Caches the most recently computed row id, because an aggregation reads a row and then writes the same row. */
  #last = { keyId: "", time: -1, second: -1, id: "" };

  #idOf(keyId: string, time: number, second: number): string {
    const last = this.#last;
    if (last.time === time && last.second === second && last.keyId === keyId) return last.id;
    this.#last = { keyId, time, second, id: prefixOf(keyId) + idOfNumber(time) + idOfNumber(second) };
    return this.#last.id;
  }

  *#scanTimeIndex(from: number, to: number): Generator<[keyId: string, time: number, second: number]> {
    const totals = this.#totals;
    if (to < totals.firstMs || to < from) return;
    const isFromFirst = from <= totals.firstMs;
    const first = idOfNumber(Math.max(from, totals.firstMs));
    let isEmpty = true;
    for (const [id] of this.#times.range(first, idOfNumber(to) + AFTER_NUMBERS)) {
      isEmpty = false;
      yield [id.slice(TIMES_LENGTH), numberIn(id, 0), numberIn(id, NUMBER_LENGTH)];
    }
    if (isEmpty && isFromFirst) this.#findFirst();
  }

  /**
   * Sets `firstMs` to the time of the earliest row. The state store uses this time to skip the search for closed or
   * expired rows when there cannot be any.
   */
  #findFirst(): void {
    const [first] = this.#times.range(idOfNumber(this.#totals.firstMs), null);
    this.#totals.firstMs = first === undefined ? Number.MAX_SAFE_INTEGER : numberIn(first[0], 0);
  }

  #read({ held, timestamp, keyType }: Cell, time: number, second: number): TimeRow<V> {
    return { time, second, value: this.#values.valueOf(held), timestamp, keyType };
  }

  #changelogKey(id: string): Uint8Array {
    const { secondBytes } = this.#options;
    const at = id.length - TIMES_LENGTH;
    const key = bytesOfId(id.slice(PREFIX_LENGTH, at), 8 + secondBytes);
    const view = new DataView(key.buffer, key.byteOffset + at - PREFIX_LENGTH);
    const second = numberIn(id, at + NUMBER_LENGTH);
    view.setBigInt64(0, BigInt(numberIn(id, at)));
    if (secondBytes === 4) view.setInt32(8, second);
    else view.setBigInt64(8, BigInt(second));
    return key;
  }

  /** Updates the index and the totals for a row that is about to change. */
  #index(id: string, time: number, held: Held | null): void {
    const totals = this.#totals;
    const former = this.#rows.get(id)?.held ?? null;
    const sizeOf = (one: Held | null) =>
      one === null ? 0 : ROW_BYTES + id.length + (typeof one === "number" ? String(one) : one).length;
    totals.bytes = Math.max(0, totals.bytes + sizeOf(held) - sizeOf(former));
    if ((former === null) === (held === null)) return;
    totals.count += held === null ? -1 : 1;
    if (totals.count === 0) totals.bytes = 0;
    if (held !== null) totals.firstMs = Math.min(totals.firstMs, time);
    const at = id.length - TIMES_LENGTH;
    this.#times.set(id.slice(at) + id.slice(PREFIX_LENGTH, at), held === null ? null : "", 0);
  }

  /**
   * Advances the state store's observed time to `time`, and removes the rows that have expired. With "put", the
   * removals go to the changelog. The brokers cannot expire rows themselves, because their clock is not the stream
   * time.
   */
  #advance(time: number, how: "put" | "set"): void {
    const totals = this.#totals;
    if (time <= totals.observedMs) return;
    totals.observedMs = Math.max(totals.observedMs, Math.min(time, this.#parts.timeLimitMs()));
    if (this.#firstStoredMs <= totals.firstMs) return;
    for (const [keyId, rowTime, second] of this.#scanTimeIndex(0, this.#firstStoredMs - 1)) {
      const id = this.#idOf(keyId, rowTime, second);
      this.#index(id, rowTime, null);
      this.#rows[how](id, null, rowTime);
    }
  }
}

export function timeStore<K, V>(options: TimeStoreOptions): StoreSpec<TimeStore<K, V>> {
  const { name, layout, closing, retentionMs } = options;
  return {
    name,
    layout,
    closing,
    serdes: options,
    retentionMs,
    isTimed: true,
    open: (parts) => new TimeStore<K, V>(options, parts),
  };
}
