/** Reads and writes the topic of deployed programs. Also creates this topic and the topic for the programs' output. */

import { createMissingTopics } from "../../client/admin/topics.ts";
import type { Cluster } from "../../client/cluster.ts";
import { TopicFollower } from "../../client/consumer/topic_follower.ts";
import { Producer } from "../../client/producer/producer.ts";
import { storeRecords } from "../../client/producer/store_records.ts";
import { PROGRAM_LOGS_TOPIC, PROGRAMS_TOPIC } from "../../protocol/records/stream_programs.ts";
import { type ProgramRecord, Programs } from "./programs.ts";

/** The maximum size of a program, in bytes of JavaScript. A program must fit in one record. */
export const MAX_PROGRAM_BYTES = 1_000_000;

const topicConfigs = {
  [PROGRAMS_TOPIC]: [
    ["cleanup.policy", "compact"],
    ["segment.bytes", "16777216"],
    // Uses the broker's time for records, because the time of a deployment must not depend on a client's clock.
    ["message.timestamp.type", "LogAppendTime"],
  ],
  [PROGRAM_LOGS_TOPIC]: [
    ["cleanup.policy", "delete"],
    ["segment.bytes", "4194304"],
    ["retention.bytes", "16777216"],
  ],
} as const;

/** Creates the missing topics with the requested number of replicas, but at most one replica per broker. */
export async function createProgramTopics(cluster: Cluster, wantedReplicas: number): Promise<void> {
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

/** Keeps an up-to-date list of the deployed stream programs by reading the topic that stores them. */
export class ProgramsReader {
  readonly #cluster: Cluster;
  #programs = new Programs();
  readonly #follower = new TopicFollower(PROGRAMS_TOPIC, {
    clear: () => void (this.#programs = new Programs()),
    apply: (fetched) =>
      fetched.forEach((record) => {
        this.#programs.apply(record);
        return true;
      }),
  });

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Returns the newest state, after waiting up to `maxWaitMs` for a change. Throws as `fetchOnce` does. */
  async read(maxWaitMs = 0): Promise<Programs> {
    await this.#follower.read(this.#cluster, maxWaitMs);
    return this.#programs;
  }
}

/**
 * Writes records to the topic of deployed programs, in order. Resolves with the offset of the first record. Throws if a
 * write fails.
 */
export async function storePrograms(cluster: Cluster, records: readonly ProgramRecord[]): Promise<number> {
  const producer = new Producer(cluster, {
    idempotent: false,
    maxInFlight: 1,
    lingerMs: 0,
    createsTopics: false,
    maxRequestBytes: 2 * MAX_PROGRAM_BYTES,
    deliveryTimeoutMs: cluster.options.requestTimeoutMs,
  });
  try {
    const [first] = await storeRecords(
      producer,
      PROGRAMS_TOPIC,
      records.map((record) => ({ ...record, partition: 0 })),
    );
    return first!;
  } finally {
    await producer.close();
  }
}
