/** Finds the security protocol of a listener, as Kafka does (KIP-103). */

import type { BrokerConfig } from "../broker_config.ts";
import { type SecurityProtocol, securityProtocolNamed } from "../changes/rules.ts";

/** The protocol of the listener `name` in `listener.security.protocol.map`; undefined when it is missing. */
export function mappedProtocol(config: BrokerConfig, name: string): SecurityProtocol | undefined {
  for (const entry of config.get("listener.security.protocol.map").split(",")) {
    const colon = entry.lastIndexOf(":");
    if (entry.slice(0, colon).trim().toUpperCase() === name.toUpperCase()) {
      return securityProtocolNamed(entry.slice(colon + 1));
    }
  }
  return undefined;
}

/**
 * Returns the security protocol of the listener `name`. The first rule that applies wins:
 * - the listener's entry in `listener.security.protocol.map`;
 * - the listener's name, if it is a protocol name such as SSL;
 * - PLAINTEXT, which Kafka also uses for a CONTROLLER listener without an entry.
 */
export function securityProtocolOf(config: BrokerConfig, name: string): SecurityProtocol {
  return mappedProtocol(config, name) ?? securityProtocolNamed(name) ?? "PLAINTEXT";
}
