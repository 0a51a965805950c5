/** Combines networks: a combined node reaches its own components in memory and all others over TCP. */

import type { Address, Network } from "./network.ts";

/** The host name of addresses inside the process. */
export const MEMORY_HOST = "memory";

/** A network that uses `byHost` for the hosts in it, and `otherwise` for all others. */
export function composeNetworks(byHost: Readonly<Record<string, Network>>, otherwise: Network): Network {
  const networkFor = ({ host }: Address) => Object.hasOwn(byHost, host) ? byHost[host]! : otherwise;
  return {
    listen: (address, options) => networkFor(address).listen(address, options),
    connect: (address, options) => networkFor(address).connect(address, options),
  };
}
