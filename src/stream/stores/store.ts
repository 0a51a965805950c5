/** The types that all stores share. */

import type { KeyForm } from "../serdes/key_form.ts";
import type { TopicName } from "../graph/node.ts";
import type { Held } from "./rows/cell.ts";
import type { KeyCodec } from "./rows/key_codec.ts";
import type { Rows } from "./rows/rows.ts";

/** The parts of a task that a store uses. */
export interface StoreParts {
  /** Makes rows for the store. `keyOf` makes the key of a row in the changelog, if that is not its id. */
  rows(keyOf?: (id: string) => Uint8Array): Rows;
  /** Returns the object with the numbers of the store, which are saved with its rows. */
  totals<T extends Record<string, number>>(first: T): T;
  /** Writes a record to the changelog at once. */
  changed(key: Uint8Array, value: Uint8Array | null, timestamp: number): void;
  /** Throws when a row is too large for the changelog. */
  checkSize(id: string, held: Held | null): void;
  /** Rows must not expire as if the time were later than this. */
  timeLimitMs(): number;
  readonly keyForm: KeyForm;
}

export interface Store {
  /** Missing where rows have no key of the program. */
  readonly keys?: Pick<KeyCodec<unknown>, "isText" | "isJson">;
  /** Applies a record of the changelog; records come oldest first. */
  restore(key: Uint8Array, value: Uint8Array | null, timestamp: number): void;
}

/** A store that a program declares: each task of its subtopology has one of its own. */
export interface StoreSpec<S extends Store = Store> {
  readonly name: string;
  /** The meaning of the store's rows, such as "windows of 300000 ms". Rows with another layout are unusable. */
  readonly layout: string;
  /** Set where stream time decides which rows it has. */
  readonly isTimed?: true;
  /** The minimum time that the changelog must keep a record; null for ever. */
  readonly retentionMs: number | null;
  /** How long the changelog must keep earlier values of a key, too. */
  readonly historyMs?: number;
  /**
   * The topic of a table whose records are the rows, byte for byte. That topic has the rows that the changelog lacks.
   */
  readonly source?: TopicName;
  open(parts: StoreParts): S;
}
