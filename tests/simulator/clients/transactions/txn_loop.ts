/**
 * Reads committed records of one partition, writes a record for each of them elsewhere, and commits its offset, all
 * in one transaction: each record must be processed exactly once (KIP-447 without members of a group).
 */

import { makeValue, nameOfValue } from "../../model/record_values.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import type { ReadCommitted, Transactions } from "../../model/transactions.ts";
import type { ClientOptions } from "../client_context.ts";
import type { Session } from "../session.ts";
import { SessionClient } from "../client.ts";
import { fetchOffsets } from "../groups/fetch_offsets.ts";
import { CommittedReader } from "./committed_reader.ts";
import { TxnClient } from "./txn_client.ts";

/** The group whose positions the loops commit. */
const GROUP = "loops";

/** The source and the destination of a loop, and the model that tracks it. */
export interface LoopPlan {
  readonly from: KnownTopic;
  readonly partition: number;
  readonly to: KnownTopic;
  readonly transactions: Transactions;
}

export class TxnLoop extends SessionClient {
  readonly #plan: LoopPlan;
  readonly #reader: CommittedReader;
  #client: TxnClient;
  #isReady = false;
  #next = 0;
  #txns = 0;
  #processes = 0;
  #isDone = false;

  constructor(options: ClientOptions, plan: LoopPlan) {
    super(options);
    this.#plan = plan;
    const { from: topic, partition } = plan;
    this.#reader = new CommittedReader(options.context, this.session, { topic, partition, rackId: "" });
    this.#client = new TxnClient(options, options.name);
  }

  /** At the end, all committed records have been processed. */
  get isSettled(): boolean {
    return this.options.context.phase === "healed" || this.#isDone;
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    if (!this.#isReady) this.#isReady = await this.#begin();
    else if (!await this.#turn()) this.#restart();
    // The loop must finally catch up with all records of some minutes (seed 510645).
    return (context.phase === "draining" ? 0.1 : context.pace) * prng.below(200);
  }

  protected override close(): void {
    this.#client.close();
    super.close();
  }

  /** Takes over the transactional id, which ends the open transaction, and then asks for the position. */
  async #begin(): Promise<boolean> {
    const { prng } = this.options;
    if (!await this.#client.init(prng.pick([1000, 5000]))) return false;
    const position = await committedPosition(this.session, this.#plan);
    if (position === null) return false;
    // A deposed coordinator returns stale offsets until it learns of its successor. Group members never get such
    // offsets: to join, they need a coordinator that can write.
    if (!this.session.isWithCoordinator(GROUP)) {
      this.session.forgetCoordinator();
      return false;
    }
    this.#reader.position = Math.max(0, position);
    return true;
  }

  /**
   * Another process continues, perhaps with another transactional id: then the open transaction is not aborted, and
   * the position is available when it has ended by itself (KIP-447).
   */
  #restart(): void {
    const { prng } = this.options;
    this.#client.close();
    const transactionalId = prng.chance(0.5)
      ? this.#client.transactionalId
      : `${this.name}-${++this.#processes}`;
    this.#client = new TxnClient(this.options, transactionalId);
    this.#isReady = false;
    this.#isDone = false;
  }

  /** Runs one transaction if there are records; false when its result is unknown. */
  async #turn(): Promise<boolean> {
    const { context, prng } = this.options;
    const reader = this.#reader;
    const { answers } = reader;
    const maxBytes = prng.pick([500, 5000]);
    const records = await reader.read({
      maxWaitMs: prng.pick([0, 100]),
      maxBytes: context.phase === "draining" ? 5000 : maxBytes,
    });
    for (const record of records) this.#plan.transactions.onRead(reader.place, record);
    if (records.length === 0) {
      this.#isDone = context.phase === "draining" && reader.answers > answers && reader.isAtEnd;
      return true;
    }
    this.#isDone = false;
    const txn = this.#plan.transactions.begin(`${this.name}#${this.#txns++}`);
    const isWritten = await this.#write(txn, records) &&
      await this.#client.sendPosition(GROUP, {
        topic: reader.topic,
        partition: reader.partition,
        offset: reader.position,
      }) ===
        "done";
    if (context.phase === "faults" && prng.chance(0.05)) return false;
    txn.isAsked = isWritten && prng.chance(0.9);
    if (txn.isAsked && context.phase === "faults" && prng.chance(0.1)) return this.#leave();
    const outcome = await this.#client.end(txn.isAsked);
    // Records of an aborted transaction are read again.
    if (!txn.isAsked || outcome !== "done") return false;
    txn.isCommitted = true;
    return true;
  }

  /** The process ends with its last request in flight: its successor must wait for the result. */
  #leave(): false {
    const client = this.#client;
    const { context, platform, prng } = this.options;
    // Without a delay, the commit nearly always completes before the successor fetches its offsets.
    const delayMs = prng.pick([0, 500]);
    context.world.spawn(`${this.name} (last word)`, async () => {
      await platform.timers.sleep(delayMs);
      await client.end(true);
      client.close();
    });
    this.#client = new TxnClient(this.options, client.transactionalId);
    return false;
  }

  async #write(txn: ReturnType<Transactions["begin"]>, records: readonly ReadCommitted[]): Promise<boolean> {
    const { prng } = this.options;
    const { to, transactions } = this.#plan;
    const parts = new Map<number, string[]>();
    for (const { offset } of records) {
      const partition = prng.below(to.partitions);
      const value = makeValue(this.name, this.#next++, prng);
      const source = { place: this.#reader.place, offset };
      transactions.onSending(txn, { name: nameOfValue(value), place: `${to.name}-${partition}`, source });
      parts.set(partition, [...parts.get(partition) ?? [], value]);
    }
    for (const [partition, values] of parts) {
      if (await this.#client.send(to, partition, values) !== "done") return false;
    }
    return true;
  }
}

/** The position of a partition's loop; -1 at the beginning, null when unknown. */
export async function committedPosition(
  session: Session,
  { from: topic, partition }: Pick<LoopPlan, "from" | "partition">,
): Promise<number | null> {
  const fetched = await fetchOffsets(session, GROUP, { topic, partitions: [partition] });
  return fetched?.offsets.get(partition) ?? null;
}
