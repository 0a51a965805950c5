/** The broker of a node, with its listeners for clients and its partition logs. */

import { Broker, type BrokerOptions } from "../broker/broker.ts";
import type { BrokerConfig } from "../config/broker_config.ts";
import { UsageError } from "../core/errors.ts";
import { VERSION } from "../core/version.ts";
import { LogManager } from "../log/log_manager.ts";
import { registryWithApiVersions } from "../server/api_versions.ts";
import type { Registry } from "../server/registry.ts";
import type { Server } from "../server/server.ts";
import { StoreNote } from "../tier/store_note.ts";
import type { StoreBackup, StoreBackupParts } from "./backup/store_backup.ts";
import type { ClientListeners } from "./client_listeners.ts";
import type { NodeDirectories, NodeMetas } from "./directories.ts";
import { logManagerOptions, LogReports, startCleaning } from "./log_options.ts";
import { DRAIN_MS, type NodeContext, supportedFeatures } from "./node_context.ts";
import type { QuorumPart } from "./quorum_part.ts";
import { storeSettings } from "./store_settings.ts";

/** The place of a broker in its cluster. */
export interface BrokerPlace {
  readonly config: BrokerConfig;
  readonly directories: NodeDirectories;
  readonly metas: NodeMetas;
  readonly listeners: ClientListeners;
  /** Whether it may join although it was removed earlier. */
  readonly joins: boolean;
}

/** Moves segments to remote storage, and backs up metadata and group offsets there. */
interface RemoteStorage {
  readonly tiering: NonNullable<BrokerOptions["tiering"]>;
  /** Null where this node only reads. */
  readonly backUp: ((parts: Omit<StoreBackupParts, "store">) => StoreBackup) | null;
}

/** Only a node that has remote storage loads it. */
async function remoteStorageOf(
  { platform, logger }: NodeContext,
  { config, metas, directories }: BrokerPlace,
): Promise<RemoteStorage | null> {
  const url = config.get("remote.storage.url");
  const note = new StoreNote(platform.disk, directories.metadata);
  if (url === null) {
    if (note.url === null) return null;
    throw new UsageError(
      `remote.storage.url: is not set, and consumers would miss what this node has stored in ${note.url}; set it ` +
        `again, or remove ${note.path} when no topic needs it`,
    );
  }
  const [{ openStore }, { MarkedStore }, { Tiering }, { StoreBackup }] = await Promise.all([
    import("../tier/open_store.ts"),
    import("../tier/marked_store.ts"),
    import("../broker/tiering/tiering.ts"),
    import("./backup/store_backup.ts"),
  ]);
  const isReadOnly = config.get("remote.storage.read.only");
  const opened = await openStore({ url, ...storeSettings(config) }, platform, isReadOnly ? null : logger);
  const store = isReadOnly
    ? new (await import("../tier/read_only_store.ts")).ReadOnlyStore(opened)
    : new MarkedStore({ store: opened, url, clusterId: metas.metadata.clusterId, note });
  return {
    tiering: (parts) => new Tiering({ ...parts, store }),
    backUp: isReadOnly ? null : (parts) => new StoreBackup({ ...parts, store }),
  };
}

export class BrokerPart {
  readonly broker: Broker;
  readonly logs: LogManager;
  readonly server: Server;
  /** The APIs of its listeners. */
  readonly registry: Registry;
  readonly #context: NodeContext;
  readonly #place: BrokerPlace;
  readonly #remote: RemoteStorage | null;
  #backup: StoreBackup | null = null;

  private constructor(
    context: NodeContext,
    place: BrokerPlace,
    parts: {
      readonly broker: Broker;
      readonly logs: LogManager;
      readonly registry: Registry;
      readonly remote: RemoteStorage | null;
    },
  ) {
    this.#remote = parts.remote;
    this.registry = parts.registry;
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
    const reports = new LogReports(logger);
    const logs = await LogManager.open(
      logManagerOptions({ platform, config }, place.directories, reports),
    );
    reports.onOpened();
    context.onFailure(async () => void await logs.close());
    const remote = context.options.tiering === undefined ? await remoteStorageOf(context, place) : null;
    const broker = new Broker({
      nodeId: metas.metadata.nodeId,
      clusterId: metas.metadata.clusterId,
      platform,
      config,
      logger,
      logs,
      networks: towards,
      controllerAddress: () => quorum.member.activeAddress,
      onControllerChange: (listener) => quorum.member.quorum.onLeadership(listener),
      isInTouch: () => quorum.member.quorum.isInTouch,
      logins: context.logins,
      softwareVersion: VERSION,
      features: supportedFeatures,
      checkConfigs: (settings) => listeners.check(config, settings),
      advertised: listeners.advertised,
      schemas: () => context.schemas.forRecords(),
      tiering: context.options.tiering ?? remote?.tiering,
    });
    context.onFailure(() => broker.stop());
    quorum.member.quorum.onImage((image, change) => broker.onImage(image, change));
    listeners.server.connectionQuota = broker.connectionQuota;
    const registry = registryWithApiVersions(broker.handlers, quorum.features, metas.metadata);
    context.clients.useBroker(listeners.server, registry);
    return new BrokerPart(context, place, { broker, logs, registry, remote });
  }

  /** Registers with the controller, and serves clients once it is unfenced. */
  async start(): Promise<void> {
    const { config, metas, listeners, joins } = this.#place;
    const { incarnationId, endpoints, rack } = listeners;
    const logDirs = metas.logs.map((one) => one.directoryId);
    await this.broker.start({ incarnationId, endpoints, rack, logDirs, joins });
    this.#warnOfIdleAcls();
    startCleaning(this.logs, config);
    const { platform, logger } = this.#context;
    const { nodeId, clusterId } = metas.metadata;
    this.#backup =
      this.#remote?.backUp?.({ nodeId, clusterId, platform, logger, config, broker: this.broker }) ??
        null;
    this.#context.onFailure(() => this.#backup?.stop());
    await listeners.serve(config, this.registry, (endpoints) => this.broker.move(endpoints));
  }

  #warnOfIdleAcls(): void {
    const { acls } = this.broker.image;
    if (acls.size === 0 || this.#place.config.get("authorizer.class.name") !== "") return;
    this.#context.logger.warn(
      "there are ACLs, but without authorizer.class.name every client may do everything",
      { count: acls.size },
    );
  }

  /** Leaves the cluster, finishes running requests, and closes the logs so that the next start need not check them. */
  async stop(): Promise<void> {
    this.#place.listeners.stop();
    this.#backup?.stop();
    await this.broker.leave();
    const drained = this.server.stop(DRAIN_MS);
    this.broker.stop();
    await drained;
    const { config } = this.#place;
    await this.logs.close({
      brokerEpoch: this.broker.epoch,
      withinMs: config.get("log.close.timeout.ms"),
      isTemporary: config.get("ephemeral"),
    });
  }
}
