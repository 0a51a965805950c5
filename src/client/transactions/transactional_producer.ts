/**
 * A producer that commits records and group offsets atomically (KIP-98, KIP-447). It runs one transaction at a time. A
 * new producer with the same transactional id fences the previous producer and aborts its open transaction.
 *
 * Give the producer its own {@link Cluster}. On a shared connection, its requests would wait behind a consumer's
 * fetches.
 */

import { assert } from "../../common/core/assert.ts";
import type { Cluster } from "../cluster.ts";
import type { Committer, OffsetToCommit } from "../group/group_offsets.ts";
import type { ProducerOptions, ProducerRecord, RecordCallback } from "../producer/options.ts";
import { Producer } from "../producer/producer.ts";
import { Transaction } from "./transaction.ts";
import type { TransactionOptions } from "./transactional_id.ts";

export type TransactionalProducerOptions =
  & Omit<TransactionOptions, "previous">
  & Partial<Omit<ProducerOptions, "acks" | "idempotent" | "transaction">>;

export class TransactionalProducer {
  readonly #cluster: Cluster;
  readonly #options: TransactionalProducerOptions;
  #transaction: Transaction;
  #producer: Producer;
  #isOpen = false;

  private constructor(cluster: Cluster, options: TransactionalProducerOptions, transaction: Transaction) {
    this.#cluster = cluster;
    this.#options = options;
    this.#transaction = transaction;
    this.#producer = new Producer(cluster, { ...options, transaction });
  }

  /** Initializes the transactional id; resolves when the previous producer with the id is fenced. */
  static async init(cluster: Cluster, options: TransactionalProducerOptions): Promise<TransactionalProducer> {
    return new TransactionalProducer(cluster, options, await Transaction.begin(cluster, options));
  }

  /** The transaction timeout that the coordinator has accepted, in milliseconds. */
  get timeoutMs(): number {
    return this.#transaction.timeoutMs;
  }

  /** Begins a transaction. The brokers learn of it with its first record. */
  begin(): void {
    assert(!this.#isOpen, "a transaction begins after the end of the one before");
    this.#isOpen = true;
  }

  /** Whether `send` would accept a record for this topic at once. See `Producer.isReadyFor`. */
  isReadyFor(topic: string): boolean {
    return this.#producer.isReadyFor(topic);
  }

  /** Looks a topic up. See `Producer.open`. */
  open(topic: string): Promise<void> {
    return this.#producer.open(topic);
  }

  /** See `Producer.openCached`. In the second protocol, each transaction begins without open topics. */
  openCached(topic: string): boolean {
    return this.#producer.openCached(topic);
  }

  /** Starts using partitions that were added to a topic. See `Producer.useNewPartitions`. */
  useNewPartitions(topic: string): void {
    this.#producer.useNewPartitions(topic);
  }

  /** Like `Producer.send`. A record that cannot be stored makes {@link commit} fail. */
  send(topic: string, record: ProducerRecord, callback?: RecordCallback): Promise<void> | undefined {
    assert(this.#isOpen, "a record is sent within a transaction");
    return this.#producer.send(topic, record, callback);
  }

  /**
   * Commits offsets of a group with the transaction. Throws `BrokerError` when the committer is not a member of the
   * current generation.
   */
  async sendOffsets(committer: Committer, offsets: readonly OffsetToCommit[]): Promise<void> {
    assert(this.#isOpen, "offsets are sent within a transaction");
    await this.#transaction.commitOffsets(committer, offsets);
  }

  /**
   * Resolves when the transaction is committed. On failure, throws the first error, and the caller must then call
   * {@link abort}. An `UnreachableError` means that no coordinator responded. In that case the outcome is unknown, and
   * the transaction may still commit.
   */
  async commit(): Promise<void> {
    assert(this.#isOpen, "a transaction begins before it is committed");
    await this.#producer.flush();
    const { identity } = this.#transaction;
    await this.#transaction.commit();
    if (this.#transaction.identity !== identity) this.#restartSequences();
    this.#isOpen = false;
  }

  /** Resolves when the transaction is aborted. Throws when another producer has taken over the id. */
  async abort(): Promise<void> {
    assert(this.#isOpen, "a transaction begins before it is aborted");
    await this.#end();
    // Gets a new epoch, because the aborted batches may have left gaps in the sequence numbers (KIP-360).
    await this.renew();
    this.#isOpen = false;
  }

  /** Takes the transactional id anew, also one that has expired. Throws when another producer has taken it over. */
  async renew(): Promise<void> {
    const previous = this.#transaction.identity;
    this.#transaction = await Transaction.begin(this.#cluster, { ...this.#options, previous });
    this.#restartSequences();
  }

  /** Makes the open transaction fail with `reason`. Its records that are not sent yet fail at once. */
  fail(reason: Error): void {
    this.#transaction.failure ??= reason;
    void this.#producer.flush();
  }

  /** Replaces the inner producer, because sequence numbers must start at 0 in each new epoch. */
  #restartSequences(): void {
    this.#producer.abort();
    this.#producer = new Producer(this.#cluster, { ...this.#options, transaction: this.#transaction });
  }

  /**
   * Aborts an open transaction, and stops. Never rejects. If no coordinator responds, the transaction ends when it
   * times out or when the next producer takes this id.
   */
  async close(): Promise<void> {
    const isOpen = this.#isOpen;
    this.#isOpen = false;
    if (isOpen) await this.#end().catch(() => {});
    this.#producer.abort();
  }

  async #end(): Promise<void> {
    // Stops sending batches and waits for those in flight, because no batch may arrive after the end of the
    // transaction.
    this.#transaction.failure ??= new Error("the transaction is aborted");
    await this.#producer.flush();
    this.#producer.abort();
    await this.#transaction.abort();
  }
}
