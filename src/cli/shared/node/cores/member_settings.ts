/** The settings of each broker of a machine, besides the configuration that all of them share. */

import { BrokerConfig } from "../../../../config/broker_config.ts";
import { httpAddress } from "../../../../http/listen.ts";
import { configuredListeners } from "../../../../node/listeners/listeners.ts";
import { formatAddress } from "../../../../platform/network/address.ts";
import type { LocalRoute } from "../../../../platform/network/local_routes.ts";
import type { Address } from "../../../../platform/network/network.ts";
import { directoriesOf, memberDirectory } from "./member_data.ts";
import type { Ports, PortWish } from "./ports.ts";

/** Configs that override the common ones; null removes a config. */
export type MemberSettings = Readonly<Record<string, string | null>>;

/** The settings of a broker process, as JSON in an environment variable. */
export interface MemberPlace {
  /** The broker's number on this machine. Number 1 is the node that would also exist without the others. */
  readonly core: number;
  readonly settings: MemberSettings;
  /** Whether the configuration includes this broker; otherwise it will be asked to leave. */
  readonly isWanted: boolean;
  /** The routes to the brokers of this machine that are known when this broker starts. */
  readonly routes: readonly LocalRoute[];
  /** The secret that the brokers share. */
  readonly key: string;
}

/** The environment variable with the settings of a broker process. */
export const MEMBER_VARIABLE = "SLUICE_KEPT_BROKER";

/** The config, overridden by other settings. */
export function withSettings(config: BrokerConfig, settings: MemberSettings): BrokerConfig {
  const statics = new Map(config.statics);
  for (const [name, text] of Object.entries(settings)) {
    if (text === null) statics.delete(name);
    else statics.set(name, { text, origin: "program" });
  }
  return new BrokerConfig(statics);
}

/** The first broker uses the configuration unchanged, plus the ports that the system has chosen for it. */
export function firstSettings(config: BrokerConfig, ports: Ports): MemberSettings {
  const settings: Record<string, string | null> = {};
  if (config.get("ephemeral")) {
    settings["ephemeral"] = "false";
    settings["log.dirs"] = directoriesOf(config).join();
    settings["metadata.log.dir"] = null;
  }
  const isMoved = (wish: PortWish) => ports.of(1, wish) !== wish.address.port;
  const listeners = [...configuredListeners(config, "controller"), ...configuredListeners(config, "broker")];
  if (listeners.some(isMoved)) {
    settings["listeners"] = listeners.map((one) => listenerText(one, ports.of(1, one))).join();
  }
  const http = httpWish(config);
  if (http !== null && isMoved(http)) settings["http.listen"] = addressText(http, ports.of(1, http));
  return settings;
}

/** The listeners of a broker other than the first. */
export function listenerSettings(config: BrokerConfig, core: number, ports: Ports): MemberSettings {
  const listeners = configuredListeners(config, "broker").map((one) => ({
    ...one,
    port: ports.of(core, one),
  }));
  const advertised = listeners.flatMap(({ name, address, advertised, port }) =>
    // Shifts the advertised port by as much as the listening port, because users forward consecutive ports. Ports
    // chosen by the system cannot be forwarded.
    advertised === null || address.port === 0
      ? []
      : [`${name}://${formatAddress({ ...advertised, port: advertised.port + port - address.port })}`]
  );
  return {
    "listeners": listeners.map((one) => listenerText(one, one.port)).join(),
    "advertised.listeners": advertised.length === 0 ? null : advertised.join(),
  };
}

/** Each further broker has its own id, ports and directories, and joins the first broker, whose address is `first`. */
export function otherSettings(
  config: BrokerConfig,
  core: number,
  { ports, first }: { readonly ports: Ports; readonly first: Address },
): MemberSettings {
  const metadata = config.get("metadata.log.dir");
  return {
    "node.id": null,
    "broker.id": null,
    "process.roles": "broker",
    "cluster.join": formatAddress(first),
    "controller.listen": null,
    ...listenerSettings(config, core, ports),
    "ephemeral": "false",
    "log.dirs": directoriesOf(config).map((one) => memberDirectory(one, core)).join(),
    "metadata.log.dir": metadata === null ? null : memberDirectory(metadata, core),
    // Only the first broker sends requests to this address.
    "http.listen": httpWish(config) === null ? "off" : "127.0.0.1:0",
    "http.tls": "false",
    "schema.registry.listeners": null,
  };
}

/** The HTTP server as a listener with a port; null when it is off. */
export function httpWish(config: BrokerConfig): PortWish | null {
  const address = httpAddress(config);
  return address === null ? null : { name: "http", address };
}

function listenerText(wish: PortWish, port: number): string {
  return `${wish.name}://${addressText(wish, port)}`;
}

function addressText({ address: { host } }: PortWish, port: number): string {
  return formatAddress({ host, port });
}
