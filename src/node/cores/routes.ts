/**
 * Builds local routes, which map a broker's advertised address to a local address. The brokers of one machine use these
 * routes to connect to each other directly.
 */

import type { BrokerConfig } from "../../config/broker_config.ts";
import { configuredListeners, controllerAddresses, endpointOf } from "../listeners/listeners.ts";
import { type LocalRoute, localRoute } from "../../platform/network/local_routes.ts";
import type { Ready } from "../ready.ts";

/**
 * Returns the routes to the listeners of a node with this config. System-assigned ports are included only if `ready` is
 * given, because they are unknown until the node is ready.
 */
export function routesTo(
  config: BrokerConfig,
  { ready, hostName }: {
    readonly ready: Pick<Ready, "nodeId" | "listeners" | "controller"> | undefined;
    readonly hostName: string;
  },
): LocalRoute[] {
  const routes = configuredListeners(config, "broker").map((listener) => {
    const bound = ready?.listeners[listener.name] ?? listener.address;
    return localRoute(endpointOf(listener, bound, hostName), bound);
  });
  if (ready?.controller) {
    const { controller, nodeId } = ready;
    const advertised = controllerAddresses(config, { nodeId, bound: controller, hostName });
    routes.push(...advertised.map((address) => localRoute(address, controller)));
  }
  return routes.filter(({ local }) => local.port !== 0);
}
