/**
 * Builds local routes, which map a broker's advertised address to a local address. The brokers of one machine use these
 * routes to connect to each other directly.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { Address } from "../../common/platform/network/network.ts";
import { quorumVoters } from "../../engine/quorum/raft_config.ts";
import { derivedHosts, endpointOf, type NodeHosts } from "../listeners/advertised.ts";
import { type ConfiguredListener, configuredListeners, controllerListener } from "../listeners/listeners.ts";
import { type LocalRoute, localRoute } from "../../common/platform/network/local_routes.ts";
import type { Ready } from "../ready.ts";

/**
 * Returns the routes to the listeners of a node with this config. System-assigned ports are included only if `ready` is
 * given, because they are unknown until the node is ready.
 */
export function routesTo(
  config: BrokerConfig,
  { ready, machine, derived = derivedHosts(config) }: NodeHosts & {
    readonly ready: Pick<Ready, "nodeId" | "listeners" | "controller"> | undefined;
  },
): LocalRoute[] {
  // A node may keep an established host instead of a derived one, so both have routes.
  const routesOf = (listener: ConfiguredListener, bound: Address) => {
    const [plain, other] = [{ machine }, { machine, derived }].map((hosts) =>
      endpointOf(listener, bound, hosts)
    );
    return (plain!.host === other!.host ? [plain!] : [plain!, other!]).map((one) => localRoute(one, bound));
  };
  const routes = configuredListeners(config, "broker")
    .flatMap((listener) => routesOf(listener, ready?.listeners[listener.name] ?? listener.address));
  if (ready?.controller) {
    const { controller, nodeId } = ready;
    const listed = quorumVoters(config).filter(({ id }) => id === nodeId).flatMap(({ endpoints }) =>
      endpoints
    );
    const listener = controllerListener(config, controller.port, {
      isLocal: controller.host === "127.0.0.1",
    });
    routes.push(
      ...routesOf(listener, controller),
      ...listed.map((address) => localRoute(address, controller)),
    );
  }
  return routes.filter(({ local }) => local.port !== 0);
}
