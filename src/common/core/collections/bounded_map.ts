/** A map with a maximum size, for state whose keys come from clients. */

import { assert } from "../assert.ts";

/** When it is full, it evicts the entry that was least recently set or used. `get` and `has` do not count as a use. */
export class BoundedMap<Key, Value> extends Map<Key, Value> {
  readonly #maxSize: number;

  constructor(maxSize: number) {
    super();
    assert(maxSize > 0, () => `a maximum size must be positive, got ${maxSize}`);
    this.#maxSize = maxSize;
  }

  override set(key: Key, value: Value): this {
    if (!this.delete(key) && this.size >= this.#maxSize) this.delete(this.keys().next().value!);
    return super.set(key, value);
  }

  /** Returns the value of a key, which is created if it is missing, and makes it the last to be evicted. */
  use(key: Key, create: () => Value): Value {
    const value = this.get(key) ?? create();
    this.set(key, value);
    return value;
  }
}
