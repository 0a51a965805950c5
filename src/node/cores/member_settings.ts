/** The settings and ports that each broker of a machine gets in addition to the shared configuration. */

import { BrokerConfig } from "../../common/config/broker_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import { httpAddress } from "../../tools/http/listen.ts";
import { formatAddress } from "../../common/platform/network/address.ts";
import type { LocalRoute } from "../../common/platform/network/local_routes.ts";
import { type Address, type Network, NetworkError } from "../../common/platform/network/network.ts";
import { configuredListeners } from "../listeners/listeners.ts";
import { planPorts } from "../plans/plan_ports.ts";
import { directoriesOf, memberDirectory } from "./member_data.ts";
import type { MemberStatus } from "./member_status.ts";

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

// Chooses the ports of the brokers that run on one machine. The first broker uses the configured ports, so clients can
// always bootstrap there. The other brokers use the next free higher ports. All brokers keep their ports when they
// restart, for as long as the parent process runs. `core` is a broker's number, starting at 1.

/** The name and configured address of a listener. With port 0, the system chooses the port. */
export interface PortWish {
  readonly name: string;
  readonly address: Address;
}

const MAX_PORT = 65_535;

export class Ports {
  readonly #network: Pick<Network, "listen">;
  readonly #ports = new Map<string, number>();
  readonly #taken = new Set<number>();

  constructor(network: Pick<Network, "listen">) {
    this.#network = network;
  }

  /** Reserves ports that are configured for other uses. */
  reserve(ports: Iterable<number>): void {
    for (const port of ports) this.#taken.add(port);
  }

  /**
   * Returns the port for a broker's listener, and allocates one if needed. Returns 0 if the system should choose the
   * port.
   */
  of(core: number, wish: PortWish): number {
    const known = this.#ports.get(keyOf(core, wish));
    if (known !== undefined) return known;
    const { address: { host, port } } = wish;
    if (core === 1 || port === 0) return port;
    for (let next = port + 1; next <= MAX_PORT; next++) {
      if (this.#taken.has(next) || !this.#isFree({ host, port: next })) continue;
      this.keep(core, wish, next);
      return next;
    }
    throw new UsageError(
      `listeners: cannot find a free port above ${port}; each broker on this machine needs its own ` +
        `port, and broker ${core} has none`,
    );
  }

  /** Remembers the port of a broker for its next start. */
  keep(core: number, wish: PortWish, port: number): void {
    this.#ports.set(keyOf(core, wish), port);
    this.#taken.add(port);
  }

  #isFree(address: Address): boolean {
    try {
      this.#network.listen(address).close();
      return true;
    } catch (error) {
      if (error instanceof NetworkError && error.code === "address-in-use") return false;
      throw error;
    }
  }
}

function keyOf(core: number, { name, address: { host, port } }: PortWish): string {
  return `${core} ${name} ${host}:${port}`;
}
