/** What is measured, how it is written, and which direction is better. */

/** A figure of a workload. */
export interface FigureKind {
  readonly label: string;
  readonly unit: string;
  /** Null for a figure that describes the run, and is not compared. */
  readonly better: "more" | "less" | null;
}

const less = (label: string, unit: string): FigureKind => ({ label, unit, better: "less" });
const more = (label: string, unit: string): FigureKind => ({ label, unit, better: "more" });
const context = (label: string, unit: string): FigureKind => ({ label, unit, better: null });

/** All figures by name. GB and MB are 10^9 and 10^6 bytes of values; memory is in MiB. */
export const figureKinds = {
  produceMBps: more("produce", "MB/s"),
  backlogMBps: more("read from the backlog", "MB/s"),
  recordsPerSecond: more("acknowledged", "records/s"),
  cpuPerRecordUs: less("CPU time per record", "µs"),
  p50Ms: less("p50 end to end", "ms"),
  p99Ms: less("p99 end to end", "ms"),
  cpuPerGB: less("CPU time of all brokers per GB", "s"),
  peakRssMiB: less("peak RSS per node", "MiB"),
  brokerCores: context("CPU use of the brokers", "cores"),
  clientCores: context("CPU use of the client", "cores"),
  otherCores: context("other CPU use", "cores"),
  compilerPercent: context("JIT compiler threads", "% of broker CPU"),
  collectorPercent: context("GC threads", "% of broker CPU"),
  warmUpSeconds: context("warm-up", "s"),
  idleRssMiB: less("idle RSS", "MiB"),
  idleAnonymousMiB: less("idle anonymous memory", "MiB"),
  startMs: less("cold start to first produce", "ms"),
  createMs: less("create", "ms"),
  produceToAllMs: less("produce to all", "ms"),
  metadataMs: less("Metadata", "ms"),
  metricsMs: less("/metrics", "ms"),
  clusterStatusMs: less("/cluster/status", "ms"),
  stopMs: less("stop", "ms"),
  restartMs: less("start", "ms"),
  restartAfterKillMs: less("start after kill -9", "ms"),
  firstProduceMs: less("first produce after it", "ms"),
  connectMs: less("connect, with ApiVersions", "ms"),
} as const satisfies Record<string, FigureKind>;

export type FigureName = keyof typeof figureKinds;

/** What one run of a workload on one peer gave. */
export type Figures = Partial<Record<FigureName, number>>;

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle]! : (sorted[middle - 1]! + sorted[middle]!) / 2;
}
