/**
 * The controller of a node. It decides on changes to the cluster, writes them to the metadata log through the quorum,
 * and responds after the commit. Only the active controller (the quorum's leader) makes decisions. The other
 * controllers follow it and are ready to take over.
 *
 * This class connects the parts, and starts and stops failure detection and the background tasks as leadership changes.
 * On the first activation in a new cluster, it writes the initial feature levels and users.
 */

import { uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import type { NodeId } from "../../common/core/ids.ts";
import { forwardedApis } from "../../common/protocol/messages/forwarded.ts";
import { ignoresCase } from "../log/files/letter_case.ts";
import { METADATA_VERSION } from "../../common/metadata/features.ts";
import { lookupsOf, type MetadataImage } from "../../common/metadata/image.ts";
import { type Leadership, MetadataQuorum } from "../quorum/metadata_quorum.ts";
import type { QuorumOptions } from "../quorum/options.ts";
import { AuditLog } from "../server/access/audit_log.ts";
import { handlerOf } from "../server/declaration.ts";
import type { Handler } from "../server/handlers.ts";
import { bootstrapRecords, lateBootstrapRecords, restoredConfigRecords } from "./bootstrap.ts";
import type { GossipEvidence } from "./brokers/failure_detector.ts";
import { stateTopicRecords } from "./config_changes.ts";
import { ControllerContext, type ControllerPlugin } from "./context.ts";
import { ControllerRegistrar } from "./controller_registrar.ts";
import { firstUserRecords, tellLateUsers } from "./first_users.ts";
import { envelopeHandler } from "./handlers/58_envelope.ts";
import type { ControllerApi } from "./handlers/declaration.ts";
import { CONTROLLER_APIS } from "./handlers/index.ts";
import { Upkeep } from "./upkeep/upkeep.ts";

const DEFAULT_SHUTDOWN_MS = 5000;

export interface ControllerOptions extends QuorumOptions {
  readonly plugins?: readonly ControllerPlugin[];
  /** The APIs of the features. */
  readonly pluginApis?: readonly ControllerApi[];
}

export class Controller {
  /** The request handlers of the controller listener, except ApiVersions. */
  readonly handlers: readonly Handler[];
  readonly quorum: MetadataQuorum;
  readonly #options: QuorumOptions;
  readonly #context: ControllerContext;
  /** The most recent quorum leader other than this node. */
  #formerLeader: NodeId | null = null;
  readonly #registrar: ControllerRegistrar;
  readonly #upkeep: Upkeep;
  #isStopping = false;

  private constructor(options: ControllerOptions, quorum: MetadataQuorum) {
    this.#options = options;
    this.quorum = quorum;
    const { config, platform: { disk } } = options;
    const directories = [options.directory, ...config.get("log.dirs") ?? []];
    const isCaseInsensitive = directories.some((directory) => ignoresCase(disk, directory));
    this.#context = new ControllerContext({ ...options, quorum, ignoresCase: isCaseInsensitive });
    this.#upkeep = new Upkeep(this.#context);
    const incarnationId = options.incarnationId ??
      uuidFromRandom((length) => options.platform.random.bytes(length));
    this.#registrar = new ControllerRegistrar(options, this.#context, incarnationId);
    this.handlers = createHandlers(this.#context, [...CONTROLLER_APIS, ...options.pluginApis ?? []]);
    let wasActive = false;
    quorum.onLeadership((leadership) => {
      if (leadership.isActive && !wasActive) this.#activate(leadership);
      else if (!leadership.isActive && wasActive) {
        if (!this.#isStopping) options.logger.info("this node is no longer the active controller");
        this.#deactivate();
      }
      wasActive = leadership.isActive;
      const { leaderId } = leadership;
      if (leaderId >= 0 && leaderId !== options.meta.nodeId) this.#formerLeader = leaderId;
      this.#registrar.check();
    });
    this.#context.access.useAcls(quorum.image.acls);
    this.#context.mutations.useQuotas(quorum.image.clientQuotas);
    quorum.onImage((image, change) => {
      this.#context.access.useAcls(image.acls);
      this.#context.mutations.useQuotas(image.clientQuotas);
      if (change.brokers.size > 0) this.#context.detector.onBrokers(change.brokers);
      this.#upkeep.onImage(image, change);
      if (change.controllers.size > 0) this.#registrar.check();
    });
  }

  /**
   * Opens the metadata log of a node with the controller role. The controller stays passive until {@link start} is
   * called. Throws `DiskError`, and `DecodeError` when the log is corrupt.
   */
  static async open(options: ControllerOptions): Promise<Controller> {
    return new Controller(options, await MetadataQuorum.open(options));
  }

  /** Joins the quorum. If this node is the only voter, it becomes the active controller within milliseconds. */
  start(): void {
    this.quorum.start();
  }

  /**
   * Hands over leadership if another controller can take it, and then closes the log. The handover may take at most
   * `timeoutMs`.
   */
  async shutdown(timeoutMs = DEFAULT_SHUTDOWN_MS): Promise<void> {
    this.#isStopping = true;
    this.#registrar.close();
    this.#deactivate();
    await this.quorum.shutdown(timeoutMs);
  }

  /** Stops without a clean shutdown, to simulate a crash in tests. */
  abandon(): void {
    this.#registrar.close();
    this.#deactivate();
    this.quorum.abandon();
  }

  /** Whether this node is the active controller. */
  get isActive(): boolean {
    return this.quorum.leadership.isActive;
  }

  /** How many times the controller mutation quota has throttled a client. */
  get heldBackMutations(): number {
    return this.#context.mutations.meters.heldBack;
  }

  /** The newest committed image. */
  get image(): MetadataImage {
    return this.quorum.image;
  }

  useGossip(gossip: GossipEvidence): void {
    this.#context.detector.gossip = gossip;
  }

  /** Sets the nodes that gossip has declared dead. */
  setUnreachable(ids: ReadonlySet<NodeId>): void {
    this.#context.detector.setUnreachable(ids);
  }

  #activate({ leaderEpoch }: Leadership): void {
    const { logger, platform, directory, config } = this.#options;
    logger.info("this node is the active controller", { epoch: leaderEpoch });
    this.#context.heartbeats.reset(this.image.brokers.values());
    if (this.quorum.isInTransaction) {
      // Aborts the open metadata transaction, because the controller that began it is no longer active.
      void this.#context.write(() => ({
        records: [{ type: "AbortTransactionRecord", data: {} }],
        result: null,
      }));
    }
    void this.#context.write(({ image, view }) => {
      if (image.features.has(METADATA_VERSION)) {
        tellLateUsers(config, image, { ...platform, logger });
        const late = lateBootstrapRecords(image, this.quorum, this.#options);
        return {
          records: [...late, ...restoredConfigRecords(image, config), ...stateTopicRecords(view)],
          result: null,
        };
      }
      const first = [
        ...bootstrapRecords(platform.disk, directory, config),
        ...firstUserRecords(config, platform),
      ];
      return { records: first, result: null };
    });
    this.#context.links.clear();
    this.#context.detector.start(this.#formerLeader);
    this.#upkeep.start(this.image);
  }

  #deactivate(): void {
    this.#context.detector.stop();
    this.#upkeep.stop();
  }
}

/** Envelope dispatches forwarded requests to the same handlers, so their changes are logged too. */
function createHandlers(context: ControllerContext, apis: readonly ControllerApi[]): readonly Handler[] {
  const { access, logger, quorum } = context;
  const audit = new AuditLog(access, { logger, metadata: () => lookupsOf(quorum.image) });
  const handlers = apis.map((one) => audit.watched(handlerOf(one, context), one.audit));
  const forwarded = handlers.filter(({ api }, at) => apis[at]!.isForwarded || forwardedApis.includes(api));
  return [...handlers, envelopeHandler(context, forwarded)];
}
