/** A map that drops entries that have been unused for some time. It has no size limit and no timer. */

import { assert } from "../assert.ts";

/**
 * A cache that keeps each entry for at least `periodMs` after its last use.
 *
 * Entries are held in two maps, `#young` and `#old`. Using an entry moves it to `#young`. Once per period, `set`
 * discards `#old`, and `#young` takes its place.
 */
export class RecentMap<Key, Value> {
  readonly #periodMs: number;
  readonly #nowMs: () => number;
  #young = new Map<Key, Value>();
  #old = new Map<Key, Value>();
  #rotatesAtMs: number;

  /** Creates a map that keeps unused entries for at least `periodMs`. `nowMs` is a monotonic clock. */
  constructor(periodMs: number, nowMs: () => number) {
    assert(periodMs > 0, () => `a period must be positive, got ${periodMs}`);
    this.#periodMs = periodMs;
    this.#nowMs = nowMs;
    this.#rotatesAtMs = nowMs() + periodMs;
  }

  get size(): number {
    return this.#young.size + this.#old.size;
  }

  get(key: Key): Value | undefined {
    const young = this.#young.get(key);
    if (young !== undefined) return young;
    const old = this.#old.get(key);
    if (old === undefined) return undefined;
    this.#old.delete(key);
    this.#young.set(key, old);
    return old;
  }

  set(key: Key, value: Value): void {
    const nowMs = this.#nowMs();
    if (nowMs >= this.#rotatesAtMs) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#rotatesAtMs = nowMs + this.#periodMs;
    }
    this.#old.delete(key);
    this.#young.set(key, value);
  }

  clear(): void {
    this.#young.clear();
    this.#old.clear();
  }

  delete(key: Key): void {
    this.#young.delete(key);
    this.#old.delete(key);
  }
}
