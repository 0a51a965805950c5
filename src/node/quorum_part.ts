/**
 * A node's membership in the metadata quorum: the listener for its peers, the transport to them, and the metadata log.
 */

import type { BrokerConfig } from "../common/config/broker_config.ts";
import { GossipKeys } from "../engine/gossip/keys.ts";
import type { Api, Decoded, Encodable } from "../common/protocol/schema.ts";
import type { MetadataQuorum } from "../engine/quorum/metadata_quorum.ts";
import type { QuorumOptions } from "../engine/quorum/options.ts";
import { PeerTransport } from "../engine/quorum/peers/peer_transport.ts";
import { KRAFT_VERSION } from "../common/metadata/features.ts";
import { MEMORY_HOST } from "../common/platform/network/compose_networks.ts";
import type { Address } from "../common/platform/network/network.ts";
import { NODE } from "../common/security/principal.ts";
import type { HandlerTable } from "../engine/server/handlers.ts";
import { type Features, handlerTable } from "../engine/server/shared_apis/api_versions.ts";
import type { Server } from "../engine/server/server.ts";
import { type ClusterSearchOptions, recallCluster } from "./membership/cluster_search.ts";
import { checkProvisionalId } from "./membership/formation.ts";
import { LeaderWatch } from "./membership/leader_watch.ts";
import type { Membership } from "./membership/membership.ts";
import { watchRemoval } from "./membership/removal_watch.ts";
import { bindController, type ConfiguredListener, controllerListener } from "./listeners/listeners.ts";
import { endpointOf } from "./listeners/advertised.ts";
import { DRAIN_MS, type NodeContext, supportedFeatures } from "./node_context.ts";
import type { ListenerPlan } from "./plans/plan.ts";
import { withControllerConfigs } from "./plans/stored_configs.ts";
import { QuorumMember } from "./quorum_member.ts";

/** The in-process controller listener of a combined node. Only the node's own broker can reach it. */
const IN_PROCESS_LISTENER = "IN_PROCESS";
/** How long the quorum may take to hand over leadership when the node stops, in milliseconds. */
const HANDOVER_MS = 5_000;
const LEADER_REQUEST_MS = 5_000;

/** The controller listeners, bound but not yet serving. Peers use the first one. */
export class PeerListener {
  readonly server: Server;
  readonly name: string;
  /** The open listener; null on a node without the controller role. */
  readonly open: ConfiguredListener | null;
  /** The listener's bound address; null on a node without the controller role. */
  readonly address: Address | null;
  /** The address at which this node's broker reaches this node's controller; null unless the node has both roles. */
  readonly ownAddress: Address | null;
  /** The port that the node chose itself; 0 if the configs set the port. */
  readonly chosenPort: number;
  /** The bound address of each controller listener, by name. */
  readonly addresses = new Map<string, Address>();
  /** The endpoints that are advertised to other nodes; empty without the controller role. */
  readonly endpoints: { readonly name: string; readonly host: string; readonly port: number }[] = [];
  readonly #context: NodeContext;
  /** The plans with which the listeners were bound. */
  readonly #bound: ListenerPlan[] = [];

  constructor(
    context: NodeContext,
    config: BrokerConfig,
    { roles, notes, isLocal }: Pick<Membership, "roles" | "notes"> & { readonly isLocal: boolean },
  ) {
    const listener = controllerListener(config, notes.controllerPort, { isLocal });
    const isController = roles.includes("controller");
    this.server = context.newServer();
    this.name = listener.name;
    this.open = isController ? listener : null;
    this.#context = context;
    for (
      const plan of isController
        ? context.plans.now.listeners.filter(({ role }) => role === "controller")
        : []
    ) {
      const own = plan.name === listener.name ? { ...plan, ...listener } : { ...plan, isChosen: false };
      const address = bindController(this.server, own, context.tls.listenOptions(own.name));
      this.#bound.push(own);
      this.addresses.set(own.name, address);
      const { name, host, port } = endpointOf(own, address, context.hosts);
      this.endpoints.push({ name, host, port });
    }
    this.address = this.addresses.get(listener.name) ?? null;
    this.ownAddress = isController && roles.includes("broker")
      ? this.server.bind(IN_PROCESS_LISTENER, { host: MEMORY_HOST, port: 0 })
      : null;
    this.chosenPort = listener.isChosen ? this.address?.port ?? 0 : 0;
  }

  /** Applies the dynamic configs in the node's own log, if connections to controllers are secured. */
  async secure(config: BrokerConfig, quorum: MetadataQuorum): Promise<void> {
    const { plans, tls } = this.#context;
    const isSecured = [plans.now.peers.controllers, ...this.#bound].some(({ protocol }) =>
      protocol !== "PLAINTEXT"
    );
    const stored = isSecured ? await withControllerConfigs(config, { quorum, plans: plans.now }) : null;
    await tls.settle(() => stored && plans.follow(stored));
    for (const bound of this.#bound) {
      await this.#context.dropEarlyHandshakes(this.server, bound, this.addresses.get(bound.name)!);
    }
  }

  serve(apis: HandlerTable): void {
    for (const { name } of this.#bound) this.#context.serve(this.server, name, apis);
    if (this.ownAddress !== null) {
      this.server.serve(IN_PROCESS_LISTENER, apis, { unlimited: true, principal: NODE });
    }
  }
}

export class QuorumPart {
  readonly member: QuorumMember;
  /** The keys that authenticate gossip datagrams; null if gossip is disabled. */
  readonly gossipKeys: GossipKeys | null;
  /** The server that handles controller requests from other nodes and from this node's own broker. */
  readonly server: Server;
  readonly #listener: PeerListener;
  readonly #transport: PeerTransport;
  readonly watch: LeaderWatch;
  readonly #unwatchRemoval: () => void;

  private constructor(parts: {
    readonly member: QuorumMember;
    readonly listener: PeerListener;
    readonly transport: PeerTransport;
    readonly gossipKeys: GossipKeys | null;
    readonly watch: LeaderWatch;
    readonly unwatchRemoval: () => void;
  }) {
    this.member = parts.member;
    this.gossipKeys = parts.gossipKeys;
    this.server = parts.listener.server;
    this.#listener = parts.listener;
    this.#transport = parts.transport;
    this.watch = parts.watch;
    this.#unwatchRemoval = parts.unwatchRemoval;
  }

  /** Opens the metadata log. No requests are sent or handled until {@link start} is called. */
  static async open(
    context: NodeContext,
    place: Pick<QuorumOptions, "config" | "meta" | "directory" | "joins">,
    listener: PeerListener,
    search: ClusterSearchOptions,
  ): Promise<QuorumPart> {
    const { platform, logger, options: { onFailure } } = context;
    const pausedMs = (): number => member.quorum.pauses.pausedMs();
    const transport = new PeerTransport({ ...search, pausedMs, clientId: `node-${place.meta.nodeId}` });
    context.onFailure(() => transport.close());
    const hasGossip = context.plans.now.gossip !== null && platform.datagrams !== undefined;
    const gossipKeys = hasGossip ? new GossipKeys((length) => platform.random.bytes(length)) : null;
    const member = await QuorumMember.open({
      ...place,
      platform,
      logger,
      canBeVoter: listener.address !== null,
      endpoints: listener.endpoints,
      transport,
      network: context.network,
      incarnationId: context.incarnationId,
      ...(gossipKeys !== null && { gossipKeys }),
      ...(onFailure === undefined ? {} : { onFailure }),
    }, listener.ownAddress);
    context.onFailure(() => member.shutdown(HANDOVER_MS));
    context.image = () => member.quorum.image;
    context.pausedMs = pausedMs;
    const { config, meta: { nodeId, clusterId } } = place;
    await listener.secure(config, member.quorum);
    const watch = new LeaderWatch(
      { member, transport },
      {
        clock: platform.clock,
        timers: platform.timers,
        logger,
        recall: async () => {
          await recallCluster({ quorum: member.quorum, nodeId, search, config });
          if (member.quorum.logEndOffset === 0) {
            await checkProvisionalId({ config, clusterId }, search).catch((error) => onFailure?.(error));
          }
        },
      },
    );
    context.onFailure(() => watch.stop());
    const unwatchRemoval = watchRemoval(member.quorum, { ...platform, id: nodeId, logger });
    context.onFailure(unwatchRemoval);
    return new QuorumPart({ member, listener, transport, gossipKeys, watch, unwatchRemoval });
  }

  /**
   * Returns the features for ApiVersions responses. They come from the newest metadata, except `kraft.version`, which
   * is stored in Raft's control records.
   */
  readonly features = (): Features => {
    const { image, kraftVersion } = this.member.quorum;
    const finalized = new Map(image.features);
    if (kraftVersion > 0) finalized.set(KRAFT_VERSION, kraftVersion);
    return { supported: supportedFeatures, finalized, finalizedEpoch: image.offset };
  };

  /** Starts the raft replica before serving requests from peers, because those requests need a running replica. */
  start(): void {
    this.member.start();
    this.watch.start();
    const { controller } = this.member;
    if (controller !== null) this.#listener.serve(handlerTable(controller.handlers, this.features));
  }

  /** Sends a request to the leader of the quorum, which may be this node. */
  sendToLeader<A extends Api>(api: A, request: Encodable<A["request"]>): Promise<Decoded<A["response"]>> {
    return this.#transport.send(this.member.quorum.leaderEndpoints, api, request, LEADER_REQUEST_MS);
  }

  /**
   * Hands over leadership, and then stops the listener. Other nodes must be able to reach this node during the
   * handover.
   */
  async stop(): Promise<void> {
    this.watch.stop();
    this.#unwatchRemoval();
    await this.member.shutdown(HANDOVER_MS);
    await this.#listener.server.stop(DRAIN_MS);
    this.#transport.close();
  }
}
