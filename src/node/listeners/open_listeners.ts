/**
 * Warns about listeners without TLS that other machines can reach. Their traffic can be read and changed on the
 * network.
 */

import { ANY_IPV4, formatAddress, isLoopback, isWildcard } from "../../common/platform/network/address.ts";
import type { NodeOptions } from "../node_context.ts";
import type { ConfiguredListener } from "./listeners.ts";

export function warnOfOpenListeners(
  listeners: readonly ConfiguredListener[],
  { logger, isContained }: Pick<NodeOptions, "logger" | "isContained">,
): void {
  // A container must listen on all of its addresses; whoever starts it decides who reaches them.
  if (isContained && listeners.every(isForOneMachine)) return;
  for (const { name, address, protocol } of listeners) {
    if (protocol.endsWith("SSL") || isLoopback(address.host)) continue;
    const danger = protocol === "PLAINTEXT"
      ? "a listener without TLS and authentication is reachable from other machines"
      : "a listener without TLS is reachable from other machines: traffic is not encrypted";
    const { host, port } = address;
    logger.warn(danger, {
      listener: name,
      address: formatAddress({ host: host || ANY_IPV4, port }),
      instead: "--tls FILE, or a protocol with SSL",
    });
  }
}

/** Whether a listener has no protection, and no advertised name beyond those that containers and their host use. */
function isForOneMachine({ protocol, advertised }: ConfiguredListener): boolean {
  const host = advertised?.host ?? "";
  return protocol === "PLAINTEXT" &&
    (isLoopback(host) || isWildcard(host) || /^([^.:]*|host\.(docker|containers)\.internal)$/.test(host));
}
