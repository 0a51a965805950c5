/** Determines which brokers share a machine, and how many replicas a topic gets automatically. */

import type { BrokerImage, EndpointImage } from "./image.ts";

/** The failure domain of a broker: its machine, or its host if it reports no machine. */
export function machineOf(broker: BrokerImage, listener: string | null): string {
  return broker.machine || (peerEndpoint(broker, listener)?.host ?? String(broker.id));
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
  return new Set(brokers.map((one) => machineOf(one, configs["inter.broker.listener.name"]))).size;
}
