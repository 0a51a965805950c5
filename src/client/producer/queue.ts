/**
 * The queue of one partition's batches. It holds the waiting batches in order, and the batches in flight. It decides
 * when the next batch may be sent without breaking the order, and assigns sequence numbers (KIP-98, KIP-360).
 *
 * Each partition has its own copy of the producer id and epoch. To restart its sequence numbers, the queue increments
 * that epoch locally, without a request.
 */

import { assert } from "../../common/core/assert.ts";
import type { Long } from "../../common/core/bytes/long.ts";
import { Deque } from "../../common/core/collections/deque.ts";
import { type ProducerBatch, sequenceAfter } from "./batch.ts";
import type { ProducerOptions } from "./options.ts";

/** The id and epoch of a producer. */
export interface ProducerIdentity {
  readonly id: Long;
  readonly epoch: number;
}

const MAX_EPOCH = 32767;
/**
 * A broker remembers this many recent batches of each producer. If one of them is resent, the broker recognises it as a
 * duplicate.
 */
const BATCHES_REMEMBERED = 5;
/** How long after an acknowledgement the broker certainly still knows the producer, in milliseconds. */
const KNOWN_MS = 1_000;

type QueueOptions = Pick<
  ProducerOptions,
  "idempotent" | "lingerMs" | "acks" | "batchBytes" | "maxBatchBytes"
>;

export class PartitionQueue {
  readonly topic: string;
  readonly partition: number;
  readonly waiting = new Deque<ProducerBatch>();
  readonly inFlight: ProducerBatch[] = [];
  /** The broker to which the batches in flight were sent. */
  sentTo = -1;
  /** No batch is sent before this time, on the monotonic clock. It marks the end of a back-off. */
  notBeforeMs = 0;
  /** When the last batch was stored, on the monotonic clock. */
  storedMs = -Infinity;
  /** When a batch was last stored, or the requests ahead of its first attempt last moved. */
  progressMs = -Infinity;
  /**
   * Whether the broker may have, or may still get, sequence numbers that the producer has given up. A later batch that
   * may be stored must then keep its numbers: with new ones, the broker could not tell that it is a duplicate.
   */
  isUnresolved = false;
  readonly #options: QueueOptions;
  #maxBatchBytes: number;
  /** The size of the smallest batch of several records that the topic has refused. */
  #refusedBytes = Infinity;
  #topicId = "";
  #identity: ProducerIdentity | null = null;
  #nextSequence = 0;
  /**
   * Whether the sequence numbers must restart at 0 in a new producer epoch. The restart waits until no batch is in
   * flight.
   */
  #mustRestart = false;
  /** Until when the broker is known to check this producer's sequence numbers, on the monotonic clock. */
  #knownUntilMs = -Infinity;

  constructor(topic: string, partition: number, options: QueueOptions) {
    this.topic = topic;
    this.partition = partition;
    this.#options = options;
    // Without acknowledgements, nobody would notice that a topic refuses the larger batches.
    this.#maxBatchBytes = this.isAcknowledged ? options.maxBatchBytes ?? 0 : 0;
  }

  /**
   * The size limit of the open batch. It doubles with each batch that waits ahead, because only five batches can be in
   * flight during a round trip.
   */
  get batchBytes(): number {
    const { batchBytes } = this.#options;
    const ahead = this.waiting.size - 1;
    return ahead <= 0
      ? batchBytes
      : Math.max(batchBytes, Math.min(this.#maxBatchBytes, batchBytes * (1 << Math.min(ahead, 16))));
  }

  /** Keeps later batches below the size of one that the topic has refused. */
  onTooLarge({ sizeBytes, count }: ProducerBatch): void {
    this.#maxBatchBytes = Math.min(this.#maxBatchBytes, sizeBytes / 2);
    if (count > 1) this.#refusedBytes = Math.min(this.#refusedBytes, sizeBytes);
  }

  /** Whether the next batch is nearly as large as a refused one, and is safe to split. */
  get isNextTooLarge(): boolean {
    const { sizeBytes, count, mayBeStored } = this.waiting.first()!;
    return sizeBytes > 0.75 * this.#refusedBytes && count > 1 && !mayBeStored;
  }

  /** The id of the topic for which the records' partition was chosen. */
  get topicId(): string {
    return this.#topicId;
  }

  /** Whether a broker responds to the batches, so that a refused one can be sent again. */
  get isAcknowledged(): boolean {
    return this.#options.acks !== 0;
  }

  useTopicId(topicId: string): void {
    if (topicId === this.#topicId) return;
    assert(this.inFlight.length === 0, "a queue changes its topic while no batch is in flight");
    this.#topicId = topicId;
    this.#knownUntilMs = -Infinity;
  }

  /** The batch that accepts records, or undefined. */
  get open(): ProducerBatch | undefined {
    const last = this.waiting.last();
    return last?.isOpen === true ? last : undefined;
  }

  /** The oldest batch whose records have no result yet. */
  get oldest(): ProducerBatch | undefined {
    const head = this.waiting.first();
    const sent = this.inFlight.find((batch) => !batch.isDone);
    return sent !== undefined && sent.createdOrder <= (head?.createdOrder ?? Infinity) ? sent : head;
  }

  /**
   * Returns the time at which the next batch may be sent, on the monotonic clock. Returns Infinity if the batch must
   * wait for a response. With `hurry`, batches do not wait for more records.
   */
  dueMs(nowMs: number, hurry: boolean): number {
    const head = this.waiting.first();
    if (head === undefined || this.#isHeldBack(head, nowMs)) return Infinity;
    const fullMs = hurry || !head.isOpen || this.waiting.size > 1
      ? 0
      : head.createdMs + this.#options.lingerMs;
    return Math.max(fullMs, this.notBeforeMs);
  }

  /** Whether the next batch must wait for the responses to the batches in flight, because it could overtake them. */
  #isHeldBack(head: ProducerBatch, nowMs: number): boolean {
    const { inFlight } = this;
    // With acks=0 a batch is never retried, so batches cannot be reordered.
    if (inFlight.length === 0 || !this.isAcknowledged) return false;
    if (!this.#options.idempotent || this.#mustRestart || head.attempts > 0) return true;
    // A broker accepts any sequence number from a producer that it does not know. If it refused the first batch, it
    // would store the second.
    if (nowMs > this.#knownUntilMs) return true;
    // A broker can detect duplicates only among a producer's last few batches, so no more batches may be in flight.
    // After a leader change, all batches in flight are resent, and the new leader must detect each duplicate.
    if (inFlight.length >= BATCHES_REMEMBERED) return true;
    return inFlight[0]!.attempts > 0;
  }

  /**
   * Whether the next batch may go to this broker. Batches in flight to a former leader must complete first. Later
   * batches would otherwise be stored before them, or make the new leader forget that it has them.
   */
  maySendTo(brokerId: number): boolean {
    return this.inFlight.length === 0 || this.sentTo === brokerId;
  }

  /** Whether the producer needs a new id, because `identity` has used up its epochs. */
  exhausts(identity: ProducerIdentity | null): boolean {
    return this.#mustRestart && this.#identity?.id === identity?.id && this.#identity?.epoch === MAX_EPOCH;
  }

  /**
   * Removes the next batch from the queue for sending. The batch must be sealed. If it has no sequence number yet, it
   * gets one.
   */
  take(identity: ProducerIdentity | null, brokerId: number): ProducerBatch {
    // The restart of the sequence numbers must wait if an earlier attempt may have delivered the next batch. If that
    // batch got a new sequence number, the broker would not detect the duplicate and would store the batch twice.
    if (this.#mustRestart && !this.waiting.first()!.mayBeStored) this.#restart();
    const batch = this.waiting.takeFirst()!;
    if (identity !== null && batch.sequence === null) {
      this.#identity ??= identity;
      const { id: producerId, epoch } = this.#identity;
      batch.assignSequence({ producerId, epoch, base: this.#nextSequence });
      this.#nextSequence = sequenceAfter(this.#nextSequence, batch.count);
    }
    batch.wasSent = true;
    this.inFlight.push(batch);
    this.sentTo = brokerId;
    return batch;
  }

  /** Removes a batch from those in flight, after an error or a lost connection. */
  refused(batch: ProducerBatch): void {
    this.inFlight.splice(this.inFlight.indexOf(batch), 1);
    this.#knownUntilMs = -Infinity;
  }

  /** Removes a stored batch from those in flight. The broker has accepted the current sequence, so it continues. */
  stored(batch: ProducerBatch, nowMs: number): void {
    this.inFlight.splice(this.inFlight.indexOf(batch), 1);
    this.#mustRestart = this.isUnresolved = false;
    this.storedMs = this.progressMs = nowMs;
    this.#knownUntilMs = nowMs + KNOWN_MS;
  }

  /** Puts batches back for a retry, in their original order. */
  putBack(batches: readonly ProducerBatch[]): void {
    this.#replace(batches[0]!.createdOrder, 0, batches);
  }

  /** Removes a waiting batch that was never sent. */
  remove(batch: ProducerBatch): void {
    if (this.waiting.last() === batch) this.waiting.takeLast();
    else this.#replace(batch.createdOrder, 1, []);
  }

  /** Replaces `count` waiting batches, from the first that is not older than `order`, by `batches`. */
  #replace(order: number, count: number, batches: readonly ProducerBatch[]): void {
    const front: ProducerBatch[] = [];
    while (this.waiting.size > 0 && this.waiting.first()!.createdOrder < order) {
      front.push(this.waiting.takeFirst()!);
    }
    for (let left = count; left > 0; left--) this.waiting.takeFirst();
    for (const batch of [...front, ...batches].reverse()) this.waiting.pushFirst(batch);
  }

  /**
   * Whether an earlier batch than `batch` is still in flight or waiting. If so, the broker may still receive that
   * earlier batch.
   */
  hasEarlier(batch: ProducerBatch): boolean {
    const { createdOrder } = batch;
    const head = this.waiting.first();
    return this.inFlight.some((one) => one.createdOrder < createdOrder) ||
      (head !== undefined && head.createdOrder < createdOrder);
  }

  /**
   * Schedules a restart of the sequence numbers at 0, in the next producer epoch. This is needed when the sequence has
   * a gap, or when the broker has lost this producer's state.
   */
  restartSequences(): void {
    this.#mustRestart = this.#options.idempotent;
  }

  /**
   * Clears the producer id and all sequence numbers, after the cluster was replaced. A new cluster has none of their
   * earlier attempts.
   */
  forgetIdentity(): void {
    this.#identity = null;
    this.#restart();
  }

  #restart(): void {
    assert(this.inFlight.length === 0, "sequence numbers restart while no batch is in flight");
    this.#mustRestart = this.isUnresolved = false;
    this.#knownUntilMs = -Infinity;
    this.#nextSequence = 0;
    const identity = this.#identity;
    this.#identity = identity === null || identity.epoch >= MAX_EPOCH
      ? null
      : { ...identity, epoch: identity.epoch + 1 };
    for (const batch of this.waiting) {
      batch.sequence = null;
      batch.mayBeStored = false;
    }
  }
}
