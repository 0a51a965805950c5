/** Decides at startup which hosts a node advertises, and warns if the other nodes cannot reach them. */

import {
  formatAddress,
  isLoopback,
  isWildcard,
  parsePeerAddress,
} from "../../common/platform/network/address.ts";
import { quorumVoters } from "../../engine/quorum/raft_config.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import { type Membership, settledConfig } from "../membership/membership.ts";
import type { NodeContext } from "../node_context.ts";
import { derivedHosts, endpointOf, type NodeHosts } from "./advertised.ts";
import { configuredListeners, controllerListener, voterAddress } from "./listeners.ts";
import { isKnownToPeers, storedImage, type StoredNode } from "./stored_metadata.ts";

/** `derivesHosts` is for the node's notes, so that later starts follow the flags. */
export async function chooseHosts(
  { options, platform, logger, hostName: machine }: NodeContext,
  { membership, directory }: { readonly membership: Membership; readonly directory: string },
): Promise<NodeHosts & { readonly derivesHosts: boolean }> {
  const { existing: meta, notes, joins } = membership;
  // An additional broker of a machine has the host of the first broker, which it joins.
  const [first] = options.neighbours?.others === null ? options.config.get("cluster.join") : [];
  const derived = derivedHosts(options.config, first && parsePeerAddress(first).host);
  if (!membership.roles.includes("controller")) derived.delete(controllerListener(options.config, 0).name);
  const config = meta && settledConfig(options.config, meta.nodeId, membership);
  // The directory of another node is refused later.
  const established = meta === null || config?.get("node.id") !== meta.nodeId || notes.derivesHosts
    ? []
    : await establishedListeners({ config, meta, directory, joins, platform, logger }, { machine, derived });
  for (const name of established) derived.delete(name);
  return { machine, derived, derivesHosts: established.length === 0 };
}

/** This is only a warning, because different host names may still belong to one machine. */
export function warnOfLoopback(
  { config, options, logger, hostName }: NodeContext,
  { roles, controllers }: Membership,
): void {
  if (options.neighbours?.others === null) return;
  const ownHosts = [hostName, voterAddress(config)?.host];
  const remote = [...quorumVoters(config).flatMap(({ endpoints }) => endpoints), ...controllers]
    .find(({ host }) => !isLoopback(host) && !isWildcard(host) && !ownHosts.includes(host));
  if (remote === undefined) return;
  const broker = configuredListeners(config, "broker").find(({ name }) =>
    name === interBrokerListener(config)
  );
  const needed = [
    ["broker", broker, "--listen :9092 --advertise HOST:9092 (listeners, advertised.listeners)"],
    ["controller", controllerListener(config, 0), "--controller-listen HOST:9093"],
  ] as const;
  for (const [role, listener, flags] of needed) {
    const loopback = [listener?.address, listener?.advertised].find((one) => one && isLoopback(one.host));
    if (!roles.includes(role) || !loopback) continue;
    logger.warn(`nodes on other machines cannot reach this ${role}, because it has a loopback address`, {
      host: loopback.host,
      peer: formatAddress(remote),
      instead: flags,
    });
  }
}

/**
 * Keeps the addresses of a working cluster. Apache Kafka and earlier releases advertise the machine's name instead of a
 * derived host, and certificates or firewalls may allow only that name.
 *
 * Returns the names of the listeners that are in use under the host that they have without derivation.
 */
async function establishedListeners(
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
