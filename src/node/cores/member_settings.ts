/** The settings that each broker of a machine gets in addition to the shared configuration. */

import { BrokerConfig } from "../../common/config/broker_config.ts";
import { httpAddress } from "../../tools/http/listen.ts";
import { configuredListeners } from "../listeners/listeners.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import type { LocalRoute } from "../../common/platform/network/local_routes.ts";
import type { Address } from "../../common/platform/network/network.ts";
import { planPorts } from "../plans/plan_ports.ts";
import { directoriesOf, memberDirectory } from "./member_data.ts";
import type { MemberStatus } from "./member_status.ts";
import type { Ports, PortWish } from "./ports.ts";

/** Configs that override the common ones; null removes a config. */
export type MemberSettings = Readonly<Record<string, string | null>>;

/** The settings that a broker process receives at startup. They are passed as JSON in an environment variable. */
export interface MemberPlace {
  /** The broker's number on this machine, starting at 1. Broker 1 always exists, and the other brokers join it. */
  readonly core: number;
  readonly settings: MemberSettings;
  /** Whether the configuration includes this broker. If not, the broker will be asked to leave the cluster. */
  readonly isWanted: boolean;
  /**
   * The local routes to this machine's brokers, as known when this broker starts. A route maps an advertised address to
   * a local address.
   */
  readonly routes: readonly LocalRoute[];
  /** For the first broker, the status of the other brokers when it starts; otherwise null. */
  readonly others: readonly MemberStatus[] | null;
  /** The secret that the brokers of this machine share. */
  readonly key: string;
}

/** The environment variable with the settings of a broker process. */
export const MEMBER_VARIABLE = "SLUICE_KEPT_BROKER";

/** Returns a copy of `config` with `settings` applied on top. */
export function withSettings(config: BrokerConfig, settings: MemberSettings): BrokerConfig {
  const statics = new Map(config.statics);
  for (const [name, text] of Object.entries(settings)) {
    if (text === null) statics.delete(name);
    else statics.set(name, { text, origin: "program" });
  }
  return new BrokerConfig(statics);
}

/**
 * Returns the config overrides of the machine's first broker. They keep two things the same when the broker restarts:
 * - the ports that the operating system chose
 * - the temporary data directory of an ephemeral node
 */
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

/** Returns the listener settings of an additional broker (any broker except the first). */
export function listenerSettings(config: BrokerConfig, core: number, ports: Ports): MemberSettings {
  const listeners = configuredListeners(config, "broker").map((one) => ({
    ...one,
    port: ports.of(core, one),
  }));
  const advertised = listeners.flatMap(({ name, address, advertised, port }) =>
    // The advertised port is raised by the same amount as the listening port. Users can then forward one range of
    // consecutive ports to this machine.
    //
    // A listener with port 0 gets no advertised address, because its random port cannot be forwarded.
    advertised === null || address.port === 0
      ? []
      : [`${name}://${formatAddress({ ...advertised, port: advertised.port + port - address.port })}`]
  );
  return {
    "listeners": listeners.map((one) => listenerText(one, one.port)).join(),
    "advertised.listeners": advertised.length === 0 ? null : advertised.join(),
  };
}

/**
 * Returns the overrides of an additional broker: its own ports and directories, and no configured id. It joins the
 * first broker at the address `first`.
 */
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
    // An additional broker serves HTTP only on loopback, because only the first broker sends requests to it.
    "http.listen": httpWish(config) === null ? "off" : "127.0.0.1:0",
    "http.tls": "false",
    // The first broker may check client certificates instead of passwords.
    ...config.get("http.tls") && planPorts(config).http[0]?.login === null && { "http.login": "false" },
    "schema.registry.listeners": null,
  };
}

/** Returns the name and configured address of the HTTP listener; null if HTTP is off. */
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
