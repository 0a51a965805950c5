/**
 * Repeatedly finds the member with the fewest partitions during an assignment, without scanning all members each time.
 */

export class Sharing<Share extends { readonly size: number }> {
  readonly #shares: readonly Share[];
  /**
   * The cached minimum of the members' partition counts. The search for a member with this count resumes at the index
   * `#from`.
   */
  #least = 0;
  #from: number;

  /**
   * `shares` holds the assignments of the members that subscribe to a topic, and must not be empty. These assignments
   * grow as partitions are assigned.
   */
  constructor(shares: readonly Share[]) {
    this.#shares = shares;
    this.#from = shares.length;
  }

  /**
   * Returns the assignment of a member with the fewest partitions. The search resumes where the last one stopped. At
   * the end of the list, it recomputes the minimum and starts over.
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
