/** Matches incoming connections with calls of `accept`. */

import { Deque } from "../../core/collections/deque.ts";
import type { Connection } from "./network.ts";

/** Passes incoming connections to the callers of `accept`. Connections and callers are each served in arrival order. */
export class AcceptQueue {
  readonly #waiting = new Deque<Connection>();
  readonly #accepts = new Deque<(connection: Connection | null) => void>();
  #closed = false;

  /** The number of connections that are not accepted yet. */
  get size(): number {
    return this.#waiting.size;
  }

  /** Adds a new connection; after {@link close} it is closed at once. */
  offer(connection: Connection): void {
    if (this.#closed) return connection.close();
    const accept = this.#accepts.takeFirst();
    if (accept === undefined) this.#waiting.pushLast(connection);
    else accept(connection);
  }

  /** The next connection, or null once closed. */
  accept(): Promise<Connection | null> {
    const connection = this.#waiting.takeFirst();
    if (connection !== undefined || this.#closed) return Promise.resolve(connection ?? null);
    return new Promise((resolve) => this.#accepts.pushLast(resolve));
  }

  /** Closes the waiting connections, and resolves pending `accept` calls with null. */
  close(): void {
    this.#closed = true;
    for (const accept of this.#accepts) accept(null);
    for (const connection of this.#waiting) connection.close();
    this.#accepts.clear();
    this.#waiting.clear();
  }
}
