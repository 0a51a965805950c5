/** Remembers the latest time at which something happened to each key, in bounded memory. */

/** How many keys are remembered at least. */
const MAX_KEYS = 10_000;

export class KeyTimes {
  #recent = new Map<string, number>();
  #former = new Map<string, number>();
  /** The latest time of the keys that are not known. */
  #unknownMs = -1;

  add(id: string, timestamp: number): void {
    if (timestamp <= this.timeOf(id)) return;
    this.#recent.set(id, timestamp);
    if (this.#recent.size < MAX_KEYS) return;
    for (const ms of this.#former.values()) this.addUnknown(ms);
    [this.#former, this.#recent] = [this.#recent, new Map()];
  }

  /** Notes a time that may belong to any key. */
  addUnknown(timestamp: number): void {
    this.#unknownMs = Math.max(this.#unknownMs, timestamp);
  }

  /** The latest time that the key with `id` may have had; -1 if it had none. */
  timeOf(id: string): number {
    return Math.max(this.#recent.get(id) ?? this.#former.get(id) ?? -1, this.#unknownMs);
  }
}
