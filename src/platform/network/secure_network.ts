/** A network that uses TLS for all outgoing connections. */

import type { Network } from "./network.ts";
import type { TlsClientSide } from "./tls.ts";

/** `side` is called for each connection, so that new certificates apply to the next one. */
export function secureNetwork(network: Network, side: () => TlsClientSide): Network {
  return {
    listen: (address, options) => network.listen(address, options),
    connect: (address, options) => network.connect(address, { ...options, tls: side() }),
  };
}
