/**
 * Implements `client.transaction`. There is one producer per transactional id, and each runs one transaction at a time.
 *
 * A transaction commits when its function returns and all its calls have succeeded, even those that were not awaited.
 * Otherwise it is aborted, and is not retried. At the transaction timeout the client only warns; the coordinator
 * aborts.
 */

import type { CallOptions, PartitionOffset, Transaction } from "./index.d.cts";
import type { Cluster } from "../../client/cluster.ts";
import { UnreachableError } from "../../client/errors.ts";
import { faultOf } from "../../client/transactions/faults.ts";
import { expirationMsOf, newestProtocol } from "../../client/transactions/transactional_id.ts";
import {
  TransactionalProducer,
  type TransactionalProducerOptions,
} from "../../client/transactions/transactional_producer.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { checkOptions, checkValue } from "../../common/core/input/options.ts";
import { FUNCTION, TEXT } from "../../common/core/input/rules.ts";
import { within } from "../../common/platform/time/within.ts";
import { orAborted, SIGNAL, throwPublic } from "./calls.ts";
import { type ClusterIdentity, replacedError } from "./cluster_identity.ts";
import { RecordConsumer } from "./consumer.ts";
import { RecordSender, type SenderParts } from "./sender.ts";

type Run<T> = (transaction: Transaction) => T | Promise<T>;

interface TransactionsParts extends SenderParts {
  readonly identity: ClusterIdentity;
  readonly producer: Omit<TransactionalProducerOptions, "transactionalId">;
}

/** A producer that was idle for less than this time is reused without reading the brokers' expiration time. */
const SHORT_PAUSE_MS = 1_000;
/** How long a transaction waits for the check of the cluster id after a lost connection. */
const CHECK_WAIT_MS = 2_000;

/** So many ids are kept even after they have expired, because a forgotten id could fence its new owner. */
const KEPT_IDS = 1_000;

export class Transactions {
  readonly #cluster: Cluster;
  readonly #parts: TransactionsParts;
  readonly #producers = new Map<string, TransactionalProducer>();
  /**
   * Transactional ids that another producer has taken over. They are not used again, because that would fence the other
   * producer.
   */
  readonly #fenced = new Map<string, unknown>();
  /** For each transactional id in use, a promise that settles when its last transaction ends. */
  readonly #last = new Map<string, Promise<unknown>>();
  /** When the coordinator has last heard of each transactional id, by the wall clock, which runs on in a suspend. */
  readonly #usedMs = new Map<string, number>();
  #hasWarned = false;
  #expirationMs: number | null = null;
  /** Rejects the calls that have not ended. */
  readonly #pending = new Set<(reason: Error) => void>();
  /** Set when the client has closed without waiting for all transactions. */
  #abandoned: Error | null = null;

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
      const ended = result.catch(() => {}).then(() => {
        if (this.#last.get(id) === ended) this.#last.delete(id);
      });
      this.#last.set(id, ended);
      return new Promise((resolve, reject) => {
        this.#pending.add(reject);
        result.then(resolve, reject).finally(() => this.#pending.delete(reject));
      });
    });
  }

  /** Waits for the transactions, and fails those that have not ended after `timeoutMs`. */
  async close(timeoutMs: number): Promise<void> {
    const closed = Promise.all(this.#last.values())
      .then(() => Promise.all([...this.#producers.values()].map((producer) => producer.close())));
    if (await within(this.#cluster.options.timers, timeoutMs, closed) !== null) return;
    const reason = "the client was closed before the transaction had ended";
    this.#abandoned = new UnreachableError(reason);
    for (const reject of this.#pending) reject(this.#abandoned);
    for (const producer of this.#producers.values()) producer.fail(this.#abandoned);
  }

  /** Fails the transactions in progress, and forgets the transactional ids of a cluster that was replaced. */
  startOver(): void {
    for (const [id, producer] of this.#producers) {
      producer.fail(replacedError(`cannot continue transaction "${id}"`));
    }
    this.#producers.clear();
    this.#fenced.clear();
    this.#usedMs.clear();
    this.#expirationMs = null;
  }

  /** Reconnects, so that no transaction begins with the producer id of a former cluster. */
  async #checkCluster(): Promise<void> {
    const checked = this.#cluster.refresh([]).then(() => this.#parts.identity.isUnverified = false);
    // If the brokers are down, the transaction waits for them and reports that itself.
    await within(this.#cluster.options.timers, CHECK_WAIT_MS, checked.catch(() => {}));
  }

  async #run<T>(id: string, run: Run<T>, { signal }: CallOptions): Promise<T> {
    if (this.#parts.identity.isUnverified) await this.#checkCluster();
    if (this.#abandoned !== null) throw this.#abandoned;
    if (this.#fenced.has(id)) throw this.#fenced.get(id);
    const producer = await this.#producerOf(id);
    const { transaction, calls, end, onCommitted } = this.#begin(id, producer);
    const timer = this.#cluster.options.timers.after(producer.timeoutMs, () => {
      this.#cluster.options.logger.warn("a transaction has exceeded its timeout", {
        reason: `the function of "${id}" has not returned after ${producer.timeoutMs} ms; ` +
          "further transactions with this id wait for it, also those that it calls itself",
      });
    });
    try {
      const result = await orAborted(signal, async () => await run(transaction)).finally(() => {
        timer.cancel();
        return end();
      });
      for (const call of await end()) if (call.status === "rejected") throw call.reason;
      if (signal?.aborted) throw signal.reason;
      await producer.commit();
      onCommitted();
      if (calls.length > 0) this.#onUsed(id, this.#cluster.options.clock.wallMs());
      return result;
    } catch (error) {
      // The transaction of a replaced cluster is gone with it.
      if (this.#producers.has(id)) await this.#abort(id, producer);
      throw error;
    }
  }

  /**
   * Returns the producer of an id, and creates it on first use. After half of `transactional.id.expiration.ms` without
   * use, the id is initialized again, because the coordinator may have expired it.
   */
  async #producerOf(id: string): Promise<TransactionalProducer> {
    const nowMs = this.#cluster.options.clock.wallMs();
    const known = this.#producers.get(id);
    const quietMs = nowMs - (this.#usedMs.get(id) ?? nowMs);
    if (known !== undefined && (quietMs < SHORT_PAUSE_MS || quietMs < await this.#expiration() / 2)) {
      return known;
    }
    await known?.renew().catch((error) => {
      if (faultOf(error) === "fenced") this.#fenced.set(id, error);
      throw error;
    });
    const producer = this.#producers.get(id) ?? await this.#init(id);
    this.#onUsed(id, nowMs);
    return producer;
  }

  /** Keeps the map in the order of use. */
  #onUsed(id: string, nowMs: number): void {
    this.#usedMs.delete(id);
    this.#usedMs.set(id, nowMs);
  }

  /** Forgets the oldest ids beyond {@link KEPT_IDS}, if the coordinator has forgotten them too. */
  async #forgetExpired(): Promise<void> {
    const { clock, logger } = this.#cluster.options;
    if (!this.#hasWarned) {
      this.#hasWarned = true;
      logger.warn(`the client has used more than ${KEPT_IDS} transactional ids`, {
        reason:
          "the client and the brokers keep each id for transactional.id.expiration.ms; reuse a fixed set of ids",
      });
    }
    const expiredMs = clock.wallMs() - await this.#expiration();
    for (const [id, usedMs] of this.#usedMs) {
      if (usedMs > expiredMs || this.#usedMs.size < KEPT_IDS) return;
      if (this.#last.has(id)) continue;
      void this.#producers.get(id)?.close();
      this.#producers.delete(id);
      this.#usedMs.delete(id);
    }
  }

  async #expiration(): Promise<number> {
    return this.#expirationMs ??= await expirationMsOf(this.#cluster);
  }

  async #init(transactionalId: string): Promise<TransactionalProducer> {
    if (this.#usedMs.size >= KEPT_IDS) await this.#forgetExpired();
    const protocol = await newestProtocol(this.#cluster);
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
    const sender = new RecordSender(producer, this.#parts);
    const commits: { onCommitted(): void }[] = [];
    const calls: Promise<unknown>[] = [];
    let offsetsSent = Promise.resolve();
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
      commitOffsets: (consumer: unknown, chosen?: readonly PartitionOffset[]) =>
        track(async () => {
          if (!(consumer instanceof RecordConsumer)) {
            throw new UsageError(
              "commitOffsets: invalid argument; pass the consumer that consume() returned",
            );
          }
          // Each call waits for the one before, so that a retry does not undo later offsets.
          const sent = Promise.all([consumer.progress(chosen), offsetsSent]).then(([commit]) => {
            commits.push(commit);
            return producer.sendOffsets(commit.committer, commit.offsets);
          });
          await (offsetsSent = sent);
        }),
    } as Transaction;
    return {
      transaction,
      calls,
      end: () => ended ??= Promise.allSettled(calls),
      onCommitted: () => commits.forEach((commit) => commit.onCommitted()),
    };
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
