/** Sends the records that the application counts, with the production producer. */

import type { Cluster } from "../../../../src/client/cluster.ts";
import { Producer } from "../../../../src/client/producer/producer.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import type { Boot } from "../../machine.ts";
import type { Counts } from "../../model/counts.ts";
import { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { clientCluster, isTransient } from "./client_cluster.ts";
import type { Word } from "./counting_application.ts";

/** After this timeout it is unknown whether a record was stored. */
const DELIVERY_TIMEOUT_MS = 20_000;

/** The destination of the records, and the model that tracks them. */
export interface WordPlan {
  readonly topic: string;
  readonly words: readonly string[];
  readonly counts: Counts;
}

export class WordProducer extends Client {
  readonly #plan: WordPlan;
  readonly #cluster: Cluster;
  readonly #producer: Producer;
  #next = 0;
  #isDone = false;

  constructor(options: ClientOptions, boot: Boot, plan: WordPlan) {
    super({ ...options, platform: boot.platform });
    this.#plan = plan;
    this.#cluster = clientCluster(options.context, options.name, boot);
    this.#producer = new Producer(this.#cluster, { deliveryTimeoutMs: DELIVERY_TIMEOUT_MS });
  }

  /** The reader of the counts checks that records are stored. */
  get isSettled(): boolean {
    return this.options.context.phase === "healed" || this.#isDone;
  }

  protected override get isBusy(): boolean {
    return this.options.context.isProducing;
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    for (let count = prng.below(6); count > 0; count--) await this.#send();
    return context.pace * prng.below(300);
  }

  protected async close(): Promise<void> {
    await this.#producer.close();
    this.#cluster.close();
    this.#isDone = true;
  }

  async #send(): Promise<void> {
    const { context, prng } = this.options;
    const { topic, words, counts } = this.#plan;
    const name = `${this.name}/${this.#next++}`;
    const word = prng.pick(words);
    const record: Word = { word, name };
    counts.onSent(name, { word, round: context.phase === "healed" ? context.round : -1 });
    const value = encodeUtf8(JSON.stringify(record));
    try {
      await this.#producer.send(topic, { key: null, value }, ({ error, partition, offset }) => {
        context.note(this.name, "sent", name, partition, offset, error === null ? "" : "unknown");
        if (error === null) counts.onAcknowledged(name);
      });
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
  }
}
