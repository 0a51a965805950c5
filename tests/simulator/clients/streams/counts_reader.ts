/** Follows the committed results of the application, and now and then begins again. */

import type { Cluster } from "../../../../src/client/cluster.ts";
import { fetchOnce } from "../../../../src/client/consumer/fetch_once.ts";
import { textOf } from "../../../../src/common/core/bytes/bytes.ts";
import type { Boot } from "../../machine.ts";
import type { Count, Counts } from "../../model/counts.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { clientCluster, isTransient } from "./client_cluster.ts";

/** How far a partition is read, and the last count of each word in it. */
interface Following {
  readonly partition: number;
  offset: number;
  readonly last: Map<string, number>;
}

export class CountsReader extends Client {
  readonly #cluster: Cluster;
  readonly #topic: KnownTopic;
  readonly #counts: Counts;
  readonly #followed: readonly Following[];

  constructor(
    options: ClientOptions,
    boot: Boot,
    { topic, counts }: { readonly topic: KnownTopic; readonly counts: Counts },
  ) {
    super({ ...options, platform: boot.platform });
    this.#cluster = clientCluster(options.context, options.name, boot);
    this.#topic = topic;
    this.#counts = counts;
    this.#followed = Array.from(
      { length: topic.partitions },
      (_, partition) => ({ partition, offset: 0, last: new Map() }),
    );
  }

  /** The application makes progress, and at the end it has counted all the records that it had to count. */
  get isSettled(): boolean {
    const { phase, round } = this.options.context;
    return phase === "healed" ? this.#counts.hasCountedIn(round) : this.#counts.uncounted.size === 0;
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    for (const each of this.#followed) await this.#read(each);
    return context.pace * prng.below(200);
  }

  protected close(): void {
    this.#cluster.close();
  }

  async #read(each: Following): Promise<void> {
    const { context, prng } = this.options;
    if (prng.chance(0.02)) {
      each.offset = 0;
      each.last.clear();
    }
    const place = { topic: this.#topic.name, partition: each.partition };
    try {
      const fetched = await fetchOnce(this.#cluster, place, {
        offset: each.offset,
        maxBytes: prng.pick([1, 1000, 1_000_000]),
        maxWaitMs: prng.pick([0, 100]),
        isolation: "read_committed",
      });
      for (const { offset, value } of fetched.records()) this.#onResult(each, offset, value);
      each.offset = fetched.nextOffset;
    } catch (error) {
      if (!isTransient(error)) throw error;
      context.note(this.name, "could not read", each.partition, each.offset);
    }
  }

  #onResult({ partition, last }: Following, offset: number, value: Uint8Array | null): void {
    const result = JSON.parse(textOf(value!)!) as Count;
    const { word, count, name } = result;
    this.options.context.note(this.name, "read", partition, offset, word, count, name);
    this.#counts.onCounted(result, last.get(word) ?? 0, `${this.#topic.name}-${partition} at ${offset}`);
    last.set(word, count);
  }
}
