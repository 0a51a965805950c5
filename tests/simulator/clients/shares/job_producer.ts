/** Sends the jobs of a share group, with the production producer. */

import type { Cluster } from "../../../../src/client/cluster.ts";
import { Producer } from "../../../../src/client/producer/producer.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { DELIVER_AT_HEADER } from "../../../../src/common/records/due_time.ts";
import type { Boot } from "../../machine.ts";
import type { Job } from "../../model/jobs.ts";
import { Client } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { clientCluster, isTransient } from "../streams/client_cluster.ts";

/** The size of a large job before compression. Its dead letter fits into its topic only if it is compressed too. */
export const LARGE_JOB_BYTES = 20_000;

interface JobPlan {
  readonly topic: string;
  /** Whether some jobs have due times. */
  readonly delays: boolean;
  onProduced(job: Job): void;
}

export class JobProducer extends Client {
  readonly #plan: JobPlan;
  readonly #cluster: Cluster;
  readonly #producer: Producer;
  readonly #sendsLarge: boolean;
  #next = 0;
  #isDone = false;

  constructor(options: ClientOptions, boot: Boot, plan: JobPlan) {
    super({ ...options, platform: boot.platform });
    this.#plan = plan;
    this.#cluster = clientCluster(options.context, options.name, boot);
    const compression = options.prng.pick(["none", "gzip", "lz4"] as const);
    this.#sendsLarge = compression !== "none";
    this.#producer = new Producer(this.#cluster, { deliveryTimeoutMs: 20_000, compression });
  }

  get isSettled(): boolean {
    return this.options.context.phase === "healed" || this.#isDone;
  }

  protected override get isBusy(): boolean {
    return this.options.context.isProducing;
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    for (let count = prng.below(prng.chance(0.03) ? 40 : 8); count > 0; count--) await this.#send();
    return context.pace * prng.below(200);
  }

  protected async close(): Promise<void> {
    await this.#producer.close();
    this.#cluster.close();
    this.#isDone = true;
  }

  async #send(): Promise<void> {
    const { context, prng, platform } = this.options;
    const { topic, onProduced, delays } = this.#plan;
    const job: Job = {
      name: `job-${this.#next++}`,
      key: prng.chance(0.3) ? null : `key-${prng.chance(0.1) ? "hot" : prng.below(20)}`,
      dueMs: delays && prng.chance(0.3) ? Math.floor(platform.clock.wallMs()) + prng.below(5000) : -1,
    };
    const record = {
      key: job.key === null ? null : encodeUtf8(job.key),
      value: encodeUtf8(
        JSON.stringify(job).padEnd(this.#sendsLarge && prng.chance(0.02) ? LARGE_JOB_BYTES : 0),
      ),
      headers: job.dueMs < 0 ? [] : [{ key: DELIVER_AT_HEADER, value: encodeUtf8(String(job.dueMs)) }],
    };
    try {
      await this.#producer.send(topic, record, ({ error, partition, offset }) => {
        context.note(this.name, "sent", job.name, partition, offset, error === null ? "" : "unknown");
        if (error === null) onProduced(job);
      });
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
  }
}
