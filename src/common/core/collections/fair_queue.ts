/** A queue in which the owners of the items take turns. The items of one owner keep their order. */

import { Deque } from "./deque.ts";

export class FairQueue<Item> {
  /** The owner whose turn is next comes first. Owners are compared by identity. */
  readonly #byOwner = new Map<unknown, Deque<Item>>();
  #size = 0;

  get size(): number {
    return this.#size;
  }

  push(owner: unknown, item: Item): void {
    let items = this.#byOwner.get(owner);
    if (items === undefined) this.#byOwner.set(owner, items = new Deque());
    items.pushLast(item);
    this.#size++;
  }

  take(): Item | undefined {
    if (this.#size === 0) return undefined;
    const [owner, items] = this.#byOwner.entries().next().value!;
    this.#byOwner.delete(owner);
    if (items.size > 1) this.#byOwner.set(owner, items);
    this.#size--;
    return items.takeFirst();
  }
}
