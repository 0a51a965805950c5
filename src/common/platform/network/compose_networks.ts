/**
 * Combines several networks into one. A node that is both broker and controller uses it to reach its own components in
 * memory, and other nodes over TCP.
 */

import type { Address, Network } from "./network.ts";

/** The special host name that selects in-process connections instead of the real network. */
export const MEMORY_HOST = "memory";

/**
 * Returns a network that routes by host. A host listed in `byHost` uses the network given there. All other hosts use
 * `otherwise`.
 */
export function composeNetworks(byHost: Readonly<Record<string, Network>>, otherwise: Network): Network {
  const networkFor = ({ host }: Address) => Object.hasOwn(byHost, host) ? byHost[host]! : otherwise;
  return {
    listen: (address, options) => networkFor(address).listen(address, options),
    connect: (address, options) => networkFor(address).connect(address, options),
  };
}
