/**
 * Sends the batches of a producer. It finds the leaders, and limits the requests in flight to each leader. It also
 * handles the responses, and takes care of ordering, sequence numbers and retries.
 */

import { asError, messageOf } from "../../core/errors.ts";
import type { Timer } from "../../platform/platform.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { produce } from "../../protocol/messages/00_produce.ts";
import { retryWaitMs } from "../../platform/time/backoff.ts";
import { Retries } from "../../platform/time/retries.ts";
import type { Cluster } from "../cluster.ts";
import type { ClientConnection } from "../connection/connection.ts";
import { BrokerError, isConnectionError, topicDeleted } from "../errors.ts";
import type { ProducerBatch } from "./batch.ts";
import type { ProducerOptions } from "./options.ts";
import { type IdentityFailure, IdentitySource } from "./identity.ts";
import { LeaderLookup, leaderOf } from "./leader_lookup.ts";
import type { PartitionQueue } from "./queue.ts";
import {
  answersIn,
  type BatchAnswer,
  produceRequestOf,
  type RequestSettings,
  unanswered,
} from "./request.ts";

/** The callbacks through which a sender notifies its producer. */
export interface SenderEvents {
  /** Closes and compresses a batch, and frees its builder for reuse. */
  seal(batch: ProducerBatch): void;
  /** A batch was too large and has been split. */
  onSplit(batch: ProducerBatch, halves: readonly ProducerBatch[]): void;
  /** Called when a batch is stored or has failed. If `error` is null, `answer` contains the batch's offset. */
  onDone(batch: ProducerBatch, error: Error | null, answer: BatchAnswer): void;
  /** Called after a metadata refresh, because leaders or partitions may have changed. */
  onMetadata(): void;
  /** A topic was deleted, and its waiting records have failed. */
  onTopicGone(topic: string): void;
}

/** Errors after which the leaders must be looked up again. */
const staleLeaderCodes: ReadonlySet<number> = new Set([
  ErrorCode.NOT_LEADER_OR_FOLLOWER,
  ErrorCode.LEADER_NOT_AVAILABLE,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  ErrorCode.UNKNOWN_TOPIC_ID,
  ErrorCode.INCONSISTENT_TOPIC_ID,
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.KAFKA_STORAGE_ERROR,
  ErrorCode.REPLICA_NOT_AVAILABLE,
]);

/**
 * If the oldest pending batch of a partition gets one of these errors, the producer restarts the partition's sequence
 * numbers (KIP-360).
 */
const lostSequenceCodes: ReadonlySet<number> = new Set([
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
  ErrorCode.INVALID_PRODUCER_EPOCH,
]);

/** Errors that can be caused by a single record in a batch. */
const wrongRecordCodes: ReadonlySet<number> = new Set([
  ErrorCode.INVALID_RECORD,
  ErrorCode.INVALID_TIMESTAMP,
]);

/** The producer's connection to one broker, with its retry state and its number of requests in flight. */
interface Leader {
  connection: ClientConnection | null;
  opening: boolean;
  readonly retries: Retries;
  inFlight: number;
}

export class Sender {
  readonly #cluster: Cluster;
  readonly #options: ProducerOptions;
  readonly #events: SenderEvents;
  readonly #settings: RequestSettings;
  /** The queues that have waiting batches. The queue that has waited longest is first. */
  readonly #active = new Set<PartitionQueue>();
  /** Maps each batch in flight to the queue of its partition. */
  readonly #queues = new Map<ProducerBatch, PartitionQueue>();
  readonly #leaders = new Map<number, Leader>();
  readonly #identity: IdentitySource;
  readonly #identityRetries: Retries;
  readonly #lookup: LeaderLookup;
  #askingIdentity = false;
  #isEntering = false;
  #pumpIsComing = false;
  #timer: Timer | null = null;
  #timerMs = Infinity;
  #closed = false;
  /** Whether to send batches without waiting for more records. */
  hurry = false;

  constructor(cluster: Cluster, options: ProducerOptions, events: SenderEvents) {
    this.#cluster = cluster;
    this.#options = options;
    this.#events = events;
    this.#identity = new IdentitySource(cluster, options.idempotent, options.transaction?.identity);
    this.#identityRetries = this.#newRetries();
    this.#lookup = new LeaderLookup(cluster, this.#active, {
      retryBackoffMs: options.retryBackoffMs,
      onMetadata: () => events.onMetadata(),
      onTopicGone: (topic) => this.#giveUpTopic(topic),
    });
    this.#settings = {
      acks: options.acks,
      timeoutMs: options.requestTimeoutMs,
      transactionalId: options.transaction?.id ?? null,
      addsPartitions: options.transaction?.protocol === 1,
      topicIdOf: (topic) => cluster.known(topic)?.topicId,
    };
  }

  /**
   * Tells the sender that `queue` has a new batch. The sender either sends the batch now, or sets a timer for the time
   * at which the batch is due.
   */
  wake(queue: PartitionQueue): void {
    this.#active.add(queue);
    const dueMs = queue.dueMs(this.hurry);
    if (dueMs > this.#nowMs()) this.#arm(dueMs);
    else if (this.#options.isShared) this.#pumpNextTurn();
    else this.pump();
  }

  /**
   * Sends in the next iteration of the event loop, so that all records of the current iteration can still be added to
   * the batches.
   */
  #pumpNextTurn(): void {
    if (this.#pumpIsComing) return;
    this.#pumpIsComing = true;
    void this.#cluster.options.timers.yield().then(() => {
      this.#pumpIsComing = false;
      this.pump();
    });
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
  }

  #nowMs(): number {
    return this.#cluster.options.clock.monotonicMs();
  }

  /** Sends the batches that are due and sets the timer for the rest. */
  pump(): void {
    if (this.#closed) return;
    const failure = this.#options.transaction?.failure ?? null;
    if (failure !== null) return this.#onNoIdentity({ reason: failure, isFinal: true });
    const nowMs = this.#nowMs();
    const ready = new Map<number, PartitionQueue[]>();
    let wakeMs = Infinity;
    for (const queue of this.#active) {
      this.#expire(queue, nowMs);
      if (queue.waiting.size === 0) {
        this.#active.delete(queue);
        continue;
      }
      const dueMs = queue.dueMs(this.hurry);
      wakeMs = Math.min(wakeMs, queue.expiresMs);
      if (dueMs > nowMs) {
        wakeMs = Math.min(wakeMs, dueMs);
        continue;
      }
      if (queue.exhausts(this.#identity.current)) this.#identity.renew();
      const leaderId = leaderOf(this.#cluster, queue);
      if (leaderId < 0) this.#lookup.isStale = true;
      else if (ready.has(leaderId)) ready.get(leaderId)!.push(queue);
      else ready.set(leaderId, [queue]);
    }
    if (this.#lookup.isDue(nowMs)) void this.#lookup.refresh().then(() => this.pump());
    if (ready.size > 0 && this.#identity.isMissing) void this.#askIdentity();
    else if (this.#mustEnter(ready)) void this.#enter(ready);
    else {
      for (const [leaderId, queues] of ready) {
        wakeMs = Math.min(wakeMs, this.#feed(leaderId, queues, nowMs));
      }
    }
    this.#arm(wakeMs);
  }

  /** Whether partitions must first be added to the transaction. */
  #mustEnter(ready: ReadonlyMap<number, readonly PartitionQueue[]>): boolean {
    const { transaction } = this.#options;
    return transaction !== undefined && [...ready.values()].flat().some((queue) => !transaction.has(queue));
  }

  async #enter(ready: ReadonlyMap<number, readonly PartitionQueue[]>): Promise<void> {
    if (this.#isEntering) return;
    this.#isEntering = true;
    const { transaction } = this.#options;
    await transaction?.enter([...ready.values()].flat().filter((queue) => !transaction.has(queue)));
    this.#isEntering = false;
    this.pump();
  }

  /** Sends requests to one broker, up to its in-flight limit. Returns the time at which to continue. */
  #feed(leaderId: number, queues: readonly PartitionQueue[], nowMs: number): number {
    let leader = this.#leaders.get(leaderId);
    if (leader === undefined) {
      leader = { connection: null, opening: false, retries: this.#newRetries(), inFlight: 0 };
      this.#leaders.set(leaderId, leader);
    }
    if (leader.connection === null || leader.connection.closed) {
      if (leader.retries.notBeforeMs > nowMs) return leader.retries.notBeforeMs;
      if (!leader.opening) void this.#open(leaderId, leader);
      return Infinity;
    }
    let ready = [...queues];
    while (leader.inFlight < this.#options.maxInFlight && ready.length > 0) {
      const batches = this.#takeBatches(ready);
      void this.#transmit(leader, leader.connection, batches);
      ready = ready.filter((queue) => queue.dueMs(this.hurry) <= nowMs);
    }
    return Infinity;
  }

  /**
   * Takes one batch from each queue until the request is full. Queues that supplied a batch move to the end of the
   * order, so that no partition starves.
   */
  #takeBatches(queues: readonly PartitionQueue[]): ProducerBatch[] {
    const batches: ProducerBatch[] = [];
    let bytes = 0;
    for (const queue of queues) {
      const head = queue.waiting.first()!;
      if (batches.length > 0 && bytes + head.sizeBytes > this.#options.maxRequestBytes) break;
      if (head.isOpen) this.#events.seal(head);
      bytes += head.sizeBytes;
      batches.push(queue.take(this.#identity.current));
      this.#active.delete(queue);
      if (queue.waiting.size > 0) this.#active.add(queue);
      this.#queues.set(head, queue);
    }
    return batches;
  }

  async #transmit(
    leader: Leader,
    connection: ClientConnection,
    batches: readonly ProducerBatch[],
  ): Promise<void> {
    leader.inFlight++;
    try {
      const { request, maxVersion, sizeBytes } = produceRequestOf(batches, this.#settings);
      const response = await connection.send(produce, request, {
        version: maxVersion,
        sizeHintBytes: sizeBytes,
        noResponse: this.#options.acks === 0,
      });
      leader.retries.reset();
      const answers = this.#options.acks === 0 ? null : answersIn(response, batches, this.#settings);
      batches.forEach((batch, index) => {
        const answer = answers === null ? unanswered : answers[index];
        if (answer) this.#onAnswer(batch, answer);
        else {
          this.#onRefusal(batch, new Error("the partition is missing from the broker's response"), {
            retriable: true,
          });
        }
      });
    } catch (error) {
      this.#onLostConnection(leader, batches, error);
    } finally {
      leader.inFlight--;
    }
    this.pump();
  }

  #onLostConnection(leader: Leader, batches: readonly ProducerBatch[], error: unknown): void {
    const reason = asError(error);
    const retriable = isConnectionError(error);
    if (retriable) {
      this.#cluster.options.logger.warn("lost the connection to a broker", { reason: reason.message });
      this.#backOff(leader);
    }
    for (const batch of batches) this.#onRefusal(batch, reason, { retriable });
  }

  #backOff(leader: Leader): void {
    leader.retries.postpone();
    this.#lookup.isStale = true;
  }

  #newRetries(): Retries {
    return new Retries(this.#cluster.options, { backoffMs: this.#options.retryBackoffMs });
  }

  #onAnswer(batch: ProducerBatch, answer: BatchAnswer): void {
    const { errorCode } = answer;
    // DUPLICATE_SEQUENCE_NUMBER counts as success: an earlier attempt stored the batch, but its response was lost.
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.DUPLICATE_SEQUENCE_NUMBER) {
      this.#queueOf(batch).stored(batch);
      this.#events.onDone(batch, null, answer);
      return;
    }
    if (batch.count > 1 && this.#mayHelpToSplit(errorCode)) return this.#split(batch);
    if (staleLeaderCodes.has(errorCode)) this.#lookup.isStale = true;
    const error = new BrokerError(`${batch.topic}-${batch.partition}`, errorCode, answer.errorMessage);
    const lostSequence = this.#options.idempotent && lostSequenceCodes.has(errorCode);
    this.#onRefusal(batch, error, { retriable: error.retriable || lostSequence, lostSequence, answer });
  }

  /**
   * Whether splitting a rejected batch in two may help. If the batch was too large, the halves may fit. If it has an
   * invalid record, the half without that record can be stored.
   */
  #mayHelpToSplit(errorCode: number): boolean {
    return errorCode === ErrorCode.MESSAGE_TOO_LARGE ||
      (this.#options.isShared && wrongRecordCodes.has(errorCode));
  }

  #queueOf(batch: ProducerBatch): PartitionQueue {
    const queue = this.#queues.get(batch)!;
    this.#queues.delete(batch);
    return queue;
  }

  #onRefusal(
    batch: ProducerBatch,
    error: Error,
    why: { readonly retriable: boolean; readonly lostSequence?: boolean; readonly answer?: BatchAnswer },
  ): void {
    const queue = this.#queueOf(batch);
    queue.answered(batch);
    batch.lastError = error;
    batch.attempts++;
    batch.mayBeStored = why.lostSequence !== true;
    const isLost = why.lostSequence === true && !queue.hasEarlier(batch);
    // In a transaction, lost sequence numbers are a fatal error. Restarting the numbers needs a new producer epoch, and
    // the epoch cannot change during a transaction.
    const isFinal = !why.retriable || (isLost && this.#options.transaction !== undefined);
    if (isFinal || this.#closed) return this.#fail(queue, batch, error, why.answer);
    // Restarts the sequence numbers if the broker rejected the sequence number of the oldest pending batch (`isLost`).
    // Any later batch is simply retried, because it is out of order only as a result of an earlier batch's failure.
    if (isLost) queue.restartSequences();
    const { retryBackoffMs } = this.#options;
    queue.notBeforeMs = this.#nowMs() +
      retryWaitMs(batch.attempts, retryBackoffMs, this.#cluster.options.random);
    this.#options.onRetry?.(error, batch.attempts);
    this.#putBack(queue, [batch]);
  }

  #putBack(queue: PartitionQueue, batches: readonly ProducerBatch[]): void {
    queue.putBack(batches);
    this.#active.add(queue);
  }

  #split(batch: ProducerBatch): void {
    const queue = this.#queueOf(batch);
    queue.answered(batch);
    const halves = batch.split(this.#options.compression);
    // Marks the two halves of the batch as retries. Retries are sent one at a time, so no other batch can be stored
    // between the halves.
    for (const half of halves) half.attempts = Math.max(half.attempts, 1);
    this.#events.onSplit(batch, halves);
    this.#putBack(queue, halves);
  }

  #fail(queue: PartitionQueue, batch: ProducerBatch, error: Error, answer: BatchAnswer = unanswered): void {
    const { transaction } = this.#options;
    if (transaction !== undefined) transaction.failure ??= error;
    // Restarts the sequence numbers, because the failed batch leaves a gap in them.
    if (batch.sequence !== null) queue.restartSequences();
    this.#events.onDone(batch, error, answer);
  }

  /** Fails batches that have exceeded their delivery timeout. */
  #expire(queue: PartitionQueue, nowMs: number): void {
    while (queue.expiresMs <= nowMs) {
      const { lastError } = queue.waiting.first()!;
      const reason = lastError === null ? "no leader was found" : messageOf(lastError);
      const { deliveryTimeoutMs } = this.#options;
      const action = `${queue.topic}-${queue.partition}: delivery timed out after ${deliveryTimeoutMs} ms`;
      this.#failFirst(queue, new BrokerError(action, ErrorCode.REQUEST_TIMED_OUT, reason));
    }
  }

  /** Fails the first waiting batch of a queue. */
  #failFirst(queue: PartitionQueue, error: Error): void {
    const batch = queue.waiting.takeFirst()!;
    if (batch.isOpen) this.#events.seal(batch);
    this.#fail(queue, batch, error);
  }

  async #open(leaderId: number, leader: Leader): Promise<void> {
    leader.opening = true;
    try {
      leader.connection = await this.#cluster.connectionTo(leaderId);
    } catch (error) {
      const reason = asError(error);
      this.#cluster.options.logger.warn("cannot connect to a broker", {
        broker: leaderId,
        reason: reason.message,
      });
      for (const queue of this.#active) {
        const head = queue.waiting.first();
        if (head !== undefined && leaderOf(this.#cluster, queue) === leaderId) head.lastError = reason;
      }
      this.#backOff(leader);
    } finally {
      leader.opening = false;
    }
    this.pump();
  }

  async #askIdentity(): Promise<void> {
    if (this.#askingIdentity) return;
    this.#askingIdentity = true;
    const failure = await this.#identity.ask(this.#options.requestTimeoutMs);
    if (failure === null) this.#identityRetries.reset();
    else {
      this.#onNoIdentity(failure);
      if (!failure.isFinal) await this.#identityRetries.next();
    }
    this.#askingIdentity = false;
    this.pump();
  }

  #onNoIdentity({ reason, isFinal }: IdentityFailure): void {
    for (const queue of [...this.#active]) {
      const head = queue.waiting.first();
      if (head !== undefined) head.lastError = reason;
      while (isFinal && queue.waiting.size > 0) this.#failFirst(queue, reason);
    }
  }

  #giveUpTopic(topic: string): void {
    this.#events.onTopicGone(topic);
    const error = topicDeleted(topic);
    for (const queue of [...this.#active]) {
      while (queue.topic === topic && queue.waiting.size > 0) this.#failFirst(queue, error);
    }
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
