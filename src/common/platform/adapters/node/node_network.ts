/** TCP over node:net. Only Node uses it, because Bun has a faster API. */

import * as net from "node:net";
import process from "node:process";
import { getSystemErrorName } from "node:util";
import { AcceptQueue } from "../../network/accept_queue.ts";
import type {
  Address,
  Connection,
  ConnectOptions,
  Listener,
  ListenOptions,
  Network,
} from "../../network/network.ts";
import type { TlsServerSide } from "../../network/tls.ts";
import { childProcess } from "../builtins.ts";
import { KEEP_ALIVE_MS } from "../network/keep_alive.ts";
import {
  connectTimeoutError,
  listenError,
  networkError,
  plainHost,
  systemError,
} from "../network/network_errors.ts";
import { NodeConnection } from "./node_connection.ts";
import { SocketSource } from "./socket_source.ts";
import { acceptSecurely, connectSecurely } from "./node_tls_connection.ts";
import { openSocket } from "./open_socket.ts";
import { writeSync } from "node:fs";
import type { Socket } from "node:net";

class NodeListener implements Listener {
  readonly address: Address;
  readonly #server: net.Server;
  readonly #queue = new AcceptQueue();

  constructor(server: net.Server, handle: TcpHandle, tls: (() => TlsServerSide) | undefined) {
    const { address, port } = server.address() as net.AddressInfo;
    this.#server = server;
    this.address = { host: address, port };
    // The server's own callback would create the socket without the option `onread`.
    handle.onconnection = (status, accepted) => {
      // Ignores a failed accept (no descriptors left). The listener keeps running.
      if (status !== 0) return;
      const source = new SocketSource();
      const options = { handle: accepted, allowHalfOpen: true, onread: source.onread };
      const connection = new NodeTcpConnection(new net.Socket(options), source);
      this.#queue.offer(tls === undefined ? connection : acceptSecurely(connection, tls()));
    };
  }

  accept(): Promise<Connection | null> {
    return this.#queue.accept();
  }

  close(): void {
    this.#server.close();
    this.#queue.close();
  }
}

/** The methods of libuv's TCP handle that this file uses. A negative result is a negated error number. */
interface TcpHandle {
  onconnection: (status: number, accepted: net.BoundSocket) => void;
  bind(host: string, port: number): number;
  bind6(host: string, port: number, flags: number): number;
}

interface TcpBinding {
  readonly TCP: new (type: number) => TcpHandle;
  readonly constants: { readonly SERVER: number };
}

const PRINT_ADDRESS =
  'require("node:dns").lookup(process.argv[1], (_, address) => console.log(address ?? ""))';

/** Returns the first address of a name, or "". Node.js has no synchronous lookup, so a child process does it. */
function lookUpSync(name: string): string {
  const env = { ...process.env, NODE_OPTIONS: "" };
  return childProcess().execFileSync(process.execPath, ["-e", PRINT_ADDRESS, "--", name], {
    encoding: "utf8",
    env,
  }).trim();
}

/**
 * Returns a TCP handle that is bound to the address, so that `listen` can be synchronous. `server.listen(port, host)`
 * is not synchronous: it first resolves the host, even if that is an IP address, and reports the result only later.
 */
function boundHandle({ host, port }: Address): TcpHandle {
  const literal = host === "localhost" ? "127.0.0.1" : net.isIP(host) === 0 ? lookUpSync(host) : host;
  const family = net.isIP(literal);
  if (family === 0) throw systemError("ENOTFOUND");
  const { TCP, constants } = (process as unknown as { binding(name: string): TcpBinding }).binding(
    "tcp_wrap",
  );
  const handle = new TCP(constants.SERVER);
  const result = family === 6 ? handle.bind6(literal, port, 0) : handle.bind(literal, port);
  if (result < 0) throw systemError(getSystemErrorName(result));
  return handle;
}

function listen(address: Address, { tls }: ListenOptions = {}): Listener {
  try {
    const server = net.createServer();
    // The failure of `listen` is thrown below.
    server.on("error", () => {});
    const handle = boundHandle(address);
    server.listen({ _handle: handle } as unknown as net.ListenOptions);
    // After a successful bind, listen can fail only because another socket already listens on the address.
    if (server.address() === null) throw systemError("EADDRINUSE");
    return new NodeListener(server, handle, tls);
  } catch (error) {
    throw listenError(address, error);
  }
}

async function connect(address: Address, { timeoutMs, tls }: ConnectOptions = {}): Promise<Connection> {
  const expiry = new AbortController();
  const timer = timeoutMs === undefined ? undefined : setTimeout(() => expiry.abort(), timeoutMs);
  let connection: NodeTcpConnection | undefined;
  try {
    const source = new SocketSource();
    const options = { signal: expiry.signal, allowHalfOpen: true, onread: source.onread };
    connection = new NodeTcpConnection(await openSocket(address, options), source);
    if (tls === undefined) return connection;
    expiry.signal.addEventListener("abort", () => connection!.close());
    return await connectSecurely(connection, address, tls);
  } catch (error) {
    connection?.close();
    if (expiry.signal.aborted) throw connectTimeoutError(address, timeoutMs ?? 0);
    throw networkError("connect to", address, error);
  } finally {
    clearTimeout(timer);
  }
}

/** The TCP network implementation for Node. */
export const nodeNetwork: Network = { listen, connect };

// A plaintext connection on Node. It bypasses the streams of node:net where it can, because they cost more than the
// I/O.

/** libuv's handle has no descriptor on Windows, and a destroyed socket has no handle. */
function descriptorOf(socket: Socket): number {
  return (socket as unknown as { readonly _handle: { readonly fd?: number } | null })._handle?.fd ?? -1;
}

class NodeTcpConnection extends NodeConnection {
  readonly writeNow?: (bytes: Uint8Array, length: number) => number;

  /** `socket` is open, and was created with the `onread` option of `source`. */
  constructor(socket: Socket, source: SocketSource) {
    super(socket, source, {
      local: { host: plainHost(socket.localAddress ?? ""), port: socket.localPort ?? 0 },
      remote: { host: plainHost(socket.remoteAddress ?? ""), port: socket.remotePort ?? 0 },
    });
    source.attach(socket);
    socket.setNoDelay(true);
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    const descriptor = descriptorOf(socket);
    if (descriptor >= 0) this.writeNow = (bytes, length) => this.#writeTo(descriptor, bytes, length);
  }

  #writeTo(descriptor: number, bytes: Uint8Array, length: number): number {
    if (!this.socket.writable || this.socket.writableLength > 0) return 0;
    try {
      return writeSync(descriptor, bytes, 0, length);
    } catch {
      // The socket is full or broken. The caller continues with `write`, which waits or reports the error.
      return 0;
    }
  }
}
