/** A connection over a socket of node:net, or of node:tls, which extends it. */

import type * as net from "node:net";
import type { Address, Connection, NetworkError } from "../../network/network.ts";
import { closedError, networkError, systemError } from "../network/network_errors.ts";

/** The bytes that a socket receives. */
interface Source {
  readonly failure: Error | null;
  /** Returns 0 at the end of the stream, and -1 if the stream was aborted or failed. */
  read(target: Uint8Array): number | Promise<number>;
  discard(): void;
}

export class NodeConnection implements Connection {
  readonly local: Address;
  readonly remote: Address;
  protected readonly socket: net.Socket;
  protected readonly source: Source;
  protected isClosed = false;

  constructor(socket: net.Socket, source: Source, { local, remote }: Pick<Connection, "local" | "remote">) {
    this.socket = socket;
    this.source = source;
    this.local = local;
    this.remote = remote;
  }

  async read(target: Uint8Array): Promise<number> {
    const length = await this.source.read(target);
    if (length === -1) throw this.#error("read from");
    return length;
  }

  write(bytes: Uint8Array): Promise<void> {
    const socket = this.socket;
    return new Promise((resolve, reject) => {
      socket.write(bytes, (error) => {
        // Also checks `destroyed`, because Node reports no error for a write that was pending when the socket was
        // destroyed.
        if (error || socket.destroyed) reject(this.#error("write to", error));
        else resolve();
      });
    });
  }

  closeWrite(): Promise<void> {
    return new Promise((resolve) => this.socket.end(() => resolve()));
  }

  #error(action: string, cause?: Error | null): NetworkError {
    if (this.isClosed || this.socket.writableEnded) return closedError(action, this.remote);
    const reset = systemError("ECONNRESET");
    return networkError(
      action,
      this.remote,
      this.source.failure ?? (isDestroyed(cause) ? reset : cause) ?? reset,
    );
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.socket.destroy();
    this.source.discard();
  }
}

/**
 * Returns true for Node's error about a socket that was already destroyed. That error does not give the real cause of
 * the failure.
 */
function isDestroyed(error: Error | null | undefined): boolean {
  return (error as { code?: unknown } | undefined)?.code === "ERR_STREAM_DESTROYED";
}
