/** Keeps the partition leaders of a producer up to date, and notices deleted topics. */

import { messageOf } from "../../common/core/errors.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, topicDeleted } from "../errors.ts";
import { MissingTopics } from "../missing_topics.ts";
import type { PartitionQueue } from "./queue.ts";

/** Metadata older than this is refreshed while records are sent, in milliseconds (Kafka's metadata.max.age.ms). */
const METADATA_MAX_AGE_MS = 300_000;

export interface LookupOptions {
  /** The first back-off after a failure, in milliseconds. */
  readonly retryBackoffMs: number;
  /** Called after a metadata refresh, because leaders or partitions may have changed. */
  readonly onMetadata: () => void;
  /** Whether the brokers may create a topic that is missing. */
  readonly mayCreate: (topic: string) => boolean;
  /** Called for a topic that was deleted, or that the client may no longer use. */
  readonly onTopicGone: (topic: string, error: Error) => void;
}

export class LeaderLookup {
  /** Whether the metadata must be refreshed, because a partition's leader is unknown or outdated. */
  isStale = false;
  /** When the metadata was last refreshed, on the monotonic clock. */
  #refreshedMs: number;
  readonly #cluster: Cluster;
  readonly #queues: ReadonlySet<PartitionQueue>;
  readonly #options: LookupOptions;
  readonly #missing = new MissingTopics();
  readonly #retries: Retries;
  #isAsking = false;

  /** Finds the leaders of the partitions in `queues`, which may change over time. */
  constructor(cluster: Cluster, queues: ReadonlySet<PartitionQueue>, options: LookupOptions) {
    this.#cluster = cluster;
    this.#queues = queues;
    this.#options = options;
    this.#retries = new Retries(cluster.options, { backoffMs: options.retryBackoffMs });
    this.#refreshedMs = cluster.options.clock.monotonicMs();
  }

  /** Whether to {@link refresh} now. */
  isDue(nowMs: number): boolean {
    return !this.#isAsking && (this.isStale || nowMs - this.#refreshedMs > METADATA_MAX_AGE_MS);
  }

  /**
   * Refreshes the metadata. If a partition still has no leader, waits for a back-off before it resolves. Never rejects.
   */
  async refresh(): Promise<void> {
    const { clock, logger } = this.#cluster.options;
    this.#isAsking = true;
    this.#cluster.askAnother();
    const topics = new Set([...this.#queues].map((queue) => queue.topic));
    try {
      if (topics.size > 0) await this.#lookUp([...topics]);
      this.#refreshedMs = clock.monotonicMs();
      this.isStale = false;
      this.#options.onMetadata();
      const isComplete = [...this.#queues].every((queue) => leaderOf(this.#cluster, queue) >= 0);
      if (isComplete) this.#retries.reset();
      else await this.#retries.next();
    } catch (error) {
      logger.debug("failed to look up the partition leaders", { reason: messageOf(error) });
      await this.#retries.next();
    } finally {
      this.#isAsking = false;
    }
  }

  async #lookUp(topics: readonly string[]): Promise<void> {
    const creatable = topics.filter(this.#options.mayCreate);
    if (creatable.length > 0) await this.#cluster.refresh(creatable, { allowAutoCreate: true });
    const response = await this.#cluster.refresh(topics);
    for (const topic of this.#missing.update(response)) this.#options.onTopicGone(topic, topicDeleted(topic));
    for (const { name, errorCode } of response.topics) {
      if (name === null || errorCode !== ErrorCode.TOPIC_AUTHORIZATION_FAILED) continue;
      this.#options.onTopicGone(name, new BrokerError(`topic "${name}"`, errorCode));
    }
  }
}

/**
 * The broker that leads a partition; -1 when none is known, or when another topic has the name now. A batch with acks=0
 * has only one attempt, so it needs current metadata.
 */
export function leaderOf(
  cluster: Cluster,
  { topic, topicId, partition, isAcknowledged }: PartitionQueue,
): number {
  const known = isAcknowledged ? cluster.known(topic) : cluster.currentFor(topic, partition);
  return known?.topicId === topicId ? known.partitions[partition]?.leaderId ?? -1 : -1;
}
