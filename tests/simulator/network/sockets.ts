/** The sockets of one process, of whatever kind: the network they are in, and the addresses that they may have. */

import { type Address, NetworkError } from "../../../src/common/platform/network/network.ts";
import type { Life } from "../life.ts";
import type { Fabric, HostState } from "./fabric.ts";

export abstract class Sockets {
  protected readonly fabric: Fabric;
  protected readonly self: HostState;
  protected readonly life: Life;

  constructor(fabric: Fabric, self: HostState, life: Life) {
    this.fabric = fabric;
    this.self = self;
    this.life = life;
  }

  /** The address to listen on, with a free port in the place of port 0. Throws NetworkError when it is not ours. */
  protected localAddress({ host, port }: Address): Address {
    if (!this.fabric.hosts.has(host)) throw unresolved("listen on", { host, port });
    if (host !== this.self.host) {
      throw new NetworkError("denied", `listen on ${host}:${port}: the address is not of this machine`);
    }
    return { host, port: port === 0 ? this.fabric.freePort(host) : port };
  }
}

export function unresolved(action: string, { host, port }: Address): NetworkError {
  return new NetworkError("unresolved", `${action} ${host}:${port}: the name cannot be resolved`);
}
