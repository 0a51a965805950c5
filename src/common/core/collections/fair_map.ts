/** A map with a maximum size that users share. When it is full, it evicts the oldest entry of the user who has the most. */

export class FairMap<Key, Value> {
  readonly #maxSize: number;
  readonly #entries = new Map<Key, { readonly user: string; readonly value: Value }>();
  /** The keys of each user, in the order in which they were set. */
  readonly #keys = new Map<string, Set<Key>>();

  constructor(maxSize: number) {
    this.#maxSize = maxSize;
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key)?.value;
  }

  set(key: Key, value: Value, user: string): void {
    this.delete(key);
    this.#entries.set(key, { user, value });
    this.#keys.set(user, (this.#keys.get(user) ?? new Set<Key>()).add(key));
    if (this.#entries.size <= this.#maxSize) return;
    const [oldest] = [...this.#keys.values()].reduce((most, keys) => keys.size > most.size ? keys : most);
    this.delete(oldest!);
  }

  delete(key: Key): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    const keys = this.#keys.get(entry.user)!;
    keys.delete(key);
    if (keys.size === 0) this.#keys.delete(entry.user);
  }
}
