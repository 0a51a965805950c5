/** A broker for each core beside a single one: the same ready-made requests, to a partition for each core. */

import type { Admin } from "kafkajs";
import { produceFrame, run } from "../../shared/load.ts";
import type { Figures } from "../figures.ts";
import { cpuSeconds, withChildren } from "../process.ts";
import { withTopic } from "../topics.ts";
import { type Bench, costOf, ONE_BROKER, type Target, type Workload } from "../workload.ts";
import { MOST_SENT_MB } from "./many.ts";

/** What each partition gets. */
interface PartitionLoad {
  readonly batch: { readonly count: number; readonly size: number };
  readonly connections: number;
  readonly pipelined: number;
}

/** The ports of the leaders, by partition. */
async function leaderPorts(admin: Admin, topic: string): Promise<number[]> {
  const { brokers } = await admin.describeCluster();
  const { topics: [found] } = await admin.fetchTopicMetadata({ topics: [topic] });
  return found!.partitions.toSorted((a, b) => a.partitionId - b.partitionId)
    .map(({ leader }) => brokers.find(({ nodeId }) => nodeId === leader)!.port);
}

function runOnCores(target: Target, bench: Bench, { batch, ...load }: PartitionLoad): Promise<Figures> {
  const partitions = navigator.hardwareConcurrency;
  return withTopic(target.bootstrap, { partitions }, async (topic, admin) => {
    const ports = await leaderPorts(admin, topic);
    const seconds = Math.max(1, 2 * bench.scale);
    const maxBytes = MOST_SENT_MB * 1e6 * bench.scale / partitions;
    const send = (port: number, partition: number) =>
      run({
        ...load,
        port,
        seconds,
        maxBytes,
        frame: produceFrame(topic, batch, { partitions: [partition] }),
      });
    const brokers = { ...target, pids: target.pids.flatMap(withChildren) };
    const [startMs, senderBefore] = [performance.now(), cpuSeconds([Deno.pid])];
    const { result, cost } = await costOf(brokers, () => Promise.all(ports.map(send)));
    const [tookMs, senderSeconds] = [performance.now() - startMs, cpuSeconds([Deno.pid]) - senderBefore];
    const requests = result.reduce((sum, one) => sum + one.requests, 0);
    // The sender only counts answers, and a broker that does not lead refuses faster than one appends.
    const stored = (await admin.fetchTopicOffsets(topic)).reduce((sum, { high }) => sum + Number(high), 0);
    if (stored < requests * batch.count) {
      throw new Error(`${stored} of ${requests * batch.count} records are stored`);
    }
    return {
      requestsPerSecond: requests / tookMs * 1000,
      requestCpuMicros: cost.cpuSeconds / requests * 1e6,
      senderCpuMicros: senderSeconds / requests * 1e6,
      peakRssMiB: cost.peakRssMiB,
    };
  });
}

function workload(name: string, title: string, load: PartitionLoad): Workload {
  return {
    name,
    title,
    on: "broker",
    against: ONE_BROKER,
    sides: ["--cores all", ONE_BROKER],
    warmUp: 1,
    writesMB: MOST_SENT_MB * 1.5,
    runOn: (target, bench) => runOnCores(target, bench, load),
  };
}

const ONE_SMALL = { count: 1, size: 100 };

export const coreWorkloads: readonly Workload[] = [
  // The lightest for the sender: one write and one read for many requests.
  workload("cores-pipelined", "one 100 B record a request, 4 connections a core, 50 in flight", {
    batch: ONE_SMALL,
    connections: 4,
    pipelined: 50,
  }),
  workload("cores-16k", "16 KiB batches, 4 connections a core, 5 in flight", {
    batch: { count: 16, size: 1000 },
    connections: 4,
    pipelined: 5,
  }),
  workload("cores-50-connections", "one 100 B record a request, 50 connections a core", {
    batch: ONE_SMALL,
    connections: 50,
    pipelined: 1,
  }),
];
