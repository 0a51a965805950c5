/**
 * Sends records to topics, like the producer of Kafka's Java client. By default, records are stored in order and
 * without duplicates. The producer collects records in a batch for each partition, and its memory use is bounded. Every
 * accepted record gets a result, unless `abort` is called.
 *
 * This class partitions, batches and accounts for records. `Sender` sends and retries the batches. A "ticket" holds the
 * callback of one record, and a "withdrawal" cancels records that were not sent yet.
 */

import { assert } from "../../common/core/assert.ts";
import { free } from "../../common/core/bytes/buffers.ts";
import { sum } from "../../common/core/collections/lists.ts";
import { asError, UsageError } from "../../common/core/errors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { BatchBuilder, type RecordRanges } from "../../common/records/batch_builder.ts";
import type { Cluster, TopicMetadata } from "../cluster.ts";
import { BrokerError } from "../errors.ts";
import type { TopicPartition } from "../leaders.ts";
import { type HeldRecord, ProducerBatch, recordBytes, type Ticket } from "./batch.ts";
import {
  defaultProducerOptions,
  type ProducerOptions,
  type ProducerRecord,
  type RecordCallback,
} from "./options.ts";
import { PartitionQueue } from "./queue.ts";
import { type BatchResponse, noResponse, type Part } from "./request.ts";
import { Sender } from "./sender.ts";
import type { Withdrawal } from "./withdrawal.ts";
import type { Random } from "../../common/platform/platform.ts";
import { PARTITIONERS, StickyPartitioner } from "../partitioner.ts";

/** Upper limit of unused batch builders that are kept for reuse. */
const MAX_SPARE_BUILDERS = 16;
/** A partition with this many waiting batches has a backlog. */
const BACKLOG_BATCHES = 4;
/** Topics are forgotten after this time without records, as with `metadata.max.idle.ms` in Kafka's producer. */
const TOPIC_IDLE_MS = 300_000;
/** Forgetting topics costs a new producer id, so a few idle topics are kept. */
const MAX_IDLE_TOPICS = 100;

export class Producer {
  readonly #cluster: Cluster;
  readonly #options: ProducerOptions;
  readonly #sender: Sender;
  readonly #topics = new Map<string, TopicQueues>();
  readonly #opening = new Map<string, Promise<void>>();
  readonly #spareBuilders: BatchBuilder[] = [];
  readonly #bufferWaiters: (() => void)[] = [];
  readonly #flushWaiters: (() => void)[] = [];
  #bufferedBytes = 0;
  #pendingBatches = 0;
  #nextOrder = 0;
  #nextSweepMs = 0;
  #closed = false;

  constructor(cluster: Cluster, options: Partial<ProducerOptions> = {}) {
    this.#cluster = cluster;
    const acks = options.acks ?? defaultProducerOptions.acks;
    const timesOutOnSilence = options.deliveryTimeoutMs === undefined;
    const given = { ...defaultProducerOptions, idempotent: acks === -1, timesOutOnSilence, ...options };
    this.#options = { ...given, maxBatchBytes: Math.min(given.maxBatchBytes ?? 0, given.maxRequestBytes) };
    assert(!this.#options.idempotent || acks === -1, "an idempotent producer waits for all replicas");
    assert(!this.#options.idempotent || this.#options.maxInFlight <= 5, "a broker remembers five batches");
    if (acks === 0) cluster.sendsUnacknowledged = true;
    this.#sender = new Sender(cluster, this.#options, {
      seal: (batch) => this.#seal(batch),
      onSplit: (part, halves) => this.#onSplit(part, halves),
      onDone: (batch, error, response) => this.#onDone(batch, error, response),
      onMetadata: () => this.#onMetadata(),
      mayCreate: (topic) =>
        this.#options.createsTopics && this.#topics.get(topic)?.isOfFormerCluster === true,
      onTopicGone: (topic) => {
        const target = this.#topics.get(topic);
        if (target?.state === "exists") target.state = "missing";
      },
    });
  }

  /** The number of topics whose sequence numbers the producer keeps. */
  get topicCount(): number {
    return this.#topics.size;
  }

  /** The size of all buffered records, in bytes. */
  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  /**
   * Whether {@link send} would accept a record for this topic at once. If so, `send` copies the record's bytes before
   * it returns.
   */
  isReadyFor(topic: string): boolean {
    return this.#topics.get(topic)?.state === "exists" && this.#bufferedBytes < this.#options.bufferBytes;
  }

  /**
   * Accepts a record. The record's result goes to `callback` and to the delivery reports.
   *
   * Returns a promise if the topic must be looked up or the buffer is full. Await the promise before sending more
   * records. It rejects with `BrokerError` or `UnreachableError` if the topic is not available.
   */
  send(topic: string, record: ProducerRecord, callback?: RecordCallback): Promise<void> | undefined {
    assert(!this.#closed, "a record is sent before the producer is closed");
    if (!this.isReadyFor(topic)) return this.#sendLater(topic, record, callback);
    this.#accept(topic, record, callback);
    return undefined;
  }

  /**
   * Returns a function that accepts records which differ from `model` only in their keys and values. It avoids the
   * lookups and allocations that {@link send} has for each record, and is valid until the caller awaits anything. It
   * returns false for a record that no open batch has room for. Pass that one to `send`.
   */
  appenderLike(topic: string, model: ProducerRecord): (record: RecordRanges) => boolean {
    assert(!this.#closed, "a record is sent before the producer is closed");
    const { maxRequestBytes, partitioner, buffer } = this.#options;
    assert(!partitioner && !buffer, "a custom partitioner and a shared buffer must see each record");
    if (!this.isReadyFor(topic)) return () => false;
    const target = this.#topics.get(topic)!;
    const { queues, partitionCount: count } = target;
    const hash = PARTITIONERS[model.hash ?? "java"];
    const named = model.partition ?? (count === 1 ? 0 : -1);
    const baseBytes = recordBytes({ ...model, key: null, value: null });
    if (named >= count) return () => false;
    return (record) => {
      const { keyAt, keyEnd } = record;
      const bytes = baseBytes + (keyEnd - keyAt) + (record.valueEnd - record.valueAt);
      const partition = named >= 0
        ? named
        : keyAt < 0
        ? target.spread(bytes)
        : hash(record.bytes, count, keyAt, keyEnd);
      const queue = queues[partition]!;
      const batch = queue.open;
      if (batch === undefined) return false;
      const before = batch.sizeBytes;
      if (before + bytes > queue.batchBytes || bytes > maxRequestBytes) return false;
      batch.appendRanges(record);
      this.#bufferedBytes += batch.sizeBytes - before;
      return true;
    };
  }

  #accept(topic: string, record: ProducerRecord, callback: RecordCallback | undefined): void {
    const { withdrawal, partition, hash } = record;
    const ticket = callback && { callback, withdrawal, partition, hash, order: this.#nextOrder++ };
    const woken = this.#add(this.#topics.get(topic)!, record, ticket);
    if (woken !== null) this.#sender.wake(woken);
  }

  async #sendLater(topic: string, record: ProducerRecord, callback?: RecordCallback): Promise<void> {
    while (!this.isReadyFor(topic)) {
      if (this.#topics.get(topic)?.state !== "exists") await this.open(topic);
      else {
        await new Promise<void>((resolve) => {
          this.#bufferWaiters.push(resolve);
          this.#hurry();
        });
      }
    }
    this.#accept(topic, record, callback);
  }

  /** Makes the next records of a topic wait for a lookup, unless its metadata is current (see `Cluster.current`). */
  revalidate(topic: string, maxAgeMs: number): void {
    const target = this.#topics.get(topic);
    if (target === undefined) return;
    const metadata = this.#cluster.current(topic, maxAgeMs);
    if (metadata !== undefined) return this.#updateIfChanged(target, metadata);
    this.#cluster.expire(topic);
    if (target.state === "exists") target.state = "doubted";
  }

  /** Starts using the partitions in the cached metadata, if the topic has grown or was created again. */
  useNewPartitions(topic: string): void {
    const target = this.#topics.get(topic);
    const metadata = this.#cluster.known(topic);
    if (target !== undefined && metadata !== undefined) this.#updateIfChanged(target, metadata);
  }

  #updateIfChanged(target: TopicQueues, metadata: TopicMetadata): void {
    if (metadata.partitions.length > target.partitionCount || metadata.topicId !== target.topicId) {
      this.#update(target, metadata);
    }
  }

  /** Continues in a cluster that has replaced the former one: with a new producer id, and as if each topic were new. */
  startOver(): void {
    assert(this.#options.transaction === undefined, "a transaction stays in its cluster");
    this.#sender.renewIdentity();
    for (const target of this.#topics.values()) target.isOfFormerCluster = true;
  }

  /** Fails the records of a topic that have no result yet. */
  giveUp(topic: string, error: Error): void {
    for (const queue of this.#topics.get(topic)?.queues ?? []) {
      while (queue.oldest !== undefined) this.#sender.outcomes.giveUp(queue, queue.oldest, error);
    }
  }

  /** Resolves when every accepted record is stored or has failed. */
  async flush(): Promise<void> {
    if (this.#pendingBatches === 0) return;
    const done = new Promise<void>((resolve) => this.#flushWaiters.push(resolve));
    this.#hurry();
    await done;
  }

  /** Flushes and accepts no more records. The cluster stays open. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.flush();
    this.#sender.close();
  }

  /**
   * Stops the producer at once. Records that are not acknowledged yet may or may not be stored. Batches that are still
   * queued get no result, so a pending {@link flush} then never resolves.
   */
  abort(): void {
    this.#closed = true;
    this.#sender.close();
  }

  #hurry(): void {
    this.#sender.hurry = true;
    this.#sender.pump();
  }

  /** Looks a topic up, so that {@link send} accepts its records at once. Rejects as `send` does. */
  async open(name: string): Promise<void> {
    let opening = this.#opening.get(name);
    if (opening === undefined) {
      opening = this.#lookUp(name).finally(() => this.#opening.delete(name));
      this.#opening.set(name, opening);
    }
    await opening;
  }

  /**
   * Like {@link isReadyFor}, but first opens a new topic if its metadata is cached. No record may be waiting for it. A
   * waiting record would be overtaken.
   */
  openCached(name: string): boolean {
    if (this.isReadyFor(name)) return true;
    const metadata = this.#cluster.known(name);
    if (metadata !== undefined && !this.#topics.has(name)) this.#use(name, metadata);
    return this.isReadyFor(name);
  }

  async #lookUp(name: string): Promise<void> {
    const target = this.#topics.get(name);
    const { createsTopics, recreatesTopics = false } = this.#options;
    const options = {
      allowAutoCreate: createsTopics && (recreatesTopics || target?.state !== "doubted"),
      // One partition without a leader must not pause a topic that is in use.
      waitsForLeaders: target === undefined,
    };
    if (target?.state === "doubted") target.state = "missing";
    this.#use(name, await this.#cluster.topic(name, options));
  }

  #use(name: string, metadata: TopicMetadata): void {
    const target = this.#topics.get(name) ??
      new TopicQueues(name, this.#options, this.#cluster.options.random);
    this.#topics.set(name, target);
    target.state = "exists";
    target.openedMs = this.#cluster.options.clock.monotonicMs();
    this.#update(target, metadata);
    this.#forgetIdleTopics(target.openedMs);
  }

  /**
   * A forgotten topic starts again at sequence 0, so topics that are opened from now on need a new producer id. The
   * other partitions keep theirs. A transactional producer cannot change its id.
   */
  #forgetIdleTopics(nowMs: number): void {
    if (nowMs < this.#nextSweepMs || this.#options.transaction !== undefined) return;
    this.#nextSweepMs = nowMs + TOPIC_IDLE_MS;
    const idle = [...this.#topics.values()].filter((target) => target.isIdleSince(nowMs - TOPIC_IDLE_MS));
    if (idle.length <= MAX_IDLE_TOPICS) return;
    for (const { name } of idle) {
      this.#topics.delete(name);
      this.#cluster.forget(name);
      this.#options.onTopicForgotten?.(name);
    }
    this.#sender.renewIdentity();
  }

  #onMetadata(): void {
    for (const target of this.#topics.values()) {
      const metadata = this.#cluster.known(target.name);
      if (metadata !== undefined) this.#update(target, metadata);
    }
  }

  /** Applies new metadata. If the topic was created again with other partitions, waiting records are placed anew. */
  #update(target: TopicQueues, metadata: TopicMetadata): void {
    if (metadata.topicId === target.topicId && !target.isOfFormerCluster) return target.update(metadata);
    // Batches in flight come back first, to keep the order. The queues then have no leader, which causes a lookup.
    if (target.queues.some((queue) => queue.inFlight.length > 0)) return;
    if (target.isOfFormerCluster) {
      for (const queue of target.queues) queue.forgetIdentity();
      target.isOfFormerCluster = false;
    }
    // Counts as a pending batch, so that a flush does not end while the records are outside of batches.
    this.#pendingBatches++;
    const held = metadata.partitions.length === target.partitionCount
      ? []
      : target.queues.flatMap((queue) => this.#takeBack(queue));
    target.update(metadata);
    for (const { record, ticket } of held.sort((a, b) => a.ticket!.order - b.ticket!.order)) {
      const woken = this.#add(target, record, ticket);
      if (woken !== null) this.#sender.pumpNextTurn(woken);
    }
    this.#pendingBatches--;
    this.#wakeWaiting();
  }

  /** Empties the queue of a deleted topic. Returns the records that may go to the new topic, and fails the others. */
  #takeBack(queue: PartitionQueue): HeldRecord[] {
    return [...queue.waiting].flatMap((batch) => {
      // Only a ticket tells whether the caller chose the partition. A transaction cannot restart its sequences.
      const mayMove = !batch.mayBeStored && batch.tickets?.includes(undefined) === false &&
        (!batch.wasSent || this.#options.transaction === undefined);
      if (!mayMove) {
        const reason = "the topic was deleted, and created again with other partitions";
        const error = new BrokerError(`topic "${queue.topic}"`, ErrorCode.UNKNOWN_TOPIC_ID, reason);
        this.#sender.outcomes.giveUp(queue, batch, error);
        return [];
      }
      queue.waiting.takeFirst();
      if (batch.sequence !== null) queue.restartSequences();
      this.#seal(batch);
      this.#release(batch);
      return batch.records();
    });
  }

  /** Adds a record to a batch, or fails it. Returns the partition's queue if it has a new batch. */
  #add(target: TopicQueues, record: ProducerRecord, ticket: Ticket | undefined): PartitionQueue | null {
    const bytes = recordBytes(record);
    let partition = -1;
    try {
      partition = target.partitionOf(record, bytes);
      this.#checkRoom(target, partition, bytes);
      if (ticket?.withdrawal?.reason) throw ticket.withdrawal.reason;
    } catch (error) {
      this.#refuse({ topic: target.name, partition }, asError(error), ticket);
      return null;
    }
    const queue = target.queues[partition]!;
    const open = queue.open;
    const fits = open !== undefined && open.sizeBytes + bytes <= queue.batchBytes;
    if (open !== undefined && !fits) this.#seal(open);
    const batch = fits ? open : this.#newBatch(queue, record.sinceMs);
    const before = batch.sizeBytes;
    batch.append(record, record.timestamp ?? this.#cluster.options.clock.wallMs(), ticket);
    this.#addBufferedBytes(batch.sizeBytes - before);
    if (ticket?.withdrawal !== undefined) this.#watchWithdrawal(ticket.withdrawal, { queue, batch });
    return fits ? null : queue;
  }

  /** Throws if the partition does not exist, or a record of `bytes` does not fit into a request or the buffer. */
  #checkRoom({ name, partitionCount, queues }: TopicQueues, partition: number, bytes: number): void {
    const { maxRequestBytes, buffer } = this.#options;
    if (partition >= partitionCount) {
      const reason = `there is no such partition; the topic has ${partitionCount}`;
      throw new BrokerError(`${name}-${partition}`, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, reason);
    }
    if (bytes > maxRequestBytes) {
      const reason =
        `a record of about ${bytes} bytes exceeds the maximum request size of ${maxRequestBytes} bytes`;
      throw new BrokerError(`${name}-${partition}`, ErrorCode.MESSAGE_TOO_LARGE, reason);
    }
    const refusal = buffer?.refusal(bytes, queues[partition]!.waiting.size >= BACKLOG_BATCHES);
    if (refusal) throw refusal;
  }

  #refuse({ topic, partition }: TopicPartition, error: Error, ticket: Ticket | undefined): void {
    const { transaction } = this.#options;
    if (transaction !== undefined) transaction.failure ??= error;
    this.#options.onDelivery?.({ topic, partition, count: 1, baseOffset: -1, error });
    ticket?.callback({ partition, offset: -1, logAppendTimeMs: -1, error });
  }

  /** Drops a batch at once when its last record is withdrawn. A batch with other records is rebuilt before it is sent. */
  #watchWithdrawal(withdrawal: Withdrawal, { queue, batch }: Part): void {
    withdrawal.onWithdrawn(() => {
      if (batch.wasSent || batch.isDone || ++batch.withdrawn < batch.count) return;
      queue.remove(batch);
      this.#onDone(batch, withdrawal.reason, noResponse);
    });
  }

  #onSplit({ queue, batch }: Part, halves: readonly ProducerBatch[]): void {
    this.#addBufferedBytes(sum(halves.map((half) => half.sizeBytes)) - batch.sizeBytes);
    this.#pendingBatches += halves.length - 1;
    for (const half of halves) {
      for (const ticket of half.tickets ?? []) {
        if (ticket?.withdrawal !== undefined) {
          this.#watchWithdrawal(ticket.withdrawal, { queue, batch: half });
        }
      }
    }
  }

  #addBufferedBytes(bytes: number): void {
    this.#bufferedBytes += bytes;
    const { buffer } = this.#options;
    if (buffer !== undefined) buffer.usedBytes += bytes;
  }

  #newBatch(queue: PartitionQueue, createdMs = this.#cluster.options.clock.monotonicMs()): ProducerBatch {
    const { topic, partition } = queue;
    const { compression, transaction } = this.#options;
    const builder = this.#spareBuilders.pop() ?? new BatchBuilder();
    builder.reset({ compression, isTransactional: transaction !== undefined });
    const batch = new ProducerBatch(
      { topic, partition, createdMs, createdOrder: this.#nextOrder++ },
      builder,
    );
    this.#addBufferedBytes(batch.sizeBytes);
    this.#pendingBatches++;
    queue.waiting.pushLast(batch);
    return batch;
  }

  #seal(batch: ProducerBatch): void {
    const before = batch.sizeBytes;
    const builder = batch.isOpen ? batch.seal() : null;
    if (builder !== null && this.#spareBuilders.length < MAX_SPARE_BUILDERS) {
      this.#spareBuilders.push(builder);
    }
    const dropped = batch.withdrawn > 0 ? batch.dropWithdrawn(this.#options.compression) : [];
    this.#addBufferedBytes(batch.sizeBytes - before);
    for (const ticket of dropped) this.#refuse(batch, ticket.withdrawal!.reason!, ticket);
  }

  #release(batch: ProducerBatch): void {
    assert(!batch.isDone, "a batch has one result");
    batch.isDone = true;
    this.#addBufferedBytes(-batch.sizeBytes);
    this.#pendingBatches--;
  }

  #onDone(batch: ProducerBatch, error: Error | null, response: BatchResponse): void {
    this.#release(batch);
    // A failed batch may still be part of a request that waits to be encoded.
    if (error === null) free(batch.bytes);
    const { topic, partition, count } = batch;
    const { baseOffset, logAppendTimeMs, recordErrors } = response;
    const report = { topic, partition, count, baseOffset, error };
    this.#options.onDelivery?.(
      error !== null && batch.mayBeStored ? { ...report, mayBeStored: true } : report,
    );
    batch.tickets?.forEach((ticket, index) => {
      const own = recordErrors.get(index);
      const why = error !== null && own ? withDetail(error, `${topic}-${partition}`, own) : error;
      const offset = why === null && baseOffset >= 0 ? baseOffset + index : -1;
      const result = { partition, offset, logAppendTimeMs, error: why };
      ticket?.callback(why !== null && batch.mayBeStored ? { ...result, mayBeStored: true } : result);
    });
    this.#wakeWaiting();
  }

  #wakeWaiting(): void {
    if (this.#bufferedBytes < this.#options.bufferBytes) {
      for (const resolve of this.#bufferWaiters.splice(0)) resolve();
    }
    if (this.#pendingBatches === 0) { for (const resolve of this.#flushWaiters.splice(0)) resolve(); }
    this.#sender.hurry = this.#flushWaiters.length > 0 || this.#bufferWaiters.length > 0;
  }
}

function withDetail(error: Error, place: string, detail: string): Error {
  return error instanceof BrokerError
    ? new BrokerError(place, error.code, detail)
    : new Error(`${error.message}: ${detail}`);
}

/** The partitions of one topic that a producer writes to, and the choice among them. */
class TopicQueues {
  readonly name: string;
  /**
   * A queue for each partition that the topic ever had. None is removed, because a new queue would repeat sequence
   * numbers, and a broker that still knows them would drop its records as duplicates.
   */
  readonly queues: PartitionQueue[] = [];
  topicId = "";
  partitionCount = 0;
  /** Records wait for a lookup unless the topic exists. The lookup of a doubted topic does not create it. */
  state: "exists" | "doubted" | "missing" = "exists";
  /** True after the cluster was replaced, until the topic is found in the new one. */
  isOfFormerCluster = false;
  readonly #sticky: StickyPartitioner;
  readonly #options: ProducerOptions;
  /** Partitions that have a leader. */
  #usable: readonly number[] = [];
  /** When the topic was last looked up for a record, on the monotonic clock. */
  openedMs = 0;

  constructor(name: string, options: ProducerOptions, random: Random) {
    this.name = name;
    this.#options = options;
    this.#sticky = new StickyPartitioner(random, options.batchBytes);
  }

  /** Whether the topic has no pending batch, and has not been used since `sinceMs`. */
  isIdleSince(sinceMs: number): boolean {
    return this.openedMs < sinceMs &&
      this.queues.every(({ waiting, inFlight, storedMs }) =>
        waiting.size + inFlight.length === 0 && storedMs < sinceMs
      );
  }

  /** Takes over the topic's partitions. Their number shrinks only with a new topic id; otherwise the metadata is stale. */
  update({ topicId, partitions }: TopicMetadata): void {
    this.partitionCount = Math.max(topicId === this.topicId ? this.partitionCount : 0, partitions.length);
    this.topicId = topicId;
    this.state = "exists";
    this.#usable = partitions.filter((one) => one.leaderId >= 0).map((one) => one.index);
    this.#sticky.moveOn();
    while (this.queues.length < this.partitionCount) {
      this.queues.push(new PartitionQueue(this.name, this.queues.length, this.#options));
    }
    for (const queue of this.queues) queue.useTopicId(topicId);
  }

  /** Chooses the partition of a record without a key. */
  spread(bytes: number): number {
    return this.#sticky.next(bytes, this.#usable, this.partitionCount);
  }

  /**
   * Chooses the partition of a record that is `bytes` long. Throws if the caller's partitioner throws or returns an
   * invalid partition. A partition that the record names is returned unchecked.
   */
  partitionOf(record: ProducerRecord, bytes: number): number {
    const count = this.partitionCount;
    if (record.partition !== undefined) return record.partition;
    const { partitioner } = this.#options;
    const chosen = partitioner === undefined
      ? record.key === null ? null : PARTITIONERS[record.hash ?? "java"](record.key, count)
      : partitioner(record, this.name, count);
    if (chosen === null) return this.spread(bytes);
    if (Number.isInteger(chosen) && chosen >= 0 && chosen < count) return chosen;
    throw new UsageError(
      `the partitioner returned ${chosen} for topic "${this.name}"; expected an integer from 0 to ${
        count - 1
      }`,
    );
  }
}
