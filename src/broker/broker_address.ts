/** Where clients and other brokers reach a broker. */

import type { NodeId } from "../core/ids.ts";
import type { BrokerImage } from "../metadata/image.ts";
import type { Address } from "../platform/network/network.ts";
import type { RequestContext } from "../server/handlers.ts";
import type { BrokerContext } from "./context.ts";

/**
 * The address at which other brokers reach a broker: its listener `inter.broker.listener.name`, or by default its first
 * listener.
 */
export function peerAddress(
  { metadata, config }: Pick<BrokerContext, "metadata" | "config">,
  id: NodeId,
): Address | null {
  return metadata.endpoint(id, (config.get("inter.broker.listener.name") ?? "").toUpperCase());
}

/** The address at which a client reaches a broker. It depends on the listener of the client's connection. */
export function brokerAddress(broker: BrokerContext, id: NodeId, context: RequestContext): Address {
  const { listener, local } = context.connection;
  if (id === broker.nodeId) return broker.advertised.get(listener) ?? local;
  const known = broker.metadata.image.brokers.get(id);
  // A client on a process-local listener reaches other brokers through the inter-broker listener.
  const isShared = known?.endpoints.some((one) => one.name === listener) === true;
  if (!isShared) return peerAddress(broker, id) ?? local;
  const address = broker.metadata.endpoint(id, listener) ?? local;
  return isBeside(broker, known, listener) ? { host: local.host, port: address.port } : address;
}

/**
 * Whether another broker on this machine is advertised with the host that the client used to reach this broker. This
 * applies only if no advertised name is configured. Clients may be unable to resolve the machine's own name.
 */
function isBeside(broker: BrokerContext, other: BrokerImage, listener: string): boolean {
  if (broker.config.get("broker.cores") === "1" || broker.advertised.has(listener)) return false;
  const own = broker.metadata.image.brokers.get(broker.nodeId);
  const hostOf = (one: BrokerImage) => one.endpoints.find(({ name }) => name === listener)?.host;
  return own !== undefined && own.machine === other.machine && hostOf(own) === hostOf(other);
}
