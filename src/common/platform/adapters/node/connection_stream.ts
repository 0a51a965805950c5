/**
 * Wraps a connection in a Node stream for node:tls. Deno's own sockets are not used, because they lose the end of a TLS
 * stream.
 */

import { Duplex } from "node:stream";
import type { Connection } from "../../network/network.ts";

const READ_BYTES = 65536;

export class ConnectionStream extends Duplex {
  readonly #connection: Connection;
  /**
   * Resolves when the TLS reader has buffer space. This provides back-pressure, because node:tls itself would read
   * without limit.
   */
  room: () => Promise<void> = () => Promise.resolve();

  constructor(connection: Connection) {
    super({ allowHalfOpen: true });
    this.#connection = connection;
  }

  override _read(): void {
    this.#readOnce().then((bytes) => this.push(bytes), (error: Error) => this.destroy(error));
  }

  async #readOnce(): Promise<Uint8Array | null> {
    await this.room();
    const target = new Uint8Array(READ_BYTES);
    const length = await this.#connection.read(target);
    return length === 0 ? null : target.subarray(0, length);
  }

  override _write(bytes: Uint8Array, _encoding: string, done: (error?: Error | null) => void): void {
    this.#connection.write(bytes).then(() => done(), done);
  }

  override _final(done: (error?: Error | null) => void): void {
    this.#connection.closeWrite().then(() => done(), done);
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#connection.close();
    done(error);
  }
}
