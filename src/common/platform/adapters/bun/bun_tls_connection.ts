/**
 * TLS over a Bun socket. Bun buffers writes until the handshake is complete. `secured` can resolve with an untrusted
 * certificate, so the caller must check `distrust` and the host name.
 */

import { net } from "../builtins.ts";
import type { Address } from "../../network/network.ts";
import type { ClientAuth, TlsContext, TlsSession } from "../../network/tls.ts";
import { BunConnection, type SocketData } from "./bun_connection.ts";
import type { BunSocket, BunTlsHandler, BunTlsSocket } from "./bun_sockets.ts";
import type { SystemTlsContext } from "../network/tls_context.ts";
import { distrustOf, endedError, handshakeError } from "../network/tls_errors.ts";
import { tlsNameOf } from "../../network/address.ts";

export class BunTlsConnection extends BunConnection {
  readonly #handshake = Promise.withResolvers<TlsSession>();

  constructor(socket: BunSocket<SocketData>) {
    super(socket);
    this.settle();
    // Prevents an unhandled rejection. Callers need not await `secured`, because a failed handshake also fails the
    // reads.
    this.secured.catch(() => {});
  }

  get secured(): Promise<TlsSession> {
    return this.#handshake.promise;
  }

  onHandshake(socket: BunTlsSocket<SocketData>, isDone: boolean, error: Error | null): void {
    const isOtherHost = (error as { code?: unknown } | null)?.code === "ERR_TLS_CERT_ALTNAME_INVALID";
    // Ignores Bun's host name check, which always reports a mismatch here. Sluice checks the host name itself after the
    // handshake.
    if (!isDone && !isOtherHost) return this.#handshake.reject(handshakeError(this.remote, error));
    const peer = socket.getPeerCertificate()?.raw ?? null;
    this.#handshake.resolve({
      version: socket.getTLSVersion(),
      cipher: socket.getCipher()?.name ?? "",
      peer,
      distrust: peer === null ? null : distrustOf(error),
    });
  }

  override onClose(error: Error | undefined): void {
    this.#handshake.reject(
      error === undefined ? endedError(this.remote) : handshakeError(this.remote, error),
    );
    super.onClose(error);
  }
}

const handler: BunTlsHandler<SocketData> = {
  binaryType: "uint8array",
  open(socket) {
    socket.data.connection = new BunTlsConnection(socket);
  },
  handshake(socket, isDone, error) {
    (socket.data.connection as BunTlsConnection).onHandshake(socket, isDone, error);
  },
  data: (socket, bytes) => socket.data.connection?.onData(bytes),
  drain: (socket) => socket.data.connection?.onDrain(),
  end: (socket) => socket.data.connection?.onEnd(),
  close: (socket, error) => socket.data.connection?.onClose(error),
  error: (socket, error) => socket.data.connection?.onClose(error),
};

/** Starts TLS on a socket that has just opened, before any data can arrive. */
export function upgrade(
  socket: BunSocket<unknown>,
  context: TlsContext,
  side: { readonly clientAuth: ClientAuth } | { readonly server: Address },
): BunTlsConnection {
  const data: SocketData = { connection: null };
  const isServer = "clientAuth" in side;
  const names = !isServer && net().isIP(side.server.host) === 0
    ? { serverName: tlsNameOf(side.server.host) }
    : {};
  socket.upgradeTLS({
    isServer,
    tls: {
      // The cast is safe, because the TLS context was created by this same platform.
      secureContext: (context as SystemTlsContext).secure.context,
      requestCert: isServer ? side.clientAuth !== "none" : true,
      rejectUnauthorized: isServer && side.clientAuth === "required",
      ...names,
    },
    data,
    socket: handler,
  });
  return data.connection as BunTlsConnection;
}
