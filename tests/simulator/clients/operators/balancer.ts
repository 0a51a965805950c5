/** Moves replicas and leaders, and adds partitions, as an administrator does. */

import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import { alterReplicaLogDirs } from "../../../../src/common/protocol/messages/34_alter_replica_log_dirs.ts";
import { createPartitions } from "../../../../src/common/protocol/messages/37_create_partitions.ts";
import { electLeaders } from "../../../../src/common/protocol/messages/43_elect_leaders.ts";
import { alterPartitionReassignments } from "../../../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { LOG_DIRS } from "../../cluster/node_config.ts";
import type { KnownTopic } from "../../model/topic_catalog.ts";
import { PASSING } from "./admin.ts";
import { SessionClient } from "../client.ts";

const PREFERRED = 0;
const MAX_PARTITIONS = 5;

export class Balancer extends SessionClient {
  /** This client only disturbs the other clients. */
  readonly isSettled = true;

  protected override get isBusy(): boolean {
    return !this.options.context.isOver;
  }

  protected async act(): Promise<number> {
    const { context, prng } = this.options;
    await this.#change();
    // If planned moves are all that happens, there must be many of them.
    return context.movesByPlan ? prng.below(300) : 200 + prng.below(prng.pick([500, 3000]));
  }

  async #change(): Promise<void> {
    const { context, prng } = this.options;
    const topics = context.topics.present();
    if (topics.length === 0) return;
    const topic = prng.pick(topics);
    const dice = prng.next();
    if (dice < 0.4) await (context.movesReplicas ? this.#reassign(topic) : this.#elect(topic));
    else if (dice < 0.5) await this.#alter(topic, null);
    else if (dice < 0.7) await this.#elect(topic);
    else if (dice < 0.85 && topic.name.startsWith(PASSING) && topic.partitions < MAX_PARTITIONS) {
      await this.#grow(topic);
    } else await this.#moveToDisk(topic);
  }

  /** Moves a replica to another disk on the node that this client is connected to, if that node has a replica. */
  async #moveToDisk(topic: KnownTopic): Promise<void> {
    const { context, prng } = this.options;
    const path = prng.pick(LOG_DIRS);
    const partitions = Array.from({ length: topic.partitions }, (_, index) => index);
    const dirs = [{ path, topics: [{ name: topic.name, partitions }] }];
    const response = await this.session.send(alterReplicaLogDirs, { dirs });
    const codes = response?.results.flatMap((one) => one.partitions.map(({ errorCode }) => errorCode));
    context.note(this.name, "moves to", path, topic.name, codes?.join() ?? "unknown");
  }

  async #reassign(topic: KnownTopic): Promise<void> {
    const { context, prng } = this.options;
    const brokers = context.cluster.brokers.map(({ plan }) => plan.id);
    const replicas: number[] = [];
    while (replicas.length < topic.replicationFactor) {
      const id = prng.pick(brokers);
      if (!replicas.includes(id)) replicas.push(id);
    }
    await this.#alter(topic, replicas);
  }

  /** Moves a partition, or cancels its reassignment. */
  async #alter(topic: KnownTopic, replicas: readonly number[] | null): Promise<void> {
    const { context, prng } = this.options;
    const partitionIndex = prng.below(topic.partitions);
    const response = await this.session.send(alterPartitionReassignments, {
      timeoutMs: 3000,
      topics: [{ name: topic.name, partitions: [{ partitionIndex, replicas }] }],
    });
    const code = response?.errorCode || response?.responses[0]?.partitions[0]?.errorCode;
    const what = replicas === null ? "as it was" : replicas.join(",");
    context.note(this.name, "moves", `${topic.name}-${partitionIndex}`, what, code ?? "unknown");
  }

  async #elect(topic: KnownTopic): Promise<void> {
    const { context } = this.options;
    const partitions = Array.from({ length: topic.partitions }, (_, index) => index);
    const response = await this.session.send(electLeaders, {
      electionType: PREFERRED,
      topicPartitions: [{ topic: topic.name, partitions }],
      timeoutMs: 3000,
    });
    context.note(this.name, "elects", topic.name, response?.errorCode ?? "unknown");
  }

  async #grow(topic: KnownTopic): Promise<void> {
    const { context } = this.options;
    const count = topic.maxPartitions + 1;
    context.topics.onGrowing(topic, count);
    const response = await this.session.send(createPartitions, {
      topics: [{ name: topic.name, count, assignments: null }],
      timeoutMs: 3000,
      validateOnly: false,
    });
    const code = response?.results[0]?.errorCode;
    context.note(this.name, "grows", topic.name, count, code ?? "unknown");
    if (code !== undefined) context.topics.onGrowthAnswered(topic, count, code === ErrorCode.NONE);
  }
}
