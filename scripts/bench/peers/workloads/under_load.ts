/** The workloads that compare Sluice with Kafka in steady state. Client configs that are not named have their defaults. */

import type { Configs } from "../load_client.ts";

export const RECORD_BYTES = 1000;
const MIB = 2 ** 20;

export interface LoadWorkload {
  readonly name: string;
  readonly title: string;
  /** Also the replication factor. */
  readonly nodes: 1 | 3;
  readonly partitions: number;
  readonly segmentBytes: number;
  readonly retentionBytes: number;
  /** The figure that the workload is about, and for which Kafka's threads are tuned. */
  readonly figure: "produceMBps" | "backlogMBps" | "p99Ms";
  readonly client: "java" | "librdkafka";
  readonly producerConfigs?: Configs;
  /** The producer's fixed rate. Without it, the producer sends as fast as it can. */
  readonly recordsPerSecond?: number;
  readonly isKeyedJson?: boolean;
  readonly isTls?: boolean;
  /** How many consumers each read all records at the end of the log. */
  readonly consumers?: number;
  /** How far behind the end of each partition a consumer starts, again and again. */
  readonly backlogRecords?: number;
}

const usual = {
  segmentBytes: 32 * MIB,
  retentionBytes: 32 * MIB,
  figure: "produceMBps",
  client: "java",
} as const;
const oneNode = { ...usual, nodes: 1, partitions: 1 } as const;
const threeNodes = { ...usual, nodes: 3, partitions: 12 } as const;
const LEADER_ACKS = { "acks": "1", "enable.idempotence": "false" };
const LARGE_BATCHES = { "batch.size": "262144" };

/** Each cluster starts with its highest request rate, which warms a JVM up fastest. */
export const loadWorkloads: readonly LoadWorkload[] = [
  { ...oneNode, name: "one-node", title: "one node, `acks=1`", producerConfigs: LEADER_ACKS },
  {
    ...oneNode,
    name: "one-node-large",
    title: "one node, `acks=1`, 256 KB batches",
    producerConfigs: { ...LEADER_ACKS, ...LARGE_BATCHES },
  },
  {
    ...oneNode,
    name: "tls",
    title: "one node, TLS, two consumers",
    partitions: 6,
    isTls: true,
    consumers: 2,
  },
  {
    ...oneNode,
    name: "backlog",
    title: "one node, reading a backlog during writes of 10 MB/s",
    figure: "backlogMBps",
    partitions: 4,
    retentionBytes: 160 * MIB,
    recordsPerSecond: 10_000,
    backlogRecords: 100_000,
  },
  { ...threeNodes, name: "three-replicas", title: "three replicas" },
  {
    ...threeNodes,
    name: "three-replicas-large",
    title: "three replicas, 256 KB batches",
    producerConfigs: LARGE_BATCHES,
  },
  { ...threeNodes, name: "librdkafka", title: "three replicas, librdkafka", client: "librdkafka" },
  {
    ...threeNodes,
    name: "keyed-json",
    title: "three replicas, keyed JSON, lz4, 100 partitions",
    partitions: 100,
    // With larger segments, retention would delete nothing for minutes.
    segmentBytes: 4 * MIB,
    retentionBytes: MIB,
    isKeyedJson: true,
    producerConfigs: { "compression.type": "lz4" },
  },
  {
    ...threeNodes,
    name: "latency",
    title: "three replicas, p99 end-to-end latency at 5 MB/s",
    figure: "p99Ms",
    partitions: 3,
    recordsPerSecond: 5000,
    consumers: 1,
  },
];
