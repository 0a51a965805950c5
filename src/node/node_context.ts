/**
 * The options of a node, and the services that its components share: networks, TLS, authentication, internal clients,
 * the schema registry and server limits.
 */

import type { Broker, NodeLogins } from "../engine/broker/broker.ts";
import type { BrokerConfig } from "../common/config/broker_config.ts";
import { ownListenerSetting } from "../common/config/listeners/listener_settings.ts";
import type { OtherInputs } from "../common/config/sources/other_inputs.ts";
import { uuidFromRandom } from "../common/core/bytes/uuid.ts";
import type { LogManager } from "../engine/log/log_manager.ts";
import type { MetadataQuorum } from "../engine/quorum/metadata_quorum.ts";
import type { Logger } from "../common/core/logger.ts";
import type { DemoControl } from "../tools/http/demo.ts";
import { SUPPORTED_FEATURES } from "../common/metadata/features.ts";
import { emptyImage, type MetadataImage } from "../common/metadata/image.ts";
import { composeNetworks, MEMORY_HOST } from "../common/platform/network/compose_networks.ts";
import { MemoryNetwork } from "../common/platform/network/memory_network.ts";
import type { Address, Network } from "../common/platform/network/network.ts";
import { incarnationIdOf } from "../common/security/node_secret.ts";
import type { NodeTls } from "./listeners/node_tls.ts";
import type { PausedMs } from "../common/platform/time/pauses.ts";
import type { Platform } from "../common/platform/platform.ts";
import type { Process } from "../common/platform/process.ts";
import type { HandlerTable } from "../engine/server/handlers.ts";
import { assert } from "../common/core/assert.ts";
import { bindWithRetries } from "./listeners/rebind.ts";
import { type ListenerPlan, planKey } from "./plans/plan.ts";
import { Server, type ServerLimits } from "../engine/server/server.ts";
import { acceptRate, IpLimits } from "./listeners/connection_limits.ts";
import { Accounts } from "./login/accounts.ts";
import type { GossipPart } from "./gossip_part.ts";
import type { NodeHosts } from "./listeners/advertised.ts";
import { nodeClaimVerifier } from "./login/node_claims.ts";
import { connectionsWithin } from "./open_files.ts";
import type { Neighbours } from "./http/neighbours.ts";
import { nodeLogins } from "./login/peer_login.ts";
import { listenerLogin } from "./login/listener_login.ts";
import { TokenChecks } from "./login/token_checks.ts";
import type { CurrentPlans } from "./plans/current_plans.ts";
import { OwnClients } from "./own_clients.ts";
import { NodeSchemaRegistry } from "./schema_registry.ts";
import type { TieredStorage, TieredStorageParts } from "./tiered_storage.ts";
import type { Controller } from "../engine/controller/controller.ts";
import type { MirrorService } from "../features/mirror/mirror_service.ts";
import type { Uuid } from "../common/core/ids.ts";

/** The options of a node. */
export interface NodeOptions {
  readonly platform: Platform;
  readonly config: BrokerConfig;
  /** The inputs that the loader could not turn into configs; none by default. */
  readonly others?: OtherInputs;
  readonly logger: Logger;
  /** Called when the node cannot continue, as when its metadata log has failed. The caller should then stop the node. */
  readonly onFailure?: (error: unknown) => void;
  /** The host to advertise for listeners on wildcard addresses; "localhost" by default. */
  readonly hostName?: string;
  /** Whether the node runs in a container that has a network of its own. */
  readonly isContained?: boolean;
  /** Memory and CPU time of the process, for metrics; all zero by default. */
  readonly usage?: Pick<Process, "memory" | "cpu">;
  /** Lets the dashboard control the nodes of a demo cluster; absent in other clusters. */
  readonly demo?: DemoControl;
  /** The other brokers on this machine that share this node's HTTP port; none by default. */
  readonly neighbours?: Neighbours;
  /**
   * Creates the tiered storage component. Normally its module is imported dynamically; simulations pass this factory
   * because they cannot wait for an import.
   */
  readonly tieredStorage?: (parts: Pick<TieredStorageParts, "url" | "note">) => TieredStorage;
  /** The class that runs mirrors, which simulations pass for the same reason. */
  readonly mirrorService?: typeof MirrorService;
  /** A hook for simulations. It is called with the node's parts right before the node joins its cluster. */
  readonly onParts?: (parts: WatchedParts) => void;
}

/** The parts of a node that a simulation observes. */
export interface WatchedParts {
  readonly config: BrokerConfig;
  /** Null on a node that is only a broker. */
  readonly controller: Controller | null;
  readonly quorum: MetadataQuorum;
  /** Null on a node that is only a controller. */
  readonly broker: Broker | null;
  readonly logs: LogManager | null;
  /** Null when gossip is disabled. */
  readonly gossip: GossipPart | null;
}

/** A function that undoes a step of a failed start. */
export type Undo = () => void | Promise<void>;

/**
 * The maximum number of in-flight requests per connection. At this limit, the server stops reading from the connection
 * until a request completes.
 */
const MAX_IN_FLIGHT = 64;
/** How long clients may take to read their last responses when a server stops, in milliseconds. */
export const DRAIN_MS = 3_000;

/** The supported features, as reported in registrations and ApiVersions. */
export const supportedFeatures = [...SUPPORTED_FEATURES]
  .map(([name, { min, max }]) => ({ name, minVersion: min, maxVersion: max }));

export class NodeContext {
  readonly options: NodeOptions;
  readonly platform: Platform;
  readonly logger: Logger;
  readonly hostName: string;
  /** The hosts that listeners without a host of their own advertise. It is set before they open. */
  hosts: NodeHosts;
  /** The platform's network, plus an in-process network that connects the components of a combined node. */
  readonly network: Network;
  readonly plans: CurrentPlans;
  readonly tls: NodeTls;
  readonly tokens: TokenChecks;
  /**
   * The networks for connections to brokers and to controllers. Each network uses TLS if the target listener uses TLS.
   */
  readonly towards: { readonly brokers: Network; readonly controllers: Network };
  /** The node's current config. Once the node knows its id, this includes the dynamic configs from the metadata. */
  config: BrokerConfig;
  /** Returns the newest cluster metadata. The image is empty until this node has received metadata. */
  image: () => MetadataImage = () => emptyImage("");
  /** The total length of this process's pauses. They are measured once the metadata log is open. */
  pausedMs: PausedMs = () => 0;
  /** The credentials with which this node authenticates to other nodes. */
  readonly logins: NodeLogins;
  /** Proves to other nodes that a connection belongs to this process. */
  readonly nodeSecret: string;
  readonly incarnationId: Uuid;
  /** The users, credentials and tokens for logins. */
  readonly accounts: Accounts;
  readonly clients = new OwnClients(this);
  readonly schemas = new NodeSchemaRegistry(this);
  /** Registers a cleanup function that runs if startup fails later. The functions run in reverse order. */
  readonly onFailure: (undo: Undo) => void;

  constructor(
    options: NodeOptions,
    { plans, tls }: Pick<NodeContext, "plans" | "tls">,
    onFailure: (undo: Undo) => void,
  ) {
    this.options = options;
    this.plans = plans;
    this.tls = tls;
    tls.hasPeers = () => this.hasPeers;
    this.config = options.config;
    this.platform = options.platform;
    this.logger = options.logger;
    this.hostName = options.hostName ?? "localhost";
    this.hosts = { machine: this.hostName };
    const plain = options.platform.network;
    const memory = new MemoryNetwork();
    const network = composeNetworks({ [MEMORY_HOST]: memory }, plain);
    const towards = (peers: "brokers" | "controllers") => {
      const secured = tls.towards(peers, plain);
      return secured === plain ? network : composeNetworks({ [MEMORY_HOST]: memory }, secured);
    };
    this.network = network;
    this.towards = { brokers: towards("brokers"), controllers: towards("controllers") };
    this.logins = nodeLogins(options.config, options.platform);
    this.nodeSecret = uuidFromRandom((length) => options.platform.random.bytes(length));
    this.incarnationId = incarnationIdOf(this.nodeSecret);
    this.accounts = new Accounts(
      () => this.image(),
      options.platform.random,
      () => options.config.get("delegation.token.secret.key"),
    );
    this.onFailure = onFailure;
    this.tokens = new TokenChecks(options);
    onFailure(() => this.tokens.close());
    this.tokens.use(plans.now);
    plans.onChange(() => this.tokens.use(plans.now));
  }

  /** Whether the cluster has other nodes, or is configured to have them. */
  get hasPeers(): boolean {
    const { brokers, controllers } = this.image();
    return !this.options.config.isSingleNode || brokers.size > 1 || controllers.size > 1;
  }

  /**
   * Begins to serve a bound listener as its plan says. A controller listener also accepts the user name and password
   * with which this node logs in to controllers, unless they are those of a delegation token.
   */
  serve(server: Server, name: string, apis: HandlerTable): void {
    const { plans, accounts, tokens, platform, logins, tls } = this;
    const plan = plans.listener(name);
    assert(plan !== undefined, `listener ${name} has a plan before it serves`);
    const isController = plan.role === "controller";
    const { who = null } = logins.controllers ?? {};
    const peer = isController && who?.isToken !== true ? who : null;
    const login = listenerLogin(name, { plans, accounts, tokens, platform, peer });
    server.serve(name, apis, { unlimited: isController, login, name: tls.namesOf(name) });
  }

  /**
   * Binds a listener again if its TLS plan is no longer that of `bound`. Connections that wait to be served may have
   * completed their handshake under that plan, and this closes them.
   */
  async dropEarlyHandshakes(server: Server, bound: ListenerPlan, address: Address): Promise<void> {
    const { name, tls, protocol } = bound;
    const plan = this.plans.listener(name);
    if (plan?.protocol !== protocol || planKey(plan.tls) === planKey(tls)) return;
    server.unbind(name, { ends: true });
    const place = { host: bound.address.host, port: address.port };
    await bindWithRetries(() => server.bind(name, place, this.tls.listenOptions(name)), this.platform);
  }

  /** Creates a server on this node's network, with the configured connection and request limits. */
  newServer(): Server {
    const { network, logger, platform: { clock, timers } } = this;
    const limits = serverLimits(() => this.config, {
      mostConnections: connectionsWithin(this.platform.disk),
      ofIps: new IpLimits(this.platform, logger),
    });
    const topicNameOf = (topicId: string) => this.image().topics.byId.get(topicId as Uuid)?.name;
    const verifyNodeClaim = nodeClaimVerifier(this);
    const server = new Server({
      network,
      clock,
      timers,
      random: this.platform.random,
      logger,
      limits,
      topicNameOf,
      verifyNodeClaim,
    });
    this.onFailure(() => server.stop(0));
    return server;
  }
}

/** Returns the limits of a server. The getters read the current config, because those limits can change at runtime. */
export function serverLimits(
  config: () => BrokerConfig,
  { mostConnections, ofIps }: { readonly mostConnections: number; readonly ofIps: IpLimits },
): ServerLimits {
  return {
    maxRequestBytes: config().get("socket.request.max.bytes"),
    get maxConnections() {
      return Math.min(mostConnections, config().get("max.connections"));
    },
    get maxConnectionsPerIp() {
      return config().get("max.connections.per.ip");
    },
    maxConnectionsOf: (listener) => ownListenerSetting(config(), "max.connections", { listener }) ?? Infinity,
    get perIpOverrides() {
      return ofIps.in(config().get("max.connections.per.ip.overrides"));
    },
    maxQueuedBytes: config().get("queued.max.request.bytes"),
    maxUnsentBytes: config().get("queued.max.response.bytes"),
    maxIdleMs: config().get("connections.max.idle.ms"),
    maxInFlight: MAX_IN_FLIGHT,
    acceptRate: acceptRate(config),
  };
}
