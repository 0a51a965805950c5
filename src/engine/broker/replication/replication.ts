/**
 * Replication on one broker. It maintains the ISRs of the partitions that the broker leads, and the fetchers for the
 * partitions that it follows.
 */

import { ClientConnection, type ClientConnectionOptions } from "../../../client/connection/connection.ts";
import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { patienceMsOf } from "../../../common/core/failure_detection.ts";
import type { NodeId } from "../../../common/core/ids.ts";
import { isAlive } from "../../../common/metadata/image.ts";
import type { Network } from "../../../common/platform/network/network.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { PausedMs } from "../../../common/platform/time/pauses.ts";
import type { ClientLogin } from "../../../common/security/sasl/client_login.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { ControllerChannel } from "../controller_link/controller_channel.ts";
import type { OtherReplicas } from "../repair/other_replicas.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { Partition } from "../replica/partition.ts";
import { peerAddress } from "../broker_address.ts";
import { IsrManager } from "./isr_manager.ts";
import { LeaderContact } from "./leader_contact.ts";
import { type FetcherSettings, LeaderFetcher } from "./leader_fetcher.ts";
import { ReplicaFetchers } from "./replica_fetchers.ts";
import { UnreachableLeaders } from "./unreachable_leaders.ts";

/** The services that replication uses. */
export interface ReplicationParts extends Pick<Platform, "clock" | "timers" | "random"> {
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly metadata: MetadataCache;
  readonly channel: ControllerChannel;
  readonly replicas: ReplicaManager;
  /** This broker, with the epoch of its registration; -1 before it registers. */
  readonly self: () => { readonly id: NodeId; readonly epoch: number };
  readonly network: Network;
  readonly softwareVersion: string;
  /** Proves to brokers that a connection belongs to this node. */
  readonly nodeSecret?: string | undefined;
  /** Whether the disk of a partition has free space for more records. */
  readonly hasRoom: (partition: Partition) => boolean;
  readonly others: OtherReplicas;
  /**
   * The credentials with which this broker authenticates to partition leaders. Null if no authentication is required.
   */
  readonly login: ClientLogin | null;
  readonly pausedMs: PausedMs;
  /** Sends the next heartbeat at once. */
  readonly tellController: () => void;
  /** Called when a new connection to a broker works, after another one was silent since `sinceMs`. */
  readonly onReconnected: (id: NodeId, sinceMs: number) => void;
}

export class Replication {
  readonly isr: IsrManager;
  readonly fetchers: ReplicaFetchers;
  readonly unreachable: UnreachableLeaders;
  readonly #parts: ReplicationParts;
  readonly #unwatch: () => void;

  constructor(parts: ReplicationParts) {
    this.#parts = parts;
    const { self, channel, clock, timers, random, logger, replicas, config } = parts;
    this.isr = new IsrManager({
      broker: self,
      channel,
      clock,
      timers,
      random,
      logger,
      partitions: () => replicas.partitions(),
      counters: replicas.counters,
      maxLagMs: config.get("replica.lag.time.max.ms"),
    });
    this.unreachable = new UnreachableLeaders({
      timers,
      logger,
      retryMs: patienceMsOf(config),
      problemOf: (id) => this.#connectionProblem(id),
      onChange: parts.tellController,
    });
    const perLeader = () => fetcherSettings(config).perLeader;
    this.fetchers = new ReplicaFetchers(self().id, (leaderId) => this.#newFetcher(leaderId), perLeader());
    this.#unwatch = config.onChange(() => this.fetchers.resize(perLeader()));
    this.isr.start();
  }

  /** Called when the registrations of these brokers have changed. Notifies their fetchers and rechecks all ISRs. */
  onBrokers(ids: ReadonlySet<NodeId>): void {
    if (ids.size === 0) return;
    for (const id of ids) this.fetchers.onBrokerChanged(id);
    this.#checkPreferred(ids);
    void this.isr.checkAll();
  }

  /** Whether an in-sync follower of a local leader has stopped fetching, or a leader is unreachable. */
  hasLostReplica(): boolean {
    const { config, clock, replicas } = this.#parts;
    const behindMs = patienceMsOf(config);
    const limits = { behindMs, idleMs: idleWaitMsOf(config) + behindMs };
    const nowMs = clock.monotonicMs();
    return this.unreachable.ids.length > 0 ||
      [...replicas.partitions()].some(({ leading, log }) =>
        leading?.hasSilentFollower({ endOffset: log.logEndOffset, nowMs }, limits)
      );
  }

  stop(): void {
    this.#unwatch();
    this.isr.stop();
    this.fetchers.close();
    this.unreachable.stop();
  }

  /** Leadership soon returns to a preferred replica that is back, unless it is known to be unreachable by then. */
  #checkPreferred(ids: ReadonlySet<NodeId>): void {
    const { replicas, metadata } = this.#parts;
    for (const { state, localId } of replicas.partitions()) {
      const id = state.replicas[0]!;
      const mayReturn = ids.has(id) && id !== localId && id !== state.leader && isAlive(metadata.image, id);
      if (mayReturn) this.unreachable.check(id);
    }
  }

  async #connectionProblem(id: NodeId): Promise<string | null> {
    const { metadata, config } = this.#parts;
    const address = peerAddress(this.#parts, id);
    if (address === null || !isAlive(metadata.image, id) || this.fetchers.isConnectedTo(id)) return null;
    const options = { ...this.#connectionTo(id), connectTimeoutMs: patienceMsOf(config) };
    const epochOf = () => metadata.image.brokers.get(id)?.epoch;
    const epoch = epochOf();
    const problem = await ClientConnection.open(address, options).then(
      (open) => (open.close(), null),
      messageOf,
    );
    // An attempt that a restart has interrupted says nothing about the link to the new process.
    return epochOf() === epoch ? problem : await this.#connectionProblem(id);
  }

  #connectionTo(leaderId: NodeId): ClientConnectionOptions {
    const { self, network, clock, timers, softwareVersion, nodeSecret, config, login, pausedMs } =
      this.#parts;
    return {
      network,
      clock,
      timers,
      pausedMs,
      clientId: `broker-${self().id}-fetcher-${leaderId}`,
      softwareVersion,
      nodeSecret,
      requestTimeoutMs: fetcherSettings(config).requestTimeoutMs,
      login,
    };
  }

  #newFetcher(leaderId: NodeId): LeaderFetcher {
    const { self, clock, random, config, logger, replicas, hasRoom, others, pausedMs } = this.#parts;
    const settings = fetcherSettings(config);
    return new LeaderFetcher({
      leaderId,
      self,
      clock,
      random,
      logger,
      quotas: replicas.quotas,
      hasRoom,
      others,
      address: () => peerAddress(this.#parts, leaderId),
      connection: this.#connectionTo(leaderId),
      contact: new LeaderContact({
        clock,
        pausedMs,
        patienceMs: patienceMsOf(config),
        maxWaitMs: settings.requestTimeoutMs,
        onUnreachable: (reason) => this.unreachable.add(leaderId, reason),
        onReached: (silentSinceMs) => {
          this.unreachable.remove(leaderId);
          if (silentSinceMs !== null) this.#parts.onReconnected(leaderId, silentSinceMs);
        },
      }),
      settings,
    });
  }
}

/** Reads the settings of the replica fetchers from the broker's configs. */
export function fetcherSettings(
  config: BrokerConfig,
): FetcherSettings & {
  readonly perLeader: number;
  readonly requestTimeoutMs: number;
} {
  return {
    perLeader: config.get("num.replica.fetchers"),
    requestTimeoutMs: config.get("replica.socket.timeout.ms"),
    maxBytes: config.get("replica.fetch.max.bytes"),
    maxResponseBytes: config.get("replica.fetch.response.max.bytes"),
    maxWaitMs: config.get("replica.fetch.wait.max.ms"),
    idleWaitMs: idleWaitMsOf(config),
    minBytes: config.get("replica.fetch.min.bytes"),
    backoffMs: config.get("replica.fetch.backoff.ms"),
    isForwarding: config.get("replica.forwarding.enable"),
  };
}

const MAX_IDLE_WAIT_MS = 7_500;

/**
 * The longest wait of an idle follower's fetch. It stays far below the timeouts, and does not grow if the fetch has a
 * minimum size, because it would then delay records.
 */
function idleWaitMsOf(config: BrokerConfig): number {
  const usualMs = config.get("replica.fetch.wait.max.ms");
  if (config.statics.has("replica.fetch.wait.max.ms") || config.get("replica.fetch.min.bytes") > 1) {
    return usualMs;
  }
  const timeoutMs = Math.min(
    config.get("replica.lag.time.max.ms"),
    config.get("replica.socket.timeout.ms"),
    config.get("connections.max.idle.ms"),
  );
  return Math.max(usualMs, Math.min(MAX_IDLE_WAIT_MS, Math.floor(timeoutMs / 4)));
}
