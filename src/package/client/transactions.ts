/**
 * Implements `client.transaction`. There is one producer per transactional id, and each runs one transaction at a time.
 */

import type { CallOptions, Transaction } from "./index.d.cts";
import { featureLevel } from "../../client/features.ts";
import type { Cluster } from "../../client/cluster.ts";
import { faultOf } from "../../client/transactions/faults.ts";
import {
  TransactionalProducer,
  type TransactionalProducerOptions,
} from "../../client/transactions/transactional_producer.ts";
import { messageOf, UsageError } from "../../core/errors.ts";
import { checkOptions, checkValue, FUNCTION, orAborted, SIGNAL, TEXT, throwPublic } from "./calls.ts";
import { RecordConsumer } from "./consumer.ts";
import type { ClientFormats } from "./formats.ts";
import type { PartitionCounts } from "./partitions.ts";
import { RecordSender } from "./sender.ts";

type Run<T> = (transaction: Transaction) => T | Promise<T>;

interface TransactionsParts {
  readonly formats: ClientFormats;
  readonly partitions: PartitionCounts;
  readonly producer: Omit<TransactionalProducerOptions, "transactionalId">;
}

export class Transactions {
  readonly #cluster: Cluster;
  readonly #parts: TransactionsParts;
  readonly #producers = new Map<string, TransactionalProducer>();
  /**
   * Transactional ids that another producer has taken over. They are not used again, because that would fence the other
   * producer.
   */
  readonly #fenced = new Map<string, unknown>();
  /** For each transactional id, a promise that settles when its last transaction ends. */
  readonly #last = new Map<string, Promise<unknown>>();

  constructor(cluster: Cluster, parts: TransactionsParts) {
    this.#cluster = cluster;
    this.#parts = parts;
  }

  run<T>(id: string, run: Run<T>, options: CallOptions): Promise<T> {
    checkValue("transaction: the id", id, TEXT);
    checkValue("transaction: the second argument", run, FUNCTION);
    checkOptions("transaction", options, { signal: SIGNAL });
    return orAborted(options.signal, () => {
      const result = (this.#last.get(id) ?? Promise.resolve()).then(() => this.#run(id, run, options));
      this.#last.set(id, result.catch(() => {}));
      return result;
    });
  }

  async close(): Promise<void> {
    await Promise.all(this.#last.values());
    await Promise.all([...this.#producers.values()].map((producer) => producer.close()));
  }

  async #run<T>(id: string, run: Run<T>, { signal }: CallOptions): Promise<T> {
    if (this.#fenced.has(id)) throw this.#fenced.get(id);
    const producer = this.#producers.get(id) ?? await this.#init(id);
    const { transaction, end } = this.#begin(id, producer);
    try {
      const result = await orAborted(signal, async () => await run(transaction)).finally(() => end());
      for (const call of await end()) if (call.status === "rejected") throw call.reason;
      if (signal?.aborted) throw signal.reason;
      await producer.commit();
      return result;
    } catch (error) {
      await this.#abort(id, producer);
      throw error;
    }
  }

  async #init(transactionalId: string): Promise<TransactionalProducer> {
    const protocol = await featureLevel(this.#cluster, "transaction.version") >= 2 ? 2 : 1;
    const options = { ...this.#parts.producer, transactionalId, protocol } as const;
    const producer = await TransactionalProducer.init(this.#cluster, options);
    this.#producers.set(transactionalId, producer);
    return producer;
  }

  /**
   * Begins a transaction. Returns the transaction and a function `end`, which does two things:
   * - It makes all later calls on the transaction fail.
   * - It waits for all earlier calls, even those that the user did not await, and resolves with their results.
   */
  #begin(id: string, producer: TransactionalProducer) {
    producer.begin();
    const sender = new RecordSender(producer, {
      formats: this.#parts.formats,
      partitions: this.#parts.partitions,
      clock: this.#cluster.options.clock,
    });
    const calls: Promise<unknown>[] = [];
    let ended: Promise<PromiseSettledResult<unknown>[]> | null = null;
    const track = <R>(call: () => Promise<R>): Promise<R> => {
      if (ended !== null) return Promise.reject(new TypeError(`transaction "${id}" has ended`));
      const result = call().catch(throwPublic);
      // Prevents an unhandled rejection if the caller does not await this call. The transaction itself reports the
      // error.
      result.catch(() => {});
      calls.push(result);
      return result;
    };
    const transaction = {
      send: (...args: Parameters<RecordSender["send"]>) => track(() => sender.send(...args)),
      commitOffsets: (consumer: unknown) =>
        track(async () => {
          if (!(consumer instanceof RecordConsumer)) {
            throw new UsageError(
              "commitOffsets: invalid argument; pass the consumer that consume() returned",
            );
          }
          const { committer, offsets } = consumer.progress();
          await producer.sendOffsets(committer, offsets);
        }),
    } as Transaction;
    return { transaction, end: () => ended ??= Promise.allSettled(calls).finally(() => sender.settled()) };
  }

  /**
   * Aborts the transaction. If the abort fails, the transaction is ended later by its timeout or by the next producer
   * with this id.
   */
  async #abort(id: string, producer: TransactionalProducer): Promise<void> {
    try {
      await producer.abort();
    } catch (error) {
      this.#producers.delete(id);
      if (faultOf(error) === "fenced") this.#fenced.set(id, error);
      else this.#cluster.options.logger.warn("failed to abort a transaction", { reason: messageOf(error) });
    }
  }
}
