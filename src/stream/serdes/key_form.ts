/** Normalizes record keys that are objects, before an application writes them to its stores and repartition topics. */

import { KeyNumbers } from "./key_numbers.ts";
import { isJson, jsonOf, sortedKey, storedText } from "./values.ts";

/**
 * The maximum number of key shapes that are tracked. A shape is a set of property names. Shapes are tracked to detect
 * keys whose properties come in different orders.
 */
const MAX_SHAPES = 1_000;

/** Returns `key` as it would be after serializing it to JSON and parsing it again. */
export function asJson(key: unknown): unknown {
  return isJson(key) ? key : JSON.parse(jsonOf(key));
}

export class KeyForm {
  /**
   * Whether the properties of a key object are sorted by name.
   *
   * An application that has already run without sorting must keep it off. Sorting would change the bytes of the keys,
   * so they would map to other partitions than their existing rows.
   */
  isSorted = true;
  /** Called once, when sorting is off and the properties of a key have appeared in two different orders. */
  onTwoOrders: (key: string) => void = () => {};
  /**
   * Maps a sorted list of property names to the order in which they were first seen in a key. Becomes null when a
   * second order is detected, which ends the check.
   */
  #orders: Map<string, string> | null = new Map();
  readonly numbers: KeyNumbers;

  constructor(warn: (text: string) => void = () => {}) {
    this.numbers = new KeyNumbers(warn);
  }

  of(key: unknown): unknown {
    if (typeof key !== "object" || key === null) return key;
    return this.isSorted ? sortedKey(key) : key;
  }

  /**
   * Normalizes a key that is serialized as JSON. If properties are not sorted, also checks that the key has its
   * properties in the same order as earlier keys.
   */
  ofJson(key: unknown): unknown {
    if (this.isSorted || typeof key !== "object" || key === null) return this.of(key);
    this.#compare(key);
    return asJson(key);
  }

  #compare(key: object): void {
    if (this.#orders === null || Array.isArray(key)) return;
    const names = Object.keys(key);
    const [order, sorted] = [names.join(), names.sort().join()];
    if (!this.#orders.has(sorted) && this.#orders.size < MAX_SHAPES) this.#orders.set(sorted, order);
    if ((this.#orders.get(sorted) ?? order) === order) return;
    this.#orders = null;
    this.onTwoOrders(storedText(key));
  }
}
