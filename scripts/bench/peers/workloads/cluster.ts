/** Three brokers on one machine, three replicas, acks=all, and records of 1 KB in batches of 16 KiB. */

import { latency, type LatencyLoad } from "../clients.ts";
import type { Figures } from "../figures.ts";
import { otherProduce } from "../other_clients.ts";
import { undisturbed } from "../process.ts";
import { untilDiskIsQuiet } from "../quiet_disk.ts";
import { withTopic } from "../topics.ts";
import { type Bench, costOf, type Target, WARM_UP, type Workload } from "../workload.ts";
import { LATENCY_WARM_UP, latencySeconds, WARM_UP_SECONDS } from "./latency.ts";
import { tenGroups } from "./many.ts";
import { runTools } from "./tools.ts";

const REPLICATED = { partitions: 3, replicationFactor: 3 };

async function replicatedLatency(target: Target, bench: Bench): Promise<Figures> {
  return await withTopic(target.bootstrap, { ...REPLICATED, isKept: true }, async (topic) => {
    await untilDiskIsQuiet(bench.directory);
    const seconds = latencySeconds(bench);
    const load: LatencyLoad = {
      bootstrap: target.bootstrap,
      topic,
      recordsPerSecond: 2000,
      seconds,
      warmUpSeconds: WARM_UP_SECONDS,
      recordBytes: 1000,
      acks: "all",
      groups: 1,
    };
    const { result, cost } = await undisturbed(() => costOf(target, () => latency(bench.clients, load)));
    const brokerCpuShare = cost.cpuSeconds / (seconds + WARM_UP_SECONDS) * 100;
    return { p50Ms: result.p50Ms, p99Ms: result.p99Ms, p999Ms: result.p999Ms, brokerCpuShare };
  });
}

/** An idempotent librdkafka has at most five batches in flight to a broker; without idempotence it has no limit. */
async function throughKcat(target: Target, bench: Bench, idempotent: boolean): Promise<Figures> {
  return await withTopic(target.bootstrap, { ...REPLICATED, partitions: 12 }, async (topic) => {
    const records = Math.round((idempotent ? 96_000 : 192_000) * bench.scale);
    const configs = { "enable.idempotence": `${idempotent}`, "batch.num.messages": 16 };
    const load = {
      bootstrap: target.bootstrap,
      topic,
      records,
      recordBytes: 1000,
      acks: "all",
      configs,
    } as const;
    const { result, cost } = await costOf(target, () => otherProduce("kcat", load));
    return {
      produceMBps: result / 1000,
      produceCpuPerGB: cost.cpuSeconds / (records / 1e6),
      peakRssMiB: cost.peakRssMiB,
    };
  });
}

function throughJava(name: string, partitions: number): Workload {
  const load = {
    ...REPLICATED,
    partitions,
    records: 240_000,
    recordBytes: 1000,
    acks: "all",
    consume: true,
  } as const;
  return {
    name,
    title: `3 replicas, Java, idempotent, ${partitions} partitions`,
    on: "cluster",
    warmUp: 1,
    runOn: (target, bench) => runTools(target, bench, load),
  };
}

export const clusterWorkloads: readonly Workload[] = [
  {
    name: "three-brokers-many",
    title: "3 replicas, librdkafka, many batches in flight, 12 partitions",
    on: "cluster",
    warmUp: 1,
    runOn: (target, bench) => throughKcat(target, bench, false),
  },
  {
    name: "three-brokers-few",
    title: "3 replicas, librdkafka, idempotent, few batches in flight, 12 partitions",
    on: "cluster",
    warmUp: 1,
    runOn: (target, bench) => throughKcat(target, bench, true),
  },
  throughJava("three-brokers", 12),
  throughJava("three-brokers-200", 200),
  {
    name: "three-brokers-latency",
    title: "3 replicas, 2,000 records/s, a reader at the end of the log",
    on: "cluster",
    warmUp: LATENCY_WARM_UP,
    runOn: replicatedLatency,
  },
];

/** The consumer of `three-brokers-200` is done within a second. These read four times as much. */
export const replicatedGroups: Workload = {
  name: "three-brokers-groups",
  title: "3 replicas, 200 partitions, 10 groups read the same 1 KB records from the start",
  on: "cluster",
  warmUp: WARM_UP,
  runOn: (target, bench) => tenGroups(target, bench, { ...REPLICATED, partitions: 200 }),
};
