/**
 * Uses a topic and a share group as a job queue. Prepares the group for its workers, and reports whether work is left.
 */

import { DeadLetterConfig } from "../../core/dead_letters.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { describeConfigs, ResourceType } from "../admin/configs.ts";
import { MORE_REPLICAS, singleReplicaTopics } from "../admin/single_replicas.ts";
import type { Cluster } from "../cluster.ts";
import { startingPoints } from "../consumer/positions.ts";
import { BrokerError, mustSucceed } from "../errors.ts";
import { CoordinatorClient } from "../group/coordinator_client.ts";
import { alterStartOffsets, fetchStartOffsets } from "../group/start_offsets.ts";
import { GroupSettings, OFFSET_RESET, type QueueOptions } from "./group_settings.ts";

export class Queue {
  readonly settings: GroupSettings;
  readonly #cluster: Cluster;
  readonly #topic: string;
  readonly #groupId: string;
  readonly #coordinator: CoordinatorClient;

  constructor(cluster: Cluster, options: QueueOptions) {
    const { topic, groupId } = options;
    this.#cluster = cluster;
    this.#topic = topic;
    this.#groupId = groupId;
    this.#coordinator = new CoordinatorClient(cluster, groupId, { shared: true });
    this.settings = new GroupSettings(cluster, this.#coordinator, options);
  }

  /**
   * Configures the group, and makes it start with the existing records unless it has its own `share.auto.offset.reset`.
   * Warns of compacted topics and of a single replica.
   */
  async prepare(): Promise<void> {
    await this.settings.prepare();
    await this.#checkTopics();
    await this.#checkReplicas();
    if (!this.settings.has(OFFSET_RESET)) await this.#storeStartOffsets();
  }

  /** Whether every record is finished. Waiting records, and records held by other workers, are not finished. */
  async isEmpty(): Promise<boolean> {
    const readsBacklog = this.settings.valueOf(OFFSET_RESET) === "earliest";
    return (await this.#partitions()).every(({ logStartOffset, endOffset, startOffset, lag }) => {
      if (logStartOffset === endOffset) return true;
      return startOffset < 0 ? !readsBacklog : startOffset >= endOffset || lag === 0;
    });
  }

  async #checkTopics(): Promise<void> {
    const letters = this.settings.valueOf(DeadLetterConfig.topic);
    const topics = letters && letters !== this.#topic ? [this.#topic, letters] : [this.#topic];
    for (const topic of topics) {
      const policy = await this.#policyOf(topic);
      if (!policy.includes("compact")) continue;
      const harm = topic === this.#topic
        ? "a job may be deleted before it runs, if a later job has its key"
        : "a dead letter may be deleted, if a later one has its key";
      this.#cluster.options.logger.warn(harm, { reason: `topic "${topic}" has cleanup.policy=${policy}` });
    }
  }

  async #checkReplicas(): Promise<void> {
    const [single] = await singleReplicaTopics(this.#cluster, [await this.#cluster.topic(this.#topic)]);
    if (single === undefined) return;
    this.#cluster.options.logger.warn("one disk failure would destroy the jobs", {
      reason: `topic "${single}" has only one replica; ${MORE_REPLICAS}`,
    });
  }

  /** The `cleanup.policy` of a topic; empty if the topic is missing, or if this user may not read it. */
  async #policyOf(name: string): Promise<string> {
    try {
      const configs = await describeConfigs(this.#cluster, { type: ResourceType.TOPIC, name });
      return configs.find((one) => one.name === "cleanup.policy")?.value ?? "";
    } catch (error) {
      if (!(error instanceof BrokerError)) throw error;
      if (error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
        this.#cluster.options.logger.warn("cannot check that a topic is suitable for jobs or dead letters", {
          reason: `this user lacks DESCRIBE_CONFIGS on topic "${name}"`,
        });
      }
      return "";
    }
  }

  /**
   * Makes the group read the existing records. If the group has no start offset for a partition, sets it to the
   * partition's log start offset.
   *
   * This is the fallback for a user who may not change the group's configs. It needs only the permissions of a worker,
   * but works only while the group has no members.
   */
  async #storeStartOffsets(): Promise<void> {
    const unstarted = async () => (await this.#partitions()).filter(({ startOffset }) => startOffset < 0);
    const offsets = (await unstarted())
      .map(({ partition, logStartOffset }) => ({ topic: this.#topic, partition, offset: logStartOffset }));
    if (offsets.length === 0) return;
    const results = await alterStartOffsets(this.#coordinator, this.#groupId, offsets);
    if (results[0]?.errorCode !== ErrorCode.NON_EMPTY_GROUP) {
      for (const one of results) {
        mustSucceed(`cannot set the start offsets of share group "${this.#groupId}"`, one);
      }
    } else if ((await unstarted()).some(({ logStartOffset, endOffset }) => logStartOffset < endOffset)) {
      this.#cluster.options.logger.warn(
        "cannot set the start offset of the share group, so the group may skip existing records",
        {
          reason: "the group has other members, and this user is not authorized to set the group config " +
            `${OFFSET_RESET}`,
        },
      );
    }
  }

  /**
   * Returns four values for each partition: the log start offset, the log end offset, the group's start offset and the
   * group's lag. The last two are -1 if unknown.
   */
  async #partitions() {
    const topic = this.#topic;
    const places = (await this.#cluster.topic(topic)).partitions.map(({ index }) => ({
      topic,
      partition: index,
    }));
    const points = await startingPoints(this.#cluster, places, { at: "start" });
    const stored = await fetchStartOffsets(this.#coordinator, this.#groupId, places);
    const byIndex = new Map(stored.map((one) => [one.partition, one]));
    return points.map(({ partition, startOffset: logStartOffset, endOffset }) => {
      const { offset: startOffset = -1, lag = -1 } = byIndex.get(partition) ?? {};
      return { partition, logStartOffset, endOffset, startOffset, lag };
    });
  }
}
