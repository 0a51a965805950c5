/**
 * A broker's session with the controller (KIP-631). The broker registers with a new incarnation id and sends
 * heartbeats. The controller unfences it once it has caught up with the metadata. When the broker stops, it requests a
 * controlled shutdown.
 */

import { messageOf, UsageError } from "../../../common/core/errors.ts";
import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { Gate } from "../../../common/core/work/gate.ts";
import { MetadataVersion } from "../../../common/metadata/features.ts";
import { type EndpointImage, type MetadataImage, metadataVersionOf } from "../../../common/metadata/image.ts";
import { isRemoved } from "../../../common/metadata/removed_nodes.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { backoffMs } from "../../../common/platform/time/backoff.ts";
import { within } from "../../../common/platform/time/within.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import {
  brokerRegistration,
  type BrokerRegistrationRequest,
} from "../../../common/protocol/messages/62_broker_registration.ts";
import {
  brokerHeartbeat,
  type BrokerHeartbeatRequest,
} from "../../../common/protocol/messages/63_broker_heartbeat.ts";
import type { SupportedFeature } from "../../server/shared_apis/api_versions.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { ControllerChannel } from "./controller_channel.ts";

/** The registration data and the services that a {@link BrokerLifecycle} needs. */
export interface LifecycleOptions extends Registrant, Pick<Platform, "clock" | "timers" | "random"> {
  readonly nodeId: NodeId;
  readonly channel: ControllerChannel;
  readonly metadata: MetadataCache;
  readonly logger: Logger;
  readonly clusterId: string;
  readonly logDirs: readonly Uuid[];
  /**
   * Whether the broker may register with an id that was removed from the cluster earlier. True on the broker's first
   * start, and when `cluster.join` is set.
   */
  readonly joins?: boolean;
  /**
   * The broker epoch at the last clean shutdown. It is -1 after a crash, which means that replicas may lack
   * acknowledged records.
   */
  readonly previousEpoch: number;
  readonly heartbeatIntervalMs: number;
  /** How long the controller considers a broker alive after its last heartbeat. */
  readonly sessionTimeoutMs: number;
  /** Failed log directories (KIP-858), and cordoned ones, which take no new replicas (KIP-1066). */
  readonly directories: () => {
    readonly offline: readonly Uuid[];
    readonly cordoned: readonly Uuid[];
    /** Log directories that are nearly full. */
    readonly full: readonly Uuid[];
    /** Log directories with a slow disk. */
    readonly slow: readonly Uuid[];
  };
  /**
   * Returns the size and throughput of the partitions that this broker leads. Called only when the controller requests
   * this data.
   */
  readonly loads?: () => NonNullable<BrokerHeartbeatRequest["loads"]>;
  /** Returns the sizes of the disks. Called together with `loads`. */
  readonly disks?: () => BrokerHeartbeatRequest["disks"];
  /** Returns the defaults that decide which records this broker keeps, for the controller's rebalancer. */
  readonly topicDefaults?: () => BrokerHeartbeatRequest["topicDefaults"];
  /**
   * Returns the `storeTerms` field of a heartbeat. If this option is omitted, the field is null.
   *
   * Objects in tiered storage are marked with an id, called a controller term. The field lists the terms that this node
   * has saved locally and that are missing from the metadata.
   */
  readonly tieredStorageTerms?: (() => BrokerHeartbeatRequest["storeTerms"]) | undefined;
  /** Returns the leaders that this broker cannot connect to. */
  readonly unreachableBrokers?: () => readonly NodeId[];
  /** Called when a heartbeat has got a response after others have had none since `silentSinceMs`. */
  readonly onReconnected?: (silentSinceMs: number) => void;
  /** Called when the broker has registered and received its broker epoch. */
  readonly onRegistered: () => void;
  /** Called when the controller has accepted a heartbeat. */
  readonly onHeard?: () => void;
}

/** How long a graceful stop waits for the controller to move leaders away. */
export const SHUTDOWN_TIMEOUT_MS = 5_000;
/**
 * How long a stopping broker tries to reach a controller. The timeout is short, because all controllers may already be
 * down when the whole cluster is stopping.
 */
const SHUTDOWN_RETRY_TIMEOUT_MS = 2_000;
const RETRY_MS = 100;
/**
 * How long to wait for the local metadata to show that this broker was removed. The wait begins when the controller
 * reports a stale broker epoch, which can be a sign of removal.
 */
const REMOVAL_WAIT_MS = 500;
/** How often a node that was removed from the cluster tries to register again. */
const REREGISTER_INTERVAL_MS = 1_000;
/** The heartbeat interval while a broker waits to stop, and the first one while it is fenced. */
const FAST_HEARTBEAT_MS = 20;

/**
 * How long to retry a registration that fails with a duplicate broker id, as a multiple of the session timeout.
 *
 * The duplicate may be this broker's previous process, whose session expires within this time. If the error lasts
 * longer, another running broker has the id.
 */
const DUPLICATE_ID_TIMEOUTS = 1.2;

function idIsTaken(id: number): UsageError {
  return new UsageError(
    `node.id: ${id} is in use by another running broker; give this node another id, or stop the other ` +
      "broker first",
  );
}

export class BrokerLifecycle {
  readonly #options: LifecycleOptions;
  #epoch = -1;
  /** The requests in a row that failed or left this broker fenced. */
  #failures = 0;
  #stopping = false;
  #stopped = false;
  /** Resolves with whether the controller has granted the shutdown. */
  readonly #shutdown = Promise.withResolvers<boolean>();
  readonly #unfenced = new Gate();
  /** The metadata image whose offset was sent in the last heartbeat. */
  #reportedImage: MetadataImage;
  /** Opening it ends the pause between two heartbeats. */
  readonly #wake = new Gate();
  /** The cordoned directories in the last heartbeat. */
  #reportedCordoned = "";
  /** The {@link #urgentNews} in the last heartbeat. */
  #reportedNews = "";
  /** When the first of the heartbeats without a response was sent; null after a response. */
  #silentSinceMs: number | null = null;
  /**
   * When the last heartbeat was sent, on the monotonic clock, if the response said that this broker is unfenced.
   * Otherwise -Infinity.
   */
  #unfencedMs = -Infinity;
  /** Whether an operator removed this node from the cluster while it was running. */
  #isRemoved = false;
  /** Whether the controller has asked that the next heartbeat include the size and throughput of the partitions. */
  #mustReportLoads = false;
  readonly #warnings: WarningLimiter;
  /** The current endpoints of this broker. */
  #endpoints: readonly EndpointImage[];
  /** Whether the endpoints have changed since the last registration. */
  #hasNewEndpoints = false;

  constructor(options: LifecycleOptions) {
    this.#options = options;
    this.#warnings = new WarningLimiter(options, { logsNewReason: true });
    this.#reportedImage = options.metadata.image;
    this.#endpoints = options.endpoints;
  }

  /** The broker's epoch, assigned at registration; -1 before that. */
  get epoch(): number {
    return this.#epoch;
  }

  /**
   * True while the controller session is certainly valid. Otherwise this broker's partitions may already have other
   * leaders.
   */
  get hasValidSession(): boolean {
    return this.#options.clock.monotonicMs() - this.#unfencedMs < this.#options.sessionTimeoutMs;
  }

  /**
   * Registers, and resolves when the controller has unfenced this broker; heartbeats continue until {@link stop}.
   * Throws `UsageError` when another live broker has the id.
   */
  async start(): Promise<void> {
    await this.#register();
    // A new controller has received no heartbeats yet, so send one at once.
    const unwatch = this.#options.channel.onChange(() => this.#wake.open());
    void this.#heartbeatLoop().finally(unwatch);
    await this.#unfenced.wait();
  }

  /** Ends the pause before the next heartbeat. Does nothing while a heartbeat is in flight. */
  tell(): void {
    this.#wake.open();
  }

  /** Registers the broker again with new endpoints. The incarnation id stays the same. */
  move(endpoints: readonly EndpointImage[]): void {
    this.#endpoints = endpoints;
    this.#hasNewEndpoints = true;
    this.#wake.open();
  }

  /**
   * Requests a controlled shutdown. Heartbeats stop once the controller has moved the leaders, or on timeout. Resolves
   * with true in the first case.
   */
  async stop(): Promise<boolean> {
    if (this.#epoch < 0 || this.#stopping) return false;
    this.#stopping = true;
    this.#wake.open();
    const isShutdownGranted = await within(this.#options.timers, SHUTDOWN_TIMEOUT_MS, this.#shutdown.promise);
    this.#stopped = true;
    this.#wake.open();
    return isShutdownGranted === true;
  }

  async #register(): Promise<void> {
    const { channel, timers, nodeId, clusterId, logDirs, previousEpoch, joins = false } = this.#options;
    // How long the controller has been rejecting this broker's id as a duplicate. The id may still belong to this
    // broker's previous process, so the loop retries until that process's session has expired.
    //
    // The time spent waiting for a response does not count, because a controller that hangs does not expire sessions.
    let duplicateIdMs = 0;
    while (!this.#stopped) {
      let isTaken = false;
      this.#hasNewEndpoints = false;
      const registrant = { ...this.#options, endpoints: this.#endpoints };
      try {
        const previousBrokerEpoch = this.#epoch >= 0 ? this.#epoch : previousEpoch;
        const response = await channel.send(
          brokerRegistration,
          registrationRequest(registrant, {
            brokerId: nodeId,
            clusterId,
            logDirs,
            previousBrokerEpoch,
            // `joins` lets a node register with an id that was removed from the cluster. A process sets the flag only
            // in its first registration. So if an operator removes the running node, the node cannot add itself back.
            joins: this.#epoch < 0 && joins,
          }),
        );
        if (response.errorCode === ErrorCode.NONE) {
          this.#epoch = response.brokerEpoch;
          this.#failures = 0;
          this.#warnings.clear();
          this.#options.onRegistered();
          return;
        }
        if (response.errorCode === ErrorCode.BROKER_ID_NOT_REGISTERED) {
          // An operator has removed this node. Retries without logging, because other code already logs the removal and
          // how to undo it.
          await timers.sleep(REREGISTER_INTERVAL_MS);
          continue;
        }
        isTaken = response.errorCode === ErrorCode.DUPLICATE_BROKER_REGISTRATION;
        this.#logProblem(
          "the controller rejected the registration of this broker",
          errorInfo(response.errorCode).name,
        );
      } catch (error) {
        this.#logProblem("could not register with the controller", messageOf(error));
      }
      if (isTaken && duplicateIdMs > this.#options.sessionTimeoutMs * DUPLICATE_ID_TIMEOUTS) {
        throw idIsTaken(nodeId);
      }
      // A back-off would delay the start after that session has expired.
      await timers.sleep(isTaken ? RETRY_MS : this.#backoffMs(RETRY_MS));
      duplicateIdMs = isTaken ? duplicateIdMs + RETRY_MS : 0;
    }
  }

  async #heartbeatLoop(): Promise<void> {
    while (!this.#stopped) {
      if ((this.#hasNewEndpoints || this.#lacksDirectories) && !this.#stopping) await this.#register();
      const waitMs = await this.#heartbeat();
      if (!this.#stopped) await this.#pause(waitMs);
    }
  }

  /**
   * True if this broker registered without its log directories, and the metadata version has since been upgraded to
   * support them. The broker must then register again.
   */
  get #lacksDirectories(): boolean {
    const { metadata: { image }, nodeId } = this.#options;
    const known = image.brokers.get(nodeId);
    return known?.epoch === this.#epoch && known.logDirs.length === 0 &&
      metadataVersionOf(image) >= MetadataVersion.V3_7_IV2;
  }

  /** The facts whose change must not wait for the next regular heartbeat, as text. */
  get #urgentNews(): string {
    const { directories, unreachableBrokers } = this.#options;
    return `${directories().full} ${unreachableBrokers?.()}`;
  }

  /** Sleeps until the next heartbeat, or until one is needed earlier. */
  async #pause(waitMs: number): Promise<void> {
    const { metadata, timers } = this.#options;
    if (this.#urgentNews !== this.#reportedNews || this.#hasNewEndpoints && !this.#stopping) return;
    // `#reportedImage` is the metadata image at the time when the last heartbeat was sent. Comparing with that image
    // also detects changes that arrived while the heartbeat was in flight.
    const told = this.#reportedImage;
    void metadata.waitFor((image) => this.#needsHeartbeat(told, image), waitMs).then((hasNews) => {
      if (hasNews) this.#wake.open();
    });
    await this.#wake.waitAtMost(timers, waitMs);
  }

  /**
   * Returns whether `image` has a change that this broker should confirm with an immediate heartbeat (KIP-631). The
   * controller waits for such heartbeats, for example:
   *
   * - It unfences this broker only when a heartbeat shows that the broker has caught up with the metadata.
   * - It lets another broker stop only when all heartbeats show that the new partition leaders are known.
   * - It responds to a change of a topic only when all heartbeats show that the change is applied.
   */
  #needsHeartbeat(before: MetadataImage, image: MetadataImage): boolean {
    if (before.offset < this.#epoch && image.offset >= this.#epoch) return true;
    // Reports a change of the cordoned directories at once, because a cordoned directory must not get new replicas.
    if (this.#options.directories().cordoned.join() !== this.#reportedCordoned) return true;
    if (before.topics.byId !== image.topics.byId || before.configs !== image.configs) return true;
    if (before.brokers === image.brokers) return false;
    for (const broker of image.brokers.values()) {
      const old = before.brokers.get(broker.id);
      if (broker.inControlledShutdown && old?.inControlledShutdown !== true) return true;
      if (broker.id === this.#options.nodeId && broker.fenced && old?.fenced === false) return true;
    }
    return false;
  }

  /** Sends one heartbeat; resolves with the delay until the next one. */
  async #heartbeat(): Promise<number> {
    const { channel, nodeId, metadata, heartbeatIntervalMs } = this.#options;
    const isShutdownRequest = this.#stopping;
    const { offline, cordoned, full, slow } = this.#options.directories();
    // If all log directories have failed, the broker cannot lead any partition, so it asks to be fenced.
    const haveAllDirsFailed = offline.length > 0 && offline.length === this.#options.logDirs.length;
    this.#reportedCordoned = cordoned.join();
    this.#reportedNews = this.#urgentNews;
    this.#reportedImage = metadata.image;
    // A controller that is only slow may already be moving the leaderships, so a stopping broker waits for it.
    const timeouts = isShutdownRequest
      ? { timeoutMs: SHUTDOWN_TIMEOUT_MS, leaderTimeoutMs: SHUTDOWN_RETRY_TIMEOUT_MS }
      : { timeoutMs: Math.max(heartbeatIntervalMs * 2, 1_000) };
    const sentMs = this.#options.clock.monotonicMs();
    try {
      const response = await channel.send(brokerHeartbeat, {
        brokerId: nodeId,
        brokerEpoch: this.#epoch,
        currentMetadataOffset: metadata.image.offset,
        wantFence: haveAllDirsFailed,
        wantShutDown: isShutdownRequest,
        offlineLogDirs: haveAllDirsFailed ? [] : offline,
        cordonedLogDirs: cordoned,
        fullLogDirs: full,
        slowLogDirs: slow,
        unreachableBrokers: this.#options.unreachableBrokers?.() ?? [],
        loads: this.#mustReportLoads ? this.#options.loads?.() ?? [] : null,
        disks: this.#mustReportLoads ? this.#options.disks?.() ?? null : null,
        topicDefaults: this.#options.topicDefaults?.() ?? null,
        confirmsChanges: true,
        storeTerms: this.#options.tieredStorageTerms?.() ?? null,
      }, timeouts);
      if (this.#silentSinceMs !== null) this.#options.onReconnected?.(this.#silentSinceMs);
      this.#silentSinceMs = null;
      if (response.errorCode === ErrorCode.STALE_BROKER_EPOCH && !isShutdownRequest) {
        if (await this.#wasRemoved() && !this.#detectReadmission()) {
          this.#logProblem(
            "this broker is no longer part of the cluster",
            "it was removed from the cluster; you can stop it",
            // If the metadata records the removal, other code in this node logs the warning.
            this.#isRemoved ? "info" : "warn",
          );
          return heartbeatIntervalMs;
        }
        await this.#register();
        return 0;
      }
      if (response.errorCode !== ErrorCode.NONE) {
        this.#logProblem(
          "the controller rejected a heartbeat",
          errorInfo(response.errorCode).name,
          isShutdownRequest ? "info" : "warn",
        );
        if (isShutdownRequest) this.#shutdown.resolve(false);
        return this.#backoffMs(RETRY_MS);
      }
      this.#warnings.clear();
      this.#mustReportLoads = response.tellLoads;
      this.#options.onHeard?.();
      this.#unfencedMs = response.isFenced ? -Infinity : sentMs;
      if (!response.isFenced) this.#unfenced.open();
      if (response.shouldShutDown && this.#stopping) this.#shutdown.resolve(true);
      // The heartbeat that unfences a broker follows at once when it has caught up, so polling would only add load.
      if (response.isFenced && !this.#stopping) return this.#backoffMs(FAST_HEARTBEAT_MS);
      this.#failures = 0;
      return response.tellLoads || this.#stopping ? FAST_HEARTBEAT_MS : heartbeatIntervalMs;
    } catch (error) {
      this.#silentSinceMs ??= sentMs;
      // Only "info": a lasting loss of contact has its own warnings, on this node and on the controller.
      this.#logProblem("no response to a heartbeat", messageOf(error), "info");
      if (isShutdownRequest) this.#shutdown.resolve(false);
      return this.#backoffMs(RETRY_MS);
    }
  }

  /**
   * Returns whether this broker was unregistered while it was running (KIP-631). The heartbeat response can arrive
   * before the local metadata shows the removal, so this method waits briefly for the metadata.
   */
  #wasRemoved(): Promise<boolean> {
    const { metadata, nodeId } = this.#options;
    const epoch = this.#epoch;
    return metadata.waitFor((image) => image.offset >= epoch && !image.brokers.has(nodeId), REMOVAL_WAIT_MS);
  }

  /**
   * Returns true if an operator has allowed this removed node to rejoin the cluster. Returns true only once: on the
   * first call after the metadata shows the permission.
   */
  #detectReadmission(): boolean {
    const wasRemoved = this.#isRemoved;
    this.#isRemoved = isRemoved(this.#options.metadata.image, this.#options.nodeId);
    return wasRemoved && !this.#isRemoved;
  }

  #backoffMs(firstMs: number): number {
    const { heartbeatIntervalMs, random } = this.#options;
    return backoffMs(
      ++this.#failures,
      { firstMs, maxMs: Math.max(firstMs, heartbeatIntervalMs / 2) },
      random,
    );
  }

  /** Logs a problem once, not at every attempt. */
  #logProblem(what: string, reason: string, level: "info" | "warn" = "warn"): void {
    this.#warnings.warn(what, { reason }, { level });
  }
}

// How a broker registers with the controller (KIP-631).

/** The fields of a broker registration that do not depend on the broker's id. */
export interface Registrant {
  readonly incarnationId: Uuid;
  readonly rack: string | null;
  readonly endpoints: readonly EndpointImage[];
  readonly features: readonly SupportedFeature[];
  /** Identifies the current boot of the machine; undefined when that is unknown. */
  readonly machine?: string | undefined;
}

/** The fields of a broker registration that come from the cluster and the data directory. */
export interface RegisteredAs {
  readonly brokerId: number;
  readonly clusterId: string;
  readonly logDirs: readonly Uuid[];
  /**
   * The broker epoch at the last clean shutdown. It is -1 after a crash, which means that replicas may lack
   * acknowledged records.
   */
  readonly previousBrokerEpoch: number;
  /**
   * Whether the broker may register with an id that was removed from the cluster earlier. True on the broker's first
   * start, and when `cluster.join` is set.
   */
  readonly joins: boolean;
  /** Whether a broker without an id wants the id that is registered with its address. */
  readonly wantsFormerId?: boolean;
}

export function registrationRequest(
  { incarnationId, rack, endpoints, features, machine = "" }: Registrant,
  { brokerId, clusterId, logDirs, previousBrokerEpoch, joins, wantsFormerId = false }: RegisteredAs,
): BrokerRegistrationRequest {
  return {
    brokerId,
    clusterId,
    incarnationId,
    listeners: endpoints.map((one) => ({ ...one })),
    features: features.map(({ name, minVersion, maxVersion }) => ({
      name,
      minSupportedVersion: minVersion,
      maxSupportedVersion: maxVersion,
    })),
    rack,
    isMigratingZkBroker: false,
    logDirs: [...logDirs],
    previousBrokerEpoch,
    machine,
    joins,
    wantsFormerId,
  };
}
