/**
 * The queue of one partition's batches. It holds the waiting batches in order, and the batches in flight. It decides
 * when the next batch may be sent without breaking the order, and assigns sequence numbers (KIP-98, KIP-360).
 */

import { Deque } from "../../core/collections/deque.ts";
import { type ProducerBatch, sequenceAfter } from "./batch.ts";

/** The id and epoch of a producer. */
export interface ProducerIdentity {
  readonly id: number;
  readonly epoch: number;
}

const MAX_EPOCH = 32767;
/**
 * A broker remembers this many recent batches of each producer. If one of them is resent, the broker recognises it as a
 * duplicate.
 */
const BATCHES_REMEMBERED = 5;

export interface QueueOptions {
  readonly idempotent: boolean;
  readonly lingerMs: number;
  readonly deliveryTimeoutMs: number;
  /**
   * Whether brokers respond to Produce requests; false if acks is 0. With acks=0 a batch is never retried, so batches
   * cannot be reordered.
   */
  readonly answered: boolean;
}

export class PartitionQueue {
  readonly topic: string;
  readonly partition: number;
  readonly waiting = new Deque<ProducerBatch>();
  readonly inFlight: ProducerBatch[] = [];
  /** No batch is sent before this time, on the monotonic clock. It marks the end of a back-off. */
  notBeforeMs = 0;
  readonly #options: QueueOptions;
  #identity: ProducerIdentity | null = null;
  #nextSequence = 0;
  /**
   * Whether the sequence numbers must restart at 0 in a new producer epoch. The restart waits until no batch is in
   * flight.
   */
  #mustRestart = false;

  constructor(topic: string, partition: number, options: QueueOptions) {
    this.topic = topic;
    this.partition = partition;
    this.#options = options;
  }

  /** The batch that accepts records, or undefined. */
  get open(): ProducerBatch | undefined {
    const last = this.waiting.last();
    return last?.isOpen === true ? last : undefined;
  }

  /**
   * Returns the time at which the next batch may be sent, on the monotonic clock. Returns Infinity if the batch must
   * wait for a response. With `hurry`, batches do not wait for more records.
   */
  dueMs(hurry: boolean): number {
    const head = this.waiting.first();
    if (head === undefined || this.#isHeldBack(head)) return Infinity;
    const fullMs = hurry || !head.isOpen || this.waiting.size > 1
      ? 0
      : head.createdMs + this.#options.lingerMs;
    return Math.max(fullMs, this.notBeforeMs);
  }

  /**
   * Whether the next batch must wait for the responses to the batches in flight. In particular, a retried batch must be
   * the only batch in flight. Otherwise later batches could be stored before it.
   */
  #isHeldBack(head: ProducerBatch): boolean {
    const { inFlight } = this;
    if (inFlight.length === 0 || !this.#options.answered) return false;
    if (!this.#options.idempotent || this.#mustRestart || head.attempts > 0) return true;
    // A broker can detect duplicates only among a producer's last few batches, so no more batches may be in flight.
    // After a leader change, all batches in flight are resent, and the new leader must detect each duplicate.
    if (inFlight.length >= BATCHES_REMEMBERED) return true;
    return inFlight[0]!.attempts > 0;
  }

  /** The time at which the oldest waiting batch exceeds its delivery timeout. */
  get expiresMs(): number {
    const head = this.waiting.first();
    return head === undefined ? Infinity : head.createdMs + this.#options.deliveryTimeoutMs;
  }

  /** Whether the producer needs a new id, because `identity` has used up its epochs. */
  exhausts(identity: ProducerIdentity | null): boolean {
    return this.#mustRestart && this.#identity?.id === identity?.id && this.#identity?.epoch === MAX_EPOCH;
  }

  /**
   * Removes the next batch from the queue for sending. The batch must be sealed. If it has no sequence number yet, it
   * gets one.
   */
  take(identity: ProducerIdentity | null): ProducerBatch {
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
    this.inFlight.push(batch);
    return batch;
  }

  /** Removes a batch from those in flight after its response. */
  answered(batch: ProducerBatch): void {
    const at = this.inFlight.indexOf(batch);
    if (at >= 0) this.inFlight.splice(at, 1);
  }

  /**
   * Called when the broker has stored a batch. Removes the batch from the in-flight list.
   *
   * Also cancels a pending restart of the sequence numbers, because the broker has just accepted the current sequence.
   */
  stored(batch: ProducerBatch): void {
    this.answered(batch);
    this.#mustRestart = false;
  }

  /** Puts batches back for a retry, in their original order. */
  putBack(batches: readonly ProducerBatch[]): void {
    const earlier: ProducerBatch[] = [];
    const order = batches[0]!.createdOrder;
    while (this.waiting.size > 0 && this.waiting.first()!.createdOrder < order) {
      earlier.push(this.waiting.takeFirst()!);
    }
    for (const batch of batches.toReversed()) this.waiting.pushFirst(batch);
    for (const batch of earlier.reverse()) this.waiting.pushFirst(batch);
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

  #restart(): void {
    this.#mustRestart = false;
    this.#nextSequence = 0;
    const identity = this.#identity;
    this.#identity = identity === null || identity.epoch >= MAX_EPOCH
      ? null
      : { ...identity, epoch: identity.epoch + 1 };
    for (const batch of this.waiting) batch.sequence = null;
  }
}
