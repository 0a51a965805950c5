/**
 * A table that keeps the earlier values of its rows (KIP-889). An out-of-order change is inserted into the row's
 * history according to its timestamp. A change that is older than the retained history is dropped.
 */

import { bytesOfHeld, type Held, type Timed, ValueCodec } from "./rows/cell.ts";
import { bytesOfId, KeyCodec } from "./rows/key_codec.ts";
import type { KeyValueOptions } from "./key_value_store.ts";
import {
  AFTER_NUMBERS,
  idOfNumber,
  keyIdsIn,
  NUMBER_LENGTH,
  numberIn,
  prefixOf,
} from "./rows/ordered_ids.ts";
import type { Rows } from "./rows/rows.ts";
import type { Store, StoreParts, StoreSpec } from "./store.ts";

export interface VersionedOptions extends Omit<KeyValueOptions, "source"> {
  /** How long earlier values are kept, in milliseconds before the latest timestamp in the state store. */
  readonly historyMs: number;
}

/**
 * The result of a change. "late" means that the change is older than the latest value of its key. "expired" means that
 * it is older than the retained history.
 */
export type Placed = "latest" | "late" | "expired";

/**
 * A value that is valid from its timestamp until the timestamp of the next version. It is null for a period in which
 * the row did not exist.
 */
interface Version {
  readonly id: string;
  readonly timestamp: number;
  readonly held: Held | null;
}

/**
 * Marks a version as a removal, when it is stored in the `timestamp` field of the version's entry. That field is free
 * for this purpose, because the real timestamp is part of the entry's id.
 */
const REMOVAL = -1;

/** Encodes a timestamp in reverse order, so that the newest version of a key sorts first. */
const ageOf = (timestamp: number) => idOfNumber(Number.MAX_SAFE_INTEGER - timestamp);

export class VersionedStore<K, V> implements Store {
  readonly keys: KeyCodec<K>;
  readonly #historyMs: number;
  readonly #values: ValueCodec<V>;
  readonly #parts: StoreParts;
  /** All versions, sorted by key and then from newest to oldest. */
  readonly #versions: Rows;
  /**
   * A time index of the versions, sorted by time and key. It finds the keys whose old versions can be removed as time
   * advances.
   */
  readonly #times: Rows;
  readonly #totals: { observedMs: number };

  constructor({ name, keySerde, valueSerde, historyMs }: VersionedOptions, parts: StoreParts) {
    this.keys = new KeyCodec(keySerde, name, parts.keyForm);
    this.#historyMs = historyMs;
    this.#values = new ValueCodec(valueSerde, name);
    this.#parts = parts;
    this.#versions = parts.rows();
    this.#times = parts.rows();
    this.#totals = parts.totals({ observedMs: -1 });
  }

  /**
   * Returns the latest value of a key, or its value at `asOfMs`. Returns null if there is no value, or if `asOfMs` is
   * older than both the retained history and the latest version.
   */
  get(key: K, asOfMs = Infinity): Timed<V> | null {
    const keyId = this.keys.idOf(key);
    let [version] = this.#versionsUpTo(keyId, Infinity);
    // The latest version never expires. The history retention applies only when `asOfMs` asks for an older version.
    if (version !== undefined && version.timestamp > asOfMs) {
      if (asOfMs < Math.max(0, this.#earliestMs)) return null;
      [version] = this.#versionsUpTo(keyId, asOfMs);
    }
    if (version === undefined || version.held === null) return null;
    return { value: this.#values.valueOf(version.held), timestamp: version.timestamp };
  }

  /** Yields the id of each key that begins with `begin`. */
  keyIds(begin: string): Iterable<string> {
    return keyIdsIn(this.#versions, begin);
  }

  /** Whether `asOfMs` is older than the retained history. */
  hasForgotten(asOfMs: number): boolean {
    return asOfMs < this.#earliestMs;
  }

  /** Adds a version of `key` that is valid from `timestamp` on. A null value removes the row from that time on. */
  put(key: K, value: V | null, timestamp: number): Placed {
    const keyId = this.keys.idOf(key);
    const held = this.#values.heldOf(value);
    this.#parts.checkRow(keyId, held, timestamp);
    const [last] = this.#versionsUpTo(keyId, Infinity);
    if (!this.#set(keyId, held, timestamp)) return "expired";
    this.#log(keyId, { held, timestamp });
    if (last === undefined || last.timestamp <= timestamp) return "latest";
    // The value just logged is older than the key's latest value. Compaction keeps only the last changelog record of
    // each key, so the latest value must be logged again.
    this.#log(keyId, last);
    return "late";
  }

  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void {
    this.#set(this.keys.restoredId(key), this.#values.restored(value), timestamp);
  }

  get #earliestMs(): number {
    return this.#totals.observedMs - this.#historyMs;
  }

  /**
   * Writes a version to the changelog immediately, because the changelog must contain every version. Other stores wait
   * for the commit, and write only the last change of each key.
   */
  #log(keyId: string, { held, timestamp }: Omit<Version, "id">): void {
    this.#parts.changed(bytesOfId(keyId), held === null ? null : bytesOfHeld(held), timestamp);
  }

  /** Yields the versions of a key with a timestamp at or before `time`, newest first. */
  *#versionsUpTo(keyId: string, time: number): Generator<Version> {
    const prefix = prefixOf(keyId);
    for (const [id, cell] of this.#versions.range(prefix + ageOf(time), prefix + AFTER_NUMBERS)) {
      const timestamp = Number.MAX_SAFE_INTEGER - numberIn(id, prefix.length);
      yield { id, timestamp, held: cell.timestamp === REMOVAL ? null : cell.held };
    }
  }

  /**
   * Stores one version of a row. Stores nothing and returns false if `timestamp` is older than the history retention
   * allows.
   */
  #set(keyId: string, held: Held | null, timestamp: number): boolean {
    if (timestamp < this.#earliestMs) return false;
    this.#versions.set(prefixOf(keyId) + ageOf(timestamp), held ?? "", held === null ? REMOVAL : 0);
    this.#times.set(idOfNumber(timestamp) + keyId, "", 0);
    this.#advance(Math.min(timestamp, this.#parts.timeLimitMs()));
    return true;
  }

  /** Removes the versions that are too old to be read. */
  #advance(time: number): void {
    if (time <= this.#totals.observedMs) return;
    this.#totals.observedMs = time;
    for (const [id] of this.#times.range("", idOfNumber(this.#earliestMs + 1))) {
      this.#times.set(id, null, 0);
      let isValid = true;
      for (const version of this.#versionsUpTo(id.slice(NUMBER_LENGTH), this.#earliestMs)) {
        if (!isValid || version.held === null) this.#versions.set(version.id, null, 0);
        isValid = false;
      }
    }
  }
}

export function versionedStore<K, V>(options: VersionedOptions): StoreSpec<VersionedStore<K, V>> {
  return {
    name: options.name,
    layout: "rows by key",
    serdes: options,
    retentionMs: null,
    isTimed: true,
    historyMs: options.historyMs,
    open: (parts) => new VersionedStore<K, V>(options, parts),
  };
}
