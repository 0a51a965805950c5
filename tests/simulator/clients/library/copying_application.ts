/** Reads, and writes what it has read in transactions. It collects several records for each, across rebalances too. */

import type {
  Client,
  ConnectOptions,
  Consumer,
  ReceivedRecord,
} from "../../../../src/package/client/index.d.cts";
import type { ClientOptions } from "../client_context.ts";
import { Application, type ApplicationPlan } from "./application.ts";
import type { ApplicationHost } from "./application_host.ts";
import { type GroupOptions, PROCESSING_TIMEOUT_MS } from "./reading_application.ts";

/** The group has moved on, or the transaction has timed out. */
const EXPECTED_CODES = [
  "ILLEGAL_GENERATION",
  "UNKNOWN_MEMBER_ID",
  "STALE_MEMBER_EPOCH",
  "REBALANCE_IN_PROGRESS",
  "PRODUCER_FENCED",
  "INVALID_PRODUCER_EPOCH",
  "INVALID_TXN_STATE",
  "TRANSACTION_ABORTABLE",
];

export class CopyingApplication extends Application {
  readonly #group: GroupOptions;
  /** The auditor checks that the copies are made. */
  readonly isSettled = true;

  constructor(options: ClientOptions, host: string, plan: ApplicationPlan, group: GroupOptions) {
    super(options, host, plan);
    this.#group = group;
  }

  protected override connectOptions(): ConnectOptions {
    return { transactionTimeout: 5000 };
  }

  protected async main(kafka: Client, host: ApplicationHost): Promise<void> {
    const { prng, context } = this.options;
    const size = prng.pick([1, 7, 20]);
    const consumer = kafka.consume(this.plan.from.name, {
      value: "json",
      ...this.#group,
      autoCommit: false,
      processingTimeout: PROCESSING_TIMEOUT_MS,
      signal: host.stopping.signal,
    });
    const held: ReceivedRecord[] = [];
    // No more records will fill the list, so the next process copies them without collecting.
    const endIfStuck = () =>
      host.timers.after(1000, () => {
        if (!context.isProducing && held.length > 0) host.stopping.abort();
        else endIfStuck();
      });
    endIfStuck();
    try {
      for await (const { records } of consumer.batches({ size: 10 })) {
        if (held.push(...records) < size && context.isProducing) continue;
        await this.#copy(kafka, consumer, held.splice(0));
      }
    } catch (error) {
      this.expectPassing(error, ...EXPECTED_CODES);
    }
  }

  async #copy(kafka: Client, consumer: Consumer, records: readonly ReceivedRecord[]): Promise<void> {
    await kafka.transaction(this.name, async (transaction) => {
      await transaction.send(this.plan.to.name, records);
      await transaction.commitOffsets(consumer);
    });
    this.options.context.note(this.name, "copied", records.length);
    this.options.context.world.onTold("committed");
  }
}
