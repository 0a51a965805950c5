/** Remembers when the rows of a global table were deleted, because its store keeps no trace of them. */

import type { KeyCodec } from "../stores/rows/key_codec.ts";

/** How many deletions are remembered at least, each with its key. */
const MAX_KEYS = 10_000;

export class Removals {
  readonly #keys: KeyCodec<unknown>;
  #recent = new Map<string, number>();
  #former = new Map<string, number>();
  /** The latest time of the deletions whose keys are forgotten. */
  #forgottenMs = -1;

  constructor(keys: KeyCodec<unknown>) {
    this.#keys = keys;
  }

  add(id: string, timestamp: number): void {
    this.#recent.set(id, timestamp);
    if (this.#recent.size < MAX_KEYS) return;
    for (const ms of this.#former.values()) this.#forgottenMs = Math.max(this.#forgottenMs, ms);
    [this.#former, this.#recent] = [this.#recent, new Map()];
  }

  /** The latest time at which the row of `key` may have been deleted; -1 if it never was. */
  timeOf(key: unknown): number {
    const id = this.#keys.idOf(key);
    return this.#recent.get(id) ?? this.#former.get(id) ?? this.#forgottenMs;
  }
}
