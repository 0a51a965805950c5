/** The rules for one measured period under load: its figures, its bottleneck, and the reasons to reject it. */

import type { Figures } from "./figures.ts";
import { WARM_COMPILER_SHARE } from "./process.ts";
import { type LoadWorkload, RECORD_BYTES } from "./workloads/under_load.ts";

export const RETENTION_CHECK_MS = 2000;
export const DELETE_DELAY_MS = 1000;
/** A broker may keep the writes of this period beyond its retention: the two timers, and 2 s for the deletion itself. */
const DELETION_SECONDS = (RETENTION_CHECK_MS + DELETE_DELAY_MS) / 1000 + 2;
/** Keys, batch headers and indexes. */
const STORAGE_OVERHEAD = 1.05;
const MAX_LAG_SECONDS = 2;
const RATE_TOLERANCE = 0.01;
/** Counters from different sources are not read at the same instant. */
const SAMPLING_TOLERANCE = 0.05;
/** A core or a machine that is busier than this is saturated. */
const SATURATED = 0.85;
const MAX_OTHER_SHARE = 0.2;
const DISK_BOUND_SHARE = 0.1;
/** Less compilation than this does not slow a client, even if it is a large share of a light load. */
const NEGLIGIBLE_CLIENT_CORES = 0.02;

/** The CPU time of some processes, in cores: CPU seconds divided by the measured time. */
export interface CpuUse {
  readonly cores: number;
  readonly compilerCores: number;
  readonly collectorCores: number;
  readonly busiestThreadCores: number;
}

export interface Measurement {
  readonly seconds: number;
  readonly brokers: CpuUse;
  readonly client: CpuUse;
  /** `busyCores` includes the time that the host of a virtual machine took. */
  readonly machine: { readonly cores: number; readonly busyCores: number; readonly ioWaitCores: number };
  readonly producedRecords: number;
  readonly backlogRecords: number;
  /** How far the end offsets and the start offsets advanced. */
  readonly appendedRecords: number;
  readonly deletedRecords: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The remaining fields describe the end of the period. */
  readonly consumerLag: number;
  readonly underReplicatedPartitions: number;
  /** The growth of all nodes' files since before the topic existed. */
  readonly diskBytes: number;
  readonly peakRssBytes: number;
}

const percent = (share: number) => `${(100 * share).toFixed(1)}%`;
const compilerShare = ({ cores, compilerCores }: CpuUse) => compilerCores / cores;
const otherCores = ({ machine, brokers, client }: Measurement) =>
  Math.max(0, machine.busyCores - brokers.cores - client.cores);

export function figuresOf(workload: LoadWorkload, measured: Measurement): Figures {
  const { seconds, brokers, client, p50Ms, p99Ms } = measured;
  const isBacklog = workload.figure === "backlogMBps";
  const mbps = (isBacklog ? measured.backlogRecords : measured.producedRecords) * RECORD_BYTES / 1e6 /
    seconds;
  return {
    ...workload.figure === "p99Ms" ? { p50Ms, p99Ms } : { [workload.figure]: mbps },
    cpuPerGB: brokers.cores / (mbps / 1000),
    peakRssMiB: measured.peakRssBytes / workload.nodes / 2 ** 20,
    brokerCores: brokers.cores,
    clientCores: client.cores,
    otherCores: otherCores(measured),
    compilerPercent: 100 * compilerShare(brokers),
    collectorPercent: 100 * brokers.collectorCores / brokers.cores,
  };
}

export type Limit = "broker" | "client" | "disk" | "round trips" | "fixed rate";

/** The bottleneck is a thread that saturates its core, or else the side that uses more of the saturated machine. */
export function limitOf(workload: LoadWorkload, { brokers, client, machine }: Measurement): Limit {
  if (workload.figure === "p99Ms") return "fixed rate";
  if (machine.ioWaitCores >= DISK_BOUND_SHARE * machine.cores) return "disk";
  const hasSaturatedThread = Math.max(brokers.busiestThreadCores, client.busiestThreadCores) >= SATURATED;
  if (!hasSaturatedThread && machine.busyCores < SATURATED * machine.cores) return "round trips";
  const decisive = hasSaturatedThread ? "busiestThreadCores" : "cores";
  return brokers[decisive] >= client[decisive] ? "broker" : "client";
}

/** Empty if the brokers and the client are warm. */
export function warmUpProblems({ brokers, client }: Measurement): string[] {
  return Object.entries({ brokers, client })
    .filter(([, use]) => compilerShare(use) >= WARM_COMPILER_SHARE)
    .filter(([side, use]) => side === "brokers" || use.compilerCores >= NEGLIGIBLE_CLIENT_CORES)
    .map(([side, use]) =>
      `not warm: JIT compilation took ${percent(compilerShare(use))} of the CPU time of the ${side}`
    );
}

function postponedWork(workload: LoadWorkload, measured: Measurement): string[] {
  const { nodes, partitions, retentionBytes, segmentBytes } = workload;
  const { diskBytes, underReplicatedPartitions, consumerLag } = measured;
  const rate = measured.producedRecords / measured.seconds;
  const awaitingDeletion = rate * RECORD_BYTES * DELETION_SECONDS;
  const allowed = nodes * (partitions * (retentionBytes + segmentBytes) + awaitingDeletion) *
    STORAGE_OVERHEAD;
  const problems: string[] = [];
  if (measured.deletedRecords === 0) problems.push("retention deleted nothing");
  if (diskBytes > allowed) {
    problems.push(
      `${Math.round(diskBytes / 1e6)} MB are stored, but retention allows ${Math.round(allowed / 1e6)} MB`,
    );
  }
  if (underReplicatedPartitions > 0) {
    problems.push(`${underReplicatedPartitions} partitions have a follower outside the ISR`);
  }
  if (consumerLag > rate * MAX_LAG_SECONDS) problems.push(`a consumer is ${consumerLag} records behind`);
  return problems;
}

function loadProblems({ recordsPerSecond, figure }: LoadWorkload, measured: Measurement): string[] {
  const { machine } = measured;
  const rate = measured.producedRecords / measured.seconds;
  const problems: string[] = [];
  if (recordsPerSecond !== undefined && Math.abs(rate / recordsPerSecond - 1) > RATE_TOLERANCE) {
    problems.push(`the rate was ${Math.round(rate)} records/s instead of ${recordsPerSecond}`);
  }
  if (figure === "p99Ms" && machine.busyCores >= SATURATED * machine.cores) {
    problems.push(
      `latency was measured in saturation: the CPUs were ${percent(machine.busyCores / machine.cores)} busy`,
    );
  }
  if (otherCores(measured) > MAX_OTHER_SHARE * machine.cores) {
    problems.push(`other work took ${percent(otherCores(measured) / machine.cores)} of the machine`);
  }
  return problems;
}

function impossibleFigures(workload: LoadWorkload, measured: Measurement): string[] {
  const { brokers, client, machine, producedRecords, appendedRecords } = measured;
  const figures = figuresOf(workload, measured);
  const problems = [workload.figure, "cpuPerGB" as const]
    .filter((name) => !(Number.isFinite(figures[name]) && figures[name]! > 0))
    .map((name) => `${name} is ${figures[name]}`);
  const cores = brokers.cores + client.cores;
  if (cores > machine.cores * (1 + SAMPLING_TOLERANCE)) {
    problems.push(`${cores.toFixed(2)} of ${machine.cores} cores were used`);
  }
  if (Math.abs(producedRecords - appendedRecords) > producedRecords * SAMPLING_TOLERANCE) {
    problems.push(`${producedRecords} records were acknowledged, and ${appendedRecords} appended`);
  }
  return problems.map((problem) => `impossible: ${problem}`);
}

/** The reasons why a run does not count. Empty if it is valid. */
export function problemsOf(workload: LoadWorkload, measured: Measurement): string[] {
  return [
    ...warmUpProblems(measured),
    ...postponedWork(workload, measured),
    ...loadProblems(workload, measured),
    ...impossibleFigures(workload, measured),
  ];
}
