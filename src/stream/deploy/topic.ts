/**
 * Reads and writes the topic of deployed applications. Also creates this topic and the topic for the applications'
 * output.
 */

import { createMissingTopics } from "../../client/admin/topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { TopicFollower } from "../../client/consumer/topic_follower.ts";
import { Producer } from "../../client/producer/producer.ts";
import { storeRecords } from "../../client/producer/store_records.ts";
import { APPLICATION_LOGS_TOPIC, APPLICATIONS_TOPIC } from "../../common/protocol/records/stream_applications.ts";
import { type ApplicationRecord, Applications } from "./applications.ts";

/** The maximum size of an application, in bytes of JavaScript. An application must fit in one record. */
export const MAX_APPLICATION_BYTES = 1_000_000;

const topicConfigs = {
  [APPLICATIONS_TOPIC]: [
    ["cleanup.policy", "compact"],
    ["segment.bytes", "16777216"],
    // Uses the broker's time for records, because the time of a deployment must not depend on a client's clock.
    ["message.timestamp.type", "LogAppendTime"],
  ],
  [APPLICATION_LOGS_TOPIC]: [
    ["cleanup.policy", "delete"],
    ["segment.bytes", "4194304"],
    ["retention.bytes", "16777216"],
  ],
} as const;

/** Creates the missing topics with the requested number of replicas, but at most one replica per broker. */
export async function createApplicationTopics(cluster: Cluster, wantedReplicas: number): Promise<void> {
  await cluster.refresh([]);
  const replicationFactor = Math.min(wantedReplicas, cluster.brokers.size);
  const topics = Object.entries(topicConfigs).map(([name, configs]) => ({
    name,
    partitions: 1,
    replicationFactor,
    configs,
  }));
  await createMissingTopics(cluster, topics);
}

/** Keeps an up-to-date list of the deployed stream applications by reading the topic that stores them. */
export class ApplicationsReader {
  readonly #cluster: Cluster;
  #applications = new Applications();
  readonly #follower = new TopicFollower(APPLICATIONS_TOPIC, {
    clear: () => void (this.#applications = new Applications()),
    apply: (fetched) =>
      fetched.forEach((record) => {
        this.#applications.apply(record);
        return true;
      }),
  });

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Returns the newest state, after waiting up to `maxWaitMs` for a change. Throws as `fetchOnce` does. */
  async read(maxWaitMs = 0): Promise<Applications> {
    await this.#follower.read(this.#cluster, maxWaitMs);
    return this.#applications;
  }
}

/**
 * Writes records to the topic of deployed applications, in order. Resolves with the offset of the first record. Throws
 * if a write fails.
 */
export async function storeApplications(
  cluster: Cluster,
  records: readonly ApplicationRecord[],
): Promise<number> {
  const producer = new Producer(cluster, {
    idempotent: false,
    maxInFlight: 1,
    lingerMs: 0,
    createsTopics: false,
    maxRequestBytes: 2 * MAX_APPLICATION_BYTES,
    deliveryTimeoutMs: cluster.options.requestTimeoutMs,
  });
  try {
    const [first] = await storeRecords(
      producer,
      APPLICATIONS_TOPIC,
      records.map((record) => ({ ...record, partition: 0 })),
    );
    return first!;
  } finally {
    await producer.close();
  }
}
