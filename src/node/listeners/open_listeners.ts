/**
 * Warns about listeners without TLS that other machines can reach. Their traffic can be read and changed on the
 * network.
 */

import type { Logger } from "../../core/logger.ts";
import { isLoopback } from "../../platform/network/address.ts";
import type { ConfiguredListener } from "./listeners.ts";

export function warnOfOpenListeners(listeners: readonly ConfiguredListener[], logger: Logger): void {
  for (const { name, address, protocol } of listeners) {
    if (protocol.endsWith("SSL") || isLoopback(address.host)) continue;
    const danger = protocol === "PLAINTEXT"
      ? "a listener without TLS and authentication is reachable from other machines"
      : "a listener without TLS is reachable from other machines: traffic is not encrypted";
    const { host, port } = address;
    logger.warn(danger, {
      listener: name,
      address: `${host}:${port}`,
      instead: "--tls FILE, or a protocol with SSL",
    });
  }
}
