/**
 * Direct routes between the processes of one machine. An advertised address may work only from outside, for example
 * behind a mapped port or a load balancer. So these processes connect to each other's bound addresses instead.
 */

import { isSameAddress } from "./address.ts";
import type { Datagrams, DatagramSocket } from "./datagrams.ts";
import type { Address, Network } from "./network.ts";
import type { Platform } from "../platform.ts";

export interface LocalRoute {
  /** The address in the cluster's metadata. */
  readonly advertised: Address;
  /** The address at which the same listener is reached from this machine. */
  readonly local: Address;
}

/** Returns the route from a listener's advertised address to `bound`, the address that it is bound to. */
export function localRoute({ host, port }: Address, bound: Address): LocalRoute {
  const loopbacks: Readonly<Record<string, string>> = {
    "": "127.0.0.1",
    "0.0.0.0": "127.0.0.1",
    "::": "::1",
  };
  return {
    advertised: { host, port },
    local: { host: loopbacks[bound.host] ?? bound.host, port: bound.port },
  };
}

/**
 * Wraps a platform so that connections and datagrams to an advertised address go to the local address in `routes`.
 *
 * On such a connection, TLS accepts a certificate for any host name that this machine advertises. An exact match would
 * often fail, because by default a controller advertises the machine's host name, and certificates rarely contain that
 * name.
 */
export function withLocalRoutes(platform: Platform, routes: () => readonly LocalRoute[]): Platform {
  const localOf = (address: Address) =>
    routes().find(({ advertised }) => isSameAddress(advertised, address))?.local;
  const network: Network = {
    listen: (address, options) => platform.network.listen(address, options),
    connect(address, options) {
      const local = localOf(address);
      if (local === undefined || options?.tls === undefined) {
        return platform.network.connect(local ?? address, options);
      }
      const hosts = [
        ...new Set([address, ...routes().map(({ advertised }) => advertised)].map(({ host }) => host)),
      ];
      return platform.network.connect(local, { ...options, tls: { ...options.tls, hosts } });
    },
  };
  const { datagrams: direct } = platform;
  const datagrams: Datagrams | undefined = direct && {
    async open(address, onMessage) {
      const socket = await direct.open(address, onMessage);
      const routed: DatagramSocket = {
        address: socket.address,
        send: (bytes, to) => socket.send(bytes, localOf(to) ?? to),
        close: () => socket.close(),
      };
      if (socket.sendInStalls !== undefined) {
        routed.sendInStalls = (series, onSent) =>
          socket.sendInStalls!(series.map((one) => ({ ...one, to: localOf(one.to) ?? one.to })), onSent);
      }
      return routed;
    },
  };
  return { ...platform, network, ...(datagrams && { datagrams }) };
}
