/** Binds an address without a host to all IPv4 and IPv6 interfaces, as Kafka does, or to IPv4 where IPv6 is missing. */

import { readFileSync } from "node:fs";
import process from "node:process";
import { ANY_IPV4 } from "../../network/address.ts";
import { type Network, NetworkError } from "../../network/network.ts";

const IPV6_ONLY_SETTING = "/proc/sys/net/ipv6/bindv6only";

/** Whether a socket on `::` also serves IPv4. Only the TCP sockets of Bun and Node.js request that explicitly. */
export function isDualStack(protocol: "tcp" | "udp"): boolean {
  const isDeno = "Deno" in globalThis;
  if (protocol === "tcp" && !isDeno) return true;
  if (process.platform === "win32") return protocol === "udp" && !isDeno;
  try {
    return readFileSync(IPV6_ONLY_SETTING, "utf8").trim() === "0";
  } catch {
    // Only Linux has the file, and Deno may lack the permission to read it. Dual stack is the default.
    return true;
  }
}

/** Calls `bind` with the wildcard host that serves the most clients. `bind` throws `NetworkError`. */
export function onAllInterfaces<T>(bind: (host: string) => T): T {
  try {
    if (isDualStack("tcp")) return bind("::");
  } catch (error) {
    // Systems without IPv6 fail in several ways. Any other problem occurs again below.
    if (!(error instanceof NetworkError)) throw error;
  }
  return bind(ANY_IPV4);
}

/** Returns a network that accepts an empty host. Such a listener reports 0.0.0.0, which works on every system. */
export function withAllInterfaces(network: Network): Network {
  return {
    ...network,
    listen(address, options) {
      if (address.host !== "") return network.listen(address, options);
      const listener = onAllInterfaces((host) => network.listen({ ...address, host }, options));
      return {
        address: { ...listener.address, host: ANY_IPV4 },
        accept: () => listener.accept(),
        close: () => listener.close(),
      };
    },
  };
}
