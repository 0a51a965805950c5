/**
 * Keeps the addresses of a working cluster. Apache Kafka and earlier releases advertise the machine's name instead of a
 * derived host, and certificates or firewalls may allow only that name.
 */

import { endpointOf, type NodeHosts } from "./advertised.ts";
import { configuredListeners, controllerListener } from "./listeners.ts";
import { isKnownToPeers, storedImage, type StoredNode } from "./stored_metadata.ts";

/** Returns the names of the listeners that are in use under the host that they have without derivation. */
export async function establishedListeners(
  node: StoredNode,
  { machine, derived }: Required<NodeHosts>,
): Promise<string[]> {
  const { config, meta: { nodeId } } = node;
  const changing = [...configuredListeners(config, "broker"), controllerListener(config, 0)]
    .map((listener) => endpointOf(listener, listener.address, { machine }))
    .filter(({ name, host }) => (derived.get(name) ?? host) !== host);
  if (changing.length === 0) return [];
  const image = await storedImage(node);
  const inUse = [
    image.brokers.get(nodeId),
    isKnownToPeers(node, image) ? image.controllers.get(nodeId) : undefined,
  ]
    .flatMap((registration) => registration?.endpoints ?? []);
  return changing.filter(({ name, host }) => inUse.some((one) => one.name === name && one.host === host))
    .map(({ name }) => name);
}
