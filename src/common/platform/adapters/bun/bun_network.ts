/**
 * TCP and TLS over Bun's own sockets. They are faster than Bun's node:net: 999 MB/s instead of 746 MB/s for appends of
 * 16 KiB.
 */

import { net } from "../builtins.ts";
import { AcceptQueue } from "../../network/accept_queue.ts";
import type {
  Address,
  Connection,
  ConnectOptions,
  FileRange,
  Listener,
  ListenOptions,
  Network,
} from "../../network/network.ts";
import type { TlsServerSide, TlsSession } from "../../network/tls.ts";
import { BunConnection, type SocketData } from "./bun_connection.ts";
import type { BunSocketHandler, BunSockets, BunTcpListener } from "./bun_sockets.ts";
import { type BunTlsConnection, upgrade } from "./bun_tls_connection.ts";
import { connectTimeoutError, listenError, networkError, systemError } from "../network/network_errors.ts";
import type { SystemTlsContext } from "../network/tls_context.ts";
import { connectToFirst } from "../network/first_address.ts";
import { receive } from "../linux_calls.ts";
import { DirectFileWriter } from "../network/direct_file_writer.ts";

/**
 * A plaintext Bun connection with two fast paths that call Linux directly: `readNow` receives into the caller's buffer,
 * and `writeFile` uses sendfile. Neither is possible with TLS. All other reads and writes go through Bun.
 */
class BunTcpConnection extends BunConnection {
  #files: DirectFileWriter | undefined;

  /**
   * Pauses a newly accepted socket until {@link take} is called.
   *
   * Bun may accept hundreds of connections in one iteration of the event loop. Without the pause, it would read from
   * all of them in the next iteration, and delay other work.
   */
  wait(): void {
    this.socket.pause();
  }

  /** Starts to read from the connection. */
  take(): void {
    this.settle();
    if (!this.writeEnded) this.socket.resume();
  }

  get descriptor(): number {
    return this.writeEnded ? -1 : this.socket.fd;
  }

  readNow(target: Uint8Array): number {
    return this.isReadUp ? receive(this.socket.fd, target) : 0;
  }

  writeFile(before: Uint8Array, range: FileRange, behind: Uint8Array): Promise<void> {
    return (this.#files ??= new DirectFileWriter(this)).write(before, range, behind);
  }
}

/**
 * The data attached to a plaintext socket. It holds the connection once the socket is open, and a callback that reports
 * the opening.
 */
interface TcpData extends SocketData {
  readonly onOpen: (connection: BunTcpConnection) => void;
}

const handler: BunSocketHandler<TcpData> = {
  binaryType: "uint8array",
  open(socket) {
    const connection = new BunTcpConnection(socket);
    socket.data = { connection, onOpen: socket.data.onOpen };
    socket.data.onOpen(connection);
  },
  data: (socket, bytes) => socket.data.connection?.onData(bytes),
  drain: (socket) => socket.data.connection?.onDrain(),
  end: (socket) => socket.data.connection?.onEnd(),
  close: (socket, error) => socket.data.connection?.onClose(error),
  error: (socket, error) => socket.data.connection?.onClose(error),
  connectError() {},
};

/**
 * The handlers for a socket that switches to TLS as soon as it is open. There is no `data` handler, so Bun does not
 * copy the encrypted bytes.
 */
function carrier(onOpen: BunSocketHandler<null>["open"]): BunSocketHandler<null> {
  return {
    binaryType: "uint8array",
    open: onOpen,
    drain() {},
    end() {},
    close() {},
    error() {},
    connectError() {},
  };
}

class BunListener implements Listener {
  readonly address: Address;
  readonly #listener: BunTcpListener;
  readonly #queue: AcceptQueue;

  constructor(listener: BunTcpListener, queue: AcceptQueue) {
    this.#listener = listener;
    this.#queue = queue;
    this.address = { host: listener.hostname, port: listener.port };
  }

  async accept(): Promise<Connection | null> {
    const connection = await this.#queue.accept();
    if (connection instanceof BunTcpConnection) connection.take();
    return connection;
  }

  close(): void {
    this.#listener.stop(false);
    this.#queue.close();
  }
}

/** Returns the TCP network implementation for Bun. `bun` is the global `Bun` object. */
export function bunNetwork(bun: BunSockets): Network {
  return {
    listen({ host: hostname, port }, { tls }: ListenOptions = {}) {
      const queue = new AcceptQueue();
      const place = { hostname, port, allowHalfOpen: true };
      try {
        const listener = tls === undefined
          ? bun.listen({
            ...place,
            data: { connection: null, onOpen: pauseAndQueue(queue) },
            socket: handler,
          })
          : bun.listen({ ...place, data: null, socket: tlsAcceptHandler(tls, queue) });
        return new BunListener(listener, queue);
      } catch (error) {
        // Bun reports a failed name resolution as an error without a code. All its other errors have a code.
        const unresolved = (error as { code?: unknown }).code === undefined && net().isIP(hostname) === 0;
        throw listenError(
          { host: hostname, port },
          unresolved ? systemError("ENOTFOUND") : error,
        );
      }
    },

    connect: (address, options = {}) => connect(bun, address, options),
  };
}

function pauseAndQueue(queue: AcceptQueue): TcpData["onOpen"] {
  return (connection) => {
    connection.wait();
    queue.offer(connection);
  };
}

function tlsAcceptHandler(tls: () => TlsServerSide, queue: AcceptQueue): BunSocketHandler<null> {
  return carrier((socket) => {
    const { context, clientAuth } = tls();
    queue.offer(upgrade(socket, context, { clientAuth }));
  });
}

/** Connects to `address`. Names are resolved here, because Bun would use the old address of a moved node for 30 s. */
async function connect(
  bun: BunSockets,
  address: Address,
  { timeoutMs, tls }: ConnectOptions,
): Promise<Connection> {
  const expiry = new AbortController();
  const timer = timeoutMs === undefined ? undefined : setTimeout(() => expiry.abort(), timeoutMs);
  const close = (one: Connection) => one.close();
  const placeOf = (hostname: string) => ({ hostname, port: address.port, allowHalfOpen: true });
  try {
    if (tls === undefined) {
      const open = (ip: string) =>
        new Promise<Connection>((resolve, reject) => {
          const onOpen = (connection: BunTcpConnection) => {
            connection.take();
            resolve(connection);
          };
          bun.connect({ ...placeOf(ip), data: { connection: null, onOpen }, socket: handler }).catch(reject);
        });
      return await connectToFirst(address.host, { open, close }, expiry);
    }
    const open = (ip: string, signal: AbortSignal) =>
      new Promise<BunTlsConnection>((resolve, reject) => {
        const socket = carrier((socket) =>
          signal.aborted ? socket.end() : resolve(upgrade(socket, tls.context, { server: address }))
        );
        bun.connect({ ...placeOf(ip), data: null, socket }).catch(reject);
      });
    const connection = await connectToFirst<BunTlsConnection>(address.host, { open, close }, expiry);
    try {
      const session = await new Promise<TlsSession>((resolve, reject) => {
        expiry.signal.addEventListener("abort", reject);
        connection.secured.then(resolve, reject);
      });
      const refusal = (tls.context as SystemTlsContext).refusal(address, session, tls);
      if (refusal !== null) throw refusal;
      return connection;
    } catch (error) {
      connection.close();
      throw error;
    }
  } catch (error) {
    throw expiry.signal.aborted
      ? connectTimeoutError(address, timeoutMs ?? 0)
      : networkError("connect to", address, error);
  } finally {
    clearTimeout(timer);
  }
}
