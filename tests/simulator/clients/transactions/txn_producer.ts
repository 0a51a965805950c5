/**
 * Writes transactions over several partitions, commits and aborts them, and leaves some open: for the process that
 * takes over its transactional id, or for the transaction timeout.
 */

import { makeValue, nameOfValue } from "../../model/record_values.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import type { KnownTxn, Transactions } from "../../model/transactions.ts";
import { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { TxnClient } from "./txn_client.ts";

export class TxnProducer extends Client {
  readonly #topic: KnownTopic;
  readonly #transactions: Transactions;
  readonly #timeoutMs: number;
  #client: TxnClient;
  #isReady = false;
  #isOpen = false;
  #next = 0;
  #txns = 0;

  constructor(options: ClientOptions, topic: KnownTopic, transactions: Transactions) {
    super(options);
    this.#topic = topic;
    this.#transactions = transactions;
    this.#timeoutMs = options.prng.pick([1000, 5000, 15_000]);
    this.#client = new TxnClient(options, options.name);
  }

  get isSettled(): boolean {
    return this.options.context.phase === "healed" ? this.hasProgressed : !this.#isOpen;
  }

  protected override get isBusy(): boolean {
    return this.options.context.isProducing;
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    this.#isOpen = true;
    if (!this.#isReady) this.#isReady = await this.#client.init(this.#timeoutMs);
    else await this.#transact();
    this.#isOpen = false;
    return context.pace * prng.below(prng.chance(0.05) ? 2000 : 300);
  }

  protected close(): void {
    this.#client.close();
  }

  async #transact(): Promise<void> {
    const { prng } = this.options;
    const txn = this.#transactions.begin(`${this.name}#${this.#txns++}`);
    let isWhole = true;
    for (let batches = 1 + prng.below(4); batches > 0 && isWhole; batches--) isWhole = await this.#send(txn);
    const client = this.#client;
    if (prng.chance(0.1)) return this.#leave(txn, client, isWhole);
    const commits = isWhole && prng.chance(0.75);
    txn.isAsked = commits;
    const outcome = await client.end(commits);
    if (commits && outcome === "done") this.#onCommitted(txn);
    // After records with an unknown result, the producer needs new sequences.
    if (!isWhole || outcome !== "done") this.#isReady = false;
  }

  #onCommitted(txn: KnownTxn): void {
    txn.isCommitted = true;
    this.options.context.note(this.name, "committed", txn.name);
    this.onProgress();
  }

  async #send(txn: KnownTxn): Promise<boolean> {
    const { prng } = this.options;
    const partition = prng.below(this.#topic.partitions);
    const values = Array.from({ length: 1 + prng.below(4) }, () => makeValue(this.name, this.#next++, prng));
    const place = `${this.#topic.name}-${partition}`;
    for (const value of values) {
      this.#transactions.onSending(txn, { name: nameOfValue(value), place, source: null });
    }
    return await this.#client.send(this.#topic, partition, values) === "done";
  }

  /** Another process takes over the transactional id; sometimes the old one still tries to commit (a zombie). */
  #leave(txn: KnownTxn, old: TxnClient, isWhole: boolean): void {
    const { context, prng, platform } = this.options;
    this.#client = new TxnClient(this.options, this.name);
    this.#isReady = false;
    // A producer commits only after all its records are acknowledged.
    if (prng.chance(0.5) || !isWhole) return old.close();
    context.world.spawn(`${this.name} (zombie)`, async () => {
      await platform.timers.sleep(prng.below(3000));
      // The process that took over may have aborted the transaction, or may be too late for that.
      txn.isAsked = true;
      const isFenced = this.#isReady;
      const outcome = await old.end(true);
      context.world.findings.require(
        outcome !== "done" || !isFenced || txn.records.length === 0,
        "who has lost its transactional id commits nothing",
        () => txn.name,
      );
      if (outcome === "done") txn.isCommitted = true;
      old.close();
    });
  }
}
