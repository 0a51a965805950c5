/**
 * Makes a port conflict an error on macOS, as it is on Linux. All runtimes set SO_REUSEADDR, with which macOS lets one
 * program listen on 127.0.0.1 and another on the wildcard address of the same port. The first would silently take the
 * local clients of the second. macOS does refuse an identical address, so the overlapping addresses are tried first.
 */

import process from "node:process";
import { type Address, type Network, NetworkError } from "../../network/network.ts";
import { listenError, systemError } from "./network_errors.ts";

/** Java and Docker listen on `::`, which accepts IPv4 connections too. */
function overlappingHosts(host: string): readonly string[] {
  if (host === "::") return ["0.0.0.0", "127.0.0.1", "::1"];
  if (host === "0.0.0.0") return ["::", "127.0.0.1"];
  return host.includes(":") ? ["::"] : ["0.0.0.0", "::"];
}

function isInUse(network: Network, address: Address): boolean {
  try {
    network.listen(address).close();
    return false;
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error;
    // Other failures, such as a machine without IPv6, are no conflict.
    return error.code === "address-in-use";
  }
}

/** Throws "address-in-use" if `address` would share its clients with another listener. */
function refuseOverlap(network: Network, address: Address, system = process.platform): void {
  const { port } = address;
  if (system !== "darwin" || port === 0) return;
  if (overlappingHosts(address.host).some((host) => isInUse(network, { host, port }))) {
    throw listenError(address, systemError("EADDRINUSE"));
  }
}

/** Returns a network that applies {@link refuseOverlap} to each new listener. */
export function withExclusivePorts(network: Network, system = process.platform): Network {
  return {
    ...network,
    listen(address, options) {
      refuseOverlap(network, address, system);
      return network.listen(address, options);
    },
  };
}
