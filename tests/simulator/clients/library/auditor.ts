/** Reads the applications' topics with single requests, and tells the model what is stored. */

import type { Cluster } from "../../../../src/client/cluster.ts";
import { fetchOnce } from "../../../../src/client/consumer/fetch_once.ts";
import { textOf } from "../../../../src/common/core/bytes/bytes.ts";
import type { Boot } from "../../machine.ts";
import { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { clientCluster, isTransient } from "../streams/client_cluster.ts";
import type { ApplicationPlan } from "./application.ts";

interface Followed {
  readonly topic: string;
  readonly partition: number;
  offset: number;
}

export class Auditor extends Client {
  readonly #cluster: Cluster;
  readonly #plan: ApplicationPlan;
  readonly #sources: readonly Followed[];
  readonly #copies: readonly Followed[];
  /** The ends of the source partitions when this round began, which the group of readers must reach. */
  #goal = { round: -1, offsets: [0] };

  constructor(options: ClientOptions, boot: Boot, plan: ApplicationPlan) {
    super({ ...options, platform: boot.platform });
    this.#cluster = clientCluster(options.context, options.name, boot);
    this.#plan = plan;
    [this.#sources, this.#copies] = [plan.from, plan.to].map(({ name: topic, partitions }) =>
      Array.from({ length: partitions }, (_, partition) => ({ topic, partition, offset: 0 }))
    ) as [Followed[], Followed[]];
  }

  /** Both groups make progress in each round, and at the end they have handled all records. */
  get isSettled(): boolean {
    const { phase, round } = this.options.context;
    const { sent, progress } = this.#plan;
    const hasRead = (offset: number, partition: number) => progress.processedIn(partition) >= offset;
    if (phase === "healed") {
      return sent.copiedRound === round && this.#goal.round === round && this.#goal.offsets.every(hasRead);
    }
    return sent.unstored.size + sent.uncopied.size === 0 && this.#ends().every(hasRead);
  }

  protected async act(): Promise<number> {
    const { phase, round } = this.options.context;
    const { sent } = this.#plan;
    for (const one of this.#sources) {
      await this.#read(one, (value, offset) => sent.onStored(value, { partition: one.partition, offset }));
    }
    for (const one of this.#copies) await this.#read(one, (value) => sent.onCopied(value));
    if (phase === "healed" && this.#goal.round < round && sent.copiedRound === round) {
      this.#goal = { round, offsets: this.#ends() };
    }
    return 500;
  }

  protected close(): void {
    this.#cluster.close();
  }

  #ends(): number[] {
    return this.#sources.map(({ offset }) => offset);
  }

  async #read(place: Followed, onRecord: (value: string, offset: number) => void): Promise<void> {
    try {
      const query = { offset: place.offset, maxBytes: 1_000_000, isolation: "read_committed" } as const;
      const fetched = await fetchOnce(this.#cluster, place, query);
      for (const { value, offset } of fetched.records()) onRecord(textOf(value!) ?? "", offset);
      place.offset = fetched.nextOffset;
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
  }
}
