/** Finds the member with the fewest partitions, again and again, while partitions are assigned to many members. */

export class Sharing<Share extends { readonly size: number }> {
  readonly #shares: readonly Share[];
  /** The size of the smallest share, and the first index at which a share of that size may be. */
  #least = 0;
  #from: number;

  /** `shares` must not be empty. */
  constructor(shares: readonly Share[]) {
    this.#shares = shares;
    this.#from = shares.length;
  }

  /**
   * Returns the first of the smallest shares. Shares that were skipped are checked again when no share of that size is
   * left.
   */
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

  /** Must be called when a share may have shrunk below the previous minimum. */
  forget(): void {
    this.#from = this.#shares.length;
  }
}
