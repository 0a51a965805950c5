/**
 * Decides whether a controller listener that nobody has configured stays on loopback. Otherwise it takes the host of
 * the first listener, where it could let clients bypass authentication or ACLs. A node decides this at startup.
 */

import type { BrokerConfig } from "../../config/broker_config.ts";
import { isLoopback, isWildcard } from "../../platform/network/address.ts";
import type { QuorumOptions } from "../../quorum/options.ts";
import type { Membership } from "../membership/membership.ts";
import { type ConfiguredListener, configuredListeners, controllerListener } from "./listeners.ts";
import { clientAuthOf } from "./node_tls.ts";
import { isKnownToPeers, storedImage } from "./stored_metadata.ts";

type LocalControllerParts = Pick<QuorumOptions, "config" | "directory" | "platform" | "logger">;

/**
 * True if the listener would admit unauthenticated clients, and no other machine needs it. Throws the errors of
 * {@link storedImage}.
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
  const node = { ...place, meta: existing, joins };
  return !isKnownToPeers(node, await storedImage(node));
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
