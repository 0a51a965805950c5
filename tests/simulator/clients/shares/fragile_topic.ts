/**
 * A topic of jobs whose logs get shorter: it is never flushed, allows unclean elections, and is now and then deleted and
 * created again. It may lose acknowledged jobs, but the jobs that it has in the end must all run.
 */

import type { Cluster } from "../../../../src/client/cluster.ts";
import { fetchOnce } from "../../../../src/client/consumer/fetch_once.ts";
import { textOf } from "../../../../src/common/core/bytes/bytes.ts";
import type { TopicImage } from "../../../../src/common/metadata/image.ts";
import { createTopics } from "../../../../src/common/protocol/messages/19_create_topics.ts";
import { deleteTopics } from "../../../../src/common/protocol/messages/20_delete_topics.ts";
import type { Boot } from "../../machine.ts";
import type { Job, Jobs } from "../../model/jobs.ts";
import { APPLICATION } from "../../model/topic_catalog.ts";
import { type Client, SessionClient } from "../client.ts";
import type { ClientOptions } from "../client_context.ts";
import { clientCluster, isTransient } from "../streams/client_cluster.ts";

/** The catalog leaves topics with this prefix to their application. */
export const FRAGILE = `${APPLICATION}-jobs`;
const TIMEOUT_MS = 3000;
const CONFIGS = Object.entries({
  "min.insync.replicas": "1",
  "unclean.leader.election.enable": "true",
  "flush.messages": "1000000",
}).map(([name, value]) => ({ name, value }));

interface FragilePlan {
  readonly jobs: Jobs;
  readonly producer: Client;
}

export class FragileTopic extends SessionClient {
  readonly #plan: FragilePlan;
  readonly #cluster: Cluster;
  #isRead = false;

  constructor(options: ClientOptions, boot: Boot, plan: FragilePlan) {
    super({ ...options, platform: boot.platform });
    this.#plan = plan;
    this.#cluster = clientCluster(options.context, options.name, boot);
  }

  get isSettled(): boolean {
    return this.options.context.phase === "healed" ? this.#topic !== undefined : this.#isRead;
  }

  get #topic(): TopicImage | undefined {
    return this.options.context.cluster.newestImage?.topics.byName.get(FRAGILE);
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    const topic = this.#topic;
    if (topic === undefined) await this.#create();
    else if (!context.isOver && prng.chance(0.01)) {
      const topics = [{ name: null, topicId: topic.id }];
      await this.session.send(deleteTopics, { topics, topicNames: [], timeoutMs: TIMEOUT_MS });
      if (prng.chance(0.7)) await this.#create();
    } else if (context.phase === "draining" && this.#plan.producer.isSettled && !this.#isRead) {
      await this.#read(topic).catch((error) => {
        if (!isTransient(error)) throw error;
      });
    }
    return prng.below(500);
  }

  protected override close(): void {
    super.close();
    this.#cluster.close();
  }

  async #create(): Promise<void> {
    const { context, prng } = this.options;
    const replicationFactor = Math.min(prng.pick([1, 2, 2]), context.cluster.plan.replicationFactor);
    const topic = { name: FRAGILE, numPartitions: 1 + prng.below(3), replicationFactor };
    const topics = [{ ...topic, assignments: [], configs: CONFIGS }];
    await this.session.send(createTopics, { topics, timeoutMs: TIMEOUT_MS });
  }

  async #read({ partitions }: TopicImage): Promise<void> {
    for (const partition of partitions.keys()) {
      for (let offset = 0, endOffset = 1; offset < endOffset;) {
        const wanted = { offset, maxBytes: 1_000_000, isolation: "read_uncommitted" } as const;
        const fetched = await fetchOnce(this.#cluster, { topic: FRAGILE, partition }, wanted);
        for (const { value } of fetched.records()) {
          this.#plan.jobs.onProduced((JSON.parse(textOf(value!)!) as Job).name);
        }
        [offset, endOffset] = [fetched.nextOffset, fetched.highWatermark];
      }
    }
    this.#isRead = true;
  }
}
