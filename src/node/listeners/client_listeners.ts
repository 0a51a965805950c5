/**
 * The listeners for clients and other brokers. When the configs change at runtime (KIP-226), listeners are opened,
 * moved or closed, and the broker's registration is updated. The inter-broker listener and the controller listeners
 * cannot be changed at runtime, because a mistake there could not be undone.
 */

import type { BrokerConfig, Overrides } from "../../common/config/broker_config.ts";
import { securityProtocolNamed } from "../../common/config/changes/rules.ts";
import { mappedProtocol } from "../../common/config/listeners/security_protocol.ts";
import type { BrokerConfigName } from "../../common/config/table.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import type { Uuid } from "../../common/core/ids.ts";
import type { EndpointImage } from "../../common/metadata/image.ts";
import { ANY_IPV4, formatAddress, isLoopback, isWildcard } from "../../common/platform/network/address.ts";
import type { Address } from "../../common/platform/network/network.ts";
import { quorumVoters } from "../../engine/quorum/raft_config.ts";
import type { HandlerTable } from "../../engine/server/handlers.ts";
import type { Server } from "../../engine/server/server.ts";
import { lockoutProblem } from "../login/own_users.ts";
import { interBrokerListener } from "../login/peer_login.ts";
import { type NodeContext, type NodeOptions, supportedFeatures } from "../node_context.ts";
import type { ListenerPlan } from "../plans/plan.ts";
import { endpointOf } from "./advertised.ts";
import { type ConfiguredListener, configuredListeners } from "./listeners.ts";
import { bindWithRetries } from "./rebind.ts";

/** The names of the configs that define a broker's listeners and their addresses. */
const SETTINGS: readonly BrokerConfigName[] = [
  "listeners",
  "advertised.listeners",
  "listener.security.protocol.map",
];

export class ClientListeners {
  readonly server: Server;
  /** The current addresses by listener name. */
  readonly addresses = new Map<string, Address>();
  /** The advertised address of each listener. Listeners without one are omitted. */
  readonly advertised = new Map<string, Address>();
  readonly incarnationId: Uuid;
  readonly rack: string | null;
  readonly machine: string | undefined;
  readonly features = supportedFeatures;
  readonly #context: NodeContext;
  readonly #open = new Map<string, ListenerPlan>();
  /** The name of the inter-broker listener. */
  readonly #interBrokerName: string;
  /** The request handlers of the listeners; undefined until they start serving. */
  #apis: HandlerTable | undefined;
  /** A promise chain that applies listener changes one after the other. */
  #updates: Promise<void> = Promise.resolve();
  #isAccepting = false;
  #isStopped = false;

  /** Opens the listeners of a broker. Throws `NetworkError` when an address is not available. */
  constructor(context: NodeContext, config: BrokerConfig, isBroker: boolean) {
    this.#context = context;
    this.server = context.newServer();
    this.#interBrokerName = interBrokerListener(config);
    const listeners = isBroker ? this.#planned() : [];
    if (isBroker && listeners.length === 0) {
      throw new UsageError(
        "listeners: a broker needs at least one listener that is not a controller listener",
      );
    }
    for (const listener of listeners) this.#bind(listener);
    this.incarnationId = context.incarnationId;
    this.rack = config.get("broker.rack");
    this.machine = context.platform.disk.bootId;
  }

  get listeners(): readonly ConfiguredListener[] {
    return [...this.#open.values()];
  }

  /** The endpoints at which clients and other brokers reach this broker. */
  get endpoints(): readonly EndpointImage[] {
    const { hosts } = this.#context;
    return this.listeners.map((one) => endpointOf(one, this.addresses.get(one.name)!, hosts));
  }

  /**
   * Starts serving requests, and applies later changes of the listener configs. Calls `onMoved` with the new endpoints
   * after every change.
   */
  async serve(
    config: BrokerConfig,
    apis: HandlerTable,
    onMoved: (endpoints: readonly EndpointImage[]) => void,
  ): Promise<void> {
    this.#isAccepting = true;
    const { plans, tls } = this.#context;
    await tls.settle(() => plans.follow(config));
    for (const [name, bound] of this.#open) {
      await this.#context.dropEarlyHandshakes(this.server, bound, this.addresses.get(name)!);
    }
    const queueUpdate = () => {
      this.#updates = this.#updates.then(async () => {
        if (await this.#applyPlans()) onMoved(this.endpoints);
      });
      return this.#updates;
    };
    await queueUpdate();
    this.#apis = apis;
    for (const name of this.#open.keys()) this.#serveListener(name);
    plans.onChange(() => void queueUpdate());
  }

  /** Tells clients why the broker does not serve yet, whenever `reason` has a value. Does nothing once it serves. */
  explainUntilServed(reason: () => string | null): void {
    if (this.#isAccepting) return;
    this.#isAccepting = true;
    for (const name of this.#open.keys()) this.server.explainUntilServed(name, reason);
  }

  /** Stops applying changes of the listener configs. */
  stop(): void {
    this.#isStopped = true;
  }

  /**
   * Validates proposed dynamic listener, SASL and TLS configs without applying them; returns the error message, or
   * null.
   */
  async check(config: BrokerConfig, settings: Overrides): Promise<string | null> {
    const proposed = config.withOverrides(settings);
    const changesListeners = SETTINGS.some((name) => String(proposed.get(name)) !== String(config.get(name)));
    const { plans, tls, logins, hasPeers } = this.#context;
    try {
      if (changesListeners) {
        refuseFixed(config, proposed, this.#interBrokerName);
        this.#refuseUnusable(configuredListeners(proposed, "broker"), proposed);
      }
      const planned = plans.proposed(config, settings);
      if (planned === null) return null;
      return (hasPeers ? lockoutProblem(planned, { current: plans.now, logins }) : null) ??
        await tls.check(planned);
    } catch (error) {
      return messageOf(error);
    }
  }

  #planned(): ListenerPlan[] {
    return this.#context.plans.now.listeners.filter(({ role }) => role === "broker");
  }

  /** Throws when a listener cannot be opened with these configs. */
  #refuseUnusable(wanted: readonly ConfiguredListener[], proposed: BrokerConfig): void {
    const stays = (one: ConfiguredListener) => wanted.some((other) => hasSameAddress(one, other));
    const freed = this.listeners.filter((one) => !stays(one)).map(({ address }) => address.port);
    for (const { name, address, protocol } of wanted) {
      const before = this.#open.get(name);
      if (before !== undefined && before.protocol !== protocol) {
        throw new UsageError(
          `listener.security.protocol.map: cannot change the protocol of the open listener ${name} from ` +
            `${before.protocol}; use a new listener name for another protocol`,
        );
      }
      const isMapped = mappedProtocol(proposed, name) ?? securityProtocolNamed(name);
      if (before === undefined && isMapped === undefined) {
        throw new UsageError(
          `listeners: "${name}" has no security protocol; add it to listener.security.protocol.map`,
        );
      }
      const isOpen = before !== undefined && hasSameAddress(before, { name, address });
      if (!isOpen && !freed.includes(address.port)) this.#context.network.listen(address).close();
    }
  }

  /** Opens, moves and closes listeners to match their plans; returns whether any changed. */
  async #applyPlans(): Promise<boolean> {
    if (this.#isStopped) return false;
    const { logger } = this.#context;
    const wanted = new Map(this.#planned().map((one) => [one.name, one]));
    const fixed = this.#open.get(this.#interBrokerName);
    if (fixed !== undefined) wanted.set(this.#interBrokerName, fixed);
    let hasChanged = false;
    for (const [name, address] of [...this.addresses]) {
      if (wanted.has(name)) continue;
      this.#close(name);
      hasChanged = true;
      logger.info("closed a listener", { listener: name, address: formatAddress(address) });
    }
    const others = [...wanted.values()].filter((one) => !isSame(this.#open.get(one.name), one));
    const moved = others.filter((one) => {
      const before = this.#open.get(one.name);
      return !hasSameAddress(before, one) || before!.protocol !== one.protocol;
    });
    // Releases the old ports of all moving listeners before it binds any new port, because one listener may move to the
    // old port of another. Existing connections stay open.
    for (const { name } of moved) if (this.#open.has(name)) this.server.unbind(name, { ends: false });
    for (const listener of others) {
      if (this.#isStopped) break;
      if (!moved.includes(listener)) this.#register(listener);
      else if (!await this.#move(listener)) continue;
      hasChanged = true;
    }
    return hasChanged;
  }

  /**
   * Opens a listener, or moves it to another address; on failure, tries to reopen it at its old address. Returns
   * whether the endpoints changed, which is also the case if the listener ends up closed.
   */
  async #move(listener: ListenerPlan): Promise<boolean> {
    const { tls, logger } = this.#context;
    const { name, protocol } = listener;
    const before = this.#open.get(name);
    try {
      await tls.secure(name);
      await this.#bindWithRetries(listener);
      this.#serveListener(name);
      const address = formatAddress(this.addresses.get(name)!);
      logger.info("opened a listener", { listener: name, address, protocol });
      warnOfOpenListeners([listener], this.#context.options);
      return true;
    } catch (error) {
      logger.error("could not open a listener", { listener: name, reason: messageOf(error) });
      if (before === undefined) return false;
      if (before.protocol !== protocol) {
        this.#close(name);
        return true;
      }
      await this.#bindWithRetries(before).then(
        () => this.#serveListener(name),
        () => this.#close(name),
      );
      return !this.#open.has(name);
    }
  }

  #bindWithRetries(listener: ListenerPlan): Promise<void> {
    const { timers } = this.#context.platform;
    return bindWithRetries(() => this.#bind(listener), { timers, isStopped: () => this.#isStopped });
  }

  #bind(listener: ListenerPlan): void {
    const { name, address } = listener;
    this.addresses.set(name, this.server.bind(name, address, this.#context.tls.listenOptions(name)));
    this.#register(listener);
  }

  #register(listener: ListenerPlan): void {
    const { name, advertised, protocol } = listener;
    const endpoint = endpointOf(listener, this.addresses.get(name)!, this.#context.hosts);
    this.#open.set(name, listener);
    // A plaintext listener without a configured advertised address is not added to `advertised`. Instead, each client
    // is told the IP address that it connected to.
    //
    // A TLS listener is always added. It needs a fixed host name, because clients check the certificate against that
    // name.
    //
    // A member of a static quorum names itself as its peers name it, which also works behind NAT.
    const { hosts, config } = this.#context;
    const isNamedByPeers = hosts.derived?.has(name) === true && quorumVoters(config).length > 1;
    if (advertised !== null || protocol.endsWith("SSL") || isNamedByPeers) {
      this.advertised.set(name, endpoint);
    } else this.advertised.delete(name);
  }

  #serveListener(name: string): void {
    if (this.#apis !== undefined) this.#context.serve(this.server, name, this.#apis);
  }

  #close(name: string): void {
    this.server.unbind(name, { ends: true });
    this.#context.tls.release(name);
    this.#open.delete(name);
    this.addresses.delete(name);
    this.advertised.delete(name);
  }
}

function isSame(one: ConfiguredListener | undefined, other: ConfiguredListener): boolean {
  return hasSameAddress(one, other) && one!.protocol === other.protocol &&
    JSON.stringify(one!.advertised) === JSON.stringify(other.advertised);
}

function hasSameAddress(
  one: Pick<ConfiguredListener, "name" | "address"> | undefined,
  other: Pick<ConfiguredListener, "name" | "address">,
): boolean {
  return one?.name === other.name && formatAddress(one.address) === formatAddress(other.address);
}

/** Throws if the change would affect the inter-broker listener or the controller listeners. */
function refuseFixed(config: BrokerConfig, proposed: BrokerConfig, interBrokerName: string): void {
  const fixedIn = (one: BrokerConfig) => {
    const controllers = configuredListeners(one, "controller");
    const brokers = configuredListeners(one, "broker").filter(({ name }) => name === interBrokerName);
    return new Map([...controllers, ...brokers].map((listener) => [listener.name, listener]));
  };
  const before = fixedIn(config);
  const after = fixedIn(proposed);
  for (const name of new Set([...before.keys(), ...after.keys()])) {
    const old = before.get(name);
    const now = after.get(name);
    if (old !== undefined && now !== undefined && isSame(old, now)) continue;
    const role = name === interBrokerName ? "the inter-broker listener" : "a controller listener";
    const advice = old === undefined ? "leave it out" : `keep ${name}://${formatAddress(old.address)}`;
    throw new UsageError(
      `listeners: cannot add, change or remove the listener ${name} while the node is running, because ` +
        `it is ${role}. Either ${advice}, or restart the node with the new config`,
    );
  }
}

// Warns about listeners without TLS that other machines can reach. Their traffic can be read and changed on the
// network.

export function warnOfOpenListeners(
  listeners: readonly ConfiguredListener[],
  { logger, isContained }: Pick<NodeOptions, "logger" | "isContained">,
): void {
  // A container must listen on all of its addresses; whoever starts it decides who reaches them.
  if (isContained && listeners.every(isForOneMachine)) return;
  for (const { name, address, protocol } of listeners) {
    if (protocol.endsWith("SSL") || isLoopback(address.host)) continue;
    const danger = protocol === "PLAINTEXT"
      ? "a listener without TLS and authentication is reachable from other machines"
      : "a listener without TLS is reachable from other machines: traffic is not encrypted";
    const { host, port } = address;
    logger.warn(danger, {
      listener: name,
      address: formatAddress({ host: host || ANY_IPV4, port }),
      instead: "--tls FILE, or a protocol with SSL",
    });
  }
}

/** Whether a listener has no protection, and no advertised name beyond those that containers and their host use. */
function isForOneMachine({ protocol, advertised }: ConfiguredListener): boolean {
  const host = advertised?.host ?? "";
  return protocol === "PLAINTEXT" &&
    (isLoopback(host) || isWildcard(host) || /^([^.:]*|host\.(docker|containers)\.internal)$/.test(host));
}
