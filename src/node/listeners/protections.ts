/**
 * Detects config mistakes that would leave a listener unprotected although the operator meant to secure it. The node
 * then refuses to start.
 */

import type { BrokerConfig } from "../../config/broker_config.ts";
import { securityProtocolNamed } from "../../config/changes/rules.ts";
import { mappedProtocol, securityProtocolOf } from "../../config/listeners/security_protocol.ts";
import type { BrokerConfigName } from "../../config/table.ts";
import { UsageError } from "../../core/errors.ts";
import { interBrokerListener } from "../login/peer_login.ts";

const MAP = "listener.security.protocol.map";

/**
 * If `listener.security.protocol.map` gives any listener TLS or SASL, checks that all listeners are in that map or are
 * named after a security protocol. Throws {@link UsageError} with one line for each missing listener.
 */
export function refuseUnmappedListeners(config: BrokerConfig): void {
  if (!isProtectionMapped(config)) return;
  const problems = new Set<string>();
  for (const { setting, value } of namedListeners(config)) {
    const name = value.trim().replace(/:\/\/.*$/, "");
    const isKnown = mappedProtocol(config, name) !== undefined || securityProtocolNamed(name) !== undefined;
    if (isKnown || !config.statics.has(setting)) continue;
    problems.add(`${setting}: "${value}" has no security protocol; add ${name} to ${MAP}`);
  }
  if (problems.size > 0) throw new UsageError([...problems].join("\n"));
}

/**
 * Throws {@link UsageError} if the inter-broker listener lacks the TLS or SASL that `security.inter.broker.protocol`
 * requires.
 */
export function refuseOpenPeers(config: BrokerConfig): void {
  const wanted = config.get("security.inter.broker.protocol");
  if (!config.get("process.roles").includes("broker") || wanted === "PLAINTEXT") return;
  const listener = interBrokerListener(config);
  const protocol = securityProtocolOf(config, listener);
  const isWeaker = (wanted.endsWith("SSL") && !protocol.endsWith("SSL")) ||
    (wanted.startsWith("SASL") && !protocol.startsWith("SASL"));
  if (!isWeaker) return;
  throw new UsageError(
    `security.inter.broker.protocol is "${wanted}", but the inter-broker listener ${listener} uses ` +
      `${protocol}; choose an inter-broker listener that uses ${wanted}`,
  );
}

/**
 * Lists the listeners that the node opens or connects to, each with the name of the config that mentions the listener.
 */
function namedListeners(config: BrokerConfig): { setting: BrokerConfigName; value: string }[] {
  const interBrokerName = config.get("inter.broker.listener.name");
  return [
    ...config.get("listeners").map((value) => ({ setting: "listeners" as const, value })),
    ...config.get("controller.listener.names").map((value) => ({
      setting: "controller.listener.names" as const,
      value,
    })),
    ...interBrokerName === null
      ? []
      : [{ setting: "inter.broker.listener.name" as const, value: interBrokerName }],
  ];
}

/**
 * Whether the protocol map secures any listener. If so, a listener that is missing from the map is probably a mistake.
 */
function isProtectionMapped(config: BrokerConfig): boolean {
  return /:\s*(SSL|SASL_)/i.test(config.statics.get(MAP)?.text ?? "");
}
