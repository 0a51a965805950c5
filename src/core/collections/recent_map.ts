/** A map that drops its least recently used entries. */

import { assert } from "../assert.ts";

/**
 * A map that keeps each entry for at least one period after its last use.
 *
 * It consists of two maps, young and old. A lookup moves the entry to the young map. Once per period, `set` drops the
 * old map, and the young map becomes the old one.
 */
export class RecentMap<Key, Value> {
  readonly #periodMs: number;
  readonly #nowMs: () => number;
  #young = new Map<Key, Value>();
  #old = new Map<Key, Value>();
  #turnsAtMs: number;

  /** Creates a map that keeps unused entries for at least `periodMs`. `nowMs` is a monotonic clock. */
  constructor(periodMs: number, nowMs: () => number) {
    assert(periodMs > 0, () => `a period must be positive, got ${periodMs}`);
    this.#periodMs = periodMs;
    this.#nowMs = nowMs;
    this.#turnsAtMs = nowMs() + periodMs;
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
    if (nowMs >= this.#turnsAtMs) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#turnsAtMs = nowMs + this.#periodMs;
    }
    this.#old.delete(key);
    this.#young.set(key, value);
  }

  delete(key: Key): void {
    this.#young.delete(key);
    this.#old.delete(key);
  }
}
