/**
 * Replication on one broker. It maintains the ISRs of the partitions that the broker leads, and the fetchers for the
 * partitions that it follows.
 */

import type { BrokerConfig } from "../../config/broker_config.ts";
import type { NodeId } from "../../core/ids.ts";
import type { Network } from "../../platform/network/network.ts";
import type { Platform } from "../../platform/platform.ts";
import type { ClientLogin } from "../../security/sasl/client_login.ts";
import type { Logger } from "../../core/logger.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { ControllerChannel } from "../controller_link/controller_channel.ts";
import type { OtherReplicas } from "../repair/other_replicas.ts";
import type { ReplicaManager } from "../replica/replica_manager.ts";
import type { Partition } from "../replica/partition.ts";
import { peerAddress } from "../broker_address.ts";
import { IsrManager } from "./isr_manager.ts";
import { type FetcherSettings, LeaderFetcher } from "./leader_fetcher.ts";
import { ReplicaFetchers } from "./replica_fetchers.ts";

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
  /** Whether the disk of a partition has room for more records. */
  readonly hasRoom: (partition: Partition) => boolean;
  readonly others: OtherReplicas;
  /** The credentials with which this broker logs in to partition leaders. Null if no authentication is required. */
  readonly login: ClientLogin | null;
}

export class Replication {
  readonly isr: IsrManager;
  readonly fetchers: ReplicaFetchers;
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
    const perLeader = () => fetcherSettings(config).perLeader;
    this.fetchers = new ReplicaFetchers(self().id, (leaderId) => this.#newFetcher(leaderId), perLeader());
    this.#unwatch = config.onChange(() => this.fetchers.resize(perLeader()));
    this.isr.start();
  }

  /** Called when the registrations of these brokers have changed. Notifies their fetchers and rechecks all ISRs. */
  onBrokers(ids: ReadonlySet<NodeId>): void {
    if (ids.size === 0) return;
    for (const id of ids) this.fetchers.onBrokerChanged(id);
    void this.isr.checkAll();
  }

  stop(): void {
    this.#unwatch();
    this.isr.stop();
    this.fetchers.close();
  }

  #newFetcher(leaderId: NodeId): LeaderFetcher {
    const { self, network, timers, softwareVersion, config, logger, replicas, login, hasRoom } = this.#parts;
    const settings = fetcherSettings(config);
    return new LeaderFetcher({
      leaderId,
      self,
      clock: this.#parts.clock,
      random: this.#parts.random,
      logger,
      quotas: replicas.quotas,
      hasRoom,
      others: this.#parts.others,
      address: () => peerAddress(this.#parts, leaderId),
      connection: {
        network,
        clock: this.#parts.clock,
        timers,
        clientId: `broker-${self().id}-fetcher-${leaderId}`,
        softwareVersion,
        nodeSecret: this.#parts.nodeSecret,
        requestTimeoutMs: settings.requestTimeoutMs,
        login,
      },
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

/** The wait stays far below the timeouts. With a minimum size, it would also delay records. */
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
