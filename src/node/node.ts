/**
 * Creates and connects all components of a node (a broker, a controller or both) from a platform and a config, and
 * stops them again. The simulator runs the same code with a simulated platform.
 */

import type { Cluster } from "../client/cluster.ts";
import type { MetaProperties } from "../engine/quorum/files/meta_properties.ts";
import { firstUserRecords } from "../engine/controller/first_users.ts";
import { nodeId } from "../common/core/ids.ts";
import { VERSION } from "../common/core/version.ts";
import type { DirectoryLock } from "../common/platform/disk.ts";
import type { Address } from "../common/platform/network/network.ts";
import { ApplicationsPlugin } from "../features/stream_applications/feature.ts";
import type { Registry } from "../tools/registry/registry.ts";
import { type Accounts, closeRevokedConnections } from "./login/accounts.ts";
import type { MetadataImage } from "../common/metadata/image.ts";
import { METADATA_TOPIC } from "../engine/quorum/files/metadata_log.ts";
import { BrokerPart } from "./broker_part.ts";
import { ClientListeners, warnOfOpenListeners } from "./listeners/client_listeners.ts";
import { checkFormation, derivedClusterId } from "./membership/formation.ts";
import { findMembership, nodeIdOf, settledConfig } from "./membership/membership.ts";
import { listsOnlyLoopback, withoutItself } from "./membership/bootstrap_self.ts";
import {
  checkMetadataPlace,
  directoriesToNote,
  hasLogs,
  lockDirectories,
  nodeDirectories,
  openMetas,
} from "../engine/data_dir/directories.ts";
import { DiskBallast } from "../engine/data_dir/disk_ballast.ts";
import { type GossipPart, startGossip } from "./gossip_part.ts";
import { NodeHttp } from "./http/node_http.ts";
import { logIneffectiveConfigs, warnOfUnknownNames } from "./idle_configs.ts";
import { MembershipMemory } from "./membership/membership_memory.ts";
import { checkOriginalStopped, checkRoles, unregisterFormerRole } from "./membership/start_checks.ts";
import { NodeContext, type NodeOptions, type Undo } from "./node_context.ts";
import { PeerListener, QuorumPart } from "./quorum_part.ts";
import { writeNotes } from "../engine/data_dir/node_notes.ts";
import { restoreMetas } from "../engine/data_dir/restore_metas.ts";
import { keepsControllerLocal } from "./listeners/local_controller.ts";
import { chooseHosts, warnOfLoopback } from "./listeners/node_hosts.ts";
import { NodeTls } from "./listeners/node_tls.ts";
import { warnOfFewFiles } from "./open_files.ts";
import type { TokenChecks } from "./login/token_checks.ts";
import { CurrentPlans } from "./plans/current_plans.ts";
import { reportPorts } from "./plans/plan_table.ts";
import type { OwnClients } from "./own_clients.ts";
import type { NodeSchemaRegistry } from "./schema_registry.ts";
import type { PausedMs } from "../common/platform/time/pauses.ts";

export type { NodeOptions, WatchedParts } from "./node_context.ts";

/** The components of a running node. */
interface NodeParts {
  /** Null on a node that is only a controller. */
  readonly broker: BrokerPart | null;
  readonly quorum: QuorumPart;
  /** Null when gossip is disabled. */
  readonly gossip: GossipPart | null;
  /** Null when HTTP is disabled. */
  readonly http: NodeHttp | null;
  readonly schemas: NodeSchemaRegistry;
  readonly clients: OwnClients;
  readonly accounts: Accounts;
  readonly tls: NodeTls;
  readonly tokens: TokenChecks;
  readonly ballast: DiskBallast;
  readonly memory: MembershipMemory;
  readonly locks: readonly DirectoryLock[];
}

/** The addresses and roles of a node. */
interface NodePlace {
  readonly roles: readonly string[];
  readonly addresses: ReadonlyMap<string, Address>;
  readonly controllerAddress: Address | null;
}

/** A running node. */
export class Node {
  readonly id: number;
  readonly clusterId: string;
  readonly roles: readonly string[];
  /** The real addresses of the broker's listeners by name; empty on a node that is only a controller. */
  readonly addresses: ReadonlyMap<string, Address>;
  /** Where other nodes reach this node's controller; null on a node that is only a broker. */
  readonly controllerAddress: Address | null;
  /** The address that serves health, metrics, REST and the dashboard; null if HTTP is disabled. */
  readonly httpAddress: Address | null;
  /** The addresses of the dedicated schema registry listeners. */
  readonly registryAddresses: readonly Address[];
  readonly #parts: NodeParts;
  #stopped: Promise<void> | undefined;

  private constructor(meta: MetaProperties, place: NodePlace, parts: NodeParts) {
    this.id = meta.nodeId;
    this.clusterId = meta.clusterId;
    this.roles = place.roles;
    this.addresses = place.addresses;
    this.controllerAddress = place.controllerAddress;
    this.httpAddress = parts.http?.address ?? null;
    this.registryAddresses = parts.http?.registryAddresses ?? [];
    this.#parts = parts;
  }

  /**
   * Starts a node. Resolves when clients can produce and consume, or when a controller-only node has started its Raft
   * replica (a leader need not exist yet). On failure, stops everything that it started and throws `UsageError`,
   * `UnreachableError`, `DiskError` or `NetworkError`, each with the cause.
   */
  static async start(options: NodeOptions): Promise<Node> {
    const undo: Undo[] = [];
    try {
      const config = withoutItself(options.config, options.hostName ?? "localhost");
      const settled = { ...options, config };
      const plans = new CurrentPlans(settled);
      const tls = await NodeTls.open(plans, settled);
      undo.push(() => tls.close());
      const context = new NodeContext(settled, { plans, tls }, (step) => undo.push(step));
      return await Node.#assemble(context, { isListedOnLoopback: listsOnlyLoopback(options.config) });
    } catch (error) {
      for (const step of undo.reverse()) await step();
      throw error;
    }
  }

  static async #assemble(
    context: NodeContext,
    { isListedOnLoopback }: { readonly isListedOnLoopback: boolean },
  ): Promise<Node> {
    const { options, platform, logger } = context;
    const directories = nodeDirectories(options.config, { disk: platform.disk, logger });
    const locks = lockDirectories(directories, platform);
    context.onFailure(() => locks.forEach((lock) => lock.release()));
    warnOfFewFiles(platform.disk, logger);
    const reservedBytes = () => options.config.get("log.reserved.disk.bytes");
    const ballast = new DiskBallast({ ...platform, logger, reservedBytes }, directories.metadata);
    context.onFailure(() => ballast.stop());
    checkMetadataPlace(directories, platform.disk, logger);
    const configuredId = options.config.statics.has("node.id") ? options.config.get("node.id") : undefined;
    await restoreMetas(directories, platform, { logger, nodeId: configuredId });
    if (options.config.get("remote.storage.read.only")) {
      const { beginFollowing } = await import("../features/tier_recovery/rebuild/first_following.ts");
      await beginFollowing(options.config, directories, platform);
    }
    const http = await NodeHttp.bind(context);
    const link = {
      network: context.towards.controllers,
      timers: platform.timers,
      clientId: "node",
      softwareVersion: VERSION,
      login: context.logins.controllers,
      requestTimeoutMs: options.config.get("controller.quorum.request.timeout.ms"),
    };
    const brokers = { network: context.towards.brokers, login: context.logins.brokers };
    const search = { ...platform, ...link, logger, brokers };
    const directory = directories.metadata;
    const isAdditional = options.neighbours?.others === null;
    const membership = await findMembership(options.config, { directory, isAdditional }, search);
    const { roles, joining, joins, existing, clusterId } = membership;
    await checkOriginalStopped(membership, { directory, search });
    // Validates the configs of the initial users now, so that an invalid config stops the startup. The controller reads
    // these configs only later, when it creates the cluster.
    if (joining === null && existing === null) firstUserRecords(options.config, platform);
    const isBroker = roles.includes("broker");

    const { derivesHosts } = context.hosts = await chooseHosts(context, { membership, directory });
    const listeners = new ClientListeners(context, options.config, isBroker);
    const id = nodeId(await nodeIdOf(options.config, membership, listeners, search));
    const config = context.config = settledConfig(
      http?.settled(options.config) ?? options.config,
      id,
      membership,
    );
    logIneffectiveConfigs(config, logger);
    if (isBroker) warnOfUnknownNames(config, logger, platform.disk);
    warnOfLoopback(context, membership);
    const isLocal = await keepsControllerLocal(membership, {
      config,
      directory,
      platform,
      logger,
      plans: context.plans.now,
      isContained: options.isContained === true,
    });
    checkFormation(context, membership, { directory, isLocal: isLocal || isListedOnLoopback });
    const peers = new PeerListener(context, config, { ...membership, isLocal });
    warnOfOpenListeners(
      peers.open === null ? listeners.listeners : [...listeners.listeners, peers.open],
      options,
    );
    // Saves the controller addresses before the cluster id. Otherwise a crash could leave a saved cluster id but no
    // addresses, and the next start would create a new cluster instead of joining.
    const { controllers } = membership;
    const firstNotes = { ...membership.notes, controllerPort: peers.chosenPort, controllers, derivesHosts };
    await writeNotes(platform.disk, directory, firstNotes);
    const provisionalId = membership.isEmpty ? derivedClusterId(config) : undefined;
    const metas = await openMetas(directories, platform, { nodeId: id, clusterId, provisionalId });
    const notes = { ...firstNotes, logDirs: directoriesToNote(directories, metas), meta: metas.metadata };
    await writeNotes(platform.disk, directory, notes);

    const place = { config, meta: metas.metadata, directory, joins };
    const quorum = await QuorumPart.open(context, place, peers, search);
    // The metadata log holds credentials and secret configs. Its parent may be a volume that others must reach.
    platform.disk.makePrivate?.(`${directory}/${METADATA_TOPIC}-0`);
    closeRevokedConnections(context, quorum.member.quorum, [listeners.server, quorum.server]);
    const broker = isBroker
      ? await BrokerPart.open(context, { config, directories, metas, listeners, joins }, quorum)
      : null;
    const gossip = startGossip(context, { id, config, listeners, peers, quorum });
    broker?.broker.findingSources.push(async () =>
      (await import("./peer_findings.ts")).peerFindings(context, { id, quorum: quorum.member.quorum, gossip })
    );
    const waitReason = () => quorum.watch.waitReason;
    quorum.watch.onWaiting = () => listeners.explainUntilServed(waitReason);
    if (http !== null) http.waitReason = waitReason;
    options.onParts?.({
      config,
      controller: quorum.member.controller,
      quorum: quorum.member.quorum,
      broker: broker?.broker ?? null,
      logs: broker?.logs ?? null,
      gossip,
    });
    const memory = new MembershipMemory(context, quorum.member.quorum, { id, directory, notes });
    context.onFailure(() => memory.stop());
    quorum.start();
    const hadLogs = directories.logs.some((path) => hasLogs(platform.disk, path));
    const roleCheck = { id, membership, hadLogs, search };
    await checkRoles(quorum.member.quorum, roleCheck);
    await broker?.start();
    await unregisterFormerRole(quorum, roleCheck);
    await context.tokens.whenFetched();
    await http?.serve({
      id,
      clusterId: metas.metadata.clusterId,
      roles,
      addresses: listeners.addresses,
      config,
      quorum: quorum.member.quorum,
      controller: quorum.member.controller,
      peerServer: quorum.server,
      serving: broker,
      tls: context.tls,
      tokens: context.tokens,
      gossip,
      schemas: context.schemas,
      usage: options.usage ?? null,
      demo: options.demo ?? null,
    });
    const portFindings = reportPorts(context, { listeners, peers, http });
    broker?.broker.findingSources.push(() => Promise.resolve(portFindings()));
    const { addresses } = listeners;
    const reached = { roles, addresses, controllerAddress: peers.address };
    return new Node(metas.metadata, reached, {
      broker,
      quorum,
      gossip,
      http,
      schemas: context.schemas,
      clients: context.clients,
      accounts: context.accounts,
      tls: context.tls,
      tokens: context.tokens,
      ballast,
      memory,
      locks,
    });
  }

  /**
   * Sets the metric that shows whether a deployed stream application is failing. Pass null to remove the metric when
   * the broker no longer runs the application.
   */
  noteApplication(name: string, isFailing: boolean | null): void {
    const applications = this.#parts.broker?.broker.plugins.get(ApplicationsPlugin).failing;
    if (isFailing === null) applications?.delete(name);
    else applications?.set(name, isFailing);
  }

  /** The newest committed metadata that this node has applied. */
  get image(): MetadataImage {
    return this.#parts.quorum.member.quorum.image;
  }

  /** Returns the total length of this process's pauses since the node has started. */
  get pausedMs(): PausedMs {
    return this.#parts.quorum.member.quorum.pauses.pausedMs;
  }

  /** A new client of the cluster with the permissions of a node. The caller closes it. */
  openClient(clientId: string): Cluster {
    return this.#parts.clients.open(clientId);
  }

  /** The node's schema registry, which is loaded on first use. */
  openRegistry(): Promise<Registry> {
    return this.#parts.schemas.open();
  }

  /** Whether a user of the cluster has this password for a SCRAM mechanism. */
  hasPassword(user: string, password: string, mechanism: string): Promise<boolean> {
    return this.#parts.accounts.check(user, password, mechanism);
  }

  /**
   * Leaves the cluster, finishes running requests, and closes the logs cleanly, so that the next start needs no log
   * recovery.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #stop(): Promise<void> {
    const { broker, quorum, gossip, http, schemas, tls, tokens, ballast, memory, locks } = this.#parts;
    if (http) await http.retire();
    schemas.close();
    await broker?.stop();
    await quorum.stop();
    gossip?.stop();
    await http?.stop();
    tls.close();
    tokens.close();
    ballast.stop();
    await memory.stop();
    for (const lock of locks) lock.release();
  }
}
