/**
 * A broker holds partitions, serves the Kafka APIs and keeps its session with the controller. The composition root
 * provides its platform, config, log manager and controller connection, and passes it each committed metadata image.
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { decidingConfigs } from "../../common/config/changes/losses.ts";
import { patienceMsOf } from "../../common/core/failure_detection.ts";
import type { NodeId, Uuid } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import { Timeouts } from "../../common/core/work/timeouts.ts";
import type { LogManager } from "../log/log_manager.ts";
import type { MetadataChange } from "../../common/metadata/change.ts";
import { LOST_DIRECTORY } from "../../common/metadata/directories.ts";
import { type EndpointImage, isAlive, lookupsOf, type MetadataImage } from "../../common/metadata/image.ts";
import type { Address, Network } from "../../common/platform/network/network.ts";
import type { Platform } from "../../common/platform/platform.ts";
import type { PauseClock } from "../../common/platform/time/pauses.ts";
import type { RegisteredSchemas } from "../../common/schemas/registered.ts";
import type { ClientLogin } from "../../common/security/sasl/client_login.ts";
import { Access } from "../server/access/access.ts";
import { AuditLog } from "../server/access/audit_log.ts";
import { handlerOf } from "../server/declaration.ts";
import type { Handler } from "../server/handlers.ts";
import { ClientQuotas } from "../server/limits/client_quotas.ts";
import type { SupportedFeature } from "../server/shared_apis/api_versions.ts";
import { AutoTopics } from "./auto_topics.ts";
import { peerAddress } from "./broker_address.ts";
import type { BrokerContext } from "./context.ts";
import { ControllerChannel } from "./controller_link/controller_channel.ts";
import { BrokerLifecycle, type LifecycleOptions } from "./controller_link/lifecycle.ts";
import { Redirection } from "./controller_link/redirection.ts";
import { DirectoryAssignments } from "./disks/directory_assignments.ts";
import { DiskGuard } from "./disks/disk_guard.ts";
import { LogMoves } from "./disks/log_moves.ts";
import { SlowDisks } from "./disks/slow_disks.ts";
import { FetchSessions } from "./fetch/session.ts";
import { GroupCoordinator } from "./groups/group_coordinator.ts";
import { produceApi } from "./handlers/00_produce.ts";
import { listOffsetsApi } from "./handlers/02_list_offsets.ts";
import { addPartitionsOfBroker } from "./handlers/24_add_partitions_to_txn.ts";
import { writeTxnMarkers } from "./handlers/27_write_txn_markers.ts";
import { shareGroupDescribeApi } from "./handlers/77_share_group_describe.ts";
import type { BrokerApi } from "./handlers/declaration.ts";
import { forwardedHandlers } from "./handlers/forwarded.ts";
import { BROKER_APIS } from "./handlers/index.ts";
import { MetadataCache } from "./metadata/metadata_cache.ts";
import { MetadataPublisher } from "./metadata/metadata_publisher.ts";
import { TopicDescriptions } from "./metadata/topic_descriptions.ts";
import { BrokerMetrics } from "./metrics/broker_metrics.ts";
import { PartitionRates } from "./metrics/partition_rates.ts";
import { type Part, Parts } from "./parts.ts";
import { Peers } from "./peers.ts";
import { type BrokerPlugin, Plugins } from "./plugins.ts";
import { SchemaChecks } from "./produce/schema_checks.ts";
import { ProducerIds } from "./producer_ids.ts";
import { CorruptReplicas } from "./repair/corrupt_replicas.ts";
import { untilUnneeded } from "./repair/moved_away.ts";
import { OtherReplicas } from "./repair/other_replicas.ts";
import { RestoredRecords } from "./repair/restored_records.ts";
import { KeptTopics } from "./replica/kept_topics.ts";
import { isCordoned } from "./replica/log_configs.ts";
import type { Partition } from "./replica/partition.ts";
import { ReplicaManager, type UnopenedReplica } from "./replica/replica_manager.ts";
import { HANDOVER_MS } from "./replica/role.ts";
import { Replication } from "./replication/replication.ts";
import { type SharePeers, Shares } from "./shares/shares.ts";
import { UnfinishedJobs } from "./shares/unfinished_jobs.ts";
import { Telemetry } from "./telemetry/telemetry.ts";
import type { Tiering, TieringServices } from "./tiering/tiering.ts";
import { TransactionCoordinator } from "./transactions/transaction_coordinator.ts";

export interface BrokerOptions {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly platform: Platform;
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly logs: LogManager;
  readonly apis: BrokerContext["apis"];
  /**
   * The networks that connect to the controllers and to the other brokers. The controller network is in memory if this
   * node is both broker and controller.
   */
  readonly networks: { readonly controllers: Network; readonly brokers: Network };
  readonly controllerAddress: () => Address | null;
  /** Calls `listener` whenever the controller's address may have changed. */
  readonly onControllerChange: (listener: () => void) => void;
  /** The credentials with which this broker logs in to other nodes. Omitted if no authentication is required. */
  readonly logins?: NodeLogins;
  /** This node's contact with the quorum, as `MetadataQuorum` describes it. */
  readonly quorum: { readonly hasQuorumContact: boolean; readonly lastContactMs: number };
  /** The pauses of this process, which do not count toward the timeouts for other nodes. */
  readonly pauses: PauseClock;
  readonly softwareVersion: string;
  /** Proves to brokers that a connection belongs to this node. */
  readonly nodeSecret?: string | undefined;
  readonly features: readonly SupportedFeature[];
  readonly advertised: BrokerContext["advertised"];
  /**
   * Runs the checks on a broker config change that need access to this machine. Returns an error message, or null if
   * the change is valid.
   */
  readonly checkConfigs?: BrokerContext["checkConfigs"];
  readonly nodeUsers?: BrokerContext["nodeUsers"];
  /** Creates the component that moves segments to tiered storage; omitted without tiered storage. */
  readonly tiering?: ((services: TieringServices) => Tiering) | undefined;
  /**
   * For heartbeats: the ids that mark objects in tiered storage, if this node has saved them but the metadata lacks
   * them.
   */
  readonly tieredStorageTerms?: LifecycleOptions["tieredStorageTerms"];
  /** The schema registry, for topics that validate the schemas of their records. */
  readonly schemas: () => Promise<RegisteredSchemas>;
  readonly connections: BrokerContext["connections"];
  /** Ends the pauses that quotas have imposed, also on the connections that serve HTTP users. */
  readonly unmuteClients: () => void;
  /** Creates the plugins of the features. */
  readonly plugins: (broker: BrokerContext) => readonly BrokerPlugin[];
  /** The APIs of the features. */
  readonly pluginApis: readonly BrokerApi[];
}

/**
 * The credentials with which this broker logs in to controllers and to other brokers. A field is null if those nodes
 * require no authentication.
 */
export interface NodeLogins {
  readonly controllers: ClientLogin | null;
  readonly brokers: ClientLogin | null;
}

/** The data with which the broker registers. It is known once the broker's listeners are open. */
export interface BrokerPresence {
  /** The incarnation id: random for every start (KIP-631). */
  readonly incarnationId: Uuid;
  readonly endpoints: readonly EndpointImage[];
  readonly rack: string | null;
  readonly logDirs: readonly Uuid[];
  /**
   * Whether the broker may register even if an administrator has removed its id from the cluster. True on the broker's
   * first start, and when `cluster.join` is set.
   */
  readonly joins?: boolean;
}

/** The timeout for connecting to another broker. */
const CONNECT_TIMEOUT_MS = 3_000;
/**
 * How long a broker waits for its own metadata to show that it was unfenced or fenced. The wait is limited because the
 * broker may be fenced again in the meantime, or the quorum may stop.
 */
const FENCING_TIMEOUT_MS = 1_000;

export class Broker {
  readonly handlers: readonly Handler[];
  readonly metrics: BrokerMetrics;
  readonly plugins = new Plugins();
  /** Set by the node if it has health checks and metrics. */
  readonly findingSources: BrokerContext["nodeFindings"][] = [];
  readonly #options: BrokerOptions;
  readonly #context: BrokerContext;
  readonly #replication: Replication;
  readonly #parts = new Parts();
  /** The connections to other brokers, except those of the replica fetchers. */
  readonly #peers: Peers[] = [];
  /**
   * A separate controller connection for heartbeats. A heartbeat timeout closes the connection. If other requests
   * shared the connection, they would be retried, and the controller might execute them twice.
   */
  readonly #heartbeats: ControllerChannel;
  #lifecycle: BrokerLifecycle | undefined;
  readonly #assignments: DirectoryAssignments;
  readonly #corrupt: CorruptReplicas;
  readonly #restored: RestoredRecords;
  readonly #slowDisks: SlowDisks;
  readonly #redirection: Redirection;
  readonly #publisher: MetadataPublisher;
  /** The ids of the log directories, in the same order as the directories. */
  #logDirs: readonly Uuid[] = [];
  #stopped = false;
  #heardMs = -Infinity;

  /** Creates the broker's components in dependency order. */
  constructor(options: BrokerOptions) {
    this.#options = options;
    const { platform, config, logger } = options;
    const { clock, timers, random } = platform;
    const metadata = new MetadataCache(options.clusterId, timers);
    const channel = channelToController(options);
    this.#heartbeats = channelToController(options, { connectTimeoutMs: patienceMsOf(config) });
    const replicas = new ReplicaManager({
      nodeId: options.nodeId,
      config,
      logger,
      metadata,
      logs: options.logs,
      clock,
      timers,
      hasFailed: (directory) => this.#directories().offline.includes(directory),
      untilUnneeded: (partition, isLeaving) =>
        untilUnneeded({ others, metadata, clock, timers, random, logger }, partition, isLeaving),
      compactedElsewhere: (partition) => others.compactedTo(partition),
      // Reports a replica to the controller if its log keeps failing to open, or is in an offline directory.
      onAwaiting: (replica) => this.#assignments.tell(replica),
      keptTopics: () => this.#context.keptTopics,
      events: this.#parts,
      plugins: this.plugins,
    });
    // WriteTxnMarkers requests wait for replication, so they use their own connections and do not block other requests.
    const markerPeers = this.#newPeers("markers", metadata);
    const verifierPeers = this.#newPeers("transactions", metadata);
    // A stopping leader is fenced during its handover, and stops once it has responded. That response must still
    // arrive.
    const handsOver = (id: NodeId) =>
      [...replicas.partitions()].some(({ role }) => role.predecessor?.id === id);
    const repairPeers = this.#newPeers("repair", metadata, handsOver);
    const sharePeers = {
      states: this.#newPeers("share-state", metadata),
      records: this.#newPeers("shares", metadata),
      locks: this.#newPeers("share-locks", metadata, (id) => this.#context.shares.handover.awaits(id)),
    };
    const isPeerAlive = (id: NodeId) => isAlive(metadata.image, id);
    const others = new OtherReplicas({ peers: repairPeers, timers, logger, isAlive: isPeerAlive });
    this.#restored = new RestoredRecords(others);
    this.#corrupt = new CorruptReplicas({
      logger,
      clock,
      timers,
      random,
      logs: options.logs,
      isAlive: isPeerAlive,
      others,
      onChanged: (partition) => {
        this.#follow(partition);
        this.#assignments.tell(partition);
      },
    });
    this.#context = this.#newContext({ metadata, channel, replicas, markerPeers, verifierPeers, sharePeers });
    this.plugins.list = options.plugins(this.#context);
    this.#publisher = new MetadataPublisher({
      context: this.#context,
      epoch: () => this.epoch,
      onApplied: (image, change) => this.#parts.onMetadata(change, image),
    });
    this.#replication = this.#newReplication(this.#context, others);
    this.#assignments = new DirectoryAssignments({
      channel,
      clock,
      timers,
      random,
      logger,
      broker: () => this.#self,
      image: () => metadata.image,
      find: (topic, index) => replicas.find(topic, index),
      awaitedDirectory: (topic, index) => this.#idOf(replicas.awaitedDirectory(topic, index) ?? ""),
      openFailure: (topic, index) => replicas.openFailure(topic, index),
      // After a move between log directories, the old log may be deleted once the metadata names the new directory.
      onKnown: ({ log }) => replicas.logs.futures.release(log.name),
      directoryOf: (partition) =>
        this.#corrupt.isLost(partition) ? LOST_DIRECTORY : this.#idOf(replicas.directoryOf(partition)),
    });
    this.#slowDisks = new SlowDisks({
      clock,
      pauses: options.pauses,
      logger,
      directories: options.logs.directories,
      slowMs: () => config.get("log.dir.slow.ms"),
      onChange: () => this.#lifecycle?.tell(),
    });
    this.#redirection = new Redirection({
      clock,
      timers,
      config,
      logger,
      lastContactMs: () => options.quorum.lastContactMs,
      hasLostReplica: () => this.#replication.hasLostReplica(),
      connections: options.connections,
    });
    const { nodeId, hasLease, keptTopics } = this.#context;
    const tellController = () => this.#lifecycle?.tell();
    const services = {
      nodeId,
      config,
      logger,
      platform,
      replicas,
      metadata,
      keptTopics,
      hasLease,
      tellController,
    };
    this.#parts.list = this.#listParts(options.tiering?.(services));
    this.handlers = this.#createHandlers();
    this.metrics = new BrokerMetrics(this.#context, () => this.#replication.fetchers.stalls);
  }

  /** The handlers of all APIs except ApiVersions, which the server creates from this list. */
  #createHandlers(): readonly Handler[] {
    const context = this.#context;
    const { audit, quotas, access } = context;
    const own = [...BROKER_APIS, ...this.#options.pluginApis].filter((one) =>
      one.isEnabled?.(context) ?? true
    )
      .map((one) => audit.watched(handlerOf(one, context), one.audit));
    // The controller logs the changes of forwarded requests.
    const handlers = [...own, ...forwardedHandlers(context)]
      .map((one) => this.#redirection.guard(quotas.measured(one, access)));
    return this.plugins.intercept(handlers);
  }

  /** Lists the broker's components. They receive events in this order, and stop in reverse order. */
  #listParts(tiering: Tiering | undefined): Part[] {
    const { replicas, groups, transactions, autoTopics, metadata, logMoves, rates, diskGuard } =
      this.#context;
    const { shares, timeouts } = this.#context;
    const { isr, fetchers } = this.#replication;
    return [
      timeouts,
      { stop: () => this.#heartbeats.close() },
      { stop: () => replicas.close() },
      groups.shards,
      groups,
      transactions.shards,
      shares.coordinator.shards,
      shares.coordinator,
      autoTopics,
      // Makes a metadata image visible to requests, so it must come after the coordinators. `MetadataPublisher` updates
      // the logs and roles before any entry of this list gets the image.
      { onMetadata: (_, image) => metadata.publish(image), stop: () => metadata.close() },
      shares,
      {
        onMetadata: ({ brokers }) => this.#replication.onBrokers(brokers),
        onAlterPartitionNeeded: (partition) => isr.onAlterPartitionNeeded(partition),
        onRole: (partition) => this.#follow(partition),
        onGone: (partition) => fetchers.onGone(partition),
        onExpired: (partition) => fetchers.onExpired(partition),
        stop: () => this.#replication.stop(),
      },
      ...this.#peers.map((peers): Part => ({
        onMetadata: ({ brokers }) => peers.onBrokers(brokers),
        stop: () => peers.close(),
      })),
      {
        onMetadata: (change) => this.#assignments.onMetadata(change),
        onOpenedLate: (partition) => this.#assignments.tell(partition),
        onMoved: (partition) => this.#assignments.tell(partition),
        stop: () => this.#assignments.stop(),
      },
      {
        onMetadata: ({ brokers }) => brokers.size > 0 && this.#corrupt.wake(),
        onCorruptionFound: (partition) => this.#corrupt.look(partition),
        // Ends the back-off of each repair, so that the repair notices the shutdown.
        stop: () => this.#corrupt.wake(),
      },
      this.#restored,
      tiering ?? {},
      ...this.plugins.list,
      this.#context.keptTopics,
      // Some logs are opened only after startup. Such a log may have an unfinished move to another log directory, so
      // the moves are restarted whenever one of these logs is opened.
      { onOpenedLate: () => logMoves.start(), stop: () => logMoves.stop() },
      {
        // Sends a heartbeat at once if topics change while a disk is full. The heartbeat reports the full disk, so that
        // the controller can move new partitions to other brokers.
        onMetadata: ({ topics }) =>
          topics.size > 0 && this.#directories().full.length > 0 && this.#lifecycle?.tell(),
        stop: () => diskGuard.stop(),
      },
      rates,
      this.#slowDisks,
      this.#redirection,
    ];
  }

  /** Creates the context that the request handlers share. */
  #newContext({ metadata, channel, replicas, markerPeers, verifierPeers, sharePeers }: {
    readonly metadata: MetadataCache;
    readonly channel: ControllerChannel;
    readonly replicas: ReplicaManager;
    readonly markerPeers: Peers;
    readonly verifierPeers: Peers;
    readonly sharePeers: SharePeers;
  }): BrokerContext {
    const { nodeId, platform, config, logger, logs, ...options } = this.#options;
    const { clock, timers } = platform;
    const { plugins } = this;
    const diskGuard = new DiskGuard({
      clock: platform.clock,
      disk: platform.disk,
      timers,
      logger,
      reservedBytes: () => config.get("log.reserved.disk.bytes"),
      borrowedBytes: (directory) => replicas.logs.context.expiry.splits.borrowedIn(directory),
      onChange: () => this.#lifecycle?.tell(),
    }, replicas.directories.filter((path) => !replicas.logs.failedDirectories.includes(path)));
    const autoTopics = new AutoTopics({ config, channel, metadata, logger, timers, clock });
    const producerIds = new ProducerIds(channel, () => this.#self);
    const access = new Access(config, { logger, clock });
    const groups = new GroupCoordinator({
      config,
      logger,
      ...platform,
      metadata,
      replicas,
      autoTopics,
      plugins,
    });
    const context: BrokerContext = {
      nodeId,
      platform,
      config,
      logger,
      apis: options.apis,
      access,
      audit: new AuditLog(access, { logger, metadata: () => lookupsOf(metadata.image) }),
      quotas: new ClientQuotas(config, platform, logger),
      metadata,
      channel,
      replicas,
      corruptReplicas: this.#corrupt,
      rates: new PartitionRates(platform, () => replicas.partitions()),
      slowDirectories: () => this.#slowDisks.paths,
      nodeFindings: async () => (await Promise.all(this.findingSources.map((find) => find()))).flat(),
      logMoves: new LogMoves({ disk: platform.disk, config, logger, clock, logs, replicas, diskGuard }),
      autoTopics,
      diskGuard,
      groups,
      keptTopics: new KeptTopics({
        config,
        logger,
        platform,
        metadata,
        replicas,
        groups,
        shareStates: () => shares.coordinator.shards,
        hasLease: () => context.hasLease(),
        diskGuard,
        plugins,
      }),
      telemetry: new Telemetry({ config, logger, metadata, clock, random: platform.random }),
      plugins,
      get shares() {
        return shares;
      },
      producerIds,
      transactions: new TransactionCoordinator({
        nodeId,
        config,
        logger,
        metadata,
        replicas,
        autoTopics,
        producerIds,
        ...platform,
        markerPeers,
        verifierPeers,
        local: {
          addPartitions: (request) => addPartitionsOfBroker(context, request),
          writeMarkers: async (request) =>
            await runSteps(writeTxnMarkers(context, request), { loop: platform, what: "WriteTxnMarkers" }),
        },
      }),
      schemas: options.schemas,
      connections: options.connections,
      schemaChecks: new SchemaChecks(options.schemas, platform),
      descriptions: new TopicDescriptions(metadata),
      timeouts: new Timeouts(platform),
      fetchSessions: new FetchSessions(
        platform.random,
        () => config.get("max.incremental.fetch.session.cache.slots"),
      ),
      newPeers: (purpose) => this.#newPeers(purpose, metadata),
      hasLease: () => this.#lifecycle?.hasValidSession === true && options.quorum.hasQuorumContact,
      advertised: options.advertised,
      checkConfigs: options.checkConfigs ?? (() => Promise.resolve(null)),
      nodeUsers: options.nodeUsers ?? (() => []),
    };
    const shares: Shares = new Shares(context, sharePeers, {
      produce: () => handlerOf(produceApi, context),
      listOffsets: () => handlerOf(listOffsetsApi, context),
      describeGroup: () => handlerOf(shareGroupDescribeApi, context),
    });
    const jobs = new UnfinishedJobs({
      config,
      metadata,
      shares,
      formerName: (id) => context.keptTopics.unfinishedName(id),
    });
    this.#options.logs.context.expiry.firstUnfinishedJob = (log) => jobs.first(log);
    return context;
  }

  #newReplication(
    { config, logger, metadata, channel, replicas, diskGuard }: BrokerContext,
    others: OtherReplicas,
  ): Replication {
    const { networks, platform, softwareVersion, nodeSecret, logins, pauses } = this.#options;
    return new Replication({
      config,
      logger,
      metadata,
      channel,
      replicas,
      softwareVersion,
      nodeSecret,
      others,
      self: () => this.#self,
      network: networks.brokers,
      clock: platform.clock,
      timers: platform.timers,
      random: platform.random,
      // If its disk is nearly full, a replica may fetch only while it is in the ISR.
      hasRoom: (partition) =>
        partition.state.isr.includes(partition.localId) ||
        !diskGuard.isFull(replicas.directoryOf(partition)),
      login: logins?.brokers ?? null,
      pausedMs: pauses.pausedMs,
      tellController: () => this.#lifecycle?.tell(),
      onReconnected: (id, sinceMs) => {
        for (const peers of this.#peers) peers.replaceIfSilent(id, sinceMs, patienceMsOf(config));
      },
    });
  }

  get #self() {
    return { id: this.#options.nodeId, epoch: this.epoch };
  }

  /** The connection to a fenced broker stays open if `isAwaited` is true for it. */
  #newPeers(purpose: string, metadata: MetadataCache, isAwaited = (_: NodeId) => false): Peers {
    const { nodeId, networks, platform, config, softwareVersion, nodeSecret } = this.#options;
    const peers = new Peers({
      address: (id) => peerAddress({ metadata, config }, id),
      epoch: (id) => metadata.image.brokers.get(id)?.epoch ?? -1,
      isAlive: (id) => isAlive(metadata.image, id) || isAwaited(id),
      clock: platform.clock,
      maxIdleMs: () => config.get("connections.max.idle.ms"),
      connection: {
        network: networks.brokers,
        clock: platform.clock,
        timers: platform.timers,
        clientId: `broker-${nodeId}-${purpose}`,
        softwareVersion,
        nodeSecret,
        requestTimeoutMs: config.get("request.timeout.ms"),
        // Connecting has its own timeout, because a broker that is starting or stopping may accept a connection and
        // never respond.
        connectTimeoutMs: CONNECT_TIMEOUT_MS,
        login: this.#options.logins?.brokers ?? null,
      },
    });
    this.#peers.push(peers);
    return peers;
  }

  /** The epoch that the controller gave this broker; -1 before it is registered. */
  get epoch(): number {
    return this.#lifecycle?.epoch ?? -1;
  }

  /**
   * The time at which the controller last accepted a heartbeat, in monotonic milliseconds. It is -Infinity before the
   * first heartbeat.
   */
  get heardMs(): number {
    return this.#heardMs;
  }

  /** The client quotas, for the servers of this broker's listeners and of HTTP. */
  get quotas(): ClientQuotas {
    return this.#context.quotas;
  }

  /** The newest metadata applied on this broker. */
  get image(): MetadataImage {
    return this.#context.metadata.image;
  }

  /** The partitions that this broker has a replica of. */
  partitions(): Iterable<Partition> {
    return this.#context.replicas.partitions();
  }

  /** The replicas of this broker that are offline because they have no open log. */
  unopenedReplicas(): readonly UnopenedReplica[] {
    return this.#context.replicas.unopened();
  }

  get groups(): GroupCoordinator {
    return this.#context.groups;
  }

  get shares(): Shares {
    return this.#context.shares;
  }

  /**
   * The current number of fetch sessions, the maximum number of fetch sessions, and the number of waiting produce
   * requests.
   */
  get held() {
    const { fetchSessions, replicas, config } = this.#context;
    return {
      fetchSessions: fetchSessions.size,
      maxFetchSessions: config.get("max.incremental.fetch.session.cache.slots"),
      waitingProduces: replicas.counters.waitingProduces,
    };
  }

  /**
   * Applies a committed metadata image. Logs are opened and leader and follower roles are assigned before requests can
   * see the image.
   */
  onImage(image: MetadataImage, change: MetadataChange): void {
    this.#context.access.useAcls(image.acls);
    // A pause can last hours if a quota had a typo. A client that is still over its quota pauses again after a request.
    if (this.#context.quotas.useQuotas(image.clientQuotas)) this.#options.unmuteClients();
    // A stopping node opens no logs; the next start applies this metadata.
    if (this.#stopped) return;
    this.#publisher.onImage(image, change);
  }

  #idOf(directory: string): Uuid | undefined {
    return this.#logDirs[this.#context.replicas.directories.indexOf(directory)];
  }

  #directories() {
    const { replicas, diskGuard } = this.#context;
    const { config, platform } = this.#options;
    const ids = (paths: readonly string[]) => paths.flatMap((path) => this.#idOf(path) ?? []);
    return {
      offline: ids(replicas.logs.failedDirectories),
      cordoned: ids(replicas.directories.filter((path) => isCordoned(config, path, platform.disk))),
      full: ids(replicas.directories.filter((path) => diskGuard.isFull(path))),
      slow: ids(this.#slowDisks.paths),
    };
  }

  /** Returns the size and the free space of the disk of each working log directory. */
  #disks() {
    const { replicas, diskGuard } = this.#context;
    return replicas.directories.flatMap((path) => {
      const directoryId = this.#idOf(path);
      const space = diskGuard.lastSpace(path);
      const isUnknown = directoryId === undefined || space === null;
      return isUnknown || replicas.logs.failedDirectories.includes(path) ? [] : { directoryId, ...space };
    });
  }

  /** Returns the size and throughput of each partition that this broker leads. */
  #loads() {
    const { replicas, rates } = this.#context;
    const led = [...replicas.partitions()].filter((partition) => partition.isLeader);
    return [...Map.groupBy(led, ({ topicId }) => topicId)].map(([topicId, partitions]) => ({
      topicId,
      partitions: partitions.map((partition) => ({
        partitionIndex: partition.index,
        sizeBytes: partition.log.sizeBytes,
        bytesPerSecond: rates.of(partition),
      })),
    }));
  }

  /**
   * Starts a repair of the replica if it needs one. Then starts or stops fetching, according to its role and repair
   * state.
   */
  #follow(partition: Partition): void {
    const { fetchers } = this.#replication;
    this.#corrupt.look(partition);
    if (this.#corrupt.mayFollow(partition)) fetchers.onRole(partition);
    else fetchers.onGone(partition);
  }

  /** Registers with the controller and resolves when clients may be served. */
  async start(presence: BrokerPresence): Promise<void> {
    const { nodeId, clusterId, platform, config, logger, features } = this.#options;
    const { metadata } = this.#context;
    this.#logDirs = presence.logDirs;
    this.#lifecycle = new BrokerLifecycle({
      nodeId,
      clusterId,
      incarnationId: presence.incarnationId,
      rack: presence.rack,
      endpoints: presence.endpoints,
      features,
      machine: platform.disk.bootId,
      logDirs: presence.logDirs,
      joins: presence.joins ?? false,
      previousEpoch: this.#options.logs.previousBrokerEpoch,
      heartbeatIntervalMs: config.get("broker.heartbeat.interval.ms"),
      sessionTimeoutMs: config.get("broker.session.timeout.ms"),
      channel: this.#heartbeats,
      metadata,
      clock: platform.clock,
      timers: platform.timers,
      random: platform.random,
      logger,
      directories: () => this.#directories(),
      loads: () => this.#loads(),
      disks: () => this.#disks(),
      // The controller's rebalancer needs the defaults that decide which records this broker retains.
      topicDefaults: () => decidingConfigs(config.topic()),
      tieredStorageTerms: this.#options.tieredStorageTerms,
      unreachableBrokers: () => this.#replication.unreachable.ids,
      onReconnected: (sinceMs) => this.#context.channel.replaceIfSilent(sinceMs, patienceMsOf(config)),
      onRegistered: () => {
        this.#options.logs.noteBrokerEpoch(this.epoch);
        this.#publisher.catchUp();
      },
      onHeard: () => this.#heardMs = platform.clock.monotonicMs(),
    });
    await this.#lifecycle.start();
    // Waits until the local metadata also shows this broker as unfenced, because clients get their metadata from the
    // local copy.
    await metadata.waitFor((image) => isAlive(image, nodeId), FENCING_TIMEOUT_MS);
    // Waits until all metadata is applied. Otherwise a valid log that is not open yet would be mistaken for a stray log
    // (a log of a partition that is not assigned to this broker).
    while (metadata.isBehind) await metadata.whenCaughtUp();
    this.#context.replicas.setStraysAside();
    await this.#untilReadable();
    this.#context.logMoves.start();
  }

  /**
   * Flushes every log of which clients can read only the flushed records, because a killed process may have left
   * unflushed ones. Without this flush, clients could see the end offset move backwards
   * after a restart.
   */
  async #untilReadable(): Promise<void> {
    const flushed = [...this.#context.replicas.partitions()]
      .filter(({ acksNeedFlush }) => acksNeedFlush)
      .map((partition) => partition.flushed(partition.log.logEndOffset));
    await Promise.all(flushed);
  }

  /** Registers with the controller again, with new advertised listeners. */
  move(endpoints: readonly EndpointImage[]): void {
    this.#lifecycle?.move(endpoints);
  }

  /**
   * Performs the controlled shutdown that precedes {@link stop}. Waits for running share group jobs, asks the
   * controller to move the leaderships, and lets the new leaders copy the last records and the record locks.
   */
  async leave(): Promise<void> {
    const { metadata, replicas, shares, nodeId } = this.#context;
    this.plugins.leave();
    await shares.drain();
    const hasOtherBrokers = metadata.aliveBrokers().some((id) => id !== nodeId);
    const isShutdownGranted = await this.#lifecycle?.stop();
    // The controller's response can arrive before the metadata that names the new leaders.
    if (isShutdownGranted && hasOtherBrokers) {
      await metadata.waitFor((image) => !isAlive(image, nodeId), FENCING_TIMEOUT_MS);
      // A broker that stopped while it still accepts writes would leave its successors without the last records.
      const mustHandOver = ({ isLeader, state }: Partition) => isLeader && state.isr.length > 1;
      await metadata.waitFor(() => ![...replicas.partitions()].some(mustHandOver), HANDOVER_MS);
    }
    // The remaining waits apply even if the shutdown was not granted, or no other broker is alive.
    if (metadata.isBehind) await metadata.whenCaughtUp();
    await Promise.all([replicas.handedOver(), shares.handover.handedOver()]);
  }

  /**
   * Completes waiting requests, so that clients get their responses before the server stops. Requests that were
   * forwarded to the controller may continue until `drained` resolves. The logs stay open.
   */
  async stop(drained?: Promise<void>): Promise<void> {
    this.#stopped = true;
    this.#parts.stop();
    await drained;
    this.#context.channel.close();
  }
}

function channelToController(
  options: BrokerOptions,
  times: { readonly connectTimeoutMs?: number } = {},
): ControllerChannel {
  const { nodeId, platform, config, logger } = options;
  return new ControllerChannel({
    network: options.networks.controllers,
    clock: platform.clock,
    timers: platform.timers,
    random: platform.random,
    logger,
    clientId: `broker-${nodeId}`,
    nodeSecret: options.nodeSecret,
    softwareVersion: options.softwareVersion,
    requestTimeoutMs: config.get("request.timeout.ms"),
    login: options.logins?.controllers ?? null,
    pausedMs: options.pauses.pausedMs,
    controllerAddress: options.controllerAddress,
    onControllerChange: options.onControllerChange,
    ...times,
  });
}
