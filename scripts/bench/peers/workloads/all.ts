/** All workloads, in the order in which they run: the most important first. */

import type { Workload } from "../workload.ts";
import { clusterWorkloads, replicatedGroups } from "./cluster.ts";
import { coreWorkloads } from "./cores.ts";
import { latencyWorkloads } from "./latency.ts";
import { recovery, startAndIdle } from "./life.ts";
import { bareWorkloads, manyWorkloads, rawWorkloads, tansuWorkloads } from "./many.ts";
import { natsWorkloads, replicatedNats } from "./nats.ts";
import { otherClientWorkloads } from "./other_clients.ts";
import { sinkWorkloads } from "./sink.ts";
import { tenTimesWorkloads } from "./ten_times.ts";
import { tlsWorkload } from "./tls.ts";
import { toolWorkloads } from "./tools.ts";
import { replicatedTransactions, transactionWorkloads } from "./transactions.ts";

/** Runs by itself, and gives the plots rather than pairs. */
export const SWEEP = "sweep";

/** The workloads of `--headline`. */
export const HEADLINE: readonly string[] = [
  ...["start-and-idle", "1k", "100-partitions", "flush", "latency-10k", "bare-latency", "50-producers"],
  ...clusterWorkloads.map(({ name }) => name),
  replicatedNats.name,
];

export const allWorkloads: readonly Workload[] = [
  startAndIdle,
  ...toolWorkloads,
  ...rawWorkloads,
  ...latencyWorkloads,
  { name: SWEEP, title: "throughput and latency against offered load: the plots", on: "broker", share: 2 },
  ...manyWorkloads,
  ...transactionWorkloads,
  tlsWorkload,
  ...otherClientWorkloads,
  ...bareWorkloads,
  ...sinkWorkloads,
  ...coreWorkloads,
  ...natsWorkloads,
  ...tansuWorkloads,
  ...clusterWorkloads,
  replicatedGroups,
  replicatedTransactions,
  replicatedNats,
  ...tenTimesWorkloads,
  recovery,
];
