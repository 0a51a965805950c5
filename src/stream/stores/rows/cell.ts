/**
 * The form in which stores hold values. A value is serialized when it is stored, and parsed again for each read.
 * Keeping the object itself would be unsafe, because an application may modify the object after storing it.
 */

import type { StatedType } from "../../../common/schemas/wire_format.ts";
import {
  type AnySerde,
  isOfJson,
  jsonTextOf,
  storedSerde,
  textOrBytes,
  textSerde,
} from "../../../common/serdes/serde.ts";
import { bytesOfNumber, bytesOfText, smallCopyOf } from "../../../common/serdes/small_bytes.ts";
import { isJson, storedText, valueOfStored } from "../../../common/serdes/values.ts";
import { exactValueOf } from "../../../common/schemas/json/values.ts";

/** A value with its timestamp. For an aggregate, this is the largest timestamp of the aggregated records. */
export interface Timed<V> {
  readonly value: V;
  readonly timestamp: number;
}

/**
 * A serialized value. A string stands for its UTF-8 encoding, and a number stands for its JSON text. These two forms
 * are faster and smaller than a byte array.
 */
export type Held = Uint8Array | string | number;

export interface Cell {
  readonly held: Held;
  readonly timestamp: number;
  /** The type of the row's key, for an operator that emits the key later; see steps/key_types.ts. */
  readonly keyType: StatedType | null;
}

/** The memory overhead of a byte array, excluding its content. */
const ARRAY_BYTES = 200;

/** About how much memory a value takes. */
export function heldBytes(held: Held | null): number {
  if (typeof held === "string") return 32 + held.length;
  return held instanceof Uint8Array ? ARRAY_BYTES + held.length : 0;
}

/** The bytes of a value, preceded by `gap` zero bytes. */
export function bytesOfHeld(held: Held, gap = 0): Uint8Array {
  if (typeof held === "object") return gap === 0 ? held : smallCopyOf(held, gap);
  return typeof held === "number" ? bytesOfNumber(held, gap) : bytesOfText(held, gap);
}

/** Serializes and deserializes the values of one state store. */
export class ValueCodec<V> {
  readonly #serde: AnySerde;
  readonly #store: string;

  constructor(serde: AnySerde, store: string) {
    this.#serde = serde;
    this.#store = store;
  }

  /**
   * Serializes a value into the form that the state store keeps. Returns null for null or undefined, which means a
   * removal.
   */
  heldOf(value: V | null): Held | null {
    if (value === null || value === undefined) return null;
    if (isOfJson(this.#serde)) {
      if (typeof value === "number" && isJson(value, 0, true)) return value;
      return storedText(value, true);
    }
    if (this.#serde === textSerde && typeof value === "string" && value.isWellFormed()) return value;
    return new Uint8Array(this.#serde.serialize(value, this.#store));
  }

  /**
   * Converts a changelog value into the form that the state store keeps. Returns null for a tombstone or a JSON null.
   * Throws if the serde cannot read the bytes.
   */
  restored(bytes: Uint8Array | null): Held | null {
    if (bytes === null) return null;
    const held = isOfJson(this.#serde)
      ? jsonTextOf(bytes)
      : this.#serde === textSerde
      ? textOrBytes(bytes)
      : new Uint8Array(bytes);
    return (this.valueOf(held) ?? null) === null ? null : held;
  }

  valueOf(held: Held): V {
    if (typeof held === "object") return this.#serde.deserialize(held, this.#store);
    if (typeof held !== "string" || this.#serde === textSerde) return held as V;
    return valueOfStored(held, this.#serde === storedSerde ? JSON.parse : exactValueOf) as V;
  }

  timed(cell: Cell | null): Timed<V> | null {
    return cell === null ? null : { value: this.valueOf(cell.held), timestamp: cell.timestamp };
  }
}
