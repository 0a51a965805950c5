/** What the benchmarks of one broker send: ready-made requests that cost the sender little. */

import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { listOffsets } from "../../../src/common/protocol/messages/02_list_offsets.ts";
import { metadata } from "../../../src/common/protocol/messages/03_metadata.ts";
import { createTopics } from "../../../src/common/protocol/messages/19_create_topics.ts";
import { fetchFrame, type Load, type LoadResult, produceFrame, requestFrame, run } from "./load.ts";

export interface Workload {
  readonly name: string;
  readonly load: Omit<Load, "port" | "seconds">;
  readonly figure: keyof LoadResult;
  /** Whether it needs {@link WIDE_TOPIC}. */
  readonly isWide?: boolean;
}

export const TOPIC = "bench";
/** A topic whose appends wait before they are acknowledged, as those with replicas do. */
const FLUSHED_TOPIC = "bench-flushed";
/** A topic with many partitions, each with some records. */
const WIDE_TOPIC = "bench-wide";
const partitions = Array.from({ length: 1000 }, (_, partition) => partition);

export const workloads: readonly Workload[] = [
  {
    name: "append 16 KiB batches",
    load: { connections: 4, pipelined: 5, frame: produceFrame(TOPIC, { count: 16, size: 1010 }) },
    figure: "megabytesPerSecond",
  },
  {
    name: "append 1 MB batches",
    load: { connections: 2, pipelined: 2, frame: produceFrame(TOPIC, { count: 980, size: 1010 }) },
    figure: "megabytesPerSecond",
  },
  {
    name: "fetch 1 MB",
    load: { connections: 2, pipelined: 2, frame: fetchFrame(TOPIC, 1024 * 1024) },
    figure: "megabytesPerSecond",
  },
  {
    name: "50 connections x 100 B, acks=1",
    load: { connections: 50, pipelined: 1, frame: produceFrame(TOPIC, { count: 1, size: 100 }) },
    figure: "requestsPerSecond",
  },
  {
    name: "small appends, 50 in flight",
    load: { connections: 4, pipelined: 50, frame: produceFrame(TOPIC, { count: 1, size: 100 }) },
    figure: "requestsPerSecond",
  },
  {
    name: "appends that wait, 5 in flight",
    load: { connections: 10, pipelined: 5, frame: produceFrame(FLUSHED_TOPIC, { count: 1, size: 100 }) },
    figure: "requestsPerSecond",
  },
  {
    name: "Metadata of 1,000 partitions",
    load: { connections: 4, pipelined: 1, frame: requestFrame(metadata, 9, { topics: null }) },
    figure: "requestsPerSecond",
    isWide: true,
  },
  {
    name: "append to 1,000 partitions",
    load: {
      connections: 1,
      pipelined: 2,
      frame: produceFrame(WIDE_TOPIC, { count: 1, size: 1010 }, { partitions }),
    },
    figure: "megabytesPerSecond",
    isWide: true,
  },
  {
    name: "fetch from 1,000 partitions",
    load: {
      connections: 1,
      pipelined: 1,
      frame: requestFrame(fetch, 12, {
        maxWaitMs: 500,
        minBytes: 1,
        maxBytes: 50 * 1024 * 1024,
        topics: [{
          topic: WIDE_TOPIC,
          partitions: partitions.map((partition) => ({
            partition,
            fetchOffset: 0,
            partitionMaxBytes: 1024 * 1024,
          })),
        }],
      }),
    },
    figure: "megabytesPerSecond",
    isWide: true,
  },
  {
    name: "offsets of 1,000 partitions",
    load: {
      connections: 1,
      pipelined: 1,
      frame: requestFrame(listOffsets, 6, {
        replicaId: -1,
        isolationLevel: 0,
        topics: [{
          name: WIDE_TOPIC,
          partitions: partitions.map((partitionIndex) => ({ partitionIndex, timestamp: -1 })),
        }],
      }),
    },
    figure: "requestsPerSecond",
    isWide: true,
  },
];

/** Creates the topics that a workload needs. */
export async function createTopic(port: number, { isWide = false }: Partial<Workload> = {}): Promise<void> {
  const send = (frame: Uint8Array<ArrayBuffer>) =>
    run({ port, connections: 1, pipelined: 1, frame, seconds: 0 });
  await send(requestFrame(metadata, 9, { topics: [{ name: TOPIC }], allowAutoTopicCreation: true }));
  const create = (name: string, numPartitions: number, configs: { name: string; value: string }[] = []) => {
    const topics = [{ name, numPartitions, replicationFactor: 1, configs }];
    return send(requestFrame(createTopics, 6, { topics, timeoutMs: 30_000 }));
  };
  await create(FLUSHED_TOPIC, 1, [{ name: "flush.messages", value: "1" }]);
  if (!isWide) return;
  await create(WIDE_TOPIC, partitions.length);
  await send(produceFrame(WIDE_TOPIC, { count: 4, size: 1010 }, { partitions }));
}
