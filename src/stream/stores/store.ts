/** The types that all stores share. */

import type { StatedType } from "../../common/schemas/wire_format.ts";
import type { KeyForm } from "../../common/serdes/key_form.ts";
import type { ReadKeys } from "../../common/serdes/read_keys.ts";
import type { Serdes } from "../../common/serdes/serde.ts";
import type { TopicName } from "../graph/node.ts";
import type { Held } from "./rows/cell.ts";
import type { KeyCodec } from "./rows/key_codec.ts";
import type { Rows } from "./rows/rows.ts";

/** The parts of a task that a store uses. */
export interface StoreParts {
  /**
   * Creates a collection that holds rows of the state store. By default, a row's id is also its key in the changelog.
   * Pass `keyOf` to map an id to a different key.
   */
  rows(keyOf?: (id: string) => Uint8Array): Rows;
  /**
   * Returns the state store's mutable counters, which are saved together with its rows. `first` has their initial
   * values.
   */
  totals<T extends Record<string, number>>(first: T): T;
  /** Writes a record to the changelog without waiting for the next commit. */
  changed(key: Uint8Array, value: Uint8Array | null, timestamp: number): void;
  /** Throws when the changelog would refuse a row for its size or its timestamp. */
  checkRow(id: string, held: Held | null, timestamp: number): void;
  /** Returns the current upper limit of the task's stream time. A store must not use a later time to expire rows. */
  timeLimitMs(): number;
  readonly keyForm: KeyForm;
}

export interface Store {
  /** The format of the keys. Undefined for internal stores, whose keys are not the application's keys. */
  readonly keys?: Pick<KeyCodec<unknown>, "isText" | "isJson">;
  /** Applies a record of the changelog; records come oldest first. `keyType` is from its type header. */
  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number, keyType?: StatedType | null): void;
}

/**
 * A store that an application declares. Each task of the state store's subtopology has its own instance of the state
 * store.
 */
export interface StoreSpec<S extends Store = Store> {
  readonly name: string;
  /**
   * The meaning of the state store's rows, such as "time windows of 300000 ms". Rows with another layout are unusable.
   */
  readonly layout: string;
  /** The serdes of the application's keys and values in the state store. */
  readonly serdes?: Serdes;
  /** Set if the keys were read with a schema. */
  readonly readKeys?: ReadKeys | undefined;
  /** When the state store's windows close and emit, in words. Open and closed windows go wrong when it changes. */
  readonly closing?: string | undefined;
  /** Set if stream time determines which rows the state store keeps. */
  readonly isTimed?: true;
  /** How long the state store keeps a row, in milliseconds of stream time. Null means forever. */
  readonly retentionMs: number | null;
  /** How long the changelog must keep the earlier values of a key, in addition to the latest value. */
  readonly historyMs?: number;
  /**
   * The table's source topic, from which rows can be read if the changelog lacks them. Set only if the topic's records
   * have exactly the same bytes as the state store's rows.
   */
  readonly source?: TopicName;
  open(parts: StoreParts): S;
}
