/** What the readers of remote storage hold of one shared limit. Users have equal shares, which their readers divide. */

import { sum } from "../../../common/core/collections/lists.ts";

/** A client that reads from remote storage. */
export interface StoreReader {
  readonly connectionId: number;
  readonly user: string;
}

export class Holdings {
  total = 0;
  /** The amounts by user and connection. */
  readonly #byUser = new Map<string, Map<number, number>>();

  add(reader: StoreReader, amount: number): void {
    const readers = this.#byUser.get(reader.user) ?? new Map<number, number>();
    this.#byUser.set(reader.user, readers.set(reader.connectionId, this.heldBy(reader) + amount));
    this.total += amount;
  }

  heldBy({ user, connectionId }: StoreReader): number {
    return this.#byUser.get(user)?.get(connectionId) ?? 0;
  }

  /** Whether `wanted` would take a reader beyond its share. A reader who holds nothing may always have one read. */
  isOverShare(
    reader: StoreReader,
    { wanted, limit }: { readonly wanted: number; readonly limit: number },
  ): boolean {
    const own = this.heldBy(reader);
    return own > 0 && own + wanted > limit / this.#byUser.size / this.#byUser.get(reader.user)!.size;
  }

  /**
   * Returns the first of the items of the largest holder that can give way to `wanted` of `reader`. Its holder keeps at
   * least as much as the newcomer then has, so two holders never evict each other in turns. Readers of different users
   * are compared by the totals of their users.
   */
  victimAmong<Item extends { readonly reader: StoreReader }>(
    items: Iterable<Item>,
    { reader, wanted }: { readonly reader: StoreReader; readonly wanted: number },
    amountOf: (item: Item) => number,
  ): Item | undefined {
    const totals = new Map(Array.from(this.#byUser, ([user, readers]) => [user, sum([...readers.values()])]));
    const totalOf = ({ user }: StoreReader) => totals.get(user) ?? 0;
    const canGiveWay = (item: Item) => {
      const holdingOf = item.reader.user === reader.user ? (one: StoreReader) => this.heldBy(one) : totalOf;
      return holdingOf(item.reader) - amountOf(item) >= holdingOf(reader) + wanted;
    };
    return [...items].filter(canGiveWay).sort(({ reader: one }, { reader: two }) =>
      totalOf(two) - totalOf(one) || this.heldBy(two) - this.heldBy(one)
    )[0];
  }
}
