/** The form in which an application writes object keys to its stores and repartition topics. */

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
   * Whether the properties of object keys are sorted by name. If an application first ran without sorting, sorting must
   * stay off. Sorting would change the bytes of keys, and so the partitions of existing rows.
   */
  isSorted = true;
  /** Called once, when sorting is off and the properties of a key have appeared in two different orders. */
  onTwoOrders: (key: string) => void = () => {};
  /**
   * Maps each sorted list of property names to the order in which those properties were first seen. Null after a key
   * with a different order was found, because no more checks are needed.
   */
  #orders: Map<string, string> | null = new Map();

  of(key: unknown): unknown {
    if (typeof key !== "object" || key === null) return key;
    return this.isSorted ? sortedKey(key) : key;
  }

  /**
   * Normalizes a key that is serialized as JSON. If sorting is off, also checks whether its property order differs from
   * earlier keys.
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
