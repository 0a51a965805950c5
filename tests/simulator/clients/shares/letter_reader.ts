/** Follows the dead letters of a share group. It is settled when every job has ended, as a dead letter or otherwise. */

import type { Cluster } from "../../../../src/client/cluster.ts";
import { fetchOnce } from "../../../../src/client/consumer/fetch_once.ts";
import { textOf } from "../../../../src/common/core/bytes/bytes.ts";
import type { Boot } from "../../machine.ts";
import type { Job, Jobs } from "../../model/jobs.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { clientCluster, isTransient } from "../streams/client_cluster.ts";

export class LetterReader extends Client {
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #jobs: Jobs;
  /** By partition. */
  readonly #offsets: number[];

  constructor(
    options: ClientOptions,
    boot: Boot,
    { topic, jobs }: { readonly topic: KnownTopic; readonly jobs: Jobs },
  ) {
    super({ ...options, platform: boot.platform });
    this.#cluster = clientCluster(options.context, options.name, boot);
    this.#topic = topic.name;
    this.#jobs = jobs;
    this.#offsets = new Array(topic.partitions).fill(0);
  }

  get isSettled(): boolean {
    return this.options.context.phase === "healed" || this.#jobs.open.size === 0;
  }

  protected async act(): Promise<number> {
    for (const partition of this.#offsets.keys()) {
      await this.#read(partition).catch((error) => {
        if (!isTransient(error)) throw error;
      });
    }
    if (this.options.context.phase === "draining") {
      this.options.context.note(this.name, "open", ...this.#jobs.open);
    }
    return 300;
  }

  protected close(): void {
    this.#cluster.close();
  }

  async #read(partition: number): Promise<void> {
    const { context } = this.options;
    const wanted = {
      offset: this.#offsets[partition]!,
      maxBytes: 1_000_000,
      isolation: "read_uncommitted",
    } as const;
    const fetched = await fetchOnce(this.#cluster, { topic: this.#topic, partition }, wanted);
    for (const { offset, value } of fetched.records()) {
      if (value === null) {
        return context.world.findings.report("a dead letter is whole", `${partition} at ${offset}`);
      }
      const { name } = JSON.parse(textOf(value)!) as Job;
      context.note(this.name, "read", name);
      this.#jobs.onEnded(name);
    }
    this.#offsets[partition] = fetched.nextOffset;
  }
}
