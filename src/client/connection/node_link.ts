/**
 * A node's link to another node: one connection, from the attempt to open it until it is closed. A link never
 * reconnects. Its owner replaces it, because only the owner knows which requests may be sent twice.
 */

import type { Address, NetworkError } from "../../common/platform/network/network.ts";
import { ClientConnection, type ClientConnectionOptions } from "./connection.ts";

export class NodeLink {
  readonly address: Address;
  /** Rejects if the connection cannot be established, or if the link is aborted first. */
  readonly opening: Promise<ClientConnection>;
  /** The connection, once it is established. */
  connection: ClientConnection | null = null;
  readonly #attempt: Promise<ClientConnection>;
  readonly #reject: (reason: NetworkError) => void;

  constructor(address: Address, options: ClientConnectionOptions) {
    const { promise, resolve, reject } = Promise.withResolvers<ClientConnection>();
    this.address = address;
    this.opening = promise;
    this.#reject = reject;
    this.#attempt = ClientConnection.open(address, options);
    this.#attempt.then(resolve, reject);
    // A failure to connect reaches the requests that wait for the connection.
    promise.then((connection) => this.connection = connection, () => {});
  }

  /** See {@link ClientConnection.retireIfSilent}. A connection that is still being opened is not silent. */
  retireIfSilent(sinceMs: number, graceMs: number): boolean {
    return this.connection?.retireIfSilent(sinceMs, graceMs) ?? false;
  }

  /** Closes the connection as soon as it is established. */
  close(): void {
    this.opening.then((connection) => connection.close(), () => {});
  }

  /** Fails all requests with `reason`, without waiting for a connection that is still being opened. */
  abort(reason: NetworkError): void {
    this.#reject(reason);
    this.#attempt.then((connection) => connection.close(reason), () => {});
  }
}
