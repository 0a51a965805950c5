/** The goals that the figures are held against, and how far each is reached. */

import type { FigureName } from "./figures.ts";
import { type BenchResult, rowsOf, type WorkloadResult } from "./results.ts";
import { ONE_BROKER, TENTH } from "./workload.ts";

/** What ten times as many may take, and the part of it that counts as noise. */
export const growth = { atMost: 10, noise: 0.1 };

/** A ratio of a workload that a goal is about. */
export interface GoalRatio {
  readonly workload: string;
  readonly figure: FigureName;
  readonly ratio: number;
  readonly isReached: boolean;
}

/** A goal and the ratios that count for it. */
export interface GoalState {
  readonly what: string;
  readonly wanted: string;
  readonly ratios: readonly GoalRatio[];
}

interface Goal {
  readonly what: string;
  /** All unless set. */
  readonly figures?: readonly FigureName[];
  /** Which workloads; all that have such a figure unless set. */
  readonly workloads?: readonly string[];
  readonly against?: string;
  /** The figure is a ratio by itself: what Sluice does in one way beside what it does in another. */
  readonly isRatio?: boolean;
  readonly atMost?: number;
  /** By what part of it a ratio may be above `atMost`. */
  readonly noise?: number;
  readonly atLeast?: number;
}

const THROUGHPUT: readonly FigureName[] = ["produceMBps", "consumeMBps", "requestsPerSecond"];
const PROCESSOR_TIME: readonly FigureName[] = ["produceCpuPerGB", "consumeCpuPerGB", "requestCpuMicros"];
const LATENCY: readonly FigureName[] = ["endToEndMeanMs", "p50Ms", "p99Ms", "p999Ms", "ackP99Ms"];

const REPLICATED = ["three-brokers-few", "three-brokers-many", "three-brokers", "three-brokers-200"];

const goals: readonly Goal[] = [
  {
    what: "broker CPU per GB produced, acks=1, 1 KB records in batches of 16 KiB and more",
    figures: ["produceCpuPerGB"],
    workloads: ["1k", "1k-64k-batches", "raw-16k", "raw-1m"],
    atMost: 0.5,
  },
  { what: "throughput, every workload", figures: THROUGHPUT, atLeast: 1 },
  { what: "broker CPU, every workload", figures: [...PROCESSOR_TIME, "brokerCpuShare"], atMost: 1 },
  { what: "latency, every workload", figures: LATENCY, atMost: 1 },
  {
    what: "throughput where the broker is the bottleneck",
    ...{ figures: THROUGHPUT, workloads: ["raw-16k", "raw-fetch", "metadata"], atLeast: 3 },
  },
  {
    what: "the same where the kernel does most of the work",
    ...{ figures: THROUGHPUT, workloads: ["raw-1m", "50-connections", "1000-connections"], atLeast: 2 },
  },
  {
    what: "p99 and p99.9 end to end, at 10,000 records/s and at 70% of the peak",
    figures: ["p99Ms", "p999Ms"],
    workloads: ["latency-10k", "latency-10k-10-groups", "latency-70"],
    atMost: 0.5,
  },
  {
    what: "produce to three replicas",
    ...{ figures: ["produceMBps"], workloads: REPLICATED, atLeast: 3 },
  },
  {
    what: "broker CPU per GB produced to three replicas",
    ...{ figures: ["produceCpuPerGB"], workloads: REPLICATED, atMost: 0.15 },
  },
  { what: "produce with flush.messages=1", figures: ["produceMBps"], workloads: ["flush"], atLeast: 4 },
  { what: "cold start to first produce", figures: ["startMs"], atMost: 0.05 },
  { what: "kill -9 to first produce", figures: ["recoveryMs"], atMost: 0.1 },
  {
    what: "produce with a commit every 100 ms, beside Kafka",
    ...{ figures: ["produceMBps"], workloads: ["transactions"], atLeast: 1.3 },
  },
  {
    what: "produce with a commit every 100 ms, beside our idempotent producer",
    ...{ figures: ["ofIdempotent"], isRatio: true, atLeast: 0.95 },
  },
  {
    what: "consume committed records, beside a consumer of all",
    ...{ figures: ["ofUncommitted"], isRatio: true, atLeast: 0.9 },
  },
  {
    what: "p50 of a commit over three brokers",
    ...{ figures: ["commitP50Ms"], workloads: ["three-brokers-commits"], atMost: 0.5 },
  },
  {
    what: "throughput over TLS",
    ...{ figures: ["produceMBps", "consumeMBps"], workloads: ["tls"], atLeast: 1.2 },
  },
  {
    what: "broker CPU per GB over TLS",
    ...{ figures: ["produceCpuPerGB", "consumeCpuPerGB"], workloads: ["tls"], atMost: 0.6 },
  },
  { what: "idle RSS", figures: ["idleRssMiB"], atMost: 0.1 },
  { what: "RSS under load, every workload", figures: ["peakRssMiB"], atMost: 0.25 },
  { what: "throughput beside the bare server", figures: THROUGHPUT, against: "bare server", atLeast: 0.85 },
  {
    what: "broker CPU beside the bare server",
    figures: PROCESSOR_TIME,
    against: "bare server",
    atMost: 1.25,
  },
  {
    what: "throughput of two brokers beside one on two cores, with the lightest sender",
    ...{ figures: THROUGHPUT, against: ONE_BROKER, workloads: ["cores-pipelined"], atLeast: 1.6 },
  },
  { what: "time and memory with ten times as many partitions or connections", against: TENTH, ...growth },
];

function ratiosOf(goal: Goal, workload: WorkloadResult): GoalRatio[] {
  const { atMost = Infinity, noise = 0, atLeast = -Infinity, isRatio = false } = goal;
  return rowsOf(workload).filter(({ figure }) => goal.figures?.includes(figure) ?? true)
    .map(({ figure, ours, ratio }) => ({ figure, ratio: isRatio ? ours : ratio.median }))
    .filter(({ ratio }) => Number.isFinite(ratio))
    .map(({ figure, ratio }) => ({
      ...{ workload: workload.name, figure, ratio },
      isReached: ratio <= atMost * (1 + noise) && ratio >= atLeast,
    }));
}

/** Every goal, with what of it has been measured. */
export function goalStates({ workloads }: BenchResult): GoalState[] {
  return goals.map((goal) => {
    const counting = workloads.filter(({ name, against }) =>
      against === (goal.against ?? "Kafka") && (goal.workloads?.includes(name) ?? true)
    );
    const wanted = goal.atMost === undefined ? `at least ${goal.atLeast}x` : `at most ${goal.atMost}x`;
    return { what: goal.what, wanted, ratios: counting.flatMap((workload) => ratiosOf(goal, workload)) };
  });
}
