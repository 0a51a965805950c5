/**
 * Decides whether a controller listener that nobody has configured stays on loopback. Otherwise it takes the host of
 * the first listener, where it could let clients bypass authentication or ACLs, and where other machines can join. A
 * node decides this at startup.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { isLoopback, isWildcard } from "../../common/platform/network/address.ts";
import type { QuorumOptions } from "../../engine/quorum/options.ts";
import type { Membership } from "../membership/membership.ts";
import { authenticates, type PortPlans } from "../plans/plan.ts";
import { configuredListeners, controllerListener } from "./listeners.ts";
import { isKnownToPeers, storedImage } from "./stored_metadata.ts";

type LocalControllerParts = Pick<QuorumOptions, "config" | "directory" | "platform" | "logger"> & {
  readonly plans: PortPlans;
  readonly isContained: boolean;
};

/**
 * True if no other machine needs the listener, and it would admit unauthenticated clients or the node is not meant to
 * be joined. Throws the errors of {@link storedImage}.
 */
export async function keepsControllerLocal(
  membership: Membership,
  place: LocalControllerParts,
): Promise<boolean> {
  const { config } = place;
  const { roles, controllers, existing, joins } = membership;
  const hasLocalCluster = controllers.length > 0 && controllers.every(({ host }) => isLoopback(host));
  const hasNoPeers = config.get("controller.quorum.voters").length === 0 &&
    config.get("controller.quorum.bootstrap.servers").length === 0;
  if (!roles.includes("controller") || !(hasNoPeers || hasLocalCluster)) return false;
  const { isChosen, address } = controllerListener(config, 0);
  if (!isChosen || isLoopback(address.host)) return false;
  const isStandalone = config.isSingleNode && !membership.isFormatted &&
    (place.isContained || !namesOwnHost(config));
  if (!isStandalone && !bypassesAccessControl(place.plans)) return false;
  // The directory of another node is refused later.
  if (existing?.nodeId !== config.get("node.id")) return true;
  const node = { ...place, meta: existing, joins };
  return !isKnownToPeers(node, await storedImage(node));
}

/** Whether a listener binds or advertises a host at which other machines can find the node. */
function namesOwnHost(config: BrokerConfig): boolean {
  return configuredListeners(config, "broker").some(({ address, advertised }) => {
    const { host } = advertised ?? address;
    return !isWildcard(host) && !isLoopback(host);
  });
}

function bypassesAccessControl({ listeners, authorizer }: PortPlans): boolean {
  const controller = listeners.find(({ role }) => role === "controller")!;
  const { host } = controller.address;
  if (isLoopback(host) || authenticates(controller)) return false;
  return authorizer !== null ||
    !listeners.some((one) =>
      one.role === "broker" && !authenticates(one) &&
      (one.address.host === host || isWildcard(one.address.host))
    );
}
