/** Determines which brokers share a machine, and how many replicas a topic gets automatically. */

import type { NodeId } from "../core/ids.ts";
import type { BrokerImage, EndpointImage, MetadataImage } from "./image.ts";

/** The failure domain of a broker: its machine, or its host if it reports no machine. */
export function machineOf(broker: BrokerImage, listener: string | null): string {
  return broker.machine || (peerEndpoint(broker, listener)?.host ?? String(broker.id));
}

/**
 * Returns the other brokers that lose power together with broker `id`. Apache Kafka reports no machine, and neither does
 * Sluice outside Linux. The hosts of the two brokers then decide.
 */
export function neighboursOf({ brokers }: MetadataImage, id: NodeId, listener: string | null): Set<NodeId> {
  const own = brokers.get(id);
  if (own === undefined) return new Set();
  const hostOf = (broker: BrokerImage) => peerEndpoint(broker, listener)?.host;
  const isNeighbour = (other: BrokerImage) =>
    own.machine && other.machine ? own.machine === other.machine : hostOf(own) === hostOf(other);
  return new Set([...brokers.values()].filter((one) => one !== own && isNeighbour(one)).map(({ id }) => id));
}

/** The endpoint at which other brokers, and the controllers, reach a broker. */
export function peerEndpoint(
  { endpoints }: Pick<BrokerImage, "endpoints">,
  listener: string | null,
): EndpointImage | undefined {
  return endpoints.find(({ name }) => name === listener) ?? endpoints[0];
}

/** The broker configs that are needed to find out which brokers run on the same machine. */
export interface Neighbourhood {
  readonly "broker.cores": string;
  readonly "inter.broker.listener.name": string | null;
}

/**
 * Returns the highest replication factor that a topic gets automatically on `brokers`. Normally this is the number of
 * brokers. When a machine runs one broker per core, machines are counted instead of brokers, because all brokers on a
 * machine fail together.
 */
export function replicaPlaces(brokers: readonly BrokerImage[], configs: Neighbourhood): number {
  if (configs["broker.cores"] === "1") return brokers.length;
  const listener = configs["inter.broker.listener.name"];
  // After a reboot, a machine's brokers state different machines until all have registered again, but share their host.
  return Math.min(
    new Set(brokers.map((one) => machineOf(one, listener))).size,
    new Set(brokers.map((one) => peerEndpoint(one, listener)?.host ?? one.id)).size,
  );
}
