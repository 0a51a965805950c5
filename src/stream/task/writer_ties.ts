/**
 * Notices records of a repartition topic that have the same place in the order and come from different tasks. Their
 * order is that in which they happened to arrive.
 */

import type { Habits } from "../graph/proof/habits.ts";
import { idOfBytes } from "../stores/rows/key_codec.ts";

/** How many keys of one place are watched. */
const MAX_KEYS = 10_000;

export class WriterTies {
  readonly #habits: Habits;
  #orderMs = -1;
  #firstWriter = -1;
  /** The first writer of each key at `#orderMs`. */
  readonly #writers = new Map<string, number>();

  constructor(habits: Habits) {
    this.#habits = habits;
  }

  /** Call it for each record, in the order of their places. */
  see(key: Uint8Array | null, orderMs: number, writer: number): void {
    const habits = this.#habits;
    if (habits.seen.has("tiedKey")) return;
    if (orderMs !== this.#orderMs) {
      this.#orderMs = orderMs;
      this.#firstWriter = writer;
      this.#writers.clear();
    }
    if (writer !== this.#firstWriter) habits.note("tied");
    if (key === null) return;
    const id = idOfBytes(key);
    const first = this.#writers.get(id);
    if (first === undefined && this.#writers.size < MAX_KEYS) this.#writers.set(id, writer);
    else if ((first ?? this.#firstWriter) !== writer) habits.note("tiedKey");
  }
}
