/** TLS with node:tls, over any connection. Deno and Node use it; Bun has a faster API of its own. */

import type * as tls from "node:tls";
import type { Address, Connection } from "../../network/network.ts";
import type { TlsClientSide, TlsServerSide, TlsSession } from "../../network/tls.ts";
import { NodeConnection } from "./node_connection.ts";
import { ReadableSource } from "./readable_source.ts";
import type { SystemTlsContext } from "../network/tls_context.ts";
import { distrustOf, endedError, handshakeError } from "../network/tls_errors.ts";
import { Duplex } from "node:stream";

/**
 * An internal method of node:tls that its type declarations lack. It returns the verification result for the peer's
 * certificate.
 */
interface TlsHandle {
  verifyError(): unknown;
}

/** Reading from the underlying connection pauses while this many bytes are unread. node:tls has the same limit. */
const UNREAD_BYTES = 65536;
/** How long the last bytes may take to be sent when the connection closes, in milliseconds. */
const LINGER_MS = 2000;

class NodeTlsConnection extends NodeConnection {
  readonly secured: Promise<TlsSession>;
  #roomWaiter: (() => void) | null = null;

  constructor(
    carrier: Connection,
    context: SystemTlsContext,
    startTls: (stream: ConnectionStream) => tls.TLSSocket,
  ) {
    const stream = new ConnectionStream(carrier);
    const socket = startTls(stream);
    super(socket, new ReadableSource(socket), carrier);
    stream.room = () => this.#room();
    this.secured = new Promise((resolve, reject) => {
      socket.once("secure", () => resolve(sessionOf(socket, context)));
      socket.once("error", (error) => reject(handshakeError(this.remote, error)));
      for (const end of ["end", "close"]) socket.once(end, () => reject(endedError(this.remote)));
    });
    // Prevents an unhandled rejection. Callers need not await `secured`, because a failed handshake also fails the
    // reads.
    this.secured.catch(() => {});
  }

  #room(): Promise<void> {
    const isFull = this.socket.readableLength >= UNREAD_BYTES;
    return isFull ? new Promise((resolve) => this.#roomWaiter = resolve) : Promise.resolve();
  }

  override read(target: Uint8Array): Promise<number> {
    const reading = super.read(target);
    this.#roomWaiter?.();
    this.#roomWaiter = null;
    return reading;
  }

  override write(bytes: Uint8Array): Promise<void> {
    // Skips empty writes, because they fail over TLS on Deno.
    return bytes.length === 0 ? Promise.resolve() : super.write(bytes);
  }

  /** Closes the connection gracefully, with a time limit, because node:tls may still be sending earlier writes. */
  override close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    const timer = setTimeout(() => this.socket.destroy(), LINGER_MS);
    this.socket.end(() => {
      clearTimeout(timer);
      this.socket.destroy();
    });
    this.source.discard();
  }
}

function sessionOf(socket: tls.TLSSocket, context: SystemTlsContext): TlsSession {
  const { _handle: handle } = socket as unknown as { readonly _handle: TlsHandle };
  const shown = socket.getPeerCertificate() as Partial<tls.PeerCertificate> | null;
  const peer = shown?.raw ?? null;
  // Checks the expiry date here, because Deno has no separate error for an expired certificate.
  const isExpired = Date.parse(shown?.valid_to ?? "") < Date.now();
  const distrust = peer === null ? null : distrustOf(isExpired ? "CERT_HAS_EXPIRED" : handle.verifyError());
  return {
    version: socket.getProtocol() ?? "",
    cipher: socket.getCipher()?.name ?? "",
    peer,
    distrust: distrust !== null && !isExpired && context.hasTrusted(peer!) ? null : distrust,
  };
}

/**
 * Starts TLS with a new client. The context must come from this platform. The caller must await `secured` and check
 * `distrust`, because an untrusted certificate may pass the handshake.
 */
export function acceptSecurely(carrier: Connection, { context, clientAuth }: TlsServerSide): Connection {
  const own = context as SystemTlsContext;
  return new NodeTlsConnection(carrier, own, (stream) => own.accept(stream, clientAuth));
}

/** Starts TLS with the server at `address`, and verifies its identity. */
export async function connectSecurely(
  carrier: Connection,
  address: Address,
  side: TlsClientSide,
): Promise<Connection> {
  const context = side.context as SystemTlsContext;
  const connection = new NodeTlsConnection(
    carrier,
    context,
    (stream) => context.connect(stream, address.host),
  );
  const refusal = context.refusal(address, await connection.secured, side);
  if (refusal === null) return connection;
  connection.close();
  throw refusal;
}

const READ_BYTES = 65536;

/**
 * Wraps a connection in a Node stream for node:tls. Deno's own sockets are not used, because they lose the end of a TLS
 * stream.
 */
class ConnectionStream extends Duplex {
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
