/**
 * The listeners of a node. The configured listeners use Kafka's syntax (`NAME://host:port`). Every controller also has
 * a controller listener, even if none is configured.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { SecurityProtocol } from "../../common/config/changes/rules.ts";
import { securityProtocolOf } from "../../common/config/listeners/security_protocol.ts";
import { quorumVoters } from "../../engine/quorum/raft_config.ts";
import { UsageError } from "../../common/core/errors.ts";
import { parseAddress } from "../../common/platform/network/address.ts";
import { type Address, type ListenOptions, NetworkError } from "../../common/platform/network/network.ts";
import type { Server } from "../../engine/server/server.ts";

/** A listener as it is configured. Port 0 means any free port. */
export interface ConfiguredListener {
  readonly name: string;
  readonly address: Address;
  /** The advertised address. If it is null, each client is told the address that it connected to. */
  readonly advertised: Address | null;
  readonly protocol: SecurityProtocol;
}

/** Parses one entry of `listeners` or `advertised.listeners`; an empty host means all interfaces. */
function parseListener(
  config: string,
  text: string,
): { readonly name: string; readonly address: Address } {
  const match = /^([A-Za-z][A-Za-z0-9_-]*):\/\/(\[[0-9A-Fa-f:.%a-z]+\]|[^:[\]/]*):(\d{1,5})$/.exec(
    text.trim(),
  );
  const port = Number(match?.[3]);
  if (match === null || port > 65535) {
    throw new UsageError(
      `${config}: invalid listener "${text}"; expected NAME://HOST:PORT, such as PLAINTEXT://127.0.0.1:9092`,
    );
  }
  const host = match[2]!.replace(/^\[|\]$/g, "");
  return { name: match[1]!.toUpperCase(), address: { host, port } };
}

/** Returns the configured listeners of a role. The controller's listeners are those in `controller.listener.names`. */
export function configuredListeners(
  config: BrokerConfig,
  role: "broker" | "controller",
): ConfiguredListener[] {
  const controllerNames = new Set(
    (config.get("controller.listener.names") ?? []).map((name) => name.toUpperCase()),
  );
  const advertised = new Map(
    (config.get("advertised.listeners") ?? [])
      .map((text) => parseListener("advertised.listeners", text))
      .map(({ name, address }) => [name, address] as const),
  );
  const found: ConfiguredListener[] = [];
  const names = new Set<string>();
  for (const text of config.get("listeners")) {
    const { name, address } = parseListener("listeners", text);
    if (names.has(name)) {
      throw new UsageError(`listeners: duplicate name "${name}"; each listener needs a unique name`);
    }
    names.add(name);
    if (controllerNames.has(name) === (role === "controller")) {
      const protocol = securityProtocolOf(config, name);
      found.push({ name, address, advertised: advertised.get(name) ?? null, protocol });
    }
  }
  for (const name of advertised.keys()) {
    if (!names.has(name)) throw new UsageError(`advertised.listeners: "${name}" is not one of the listeners`);
  }
  // Peers use the first of `controller.listener.names`.
  const rankOf = ({ name }: ConfiguredListener) => [...controllerNames].indexOf(name);
  return found.sort((a, b) => rankOf(a) - rankOf(b));
}

/** The address of a node in the configured list of voters; null if it is not listed. */
export function voterAddress(config: BrokerConfig): Address | null {
  const voter = quorumVoters(config).find(({ id }) => id === config.get("node.id"))?.endpoints[0];
  return voter === undefined ? null : { host: voter.host, port: voter.port };
}

/**
 * Returns the listener on which other nodes reach this node's controller.
 *
 * By default it uses the host of the first listener, and any free port. After a restart it reuses the previous port
 * (`rememberedPort`), because other nodes still connect to that port. With `isLocal` the default host is loopback.
 * `isChosen` is true if the node chose the address, and false if the configs set it.
 */
export function controllerListener(
  config: BrokerConfig,
  rememberedPort: number,
  { isLocal = false } = {},
): ConfiguredListener & { readonly isChosen: boolean } {
  const [configured] = configuredListeners(config, "controller");
  if (configured !== undefined) return { ...configured, isChosen: false };
  const name = (config.get("controller.listener.names")[0] ?? "CONTROLLER").toUpperCase();
  const protocol = securityProtocolOf(config, name);
  // If the configured voter list contains this node, advertises the address from that list, because other nodes connect
  // to it.
  const advertised = voterAddress(config);
  const listen = config.get("controller.listen");
  if (listen !== null) {
    const address = parseAddress(listen, "controller.listen");
    return { name, protocol, address, advertised, isChosen: false };
  }
  if (advertised !== null) return { name, protocol, address: advertised, advertised, isChosen: false };
  const first = isLocal ? undefined : configuredListeners(config, "broker")[0];
  const host = first?.address.host ?? "127.0.0.1";
  return { name, protocol, address: { host, port: rememberedPort }, advertised: null, isChosen: true };
}

/** Binds the controller's listener. If the port was chosen automatically and is now taken, another port is chosen. */
export function bindController(
  server: Server,
  listener: ConfiguredListener & { readonly isChosen: boolean },
  options: ListenOptions,
): Address {
  const { name, address, isChosen } = listener;
  try {
    return server.bind(name, address, options);
  } catch (error) {
    const isTaken = error instanceof NetworkError && error.code === "address-in-use";
    if (!isTaken || !isChosen || address.port === 0) throw error;
    return server.bind(name, { host: address.host, port: 0 }, options);
  }
}
