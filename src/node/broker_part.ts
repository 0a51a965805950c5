/**
 * Opens, starts and stops the broker of a node, with its partition logs, client listeners and optional tiered storage.
 */

import { Broker } from "../engine/broker/broker.ts";
import type { MirrorServices } from "../features/mirror/feature.ts";
import type { BrokerConfig } from "../common/config/broker_config.ts";
import { UsageError } from "../common/core/errors.ts";
import { VERSION } from "../common/core/version.ts";
import type { NodeDirectories, NodeMetas } from "../engine/data_dir/directories.ts";
import { logManagerOptions, startCleaning } from "../engine/data_dir/log_options.ts";
import { LogReports } from "../engine/data_dir/log_reports.ts";
import { LogManager } from "../engine/log/log_manager.ts";
import type { HandlerTable } from "../engine/server/handlers.ts";
import type { Server } from "../engine/server/server.ts";
import { handlerTable } from "../engine/server/shared_apis/api_versions.ts";
import { storeSettings } from "../features/tier_recovery/store_settings.ts";
import { StoreNote } from "../engine/tier/store/store_note.ts";
import { APIS, brokerFeatures } from "./features.ts";
import type { ClientListeners } from "./listeners/client_listeners.ts";
import { ownUsers } from "./login/own_users.ts";
import { DRAIN_MS, type NodeContext, supportedFeatures } from "./node_context.ts";
import { openFilesFinding } from "./open_files.ts";
import type { QuorumPart } from "./quorum_part.ts";
import type { TieredStorage } from "./tiered_storage.ts";

/** What a broker needs in order to start: its configuration, directories and listeners. */
export interface BrokerPlace {
  readonly config: BrokerConfig;
  readonly directories: NodeDirectories;
  readonly metas: NodeMetas;
  readonly listeners: ClientListeners;
  /** Whether the broker may join even if it was removed from the cluster earlier. */
  readonly joins: boolean;
}

/**
 * Loads the tiered storage code lazily, only on a node that uses it. Returns null without `remote.storage.url`, but
 * throws if the node has used tiered storage before.
 */
async function tieredStorageOf(
  { platform, logger, options }: NodeContext,
  { config, directories }: BrokerPlace,
): Promise<TieredStorage | null> {
  const url = config.get("remote.storage.url");
  const note = new StoreNote(platform.disk, directories.metadata);
  if (url === null) {
    if (note.url === null) return null;
    throw new UsageError(
      `cannot start: remote.storage.url is not set, but this node has uploaded records to ${note.url}. ` +
        "Set remote.storage.url again, so that consumers can read those records. If no topic needs them, " +
        `delete ${note.path} instead`,
    );
  }
  if (options.tieredStorage !== undefined) return options.tieredStorage({ url, note });
  const [{ openStore }, { TieredStorage }] = await Promise.all([
    import("../engine/tier/store/open_store.ts"),
    import("./tiered_storage.ts"),
  ]);
  const isReadOnly = config.get("remote.storage.read.only");
  const store = await openStore({ url, ...storeSettings(config) }, platform, isReadOnly ? null : logger);
  return new TieredStorage({ store, url, note });
}

function featureServices({ options, clients, schemas }: NodeContext, clusterId: string): MirrorServices {
  return {
    mirrorService: options.mirrorService,
    openClient: (clientId) => clients.open(clientId),
    async openRegistry(precondition) {
      const { localRegistryApi } = await import("../tools/http/registry/local_api.ts");
      return localRegistryApi(await schemas.open(), { clusterId, precondition });
    },
  };
}

export class BrokerPart {
  readonly broker: Broker;
  readonly logs: LogManager;
  readonly server: Server;
  /** The request handlers for the broker's listeners. */
  readonly apis: HandlerTable;
  readonly #context: NodeContext;
  readonly #place: BrokerPlace;
  readonly #remote: TieredStorage | null;

  private constructor(
    context: NodeContext,
    place: BrokerPlace,
    parts: {
      readonly broker: Broker;
      readonly logs: LogManager;
      readonly apis: HandlerTable;
      readonly remote: TieredStorage | null;
    },
  ) {
    this.#remote = parts.remote;
    this.apis = parts.apis;
    this.#context = context;
    this.#place = place;
    this.broker = parts.broker;
    this.logs = parts.logs;
    this.server = place.listeners.server;
  }

  /** Opens the logs, checks them after an unclean stop, and starts to follow the metadata. */
  static async open(context: NodeContext, place: BrokerPlace, quorum: QuorumPart): Promise<BrokerPart> {
    const { platform, logger, towards } = context;
    const { config, metas, listeners } = place;
    const reports = new LogReports({ logger, clock: platform.clock });
    const logs = await LogManager.open(
      logManagerOptions({ platform, config }, place.directories, reports),
    );
    reports.onOpened();
    context.onFailure(async () => void await logs.close());
    const remote = await tieredStorageOf(context, place);
    context.onFailure(() => remote?.stop());
    const broker = new Broker({
      nodeId: metas.metadata.nodeId,
      clusterId: metas.metadata.clusterId,
      platform,
      config,
      logger,
      logs,
      apis: APIS,
      networks: towards,
      controllerAddress: () => quorum.member.activeAddress,
      onControllerChange: (listener) => quorum.member.quorum.onLeadership(listener),
      quorum: quorum.member.quorum,
      pauses: quorum.member.quorum.pauses,
      logins: context.logins,
      softwareVersion: VERSION,
      nodeSecret: context.nodeSecret,
      features: supportedFeatures,
      checkConfigs: (settings) => listeners.check(config, settings),
      advertised: listeners.advertised,
      schemas: () => context.schemas.forRecords(),
      connections: () => listeners.server.clientConnections,
      unmuteClients: () => listeners.server.connections.forEach((connection) => connection.unmute()),
      nodeUsers: () => context.hasPeers ? ownUsers(context.plans.now, context) : [],
      ...brokerFeatures(featureServices(context, metas.metadata.clusterId)),
      ...(remote && {
        tiering: (parts) => remote.tieringFor(parts),
        tieredStorageTerms: () => remote.reportedTerms,
      }),
    });
    context.onFailure(() => broker.stop());
    quorum.member.quorum.onImage((image, change) => broker.onImage(image, change));
    broker.findingSources.push(() =>
      Promise.resolve([
        ...context.tls.findings(),
        openFilesFinding(context.platform.disk),
        ...broker.quotas.findings(),
      ])
    );
    listeners.server.connectionQuota = broker.quotas.connections;
    const apis = handlerTable(broker.handlers, quorum.features, metas.metadata);
    context.clients.useBroker(listeners.server, apis);
    return new BrokerPart(context, place, { broker, logs, apis, remote });
  }

  /** Registers the broker with the controller, and starts serving clients once the broker is unfenced. */
  async start(): Promise<void> {
    const { config, metas, listeners, joins } = this.#place;
    const { incarnationId, endpoints, rack } = listeners;
    const logDirs = metas.logs.map((one) => one.directoryId);
    await this.broker.start({ incarnationId, endpoints, rack, logDirs, joins });
    this.#warnOfUnenforcedAcls();
    startCleaning(this.logs, config);
    const { platform, logger } = this.#context;
    const { nodeId, clusterId } = metas.metadata;
    this.#remote?.startBackup({ nodeId, clusterId, platform, logger, config, broker: this.broker });
    await listeners.serve(config, this.apis, (endpoints) => this.broker.move(endpoints));
  }

  #warnOfUnenforcedAcls(): void {
    const { acls } = this.broker.image;
    if (acls.size === 0 || this.#context.plans.now.authorizer !== null) return;
    this.#context.logger.warn(
      "ACLs exist but are not enforced, because authorizer.class.name is not set",
      { count: acls.size },
    );
  }

  /**
   * Leaves the cluster, finishes running requests, and closes the logs cleanly, so that the next start needs no log
   * recovery.
   */
  async stop(): Promise<void> {
    this.#place.listeners.stop();
    await this.#remote?.leave();
    await this.broker.leave();
    await this.broker.stop(this.server.stop(DRAIN_MS));
    const { config } = this.#place;
    await this.logs.close({
      brokerEpoch: this.broker.epoch,
      withinMs: config.get("log.close.timeout.ms"),
      isTemporary: config.get("ephemeral"),
    });
  }
}
