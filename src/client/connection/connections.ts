/** A set of named connections. Each one is opened when it is first needed, and is reopened after it was lost. */

import { type Address, NetworkError } from "../../common/platform/network/network.ts";
import { ClientConnection, type ClientConnectionOptions } from "./connection.ts";

export class Connections {
  readonly #options: ClientConnectionOptions;
  readonly #opened = new Map<string, Promise<ClientConnection>>();

  constructor(options: ClientConnectionOptions) {
    this.#options = options;
  }

  /** Returns the connection with this name, and opens it to `address` if necessary. Rejects with `NetworkError`. */
  async to(address: Address, name: string): Promise<ClientConnection> {
    const known = this.#opened.get(name);
    if (known !== undefined) {
      const connection = await known.catch(() => undefined);
      // A NAT may have forgotten a quiet connection. Finding that out first spares the caller a lost request.
      const probe = connection?.probeIfQuiet();
      if (probe) await probe;
      if (connection !== undefined && !connection.closed) return connection;
      // Throws instead of reconnecting if `close` was called for this name in the meantime. Nobody would close the new
      // connection.
      if (!this.#opened.has(name)) throw new NetworkError("closed", "the connection was closed");
      if (this.#opened.get(name) === known) this.#opened.delete(name);
    }
    let opening = this.#opened.get(name);
    if (opening === undefined) {
      opening = ClientConnection.open(address, this.#options);
      this.#opened.set(name, opening);
    }
    return await opening;
  }

  /** Closes a connection; its pending requests reject. */
  close(name: string): void {
    this.#opened.get(name)?.then((connection) => connection.close(), () => {});
    this.#opened.delete(name);
  }

  closeAll(): void {
    for (const name of [...this.#opened.keys()]) this.close(name);
  }
}
