/** A network that uses TLS for all outgoing connections. */

import type { Network } from "./network.ts";
import type { TlsClientSide } from "./tls.ts";

/**
 * Wraps `network` so that outgoing connections use TLS. Calls `side` for each connection, so that new certificates
 * apply to the next connection.
 */
export function secureNetwork(network: Network, side: () => TlsClientSide | Promise<TlsClientSide>): Network {
  return {
    listen: (address, options) => network.listen(address, options),
    connect: async (address, options) => await network.connect(address, { ...options, tls: await side() }),
  };
}
