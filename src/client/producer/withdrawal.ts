/**
 * A cancellation token for the records of one `send` call. The producer listens to it, and drops the records that it
 * has not sent yet.
 */

export class Withdrawal {
  #reason: Error | null = null;
  readonly #listeners: (() => void)[] = [];

  /** Why the records were taken back; null while they are wanted. */
  get reason(): Error | null {
    return this.#reason;
  }

  /** Drops the records that were never sent. Those that were sent may still be stored. */
  withdraw(reason: Error): void {
    if (this.#reason !== null) return;
    this.#reason = reason;
    for (const listener of this.#listeners.splice(0)) listener();
  }

  /** A listener that is added after {@link withdraw} is never called; check {@link reason} first. */
  onWithdrawn(listener: () => void): void {
    this.#listeners.push(listener);
  }
}
