/**
 * Uses a topic and a share group as a job queue. Prepares the group for its workers, and reports whether work is left.
 */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { topicConfigValue } from "../admin/configs.ts";
import { MORE_REPLICAS, singleReplicaTopics } from "../admin/single_replicas.ts";
import type { Cluster } from "../cluster.ts";
import { startingPoints } from "../consumer/positions.ts";
import { BrokerError } from "../errors.ts";
import { CoordinatorClient } from "../group/coordinator_client.ts";
import { fetchStartOffsets } from "../group/start_offsets.ts";
import { GroupSettings, OFFSET_RESET, type QueueOptions } from "./group_settings.ts";
import { missingJobSupport } from "../admin/jobs.ts";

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

  /** Configures the group. Throws `BrokerError` if the queue could lose jobs. Warns of a single replica. */
  async prepare(): Promise<void> {
    await this.#checkCompaction();
    await this.settings.prepare();
    await this.#checkReplicas();
  }

  /** Whether every record is finished. Waiting records, and records held by other workers, are not finished. */
  async isEmpty(): Promise<boolean> {
    const readsBacklog = this.settings.valueOf(OFFSET_RESET) === "earliest";
    return (await this.#partitions()).every(({ logStartOffset, endOffset, startOffset, lag }) => {
      if (logStartOffset === endOffset) return true;
      return startOffset < 0 ? !readsBacklog : startOffset >= endOffset || lag === 0;
    });
  }

  /** Only Sluice's brokers keep unfinished jobs from compaction. */
  async #checkCompaction(): Promise<void> {
    const cluster = this.#cluster;
    if (!(await topicConfigValue(cluster, this.#topic, "cleanup.policy"))?.includes("compact")) return;
    if (await missingJobSupport(cluster, [...cluster.brokers.keys()][0]!) === null) return;
    const reason = `topic "${this.#topic}" is compacted, so these brokers may delete a job before it runs`;
    throw new BrokerError(
      `cannot start a worker of group "${this.#groupId}"`,
      ErrorCode.INVALID_CONFIG,
      reason,
    );
  }

  async #checkReplicas(): Promise<void> {
    const [single] = await singleReplicaTopics(this.#cluster, [await this.#cluster.topic(this.#topic)]);
    if (single === undefined) return;
    this.#cluster.options.logger.warn("one disk failure would destroy the jobs", {
      reason: `topic "${single}" has only one replica; ${MORE_REPLICAS}`,
    });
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
