/** Finds the member with the fewest partitions, again and again, while partitions are assigned to many members. */

export class Sharing<Share extends { readonly size: number }> {
  readonly #shares: readonly Share[];
  /** The smallest share, and the first index that may have it. */
  #least = 0;
  #from: number;

  /** `shares` must not be empty. */
  constructor(shares: readonly Share[]) {
    this.#shares = shares;
    this.#from = shares.length;
  }

  /** The first of the smallest shares. Skipped ones are checked again when there are no others as small. */
  smallest(): Share {
    while (true) {
      for (; this.#from < this.#shares.length; this.#from++) {
        const share = this.#shares[this.#from]!;
        if (share.size === this.#least) return share;
      }
      this.#from = 0;
      this.#least = this.#shares.reduce((least, { size }) => Math.min(least, size), Infinity);
    }
  }

  /** Must be called when a share may have become smaller than the smallest one was. */
  forget(): void {
    this.#from = this.#shares.length;
  }
}
