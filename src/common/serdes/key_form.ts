/** Normalizes record keys that are objects, before an application writes them to its stores and repartition topics. */

import { isJson, jsonOf, sortedKey } from "./values.ts";
import { ownValueOf } from "../schemas/json/values.ts";

/** Returns `key` as it would be after serializing it to JSON and parsing it again. */
export function asJson(key: unknown): unknown {
  return isJson(key) ? key : ownValueOf(jsonOf(key));
}

export class KeyForm {
  /**
   * Whether the properties of a key object are sorted by name.
   *
   * An application that has already run without sorting must keep it off. Sorting would change the bytes of the keys,
   * so they would map to other partitions than their existing rows.
   */
  isSorted = true;

  of(key: unknown): unknown {
    if (typeof key !== "object" || key === null) return key;
    return this.isSorted ? sortedKey(key) : key;
  }

  /** Normalizes a key that is serialized as JSON. */
  ofJson(key: unknown): unknown {
    return this.isSorted || typeof key !== "object" || key === null ? this.of(key) : asJson(key);
  }
}
