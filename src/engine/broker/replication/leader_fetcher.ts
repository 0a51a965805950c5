/**
 * Replicates all partitions of one leader broker, using one connection and one incremental fetch session.
 *
 * The follower sends the next request as soon as it has appended the fetched records, because the offsets in that
 * request acknowledge the records to the leader.
 *
 * One request is in flight at a time. If a partition is added or a repair needs the connection while the request waits
 * at the leader, the follower ends that wait, so that neither is delayed.
 *
 * A partition that is in sync and gets records leaves the session for the {@link ForwardLink}, a second connection on
 * which the leader pushes new batches (`replica.forwarding.enable`). The link returns the partition to the session on
 * any problem.
 */

import { assert } from "../../../common/core/assert.ts";
import { ClientConnection, type ClientConnectionOptions } from "../../../client/connection/connection.ts";
import { ResponseBuffer } from "../../../client/connection/response_buffer.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { NodeId, Uuid } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { NODE_GRACE_MS, WarningLimiter } from "../../../common/core/warning_limiter.ts";
import type { Address } from "../../../common/platform/network/network.ts";
import type { Clock, Random, Timer } from "../../../common/platform/platform.ts";
import { backoffMs } from "../../../common/platform/time/backoff.ts";
import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import { fetch } from "../../../common/protocol/messages/01_fetch.ts";
import { forward } from "../../../common/protocol/own/forward.ts";
import type { Decoded } from "../../../common/protocol/schema.ts";
import type { OtherReplicas } from "../repair/other_replicas.ts";
import type { Partition } from "../replica/partition.ts";
import { FetchRequests } from "./fetch_requests.ts";
import { type FetchedData, FollowedPartition } from "./followed_partition.ts";
import { ForwardLink } from "./forward_link.ts";
import { waitAfter, type WaitSettings } from "./idle_wait.ts";
import type { LeaderContact } from "./leader_contact.ts";
import { LogRepairs } from "./log_repairs.ts";
import type { ReplicationQuotas } from "./replication_quota.ts";

export interface LeaderFetcherParts {
  readonly leaderId: NodeId;
  readonly connection: ClientConnectionOptions;
  readonly contact: LeaderContact;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  /** The identity of this broker in its requests to the leader. */
  readonly self: () => { readonly id: NodeId; readonly epoch: number };
  /** Returns the leader's address, or null if it is unknown. */
  readonly address: () => Address | null;
  readonly settings: FetcherSettings;
  /** The quota of throttled replicas. */
  readonly quotas: ReplicationQuotas;
  /** Whether the disk of a partition has free space for more records. */
  readonly hasRoom: (partition: Partition) => boolean;
  readonly others: Pick<OtherReplicas, "ask">;
}

/** The `replica.fetch.*` configs, and `replica.forwarding.enable`. */
export interface FetcherSettings extends WaitSettings {
  readonly maxBytes: number;
  readonly maxResponseBytes: number;
  readonly minBytes: number;
  readonly backoffMs: number;
  readonly isForwarding: boolean;
}

/** The replicas that cannot fetch from one leader. */
export interface FetchStall {
  readonly leaderId: NodeId;
  readonly replicas: number;
  readonly reason: string;
}

const FIRST_BACKOFF_MS = 10;
/** How long to wait for a log that is still being truncated. */
const RETRY_MS = 10;
/** How often a replica on a nearly full disk checks for free space, and for a new log start offset. */
const SPACE_CHECK_MS = 500;

export class LeaderFetcher {
  readonly #parts: LeaderFetcherParts;
  readonly #requests: FetchRequests;
  readonly #repairs: LogRepairs;
  readonly #link: ForwardLink;
  /** The buffer can be reused, because the records of a response are appended before the next request is sent. */
  readonly #buffer = new ResponseBuffer();
  /** The followed partitions, by topic id and partition index. */
  readonly #followed = new Map<Uuid, Map<number, FollowedPartition>>();
  /** The followed partitions whose ISR lacks this replica. */
  readonly #outOfSync = new Set<Partition>();
  #size = 0;
  #readyCount = 0;
  #connection: ClientConnection | null = null;
  #isConnecting = false;
  /** The request in flight. It is "woken" once the leader was asked to respond to it now. */
  #request: "none" | "sent" | "woken" = "none";
  /** The broker epoch that this broker had when the fetch session started. */
  #sessionBrokerEpoch = -1;
  #failures = 0;
  /** Since when all attempts have failed, and why the last one has; null after a response. */
  #failure: { readonly sinceMs: number; readonly reason: string } | null = null;
  /** The sum of the waits since a partition last changed on either side. */
  #quietMs = 0;
  readonly #warnings: WarningLimiter;
  #backoff: Timer | null = null;
  #closed = false;
  /** Whether the response that is being handled has used up a quota. */
  #hasExceededQuota = false;

  constructor(parts: LeaderFetcherParts) {
    this.#parts = parts;
    this.#warnings = new WarningLimiter(parts, { afterMs: NODE_GRACE_MS });
    this.#requests = new FetchRequests(parts.settings.maxBytes);
    this.#link = new ForwardLink({
      ...parts,
      giveBack: (followed) => this.#resume(followed, 0),
      onSilent: (error, sinceMs) => {
        const connection = this.#connection;
        if (connection !== null && connection.receivedMs <= sinceMs) this.#onLost(connection, error);
        else parts.contact.waitLonger();
      },
    });
    this.#repairs = new LogRepairs({
      leaderId: parts.leaderId,
      localId: parts.self().id,
      logger: parts.logger,
      others: parts.others,
      backoffMs: parts.settings.backoffMs,
      backoffAfter: (failures) => this.#backoffAfter(failures),
      freeConnection: () => {
        this.#wake();
        return this.#connection;
      },
      hold: (followed) => this.#hold(followed),
      resume: (followed, delayMs) => this.#resume(followed, delayMs),
      fetch: (followed) => this.#resume(followed, 0, { skipsComparison: true }),
    });
  }

  /** How many partitions are followed. */
  get size(): number {
    return this.#size;
  }

  get isConnected(): boolean {
    return this.#connection?.closed === false;
  }

  /** Null unless fetching has failed for longer than a failover takes. */
  get stall(): FetchStall | null {
    const { leaderId, clock } = this.#parts;
    const failure = this.#failure;
    if (failure === null || clock.monotonicMs() - failure.sinceMs < NODE_GRACE_MS) return null;
    return { leaderId, replicas: this.#size, reason: failure.reason };
  }

  /** Starts following a partition, or follows it again in a new leader epoch. */
  follow(partition: Partition): void {
    const known = this.#find(partition.topicId, partition.index);
    if (known?.partition === partition && known.leaderEpoch === partition.leaderEpoch) {
      return this.#noteIsr(partition);
    }
    if (known !== undefined) this.#remove(known);
    this.#noteIsr(partition);
    partition.log.repair.extendStale();
    const followed = new FollowedPartition(partition);
    let ofTopic = this.#followed.get(partition.topicId);
    if (ofTopic === undefined) this.#followed.set(partition.topicId, ofTopic = new Map());
    ofTopic.set(partition.index, followed);
    this.#size++;
    this.#readyCount++;
    if (this.#repairs.prepare(followed)) this.#resume(followed, 0);
  }

  #noteIsr(partition: Partition): void {
    if (partition.state.isr.includes(partition.localId)) return void this.#outOfSync.delete(partition);
    this.#outOfSync.add(partition);
    if (this.#quietMs > this.#parts.settings.maxWaitMs) this.#wake();
  }

  /** Stops following a partition. */
  unfollow(partition: Partition): void {
    const known = this.#find(partition.topicId, partition.index);
    if (known?.partition === partition) this.#remove(known);
  }

  /**
   * Lists the partition in the next fetch request, so that the leader learns this replica's current offsets. Use it
   * when the partition has received no new records, and so would not be listed.
   */
  tell(partition: Partition): void {
    const known = this.#find(partition.topicId, partition.index);
    if (known?.partition !== partition) return;
    if (!known.isReady) return this.#link.tell(known);
    this.#requests.onChanged(known);
    this.#pump();
  }

  /**
   * Called when the leader's registration has changed. Ends the back-off, and reconnects if the leader has a new
   * address.
   */
  onAddressChanged(): void {
    this.#failures = 0;
    this.#warnings.reset();
    const address = this.#parts.address();
    const known = this.#connection?.address;
    if (known !== undefined && (known.host !== address?.host || known.port !== address.port)) {
      this.#connection?.close();
      this.#link.disconnect();
    }
    this.#backoff?.cancel();
    this.#backoff = null;
    this.#pump();
  }

  close(): void {
    this.#closed = true;
    this.#backoff?.cancel();
    this.#connection?.close();
    for (const followed of this.#all()) followed.isActive = false;
    this.#link.close();
    this.#followed.clear();
    this.#size = 0;
    this.#readyCount = 0;
  }

  #find(topicId: Uuid, index: number): FollowedPartition | undefined {
    return this.#followed.get(topicId)?.get(index);
  }

  *#all(): Generator<FollowedPartition> {
    for (const ofTopic of this.#followed.values()) yield* ofTopic.values();
  }

  *#ready(): Generator<FollowedPartition> {
    for (const followed of this.#all()) if (followed.isReady) yield followed;
  }

  #remove(followed: FollowedPartition): void {
    const { topicId, index } = followed.partition;
    const ofTopic = this.#followed.get(topicId);
    if (followed.isReady) this.#readyCount--;
    followed.isActive = false;
    this.#outOfSync.delete(followed.partition);
    this.#link.drop(followed);
    this.#requests.onUnready(followed);
    ofTopic?.delete(index);
    if (ofTopic?.size === 0) this.#followed.delete(topicId);
    this.#size--;
  }

  /** Sends the next request if one is due. */
  #pump(): void {
    // Sends nothing if no partition is ready. The leader would respond to an empty request at once, and this follower
    // would then send empty requests in an endless loop.
    if (this.#closed || this.#readyCount === 0 || this.#backoff !== null) return;
    assert(this.#readyCount > 0 && this.#readyCount <= this.#size, "only followed partitions count as ready");
    // The leader closes a connection that was idle while no partition was ready.
    if (this.#connection?.closed === true && this.#request === "none") this.#connection = null;
    const connection = this.#connection;
    if (connection === null) return this.#connect();
    if (this.#request !== "none") return this.#requests.hasNews ? this.#wake() : undefined;
    this.#request = "sent";
    const { settings, self } = this.#parts;
    const { id, epoch } = self();
    // Starts a new fetch session if this broker's epoch has changed. The leader checks the broker epoch (KIP-903), so
    // it must receive all partitions again with the new epoch.
    if (epoch !== this.#sessionBrokerEpoch) {
      this.#requests.restart(this.#ready());
      this.#sessionBrokerEpoch = epoch;
    }
    const request = {
      replicaId: id,
      replicaState: { replicaId: id, replicaEpoch: epoch },
      maxWaitMs: this.#nextWaitMs(connection),
      minBytes: settings.minBytes,
      maxBytes: settings.maxResponseBytes,
      isolationLevel: 0,
      ...this.#requests.next(),
    };
    const timeoutMs = request.maxWaitMs + this.#parts.contact.responseWaitMs;
    connection.send(fetch, request, { allocate: this.#buffer.allocate, timeoutMs }).then(
      (response) => this.#onResponse(connection, response),
      (error) => this.#onLost(connection, error),
    );
  }

  /** A leader that can forward also lets this follower end a long wait. Joining the ISR takes further fetches. */
  #nextWaitMs(connection: ClientConnection): number {
    const isQuiet = !this.#requests.hasNews && this.#outOfSync.size === 0 &&
      connection.versionsOf(forward) !== undefined;
    if (!isQuiet) this.#quietMs = 0;
    const waitMs = waitAfter(this.#quietMs, this.#parts.settings);
    this.#quietMs += waitMs;
    return waitMs;
  }

  /** Ends the wait of the request in flight. Kafka and older releases let it wait to its end. */
  #wake(): void {
    const connection = this.#connection;
    const wakesSessionId = this.#requests.sessionId;
    if (connection === null || wakesSessionId === 0 || this.#request !== "sent") return;
    this.#request = "woken";
    connection.send(fetch, { maxWaitMs: 0, minBytes: 0, topics: [], wakesSessionId })
      .catch((error) => this.#onLost(connection, error));
  }

  #connect(): void {
    if (this.#isConnecting) return;
    const address = this.#parts.address();
    // The leader's address is unknown. A later metadata update will provide it and trigger another attempt.
    if (address === null) return;
    this.#isConnecting = true;
    const { contact, connection: options } = this.#parts;
    contact.connect((connectTimeoutMs) => ClientConnection.open(address, { ...options, connectTimeoutMs }))
      .then(
        (connection) => {
          this.#isConnecting = false;
          if (this.#closed) return connection.close();
          this.#connection = connection;
          this.#requests.restart(this.#ready());
          this.#pump();
        },
        (error) => {
          this.#isConnecting = false;
          this.#backOff(error);
        },
      );
  }

  #onLost(connection: ClientConnection, error: unknown): void {
    if (this.#connection !== connection) return;
    this.#connection = null;
    this.#request = "none";
    this.#parts.contact.onLost(error);
    connection.close();
    this.#requests.restart(this.#ready());
    this.#backOff(error);
    // The other connection may be dead without knowing it, as after a power cut of the leader.
    this.#link.disconnect();
  }

  #backoffAfter(failures: number): number {
    const { settings, random } = this.#parts;
    return backoffMs(failures, { firstMs: FIRST_BACKOFF_MS, maxMs: settings.backoffMs }, random);
  }

  #backOff(reason: unknown): void {
    if (this.#closed || this.#backoff !== null) return;
    const { leaderId, connection, clock } = this.#parts;
    this.#failure = { sinceMs: this.#failure?.sinceMs ?? clock.monotonicMs(), reason: messageOf(reason) };
    const delayMs = this.#backoffAfter(++this.#failures);
    this.#warnings.warn("could not fetch from a leader", { leader: leaderId, reason: messageOf(reason) });
    this.#backoff = connection.timers.after(delayMs, () => {
      this.#backoff = null;
      this.#pump();
    });
  }

  #onResponse(connection: ClientConnection, response: Decoded<typeof fetch["response"]>): void {
    if (this.#connection !== connection || this.#closed) return;
    this.#request = "none";
    if (response.errorCode !== ErrorCode.NONE) return this.#onRefused(connection, response.errorCode);
    this.#failures = 0;
    this.#failure = null;
    this.#warnings.clear();
    if (response.responses.length > 0) this.#quietMs = 0;
    this.#requests.onResponse(response.sessionId, () => this.#ready());
    for (const { topicId, partitions } of response.responses) {
      const ofTopic = this.#followed.get(topicId as Uuid);
      if (ofTopic === undefined) continue;
      for (const data of partitions) {
        const followed = ofTopic.get(data.partitionIndex);
        if (followed?.isReady !== true) continue;
        // The data is outdated if the request was sent before a truncation, or in another leader epoch.
        if (followed.isAskedFor) this.#take(followed, data);
        else this.#requests.onChanged(followed);
      }
    }
    if (this.#hasExceededQuota) this.#holdThrottled();
    this.#pump();
  }

  /** A quota is shared, so it also holds back the partitions that got nothing in this response. */
  #holdThrottled(): void {
    this.#hasExceededQuota = false;
    for (const followed of this.#ready()) {
      const waitMs = followed.throttleMs(this.#parts.quotas);
      if (waitMs > 0) this.#resume(followed, waitMs);
    }
  }

  #onRefused(connection: ClientConnection, errorCode: number): void {
    switch (errorCode) {
      case ErrorCode.FETCH_SESSION_ID_NOT_FOUND:
      case ErrorCode.INVALID_FETCH_SESSION_EPOCH:
      case ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR:
        this.#requests.restart(this.#ready());
        return this.#pump();
      default:
        this.#onLost(connection, new Error(errorInfo(errorCode).name));
    }
  }

  #take(followed: FollowedPartition, data: FetchedData): void {
    const { errorCode, divergingEpoch } = data;
    if (errorCode !== ErrorCode.NONE) return this.#repairs.onError(followed, errorCode);
    if (divergingEpoch.epoch >= 0 || divergingEpoch.endOffset >= 0) {
      return this.#repairs.cut(followed, data);
    }
    if (followed.hasUnprovenStart(data)) return this.#repairs.restart(followed, data);
    if (followed.needsComparison) return void this.#repairs.compare(followed, { isAccepted: true });
    followed.isFull = !this.#parts.hasRoom(followed.partition);
    if (followed.isFull && data.records !== null && data.records.length > 0) {
      // Drops the records but takes the leader's log start offset, because deleting old records frees space on this
      // disk.
      followed.take({ ...data, records: null });
      return this.#resume(followed, SPACE_CHECK_MS);
    }
    if (followed.entersCompacted(data)) return void this.#repairs.expectCompacted(followed, data);
    const taken = followed.take(data);
    switch (taken) {
      case "grown":
        followed.failures = 0;
        return this.#askOn(followed, data);
      case "idle":
        followed.failures = 0;
        return;
      case "failed":
        return this.#hold(followed);
      case "retry":
        return this.#repairs.onUnfit(followed, data);
    }
  }

  /** Charges the received records to the quotas, and fetches the next ones as soon as the disk has caught up. */
  #askOn(followed: FollowedPartition, { records }: FetchedData): void {
    const bytes = records?.length ?? 0;
    const { isBehind } = followed;
    for (const quota of followed.quotas(this.#parts.quotas)) {
      if (quota.take(bytes) > 0) this.#hasExceededQuota = true;
    }
    // A replica that catches up must not crowd out those in sync.
    const diskMs = followed.partition.log.active.diskDelayMs(isBehind ? "producer" : "follower");
    followed.isDiskBehind = diskMs > 0;
    if (diskMs > 0) this.#resume(followed, diskMs);
    else if (bytes > 0 && !isBehind && this.#tryForwarding(followed)) this.#hold(followed);
    else if (followed.partition.needsFlush) this.#repairs.flush(followed);
    else this.#requests.onChanged(followed);
  }

  /** Offers a partition to the forward link, if both brokers take part in forwarding. */
  #tryForwarding(followed: FollowedPartition): boolean {
    const connection = this.#connection!;
    return this.#parts.settings.isForwarding && connection.versionsOf(forward) !== undefined &&
      this.#link.take(followed, connection.address);
  }

  /** Stops fetching a partition. */
  #hold(followed: FollowedPartition): void {
    if (followed.isReady && followed.isActive) this.#readyCount--;
    followed.isReady = false;
    this.#requests.onUnready(followed);
  }

  /**
   * Fetches a partition again after `delayMs`, and after any truncation, flush, log comparison or throttle that is due.
   */
  #resume(followed: FollowedPartition, delayMs: number, { skipsComparison = false } = {}): void {
    this.#link.drop(followed);
    if (delayMs > 0) {
      this.#hold(followed);
      this.#parts.connection.timers.after(delayMs, () => this.#resume(followed, 0, { skipsComparison }));
      return;
    }
    const { log, role } = followed.partition;
    if (!followed.isActive || log.offline !== null) return;
    // Retries later if the log is still being truncated. The truncation may have started in an earlier leader epoch.
    if (role.isCutting) return this.#resume(followed, RETRY_MS);
    if (followed.partition.needsFlush) return this.#repairs.flush(followed);
    if (followed.needsComparison && !skipsComparison) {
      return void this.#repairs.compare(followed, { isAccepted: false });
    }
    const throttleMs = followed.throttleMs(this.#parts.quotas);
    if (throttleMs > 0) return this.#resume(followed, throttleMs, { skipsComparison });
    followed.isFull = !this.#parts.hasRoom(followed.partition);
    if (!followed.isReady) this.#readyCount++;
    followed.isReady = true;
    this.#requests.onChanged(followed);
    this.#pump();
  }
}
