/**
 * Chooses the ports of the brokers that run on one machine. The first broker uses the configured ports, so clients can
 * always bootstrap there. The other brokers use the next free higher ports. All brokers keep their ports when they
 * restart, for as long as the parent process runs. `core` is a broker's number, starting at 1.
 */

import { UsageError } from "../../common/core/errors.ts";
import { type Address, type Network, NetworkError } from "../../common/platform/network/network.ts";

/** The name and configured address of a listener. With port 0, the system chooses the port. */
export interface PortWish {
  readonly name: string;
  readonly address: Address;
}

const MAX_PORT = 65_535;

export class Ports {
  readonly #network: Pick<Network, "listen">;
  readonly #ports = new Map<string, number>();
  readonly #taken = new Set<number>();

  constructor(network: Pick<Network, "listen">) {
    this.#network = network;
  }

  /** Reserves ports that are configured for other uses. */
  reserve(ports: Iterable<number>): void {
    for (const port of ports) this.#taken.add(port);
  }

  /**
   * Returns the port for a broker's listener, and allocates one if needed. Returns 0 if the system should choose the
   * port.
   */
  of(core: number, wish: PortWish): number {
    const known = this.#ports.get(keyOf(core, wish));
    if (known !== undefined) return known;
    const { address: { host, port } } = wish;
    if (core === 1 || port === 0) return port;
    for (let next = port + 1; next <= MAX_PORT; next++) {
      if (this.#taken.has(next) || !this.#isFree({ host, port: next })) continue;
      this.keep(core, wish, next);
      return next;
    }
    throw new UsageError(
      `listeners: cannot find a free port above ${port}; each broker on this machine needs its own ` +
        `port, and broker ${core} has none`,
    );
  }

  /** Remembers the port of a broker for its next start. */
  keep(core: number, wish: PortWish, port: number): void {
    this.#ports.set(keyOf(core, wish), port);
    this.#taken.add(port);
  }

  #isFree(address: Address): boolean {
    try {
      this.#network.listen(address).close();
      return true;
    } catch (error) {
      if (error instanceof NetworkError && error.code === "address-in-use") return false;
      throw error;
    }
  }
}

function keyOf(core: number, { name, address: { host, port } }: PortWish): string {
  return `${core} ${name} ${host}:${port}`;
}
