/**
 * Sends the batches of a producer. It finds the leaders, limits the requests in flight to each leader, and watches the
 * time limits. {@link Outcomes} decides what becomes of a batch after its response.
 *
 * `pump` drives all of it, and runs again after each response, lookup and timer. Before it sends, it obtains a producer
 * id and adds new partitions to the transaction, where needed.
 */

import { addTo } from "../../common/core/collections/lists.ts";
import { asError } from "../../common/core/errors.ts";
import { WarningLimiter } from "../../common/core/warning_limiter.ts";
import type { Timer } from "../../common/platform/platform.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { produce } from "../../common/protocol/messages/00_produce.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import type { Cluster } from "../cluster.ts";
import type { ClientConnection } from "../connection/connection.ts";
import {
  BrokerError,
  isConnectionError,
  isRetriable,
  mustSucceed,
  unreachableBrokerText,
} from "../errors.ts";
import { EVERY_MINUTE, SILENT_MS, warnOfThrottle } from "../warnings.ts";
import { keyOf } from "../group/topic_partitions.ts";
import type { ProducerBatch } from "./batch.ts";
import type { ProducerOptions } from "./options.ts";
import { LeaderLookup, leaderOf } from "./leader_lookup.ts";
import { type BatchEvents, Outcomes } from "./outcomes.ts";
import type { PartitionQueue, ProducerIdentity } from "./queue.ts";
import { staleLeaderCodes } from "./refusals.ts";
import { bytesInRequest, type Part, produceRequestOf, type RequestSettings, responsesIn } from "./request.ts";
import { initProducerId } from "../../common/protocol/messages/22_init_producer_id.ts";
import { NetworkError } from "../../common/platform/network/network.ts";
import { formatAddress } from "../../common/platform/network/address.ts";

/** The callbacks through which a sender notifies its producer. */
export interface SenderEvents extends BatchEvents {
  /** Closes and compresses a batch, if it is open, and drops its withdrawn records. */
  seal(batch: ProducerBatch): void;
  /** Called after a metadata refresh, because leaders or partitions may have changed. */
  onMetadata(): void;
  /** Whether the brokers may create a topic that is missing. */
  mayCreate(topic: string): boolean;
  /** A topic was deleted or may not be used, and its waiting records are about to fail. */
  onTopicGone(topic: string): void;
}

/** Only a single batch makes a request larger than this, which is `max.request.size` of Kafka's producer. */
const REQUEST_BYTES = 1_048_576;
/** A batch takes no records after this long, or they would get too little of the delivery timeout. */
const OPEN_MS = 1_000;
/** A batch that has failed this often is worth a warning, however young it is. */
const SILENT_ATTEMPTS = 5;

export class Sender {
  readonly outcomes: Outcomes;
  readonly #cluster: Cluster;
  readonly #options: ProducerOptions;
  readonly #events: SenderEvents;
  readonly #settings: RequestSettings;
  /** The queues with batches that wait or are in flight. The queue that has waited longest is first. */
  readonly #active = new Set<PartitionQueue>();
  readonly #links = new Map<number, LeaderLink>();
  readonly #identity: IdentitySource;
  readonly #identityRetries: Retries;
  readonly #lookup: LeaderLookup;
  readonly #warnings: WarningLimiter;
  #askingIdentity = false;
  #isAddingPartitions = false;
  #isPumpScheduled = false;
  #timer: Timer | null = null;
  #timerMs = Infinity;
  #closed = false;
  /** Whether to send batches without waiting for more records. */
  hurry = false;

  constructor(cluster: Cluster, options: ProducerOptions, events: SenderEvents) {
    this.#cluster = cluster;
    this.#options = options;
    this.#events = events;
    this.outcomes = new Outcomes(cluster.options, options, events);
    this.#warnings = new WarningLimiter(cluster.options, EVERY_MINUTE);
    this.#identity = new IdentitySource(cluster, options.idempotent, options.transaction?.identity);
    this.#identityRetries = new Retries(cluster.options, { backoffMs: options.retryBackoffMs });
    this.#lookup = new LeaderLookup(cluster, this.#active, {
      retryBackoffMs: options.retryBackoffMs,
      onMetadata: () => events.onMetadata(),
      mayCreate: (topic) => events.mayCreate(topic),
      onTopicGone: (topic, error) => this.#giveUpTopic(topic, error),
    });
    this.#settings = {
      acks: options.acks,
      timeoutMs: options.requestTimeoutMs,
      transactionalId: options.transaction?.id ?? null,
      addsPartitions: options.transaction?.protocol === 1,
    };
  }

  /**
   * Tells the sender that `queue` has a new batch. The sender either sends the batch now, or sets a timer for the time
   * at which the batch is due.
   */
  wake(queue: PartitionQueue): void {
    this.#active.add(queue);
    const nowMs = this.#nowMs();
    const dueMs = queue.dueMs(nowMs, this.hurry);
    if (dueMs > nowMs) this.#arm(Math.min(dueMs, nowMs + Math.min(OPEN_MS, this.#options.deliveryTimeoutMs)));
    else if (this.#options.isShared) this.pumpNextTurn(queue);
    else this.pump();
  }

  /**
   * Sends in the next iteration of the event loop, so that all records of the current iteration can still be added to
   * the batches.
   */
  pumpNextTurn(queue: PartitionQueue): void {
    this.#active.add(queue);
    if (this.#isPumpScheduled) return;
    this.#isPumpScheduled = true;
    void this.#cluster.options.timers.yield().then(() => {
      this.#isPumpScheduled = false;
      this.pump();
    });
  }

  /** Requests a new producer id before the next batch is sent. */
  renewIdentity(): void {
    if (this.#options.idempotent) this.#identity.renew();
  }

  close(): void {
    this.#closed = this.outcomes.isClosed = true;
    this.#timer?.cancel();
  }

  #nowMs(): number {
    return this.#cluster.options.clock.monotonicMs();
  }

  /** Sends the batches that are due and sets the timer for the rest. */
  pump(): void {
    if (this.#closed) return;
    const failure = this.#options.transaction?.failure ?? null;
    if (failure !== null) this.#onCannotSend({ reason: failure, isFinal: true });
    const nowMs = this.#nowMs();
    const ready = new Map<number, PartitionQueue[]>();
    let wakeMs = Infinity;
    for (const queue of this.#active) {
      wakeMs = Math.min(wakeMs, this.#enforceDeadlines(queue, nowMs));
      const dueMs = queue.dueMs(nowMs, this.hurry);
      if (dueMs > nowMs) {
        wakeMs = Math.min(wakeMs, dueMs);
        continue;
      }
      if (queue.exhausts(this.#identity.current)) this.#identity.renew();
      const leaderId = leaderOf(this.#cluster, queue);
      if (leaderId < 0) this.#lookup.isStale = true;
      else if (queue.maySendTo(leaderId)) addTo(ready, leaderId, queue);
    }
    if (this.#lookup.isDue(nowMs)) void this.#lookup.refresh().then(() => this.pump());
    if (ready.size > 0 && this.#identity.isMissing) void this.#askIdentity();
    else if (this.#mustAddPartitions(ready)) void this.#addPartitionsToTransaction(ready);
    else {
      for (const [leaderId, queues] of ready) {
        wakeMs = Math.min(wakeMs, this.#sendToBroker(leaderId, queues, nowMs));
      }
    }
    this.#arm(wakeMs);
  }

  /** Fails the batches that are too old, and warns of a queue that makes no progress. Returns when to look again. */
  #enforceDeadlines(queue: PartitionQueue, nowMs: number): number {
    const { deliveryTimeoutMs, lingerMs, timesOutOnSilence } = this.#options;
    let oldest = queue.oldest;
    if (oldest?.attempts === 0 && nowMs - oldest.createdMs > OPEN_MS) this.#noteProgress(queue);
    const restartMs = timesOutOnSilence ? queue.progressMs : -Infinity;
    for (
      ;
      oldest !== undefined && Math.max(oldest.createdMs, restartMs) + deliveryTimeoutMs <= nowMs;
      oldest = queue.oldest
    ) {
      const action = `${keyOf(queue)}: delivery timed out after ${deliveryTimeoutMs} ms`;
      const reason = oldest.lastError?.message ?? this.#whyWaiting(queue);
      this.outcomes.giveUp(queue, oldest, new BrokerError(action, ErrorCode.REQUEST_TIMED_OUT, reason));
    }
    if (oldest === undefined) {
      if (queue.inFlight.length === 0) this.#active.delete(queue);
      return Infinity;
    }
    const { open } = queue;
    if (open !== undefined && nowMs - open.createdMs > OPEN_MS + lingerMs) this.#events.seal(open);
    const waitedMs = nowMs - Math.max(oldest.createdMs + lingerMs, queue.progressMs);
    if (waitedMs >= SILENT_MS || oldest.attempts >= SILENT_ATTEMPTS) {
      const reason = oldest.lastError?.message ?? `${keyOf(queue)}: ${this.#whyWaiting(queue)}`;
      this.#warnings.warn("failed to produce records; retrying", { reason }, { key: queue.topic });
    }
    return Math.min(Math.max(oldest.createdMs, restartMs) + deliveryTimeoutMs, nowMs + OPEN_MS);
  }

  /** A batch that has never failed only waits for its turn, as long as the connection to its leader moves bytes. */
  #noteProgress(queue: PartitionQueue): void {
    const link = this.#links.get(queue.inFlight.length > 0 ? queue.sentTo : leaderOf(this.#cluster, queue));
    if (link?.connection && link.inFlight > 0) {
      queue.progressMs = Math.max(queue.progressMs, link.connection.progressMs);
    }
  }

  #whyWaiting(queue: PartitionQueue): string {
    const leaderId = leaderOf(this.#cluster, queue);
    if (leaderId < 0) return "no leader was found";
    const isThrottled = (this.#links.get(leaderId)?.throttledUntilMs ?? 0) > this.#nowMs();
    return `broker ${leaderId} ${isThrottled ? "throttles this client" : "has not responded"}`;
  }

  /** Whether partitions must first be added to the transaction. */
  #mustAddPartitions(ready: ReadonlyMap<number, readonly PartitionQueue[]>): boolean {
    const { transaction } = this.#options;
    return transaction !== undefined && [...ready.values()].flat().some((queue) => !transaction.has(queue));
  }

  async #addPartitionsToTransaction(ready: ReadonlyMap<number, readonly PartitionQueue[]>): Promise<void> {
    if (this.#isAddingPartitions) return;
    this.#isAddingPartitions = true;
    const { transaction } = this.#options;
    await transaction?.enter([...ready.values()].flat().filter((queue) => !transaction.has(queue)));
    this.#isAddingPartitions = false;
    this.pump();
  }

  /** Sends requests to one broker, up to its in-flight limit. Returns the time at which to continue. */
  #sendToBroker(leaderId: number, queues: readonly PartitionQueue[], nowMs: number): number {
    let link = this.#links.get(leaderId);
    if (link === undefined) {
      this.#links.set(leaderId, link = new LeaderLink(this.#cluster, leaderId, this.#options.retryBackoffMs));
    }
    if (link.throttledUntilMs > nowMs) return link.throttledUntilMs;
    const { connection } = link;
    if (connection === null) {
      if (link.retries.notBeforeMs > nowMs) return link.retries.notBeforeMs;
      if (!link.isOpening) void this.#open(link);
      return Infinity;
    }
    let ready = queues;
    while (
      link.inFlight < this.#options.maxInFlight && ready.length > 0 && link.isWritable(() => this.pump())
    ) {
      const parts = this.#takeBatches(ready, leaderId);
      void this.#transmit(link, connection, parts);
      ready = [...ready.slice(parts.length), ...ready.slice(0, parts.length)]
        .filter((queue) => queue.dueMs(nowMs, this.hurry) <= nowMs);
    }
    return Infinity;
  }

  /**
   * Takes one batch from each queue until the request is full. Queues that supplied a batch move to the end of the
   * order, so that no partition starves.
   */
  #takeBatches(queues: readonly PartitionQueue[], leaderId: number): Part[] {
    const parts: Part[] = [];
    let leftBytes = Math.min(REQUEST_BYTES, this.#options.maxRequestBytes);
    for (const queue of queues) {
      const head = queue.waiting.first()!;
      if (parts.length > 0 && bytesInRequest(head) > leftBytes) break;
      this.#events.seal(head);
      this.outcomes.splitToFit(queue);
      const batch = queue.take(this.#identity.current, leaderId);
      leftBytes -= bytesInRequest(batch);
      parts.push({ queue, batch });
      this.#active.delete(queue);
      this.#active.add(queue);
    }
    return parts;
  }

  async #transmit(link: LeaderLink, connection: ClientConnection, parts: readonly Part[]): Promise<void> {
    link.inFlight++;
    const { request, maxVersion, sizeBytes } = produceRequestOf(parts, this.#settings);
    const options = { version: maxVersion, sizeHintBytes: sizeBytes, noResponse: this.#options.acks === 0 };
    await connection.send(produce, request, options).then((response) => {
      link.retries.reset();
      const throttleTimeMs = response?.throttleTimeMs ?? 0;
      if (throttleTimeMs > 0) link.throttledUntilMs = this.#nowMs() + throttleTimeMs;
      warnOfThrottle(this.#warnings, { brokerId: link.brokerId, throttleTimeMs });
      responsesIn(response, parts).forEach((result, index) => {
        if (result !== null && staleLeaderCodes.has(result.errorCode)) this.#lookup.isStale = true;
        this.outcomes.onResponse(parts[index]!, result);
      });
    }, (error) => this.#onLostConnection(link, parts, asError(error)));
    link.inFlight--;
    this.pump();
  }

  #onLostConnection(link: LeaderLink, parts: readonly Part[], reason: Error): void {
    const isRetriable = isConnectionError(reason);
    if (isRetriable && !this.#closed) {
      this.#cluster.options.logger.debug("lost the connection to a broker", { reason: reason.message });
      link.retries.postpone();
      this.#lookup.isStale = true;
    }
    for (const part of parts) this.outcomes.onNoResponse(part, reason, { isRetriable });
  }

  async #open(link: LeaderLink): Promise<void> {
    const reason = await link.open();
    if (reason !== null && !this.#closed) {
      const fields = { broker: link.brokerId, reason: reason.message };
      this.#cluster.options.logger.debug("cannot connect to a broker", fields);
      for (const queue of this.#active) {
        const head = queue.waiting.first();
        if (head !== undefined && leaderOf(this.#cluster, queue) === link.brokerId) head.lastError = reason;
      }
      this.#lookup.isStale = true;
    }
    this.pump();
  }

  async #askIdentity(): Promise<void> {
    if (this.#askingIdentity) return;
    this.#askingIdentity = true;
    const failure = await this.#identity.ask(this.#options.requestTimeoutMs);
    if (failure === null) this.#identityRetries.reset();
    else {
      this.#onCannotSend(failure);
      if (!failure.isFinal) await this.#identityRetries.next();
    }
    this.#askingIdentity = false;
    this.pump();
  }

  /**
   * Records why nothing can be sent: no producer id, or a failed transaction. A final error fails all waiting batches.
   */
  #onCannotSend({ reason, isFinal }: IdentityFailure): void {
    for (const queue of [...this.#active]) {
      const head = queue.waiting.first();
      if (head !== undefined) head.lastError = reason;
      if (isFinal) this.#giveUpWaiting(queue, reason);
    }
  }

  #giveUpTopic(topic: string, error: Error): void {
    this.#events.onTopicGone(topic);
    for (const queue of [...this.#active]) if (queue.topic === topic) this.#giveUpWaiting(queue, error);
  }

  #giveUpWaiting(queue: PartitionQueue, error: Error): void {
    while (queue.waiting.size > 0) this.outcomes.giveUp(queue, queue.waiting.first()!, error);
  }

  #arm(atMs: number): void {
    if (this.#closed || atMs >= this.#timerMs) return;
    this.#timer?.cancel();
    this.#timerMs = atMs;
    this.#timer = this.#cluster.options.timers.after(Math.max(0, atMs - this.#nowMs()), () => {
      this.#timerMs = Infinity;
      this.#timer = null;
      this.pump();
    });
  }
}

/** The reason why a producer id could not be obtained. */
interface IdentityFailure {
  readonly reason: Error;
  /** Whether a retry will not help. */
  readonly isFinal: boolean;
}

/** Requests the id and epoch of an idempotent producer (InitProducerId, KIP-98). */
class IdentitySource {
  readonly #cluster: Cluster;
  #isWanted: boolean;
  #current: ProducerIdentity | null = null;

  /**
   * `isWanted` is true if the producer is idempotent and so needs an id. A transactional producer already has an id and
   * epoch, and passes them as `given`.
   */
  constructor(cluster: Cluster, isWanted: boolean, given: ProducerIdentity | null = null) {
    this.#cluster = cluster;
    this.#isWanted = isWanted && given === null;
    this.#current = given;
  }

  /** The producer's id and epoch; null if it has none yet. */
  get current(): ProducerIdentity | null {
    return this.#current;
  }

  /** Whether the producer needs an id before it can send. */
  get isMissing(): boolean {
    return this.#isWanted;
  }

  /** Marks that a new producer id is needed, because the old id has reached its maximum epoch or is of another cluster. */
  renew(): void {
    this.#isWanted = true;
  }

  /**
   * Sends one InitProducerId request to any broker. Only connection errors are retried. Returns the failure, or null on
   * success.
   */
  async ask(transactionTimeoutMs: number): Promise<IdentityFailure | null> {
    try {
      const request = { transactionalId: null, transactionTimeoutMs };
      const response = await this.#cluster.sendToAny(initProducerId, request);
      mustSucceed("cannot get a producer id", response);
      this.#current = { id: response.producerId, epoch: response.producerEpoch };
      this.#isWanted = false;
      return null;
    } catch (error) {
      return { reason: asError(error), isFinal: !isRetriable(error) };
    }
  }
}

/** A producer's connection to one broker: when it may be used, and how many requests are in flight on it. */
class LeaderLink {
  readonly brokerId: number;
  /** The back-off after a lost connection. */
  readonly retries: Retries;
  inFlight = 0;
  /** The broker reads no request before this time, on the monotonic clock, because of a quota (KIP-219). */
  throttledUntilMs = 0;
  isOpening = false;
  readonly #cluster: Cluster;
  #connection: ClientConnection | null = null;
  #obstacle: Promise<unknown> | null = null;

  constructor(cluster: Cluster, brokerId: number, retryBackoffMs: number) {
    this.#cluster = cluster;
    this.brokerId = brokerId;
    this.retries = new Retries(cluster.options, { backoffMs: retryBackoffMs });
  }

  /** The open connection, or null. */
  get connection(): ClientConnection | null {
    return this.#connection?.closed === false ? this.#connection : null;
  }

  /**
   * Whether a request would leave at once. If not, `onChange` is called when that may have changed. Records wait in
   * their queue until then, because they can be withdrawn or time out only there.
   */
  isWritable(onChange: () => void): boolean {
    const obstacle = this.connection?.obstacle ?? null;
    if (obstacle !== this.#obstacle) obstacle?.then(onChange, onChange);
    this.#obstacle = obstacle;
    return obstacle === null;
  }

  /** Connects. Resolves with the error, or with null on success. */
  async open(): Promise<Error | null> {
    this.isOpening = true;
    try {
      this.#connection = await this.#cluster.connectionTo(this.brokerId);
      return null;
    } catch (error) {
      this.retries.postpone();
      const address = this.#cluster.brokers.get(this.brokerId);
      if (!(error instanceof NetworkError) || address === undefined) return asError(error);
      const where = formatAddress(address);
      const reason = error.message.includes(where) ? error.message : `${where}: ${error.message}`;
      return new NetworkError(error.code, unreachableBrokerText(this.brokerId, reason));
    } finally {
      this.isOpening = false;
    }
  }
}
