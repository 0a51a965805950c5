/** Normalizes record keys that are objects, before an application writes them to its stores and repartition topics. */

import { typeOf } from "../../schemas/typed.ts";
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

/** Whether the keys of a map, or the elements of a set, are in ascending order. Objects compare by their text. */
function isAscending(entries: Map<unknown, unknown> | Set<unknown>): boolean {
  const names = Array.from(
    entries.keys(),
    (name) => typeof name === "object" ? storedText(name) : name as string,
  );
  return names.every((name, index) => index === 0 || names[index - 1]! < name);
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
  /** Null after the warning about the entries of a map or set. */
  #warnOfEntries: ((text: string) => void) | null;

  constructor(warn: (text: string) => void = () => {}) {
    this.numbers = new KeyNumbers(warn);
    this.#warnOfEntries = warn;
  }

  of(key: unknown): unknown {
    if (typeof key !== "object" || key === null) return key;
    return this.isSorted ? sortedKey(key, this.#checkEntries) : key;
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

  /** Sorting the entries would change the bytes of keys that stores already have, so this only warns. */
  readonly #checkEntries = (part: object): void => {
    const type = typeOf(part);
    if (
      this.#warnOfEntries === null || (type !== "Set" && type !== "Map") || isAscending(part as Set<unknown>)
    ) return;
    this.#warnOfEntries(
      `a key has a ${type} whose entries are not in ascending order; the same entries in another order are ` +
        "another key, so joins and aggregates may miss rows; sort the entries first",
    );
    this.#warnOfEntries = null;
  };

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
