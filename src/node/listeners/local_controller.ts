/**
 * Decides whether a controller listener that nobody has configured stays on loopback. Otherwise it takes the host of
 * the first listener, where it could let clients bypass authentication or ACLs. A node decides this at startup.
 */

import { isLoopback, isWildcard } from "../../platform/network/address.ts";
import type { QuorumOptions } from "../../quorum/options.ts";
import type { Membership } from "../membership/membership.ts";
import { authenticates, type PortPlans } from "../plans/plan.ts";
import { controllerListener } from "./listeners.ts";
import { isKnownToPeers, storedImage } from "./stored_metadata.ts";

type LocalControllerParts = Pick<QuorumOptions, "config" | "directory" | "platform" | "logger"> & {
  readonly plans: PortPlans;
};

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
  if (!controllerListener(config, 0).isChosen || !bypassesAccessControl(place.plans)) return false;
  // The directory of another node is refused later.
  if (existing?.nodeId !== config.get("node.id")) return true;
  const node = { ...place, meta: existing, joins };
  return !isKnownToPeers(node, await storedImage(node));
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
