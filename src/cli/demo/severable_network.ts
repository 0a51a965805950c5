/**
 * A network that the demo can disconnect to simulate a failed switch: nothing passes in either direction. Existing
 * connections stay open and wait, as with TCP; new connections are not established. Listeners for clients are not
 * affected, so that users can see the responses of a disconnected node.
 */

import {
  type Address,
  type Connection,
  type ConnectOptions,
  type Listener,
  type ListenOptions,
  type Network,
  NetworkError,
} from "../../common/platform/network/network.ts";
import type { Timers } from "../../common/platform/platform.ts";
import { within } from "../../common/platform/time/within.ts";

/** The default timeout of an attempt to connect, in milliseconds. */
const CONNECT_TIMEOUT_MS = 30_000;

export class SeverableNetwork implements Network {
  readonly #inner: Network;
  readonly #timers: Timers;
  readonly #peerPorts: ReadonlySet<number>;
  /** Resolves when the network is reconnected; null while it is connected. */
  #cut: PromiseWithResolvers<void> | null = null;

  /** `peerPorts` are the ports where other nodes connect. */
  constructor(inner: Network, timers: Timers, peerPorts: readonly number[]) {
    this.#inner = inner;
    this.#timers = timers;
    this.#peerPorts = new Set(peerPorts);
  }

  /** Blocks all outgoing connections, and the incoming connections on the peer ports. */
  cut(): void {
    this.#cut ??= Promise.withResolvers();
  }

  heal(): void {
    this.#cut?.resolve();
    this.#cut = null;
  }

  listen(address: Address, options?: ListenOptions): Listener {
    const listener = this.#inner.listen(address, options);
    if (!this.#peerPorts.has(address.port)) return listener;
    return {
      address: listener.address,
      accept: async () => {
        const connection = await listener.accept();
        return connection === null ? null : this.#gated(connection);
      },
      close: () => listener.close(),
    };
  }

  async connect(address: Address, options: ConnectOptions = {}): Promise<Connection> {
    if (this.#cut !== null) await this.#waitToConnect(address, options.timeoutMs ?? CONNECT_TIMEOUT_MS);
    return this.#gated(await this.#inner.connect(address, options));
  }

  async #waitToConnect(address: Address, timeoutMs: number): Promise<void> {
    await within(this.#timers, timeoutMs, this.#healed());
    if (this.#cut !== null) {
      throw new NetworkError("timeout", `connect to ${address.host}:${address.port}: timed out`);
    }
  }

  async #healed(): Promise<void> {
    while (this.#cut !== null) await this.#cut.promise;
  }

  /** Wraps a connection so that its reads and writes wait while the network is disconnected. */
  #gated(inner: Connection): Connection {
    const closed = Promise.withResolvers<void>();
    const isCut = () => this.#cut !== null;
    const passes = () => Promise.race([this.#healed(), closed.promise]);
    return {
      local: inner.local,
      remote: inner.remote,
      secured: inner.secured,
      async read(target) {
        const length = await inner.read(target);
        // If the network was disconnected during the read, holds the received bytes back until it is connected again.
        if (isCut()) await passes();
        return length;
      },
      // While the network is connected, the write starts without an `await` before it. The caller may close the
      // connection right after this call, and a delayed write would then be lost.
      async write(bytes) {
        if (isCut()) await passes();
        await inner.write(bytes);
      },
      async closeWrite() {
        if (isCut()) await passes();
        await inner.closeWrite();
      },
      close() {
        closed.resolve();
        inner.close();
      },
    };
  }
}
