/**
 * TCP in Deno. This implementation reads directly into the caller's buffer. On Deno, that is about twice as fast as
 * node:net.
 */

import { lazily } from "../../../core/work/lazily.ts";
import { openFilesLimit } from "../disk/fs_disk.ts";
import { hasLinuxCalls, sendNow } from "../linux_calls.ts";
import { DirectFileWriter } from "../network/direct_file_writer.ts";
import { assert } from "../../../core/assert.ts";
import {
  type Address,
  type Connection,
  type FileRange,
  type Listener,
  type Network,
  NetworkError,
} from "../../network/network.ts";
import type { TlsServerSide } from "../../network/tls.ts";
import {
  closedError,
  connectTimeoutError,
  listenError,
  networkError,
  plainHost,
} from "../network/network_errors.ts";
import { acceptSecurely, connectSecurely } from "../node/node_tls_connection.ts";

function addressOf({ hostname, port }: Deno.NetAddr): Address {
  return { host: plainHost(hostname), port };
}

class DenoConnection implements Connection {
  readonly local: Address;
  readonly remote: Address;
  readonly #conn: Deno.TcpConn;
  #closed = false;

  constructor(conn: Deno.TcpConn) {
    this.#conn = conn;
    this.local = addressOf(conn.localAddr);
    this.remote = addressOf(conn.remoteAddr);
    try {
      conn.setNoDelay(true);
      conn.setKeepAlive(true);
    } catch {
      // The peer has already disconnected: the first read reports it.
    }
  }

  async read(target: Uint8Array): Promise<number> {
    assert(target.length > 0, "a read needs room for at least one byte");
    try {
      return await this.#conn.read(target) ?? 0;
    } catch (error) {
      throw this.#failure("read from", error);
    }
  }

  async write(bytes: Uint8Array): Promise<void> {
    try {
      let done = await this.#conn.write(bytes);
      while (done < bytes.length) done += await this.#conn.write(bytes.subarray(done));
    } catch (error) {
      throw this.#failure("write to", error);
    }
  }

  async closeWrite(): Promise<void> {
    try {
      await this.#conn.closeWrite();
    } catch (error) {
      throw this.#failure("end writing to", error);
    }
  }

  #failure(action: string, cause: unknown): NetworkError {
    return this.#closed ? closedError(action, this.remote) : networkError(action, this.remote, cause);
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#conn.close();
  }
}

/** The key under which Deno keeps the descriptor of an accepted socket. It has no public API for that. */
const DESCRIPTOR_KEY = "Deno.internal.fd";

/** A connection that writes through Linux directly, which needs neither a promise nor a copy of a file. */
class DirectConnection extends DenoConnection {
  descriptor: number;
  #files: DirectFileWriter | undefined;

  constructor(conn: Deno.TcpConn, descriptor: number) {
    super(conn);
    this.descriptor = descriptor;
  }

  writeNow(bytes: Uint8Array, length: number): number {
    return sendNow(this.descriptor, bytes, length);
  }

  writeFile(before: Uint8Array, range: FileRange, behind: Uint8Array): Promise<void> {
    return (this.#files ??= new DirectFileWriter(this)).write(before, range, behind);
  }

  override close(): void {
    this.descriptor = -1;
    super.close();
  }
}

/** The last descriptors are not given to clients. Deno panics if it has none left when it loads a source file. */
const RESERVED_DESCRIPTORS = 8;
const filesLimit = lazily(() => openFilesLimit() || Infinity);

function accepted(conn: Deno.TcpConn): DenoConnection {
  const key = Object.getOwnPropertySymbols(conn).find(({ description }) => description === DESCRIPTOR_KEY);
  const descriptor: unknown = key && Reflect.get(conn, key);
  if (typeof descriptor === "number" && descriptor >= filesLimit() - RESERVED_DESCRIPTORS) {
    conn.close();
    throw new Error("too many open files");
  }
  const isDirect = typeof descriptor === "number" && descriptor > 0 && hasLinuxCalls();
  return isDirect ? new DirectConnection(conn, descriptor) : new DenoConnection(conn);
}

class DenoListener implements Listener {
  readonly address: Address;
  readonly #listener: Deno.TcpListener;
  readonly #tls: (() => TlsServerSide) | undefined;
  #closed = false;

  /**
   * Wraps a TCP listener, and adds TLS itself if `tls` is given. Deno's own TLS listener does not support client
   * certificates.
   */
  constructor(listener: Deno.TcpListener, tls: (() => TlsServerSide) | undefined) {
    this.#listener = listener;
    this.#tls = tls;
    this.address = addressOf(listener.addr);
  }

  async accept(): Promise<Connection | null> {
    while (true) {
      try {
        const connection = accepted(await this.#listener.accept());
        return this.#tls === undefined ? connection : acceptSecurely(connection, this.#tls());
      } catch (error) {
        if (this.#closed) return null;
        const failure = networkError("accept on", this.address, error);
        // A peer that leaves before it is accepted, as many health checks do, is no failure of the listener.
        if (failure.code !== "reset") throw failure;
      }
    }
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#listener.close();
  }
}

/** The TCP network implementation for Deno. */
export const denoNetwork: Network = {
  listen(address, { tls } = {}) {
    try {
      return new DenoListener(Deno.listen({ hostname: address.host, port: address.port }), tls);
    } catch (error) {
      throw listenError(address, error);
    }
  },

  async connect(address, options = {}) {
    const { timeoutMs, tls } = options;
    const expiry = new AbortController();
    const timer = timeoutMs === undefined ? undefined : setTimeout(() => expiry.abort(), timeoutMs);
    try {
      const { host: hostname, port } = address;
      const connection = new DenoConnection(await Deno.connect({ hostname, port, signal: expiry.signal }));
      if (tls === undefined) return connection;
      expiry.signal.addEventListener("abort", () => connection.close());
      return await connectSecurely(connection, address, tls);
    } catch (error) {
      if (expiry.signal.aborted) throw connectTimeoutError(address, timeoutMs ?? 0);
      throw networkError("connect to", address, error);
    } finally {
      clearTimeout(timer);
    }
  },
};
