/**
 * Removes this node's own address from `controller.quorum.bootstrap.servers`, because Kafka's sample configs list it
 * there.
 *
 * If no other address remains, the node creates a new cluster, as Kafka does after `kafka-storage format --standalone`.
 */

import { BrokerConfig } from "../../common/config/broker_config.ts";
import { isLoopback, parsePeerAddress } from "../../common/platform/network/address.ts";
import { configuredListeners } from "../listeners/listeners.ts";

const KEY = "controller.quorum.bootstrap.servers";
const loopback = ["localhost", "127.0.0.1", "::1"];

/** The config without this node in the list of controllers to contact. */
export function withoutItself(config: BrokerConfig, hostName: string): BrokerConfig {
  const servers = config.get(KEY);
  if (servers.length === 0 || !config.get("process.roles").includes("controller")) return config;
  const controllers = configuredListeners(config, "controller");
  const ports = new Set(controllers.flatMap(({ address, advertised }) => [address.port, advertised?.port]));
  const hosts = new Set([...loopback, hostName.toLowerCase()]);
  for (const { address, advertised } of [...controllers, ...configuredListeners(config, "broker")]) {
    hosts.add(address.host.toLowerCase());
    if (advertised !== null) hosts.add(advertised.host.toLowerCase());
  }
  const others = servers.filter((server) => {
    const { host, port } = parsePeerAddress(server, KEY);
    return !ports.has(port) || !hosts.has(host.toLowerCase());
  });
  if (others.length === servers.length) return config;
  const statics = new Map(config.statics);
  statics.set(KEY, { text: others.join(","), origin: statics.get(KEY)?.origin ?? "program" });
  return new BrokerConfig(statics);
}

/** Whether the list has controllers, and all of them on loopback. */
export function listsOnlyLoopback(config: BrokerConfig): boolean {
  const servers = config.get(KEY);
  return servers.length > 0 && servers.every((server) => isLoopback(parsePeerAddress(server, KEY).host));
}
