/** Opens a TCP socket of node:net. */

import { once } from "node:events";
import { connect, type Socket, type TcpNetConnectOpts } from "node:net";
import type { Address } from "../../network/network.ts";
import { connectToFirst } from "../network/first_address.ts";

/** Resolves when the socket is connected. After that, `signal` has no effect. */
export function openSocket(
  { host, port }: Address,
  { signal, ...options }:
    & { readonly signal: AbortSignal }
    & Pick<TcpNetConnectOpts, "allowHalfOpen" | "onread">,
): Promise<Socket> {
  return connectToFirst(
    host,
    {
      open: async (ip, signal) =>
        await whenReady(connect({ host: ip, port, ...options }), "connect", { signal }),
      close: (socket) => socket.destroy(),
    },
    { signal },
  );
}

/** Waits for an event of a socket. Destroys the socket if it fails or `signal` is aborted before that. */
export async function whenReady(
  socket: Socket,
  event: "connect" | "secureConnect",
  options: { readonly signal: AbortSignal },
): Promise<Socket> {
  try {
    await once(socket, event, options);
    return socket;
  } catch (error) {
    // The first error is thrown. Without a listener, a second one would terminate the process.
    socket.on("error", () => {}).destroy();
    throw error;
  }
}
