/** Finds the address at which a client or another broker can reach a broker. */

import type { NodeId } from "../../common/core/ids.ts";
import type { BrokerImage } from "../../common/metadata/image.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { RequestContext } from "../server/handlers.ts";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { MetadataCache } from "./metadata/metadata_cache.ts";

export interface AddressParts {
  readonly nodeId: NodeId;
  readonly config: BrokerConfig;
  readonly metadata: MetadataCache;
  readonly advertised: ReadonlyMap<string, Address>;
}

/**
 * The address at which other brokers reach a broker: its listener `inter.broker.listener.name`, or by default its first
 * listener.
 */
export function peerAddress(
  { metadata, config }: Pick<AddressParts, "metadata" | "config">,
  id: NodeId,
): Address | null {
  return metadata.endpoint(id, (config.get("inter.broker.listener.name") ?? "").toUpperCase());
}

/** The address at which a client reaches a broker. It depends on the listener of the client's connection. */
export function brokerAddress(broker: AddressParts, id: NodeId, context: RequestContext): Address {
  const { listener, local } = context.connection;
  if (id === broker.nodeId) return broker.advertised.get(listener) ?? local;
  const known = broker.metadata.image.brokers.get(id);
  // If the other broker has no listener with this name, the client gets that broker's inter-broker address. This
  // happens, for example, when the client uses an in-process listener.
  const isShared = known?.endpoints.some((one) => one.name === listener) === true;
  if (!isShared) return peerAddress(broker, id) ?? local;
  const address = broker.metadata.endpoint(id, listener) ?? local;
  return isColocated(broker, known, listener) ? { host: local.host, port: address.port } : address;
}

/**
 * Returns true if the broker `other` runs on this machine with the same host, and the listener has no advertised
 * address. Always false with `broker.cores=1`.
 *
 * The client may be unable to resolve this machine's host name. So for such a broker, the client gets the same host
 * that it already uses for its current connection.
 */
function isColocated(broker: AddressParts, other: BrokerImage, listener: string): boolean {
  if (broker.config.get("broker.cores") === "1" || broker.advertised.has(listener)) return false;
  const own = broker.metadata.image.brokers.get(broker.nodeId);
  const hostOf = (one: BrokerImage) => one.endpoints.find(({ name }) => name === listener)?.host;
  return own !== undefined && own.machine === other.machine && hostOf(own) === hostOf(other);
}
