/** A plaintext connection on Node. It bypasses the streams of node:net where it can, because they cost more than the I/O. */

import { writeSync } from "node:fs";
import type { Socket } from "node:net";
import { KEEP_ALIVE_MS } from "../network/keep_alive.ts";
import { plainHost } from "../network/network_errors.ts";
import { NodeConnection } from "./node_connection.ts";
import type { SocketSource } from "./socket_source.ts";

/** libuv's handle has no descriptor on Windows, and a destroyed socket has no handle. */
function descriptorOf(socket: Socket): number {
  return (socket as unknown as { readonly _handle: { readonly fd?: number } | null })._handle?.fd ?? -1;
}

export class NodeTcpConnection extends NodeConnection {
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
