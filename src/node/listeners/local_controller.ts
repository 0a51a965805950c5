/**
 * Decides whether a controller listener that nobody has configured stays on loopback. Otherwise it takes the host of
 * the first listener, where it could let clients bypass authentication or ACLs. A node decides this at startup.
 */

import type { BrokerConfig } from "../../config/broker_config.ts";
import { peerEndpoint } from "../../metadata/machines.ts";
import { isLoopback, isWildcard } from "../../platform/network/address.ts";
import { MetadataQuorum } from "../../quorum/metadata_quorum.ts";
import type { QuorumOptions } from "../../quorum/options.ts";
import { readCommitMark } from "../../quorum/files/commit_mark.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import type { Membership } from "../membership/membership.ts";
import { type ConfiguredListener, configuredListeners, controllerListener } from "./listeners.ts";
import { clientAuthOf } from "./node_tls.ts";

type LocalControllerParts = Pick<QuorumOptions, "config" | "directory" | "platform" | "logger">;

/**
 * True if the listener would admit unauthenticated clients, and no other machine needs it. Throws the errors of
 * {@link MetadataQuorum.open}.
 */
export async function keepsControllerLocal(
  membership: Membership,
  place: LocalControllerParts,
): Promise<boolean> {
  const { config } = place;
  const { roles, controllers, existing, joins } = membership;
  const hasLocalCluster = controllers.length > 0 && controllers.every(({ host }) => isLoopback(host));
  if (!roles.includes("controller") || !(config.isSingleNode || hasLocalCluster)) return false;
  if (!bypassesAccessControl(config)) return false;
  // The directory of another node is refused later.
  if (existing?.nodeId !== config.get("node.id")) return true;
  return !await isKnownToPeers({ ...place, meta: existing, joins });
}

function bypassesAccessControl(config: BrokerConfig): boolean {
  const isUnauthenticated = ({ name, protocol }: ConfiguredListener) =>
    protocol === "PLAINTEXT" || protocol === "SSL" && clientAuthOf(config, name) !== "required";
  const listener = controllerListener(config, 0);
  const { host } = listener.address;
  if (!listener.isChosen || isLoopback(host) || !isUnauthenticated(listener)) return false;
  return config.get("authorizer.class.name") !== "" ||
    !configuredListeners(config, "broker").some((one) =>
      isUnauthenticated(one) && (one.address.host === host || isWildcard(one.address.host))
    );
}

/** The configs of the node that created a cluster name no peers. Only its metadata tells that others have joined. */
async function isKnownToPeers(
  place: LocalControllerParts & Pick<QuorumOptions, "meta" | "joins">,
): Promise<boolean> {
  const { config, meta: { nodeId }, platform, directory } = place;
  const transport = { send: () => Promise.reject(new Error("the quorum is not started")) };
  const quorum = await MetadataQuorum.open({ ...place, canBeVoter: true, endpoints: [], transport });
  const { brokers, controllers } = await quorum.readAll().finally(() => quorum.shutdown(0));
  if (controllers.get(nodeId)?.endpoints.some(({ host }) => isLoopback(host))) return false;
  // Additional brokers on this machine (`broker.cores`) share its host and are not controllers, so they do not count.
  const hosts = new Set(
    [...brokers.values()].map((one) => peerEndpoint(one, interBrokerListener(config))?.host),
  );
  return hosts.size > 1 || [...controllers.keys()].some((id) => id !== nodeId) ||
    // The log may have lost the records that name them.
    (readCommitMark(platform.disk, directory)?.voters ?? 1) > 1;
}
