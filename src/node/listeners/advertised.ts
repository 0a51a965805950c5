/**
 * The rule for advertised addresses. A listener advertises the first of these hosts that is not a wildcard:
 * 1. its host in `advertised.listeners`, or else in `listeners`
 * 2. for a listener that other nodes use, the node's host in the list of voters, or else that of its inter-broker listener
 * 3. the name of the machine
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { SECURITY_PROTOCOLS } from "../../common/config/changes/rules.ts";
import type { EndpointImage } from "../../common/metadata/image.ts";
import { isLoopback, isWildcard } from "../../common/platform/network/address.ts";
import type { Address } from "../../common/platform/network/network.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import {
  type ConfiguredListener,
  configuredListeners,
  controllerListener,
  voterAddress,
} from "./listeners.ts";

export interface NodeHosts {
  readonly machine: string;
  /** The hosts of the rule's second step, by listener name. */
  readonly derived?: ReadonlyMap<string, string>;
}

/** The advertised endpoint of a listener that is bound to `bound`. */
export function endpointOf(
  listener: ConfiguredListener,
  bound: Address,
  { machine, derived }: NodeHosts,
): EndpointImage {
  const { name, advertised, protocol } = listener;
  const own = configuredHost(listener);
  // A controller may be restricted to loopback after its host was derived.
  const host = isLoopback(own) ? own : derived?.get(name) ?? (isWildcard(own) ? machine : own);
  return {
    name,
    host,
    port: (advertised ?? bound).port,
    securityProtocol: SECURITY_PROTOCOLS.indexOf(protocol),
  };
}

/** Applies the rule's second step. `nodeHost` replaces the host in the list of voters. */
export function derivedHosts(
  config: BrokerConfig,
  nodeHost = voterAddress(config)?.host,
): Map<string, string> {
  const brokers = configuredListeners(config, "broker");
  const broker = brokers.find(({ name }) => name === interBrokerListener(config));
  const controller = controllerListener(config, 0);
  const host = [nodeHost, broker && configuredHost(broker)]
    .find((one) => one !== undefined && !isWildcard(one) && !isLoopback(one));
  const derived = new Map<string, string>();
  if (host === undefined) return derived;
  if (broker !== undefined && isWildcard(configuredHost(broker))) derived.set(broker.name, host);
  // A default controller listener shares the interface and the certificate of the first listener.
  const sharesCertificate = controller.isChosen && controller.protocol.endsWith("SSL") &&
    broker === brokers[0];
  if (isWildcard(configuredHost(controller)) || sharesCertificate) derived.set(controller.name, host);
  return derived;
}

function configuredHost({ advertised, address }: ConfiguredListener): string {
  return (advertised ?? address).host;
}
