/**
 * A notification between asynchronous tasks: callers of `wait` are suspended until another task calls `open`.
 *
 * The gate has no open state: an `open` without waiters is not remembered.
 */

export class Gate {
  #waiting: (() => void)[] = [];

  /** Resolves at the next {@link open}. */
  wait(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Resolves all current waits. */
  open(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const resolve of waiting) resolve();
  }
}
