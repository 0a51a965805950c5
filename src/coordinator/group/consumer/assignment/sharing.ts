/**
 * Repeatedly finds the member with the fewest partitions during an assignment, without scanning all members each time.
 */

export class Sharing<Share extends { readonly size: number }> {
  readonly #shares: readonly Share[];
  /** The fewest partitions that any member has. The search for such a member resumes at index `#from`. */
  #least = 0;
  #from: number;

  /** Takes the growing assignments of the members that subscribe to a topic. `shares` must not be empty. */
  constructor(shares: readonly Share[]) {
    this.#shares = shares;
    this.#from = shares.length;
  }

  /**
   * Returns the next member assignment with the fewest partitions. When none of the cached minimum size is left,
   * recomputes the minimum and starts over.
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

  /** Invalidates the cached minimum. Must be called when a member may now have fewer partitions than that minimum. */
  forget(): void {
    this.#from = this.#shares.length;
  }
}
