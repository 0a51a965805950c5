/**
 * A client's view of a cluster. It holds one connection to each broker that the client uses, and the metadata of the
 * client's topics. There is no periodic refresh: callers use `refresh` or `expire` when a response shows that the
 * metadata is out of date, and {@link MetadataCache} decides which entries are current.
 *
 * `send` uses one broker, and repeats only a read whose connection was silent. `sendToAny` and `sendToController` resend
 * a request to other brokers after a connection error, even a request that is not idempotent. None of them checks error
 * codes.
 */

import { messageOf } from "../common/core/errors.ts";
import type { WorkMeter } from "../common/core/work/meter.ts";
import type { Logger } from "../common/core/logger.ts";
import { type Address, isTimeout, type Network, NetworkError } from "../common/platform/network/network.ts";
import type { Clock, Random, Timers } from "../common/platform/platform.ts";
import { ErrorCode } from "../common/protocol/error_codes.ts";
import { metadata, type MetadataResponse } from "../common/protocol/messages/03_metadata.ts";
import { findCoordinator } from "../common/protocol/messages/10_find_coordinator.ts";
import { apiVersions } from "../common/protocol/messages/18_api_versions.ts";
import { initProducerId } from "../common/protocol/messages/22_init_producer_id.ts";
import type { Api, Decoded, Encodable } from "../common/protocol/schema.ts";
import { type ClientLogin, isScram, withScramOnly } from "../common/security/sasl/client_login.ts";
import { Retries } from "../common/platform/time/retries.ts";
import { within } from "../common/platform/time/within.ts";
import { addressKey, BrokerWatch } from "./connection/broker_watch.ts";
import {
  ClientConnection,
  type ClientConnectionOptions,
  type Impersonation,
  type SendOptions,
} from "./connection/connection.ts";
import { Connections } from "./connection/connections.ts";
import { BrokerError, isConnectionError, isSilence, UnreachableError } from "./errors.ts";
import { firstOpen } from "./connection/first_open.ts";
import { MetadataCache, type MetadataCacheOptions } from "./metadata_cache.ts";

/** The cluster id and broker addresses that an earlier client saw. */
export interface MetBrokers {
  /** The expected cluster id. It must be checked, because another cluster may use these addresses now. */
  readonly clusterId: string;
  readonly brokers: readonly Address[];
}

/** The services and timeouts of a client. */
export interface ClusterOptions
  extends
    Pick<ClientConnectionOptions, "verify" | "fallbackVersions" | "nodeSecret" | "skipsFaults" | "pausedMs">,
    Pick<MetadataCacheOptions, "localTopic"> {
  readonly network: Network;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  /** Any brokers of the cluster. The first broker that responds lists the others. */
  readonly bootstrap: readonly Address[];
  /**
   * Broker addresses that were cached from an earlier connection to this cluster. They are tried when no bootstrap
   * broker responds, and only until this client has received metadata.
   */
  readonly met?: MetBrokers | null;
  /** The preferred broker for requests that any broker can handle. It is used only while the metadata lists it. */
  readonly nearestBrokerId?: number;
  /** `client.rack`: consumers read from a replica in this rack if the brokers offer one (KIP-392). */
  readonly rackId?: string | undefined;
  readonly clientId: string;
  readonly softwareVersion: string;
  /** The SASL login; null or omitted if the brokers require none. */
  readonly login?: ClientLogin | null;
  /** The user for whom a node opens this client. */
  readonly impersonation?: Impersonation;
  /** How long a broker may be silent during a request, connecting included, in milliseconds. */
  readonly requestTimeoutMs: number;
  /** How long to try to reach any broker, in milliseconds. */
  readonly connectTimeoutMs: number;
  /** How long a change of topics waits for the controller mutation quota, in milliseconds. By default, until it passes. */
  readonly maxThrottleMs?: number;
  /** The account to which a node charges the work that it does with this client. */
  readonly meter?: WorkMeter | undefined;
  /** Called when an open connection fails, or the broker closes it. */
  readonly onLost?: (address: Address, error: unknown) => void;
  /** Called each time that a coordinator refuses a request because it is loading. The request is retried. */
  readonly onLoading?: (problem: Error, isLong: boolean) => void;
  /** How a request waits for the leader of a partition, for a client whose user is waiting too. */
  readonly leaderWait?: {
    /** How long to wait for a partition without a leader, if that is shorter than the request's own timeout. */
    readonly timeoutMs?: number | undefined;
    /** Called once for a request that has been refused for a while and is retried up to `timeoutMs`. */
    onLong(problem: Error, timeoutMs: number): void;
  };
}

/** The metadata of a topic. */
export interface TopicMetadata {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  /** The topic's partitions, ordered by index. */
  readonly partitions: readonly PartitionMetadata[];
}

export interface PartitionMetadata {
  readonly index: number;
  /** The id of the partition's leader; -1 if it has none. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
  readonly offlineReplicas: readonly number[];
}

/** How long to wait until all partitions of an existing topic have a leader, in milliseconds. */
const LEADERS_WAIT_MS = 2_000;
/** How long to wait for the automatic creation of a topic, in milliseconds. */
const CREATION_WAIT_MS = 5_000;
/** A Metadata response has no error message, so it cannot name the rule. */
const NOT_CREATED = "a topic policy forbids its automatic creation; create it explicitly to see the rule";
/** The requests that may go to several brokers at once, because a second one does no harm. */
const LOOKUPS: ReadonlySet<Api> = new Set<Api>([metadata, findCoordinator, apiVersions, initProducerId]);
/** How long a lookup waits for one broker before it also asks the next, in milliseconds. A fetch may be ahead of it. */
const LOOKUP_PATIENCE_MS = 1_000;
/** Older versions of ApiVersions do not name the client software, so a Sluice broker would not offer its own APIs. */
const FALLBACK_VERSIONS = [3];
/** The options of a client that controls tests. */
export const TEST_CONTROL_OPTIONS = { clientId: "sluice-control", skipsFaults: true };

export class Cluster {
  readonly options: ClusterOptions;
  /** The options for each connection of this client, also for those that a group member or a worker opens. */
  readonly connectionOptions: ClientConnectionOptions & { readonly watch: BrokerWatch };
  readonly #brokers = new Map<number, Address>();
  readonly #connections: Connections;
  readonly #topics: MetadataCache<TopicMetadata>;
  /**
   * Whether records are sent with acks=0. A broker refuses those by closing the connection, so a lost connection then
   * expires all topics.
   */
  sendsUnacknowledged = false;
  clusterId: string | null = null;
  controllerId = -1;
  /**
   * Counts the requests that may have been carried out although no response said so, and that may be sent again. Admin
   * plans compare the counter before and after a step, because a retry may be rejected after the first attempt has
   * succeeded.
   */
  lostResponses = 0;
  /** Selects the broker that is tried first. Incrementing this counter moves on to the next broker. */
  #rotation = 0;
  #closed = false;
  /** The further clients that this client has opened, by purpose. They are closed together with it. */
  readonly #siblings = new Map<string, Cluster>();
  #clockSkewMs = 0;

  constructor(options: ClusterOptions) {
    this.options = options;
    const { fallbackVersions = FALLBACK_VERSIONS } = options;
    const watch = new BrokerWatch({
      connections: new Connections({ ...options, fallbackVersions, onLost: () => {} }),
      addresses: () => this.#candidates(),
      onMetadata: (response) => {
        const isOwn = this.clusterId === null || response.clusterId === this.clusterId;
        if (isOwn) this.#applyMetadata(response);
        return isOwn;
      },
    });
    this.connectionOptions = { ...options, fallbackVersions, watch, mayBeBalanced: true };
    this.#topics = new MetadataCache(options);
    this.#connections = new Connections({
      ...this.connectionOptions,
      onLost: (address, error) => {
        if (this.sendsUnacknowledged) this.#topics.expireAll();
        options.onLost?.(address, error);
      },
    });
  }

  /** The brokers in the last metadata, by id. */
  get brokers(): ReadonlyMap<number, Address> {
    return this.#brokers;
  }

  /**
   * A second client for requests that may take long, such as requests to an unreachable controller. It has its own
   * connections, because a slow request delays all later responses on its connection. It is closed together with this
   * client.
   */
  get forSlowRequests(): Cluster {
    return this.#sibling("slow");
  }

  /**
   * A second client for the operations that control tests. Fault rules never apply to it, and a delayed response
   * to this client does not hold it up.
   */
  get forTestControls(): Cluster {
    return this.options.clientId === TEST_CONTROL_OPTIONS.clientId && this.options.skipsFaults
      ? this
      : this.#sibling("control", TEST_CONTROL_OPTIONS);
  }

  #sibling(purpose: string, options: Partial<ClusterOptions> = {}): Cluster {
    if (this.#closed) return this;
    const bootstrap = [...this.options.bootstrap, ...this.#brokers.values()];
    const sibling = this.#siblings.get(purpose) ?? new Cluster({ ...this.options, ...options, bootstrap });
    this.#siblings.set(purpose, sibling);
    return sibling;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** The last metadata of a topic, even if it has expired. Undefined if it was not looked up, or was not found. */
  known(topic: string): TopicMetadata | undefined {
    return this.#topics.known(topic);
  }

  /** The cached metadata of a topic, unless it is outdated. `maxAgeMs` applies only to a client outside a node. */
  current(topic: string, maxAgeMs?: number): TopicMetadata | undefined {
    return this.#topics.current(topic, maxAgeMs);
  }

  /** The cached metadata of a topic, unless it or the leader of `partition` is outdated. */
  currentFor(topic: string, partition: number): TopicMetadata | undefined {
    return this.#topics.currentFor(topic, partition);
  }

  /**
   * Like {@link refresh}, but a client inside a node repeats the request until the response agrees with the node's
   * metadata. Either side may lag, and topic ids do not show which. Throws {@link BrokerError} if that takes too long.
   */
  async lookUp(
    topics: readonly string[],
    options: { allowAutoCreate?: boolean; timeoutMs?: number } = {},
  ): Promise<Decoded<typeof metadata.response>> {
    const { timeoutMs = this.options.requestTimeoutMs } = options;
    const retries = new Retries(this.options, { timeoutMs });
    while (true) {
      const response = await this.refresh(topics, options);
      const disputed = response.topics.find(({ name, errorCode }) =>
        (errorCode === ErrorCode.NONE || errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) &&
        name !== null && this.#topics.isContradicted(name)
      );
      if (disputed === undefined) return response;
      if (!retries.isWithin(LOOKUP_PATIENCE_MS)) this.askAnother();
      if (await retries.next()) continue;
      const reason = "the metadata of this node differs from that of the brokers; try another node";
      throw new BrokerError(`topic "${disputed.name}"`, ErrorCode.LEADER_NOT_AVAILABLE, reason);
    }
  }

  /**
   * Fetches the metadata of `topics` (null for all). Throws {@link UnreachableError} if no broker responds in time.
   * Topics with an error appear in the response, but are not cached. With `mayBeHidden`, Sluice logs no denial for them.
   */
  async refresh(
    topics: readonly string[] | null,
    options: { allowAutoCreate?: boolean; mayBeHidden?: boolean } = {},
  ): Promise<Decoded<typeof metadata.response>> {
    const { clock } = this.options;
    const askedMs = clock.wallMs();
    const response = await this.sendToAny(metadata, {
      wantsClock: true,
      wantsVisibility: options.mayBeHidden ?? false,
      topics: topics === null ? null : topics.map((name) => ({ name })),
      allowAutoTopicCreation: options.allowAutoCreate ?? false,
    });
    this.#applyMetadata(response);
    // The broker has read its clock between these two times. Only the difference beyond them is certain.
    const { clockMs } = response;
    if (clockMs > 0) this.#clockSkewMs = clockMs - Math.min(Math.max(clockMs, askedMs), clock.wallMs());
    return response;
  }

  /**
   * The current Unix time in milliseconds, corrected by the brokers' clock skew as of the last {@link refresh}. Apache
   * Kafka does not report its time, so the local time is then returned.
   */
  brokerWallMs(): number {
    return this.options.clock.wallMs() + this.#clockSkewMs;
  }

  /**
   * Returns a topic and its partitions, from the cache if possible. Waits for a topic that is still being created. The
   * wait for partition leaders is short, so the result may include partitions without a leader.
   *
   * Throws {@link BrokerError} if the topic is not available within `timeoutMs`. Without `allowAutoCreate`, a missing
   * topic throws at once.
   */
  async topic(
    name: string,
    options: { allowAutoCreate?: boolean; timeoutMs?: number; waitsForLeaders?: boolean } = {},
  ): Promise<TopicMetadata> {
    const current = this.current(name);
    if (current !== undefined) return current;
    const { timeoutMs = this.options.requestTimeoutMs, waitsForLeaders = true } = options;
    const retries = new Retries(this.options, { timeoutMs });
    while (true) {
      const response = await this.lookUp([name], options);
      const found = this.known(name);
      const isReady = !waitsForLeaders || found?.partitions.every((one) => one.leaderId >= 0);
      if (found !== undefined && (isReady || !retries.isWithin(LEADERS_WAIT_MS))) return found;
      const code = response.topics[0]?.errorCode || ErrorCode.LEADER_NOT_AVAILABLE;
      const mayBeCreated = options.allowAutoCreate === true && retries.isWithin(CREATION_WAIT_MS);
      const missing = code === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && !mayBeCreated;
      const reason = code === ErrorCode.POLICY_VIOLATION ? NOT_CREATED : null;
      const refusal = new BrokerError(`topic "${name}"`, code, missing ? "there is no such topic" : reason);
      if (missing || !refusal.retriable || !await retries.next()) throw refusal;
    }
  }

  /**
   * Makes the next {@link topic} fetch the metadata again. The topic stays {@link known} meanwhile, because concurrent
   * users of this client would otherwise conclude that it does not exist.
   */
  expire(topic: string): void {
    this.#topics.expire(topic);
  }

  /** Removes a topic from the cache. On a shared client, use it only for a topic that was deleted. */
  forget(topic: string): void {
    this.#topics.delete(topic);
  }

  /** Empties the cache, because another cluster has taken the brokers' addresses. */
  forgetAll(): void {
    this.#topics.clear();
    this.controllerId = -1;
    for (const sibling of this.#siblings.values()) sibling.forgetAll();
  }

  /**
   * Switches to another broker for requests that any broker can handle.
   *
   * Call this after receiving stale metadata. The current broker may have lost its connection to the controller, and
   * would then keep returning stale metadata.
   */
  askAnother(): void {
    this.#rotation++;
  }

  /** Sends a request to a broker by id. Rejects with `NetworkError` when it cannot be reached. */
  async send<A extends Api>(
    brokerId: number,
    api: A,
    request: Encodable<A["request"]>,
    options: SendOptions = {},
  ): Promise<Decoded<A["response"]>> {
    const connection = await this.connectionTo(brokerId);
    try {
      return await connection.send(api, request, options);
    } catch (error) {
      if (!isRepeatable(api) || !this.mayReplaceConnection(error, options.timeoutMs)) throw error;
      const replacement = await this.connectionTo(brokerId).catch(() => Promise.reject(error));
      return await replacement.send(api, request, options);
    }
  }

  /**
   * Whether a failed request gets one more attempt on a new connection, because a NAT may have forgotten the old one,
   * whose silence uses up all the time for retries. A caller with a shorter `timeoutMs` than usual cannot wait for that.
   */
  mayReplaceConnection(error: unknown, timeoutMs = Infinity): boolean {
    return isSilence(error) && timeoutMs >= this.options.requestTimeoutMs;
  }

  /** Returns the connection to a broker. Opens it on first use, and reopens it after it was lost. */
  connectionTo(brokerId: number): Promise<ClientConnection> {
    const address = this.#brokers.get(brokerId);
    if (address === undefined) {
      return Promise.reject(
        new NetworkError("unresolved", `broker ${brokerId} is not in the cluster's metadata`),
      );
    }
    return this.#connect(address);
  }

  /**
   * Sends a request to any broker that responds. Throws {@link UnreachableError} when none responds in time. A lookup
   * also goes to the next broker if the first one is slow, so that one frozen broker does not delay everything.
   */
  sendToAny<A extends Api>(
    api: A,
    request: Encodable<A["request"]>,
  ): Promise<Decoded<A["response"]>> {
    return this.#sendToFirst(() => this.#candidates(), api, request);
  }

  /**
   * Sends a request to the controller, or to `nearestBrokerId` if that option is set. If that node is unknown or
   * unreachable, any other broker gets the request and forwards it.
   */
  sendToController<A extends Api>(
    api: A,
    request: Encodable<A["request"]>,
  ): Promise<Decoded<A["response"]>> {
    const candidates = () => {
      const controller = this.#brokers.get(this.options.nearestBrokerId ?? this.controllerId);
      return controller === undefined ? this.#candidates() : [controller, ...this.#candidates()];
    };
    return this.#sendToFirst(candidates, api, request);
  }

  async #sendToFirst<A extends Api>(
    candidates: () => readonly Address[],
    api: A,
    request: Encodable<A["request"]>,
  ): Promise<Decoded<A["response"]>> {
    const { connectTimeoutMs, logger } = this.options;
    const retries = new Retries(this.options, { timeoutMs: connectTimeoutMs });
    for (let round = 0;; round++) {
      let wasSilent = false;
      let reason = "no broker is known";
      // True if every broker failed with a TLS error. Such a failure is not retried, because the next handshake would
      // fail too.
      let isFinal: boolean | null = null;
      const onFailure = (address: Address, error: unknown) => {
        if (!isConnectionError(error)) throw error;
        reason = messageOf(error);
        isFinal = isFinal !== false && error instanceof NetworkError && error.code === "tls";
        logger.debug("a broker did not respond", { address: addressKey(address), reason });
      };
      const ask = (connection: ClientConnection) =>
        connection.send(api, request).catch((error) => {
          wasSilent ||= isTimeout(error);
          throw error;
        });
      const response = await this.#askInTurn(candidates(), ask, { isLookup: LOOKUPS.has(api), onFailure });
      if (response !== null) return response;
      // A silent connection can use up all the time for retries, and a new one may work.
      if (round === 0 && wasSilent && isRepeatable(api)) continue;
      if (this.clusterId === null && await this.#tryCachedBrokers()) continue;
      if (this.#closed || isFinal === true || !await retries.next()) throw new UnreachableError(reason);
    }
  }

  /** Asks one address after the other. Resolves with the first response, or with null if all fail. */
  async #askInTurn<R>(
    addresses: readonly Address[],
    ask: (connection: ClientConnection) => Promise<R>,
    options: { readonly isLookup: boolean; onFailure(address: Address, error: unknown): void },
  ): Promise<R | null> {
    const { timers } = this.options;
    const { isLookup, onFailure } = options;
    const first = await firstOpen(addresses, (one) => this.#connect(one), { timers, onFailure });
    if (first === null) return null;
    const others = addresses.filter((one) => one !== first.address);
    const asked = ask(first.opened).catch((error) => {
      this.lostResponses++;
      onFailure(first.address, error);
      return null;
    });
    const response =
      await (isLookup && others.length > 0 ? within(timers, LOOKUP_PATIENCE_MS, asked) : asked);
    if (response !== null) return response;
    if (isLookup) this.askAnother();
    const next = this.#askInTurn(others, ask, options);
    return await Promise.race([asked.then((own) => own ?? next), next.then((other) => other ?? asked)]);
  }

  /**
   * Tries to reach the cluster through the cached broker addresses in the option `met`. Returns false if there are
   * none, or if none of them works.
   *
   * A cached address may belong to another server by now, which the client learns only after it has authenticated. So
   * it uses only SCRAM there, which reveals no secret.
   */
  async #tryCachedBrokers(): Promise<boolean> {
    const { met, login, timers, logger } = this.options;
    if (!met || (login && !isScram(login.mechanism))) return false;
    const options = { ...this.connectionOptions, login: login ? withScramOnly(login) : null };
    const ask = async (address: Address) => {
      const connection = await ClientConnection.open(address, options);
      const response = await connection.send(metadata, { topics: [], allowAutoTopicCreation: false })
        .finally(() => connection.close());
      if (response.clusterId === met.clusterId) return response;
      throw new NetworkError("io", `${addressKey(address)} belongs to another cluster now`);
    };
    const onFailure = (address: Address, error: unknown) =>
      logger.debug("a previously known broker did not respond", {
        address: addressKey(address),
        reason: messageOf(error),
      });
    const first = await firstOpen(met.brokers, ask, { timers, onFailure });
    if (first !== null) this.#applyMetadata(first.opened);
    return first !== null;
  }

  close(): void {
    this.#closed = true;
    this.#connections.closeAll();
    this.connectionOptions.watch.close();
    for (const sibling of this.#siblings.values()) sibling.close();
  }

  /**
   * Returns the addresses to try, in order: the preferred broker, the other brokers from the metadata, then the
   * bootstrap addresses.
   */
  #candidates(): Address[] {
    const brokers = [...this.#brokers.values()];
    const asked = brokers.splice(0, this.#rotation % Math.max(1, brokers.length));
    const seen = new Set<string>();
    const nearest = this.#brokers.get(this.options.nearestBrokerId ?? -1) ?? [];
    return [nearest, brokers, asked, this.options.bootstrap].flat().filter((address) => {
      const key = addressKey(address);
      return !seen.has(key) && seen.add(key);
    });
  }

  #connect(address: Address): Promise<ClientConnection> {
    if (this.#closed) return Promise.reject(new NetworkError("closed", "the client was closed"));
    return this.#connections.to(address, addressKey(address));
  }

  #applyMetadata(response: MetadataResponse): void {
    this.clusterId = response.clusterId ?? null;
    this.controllerId = response.controllerId ?? -1;
    this.#brokers.clear();
    for (const { nodeId, host, port } of response.brokers) {
      this.#brokers.set(nodeId, { host, port });
      this.connectionOptions.watch.add({ nodeId, host, port });
    }
    for (const topic of response.topics) {
      if (topic.name === null) continue;
      if (topic.errorCode !== ErrorCode.NONE) this.#topics.delete(topic.name);
      else this.#topics.set(topicMetadataOf(topic.name, topic));
    }
  }
}

function isRepeatable(api: Api): boolean {
  return LOOKUPS.has(api) || /Describe|^List|^(Offset)?Fetch$/.test(api.name);
}

/** Converts a topic of a Metadata response. */
export function topicMetadataOf(name: string, topic: MetadataResponse["topics"][number]): TopicMetadata {
  const partitions = topic.partitions
    .map((one): PartitionMetadata => ({
      index: one.partitionIndex,
      leaderId: one.leaderId,
      leaderEpoch: one.leaderEpoch ?? -1,
      replicas: one.replicaNodes,
      isr: one.isrNodes,
      offlineReplicas: one.offlineReplicas ?? [],
    }))
    .sort((a, b) => a.index - b.index);
  const { topicId = "", isInternal = false } = topic;
  return { name, topicId, isInternal, partitions };
}
