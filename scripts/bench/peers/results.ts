/** The benchmark's results, as they are saved in results.json. */

import type { Conditions } from "./conditions.ts";
import { type FigureName, type Figures, median } from "./figures.ts";
import type { ThreadTrial } from "./kafka_threads.ts";
import type { Limit } from "./measurement.ts";

/** A ratio is `ours` divided by `theirs`. */
export type Side = "ours" | "theirs";

export interface Run {
  readonly figures: Figures;
  readonly limit?: Limit;
  readonly problems?: readonly string[];
}

/** Two valid runs, one right after the other. */
export interface Pair extends Readonly<Record<Side, Run>> {
  readonly date: string;
}

export interface WorkloadResult {
  readonly pairs: Pair[];
  /** Why other pairs were rejected. */
  readonly failures: string[];
  threadTrials?: readonly ThreadTrial[];
}

export interface Results {
  readonly conditions: Conditions;
  /** The version, with the commit that was checked out at the first invocation. */
  readonly sluice: string;
  readonly workloads: Record<string, WorkloadResult>;
}

export function resultOf({ workloads }: Results, name: string): WorkloadResult {
  return workloads[name] ?? { pairs: [], failures: [] };
}

/** The side that runs first changes from pair to pair, and from workload to workload. */
export function sidesInOrder(workloadIndex: number, pairIndex: number): Side[] {
  return (workloadIndex + pairIndex) % 2 === 0 ? ["ours", "theirs"] : ["theirs", "ours"];
}

/** The medians of a figure, and the ratios of its pairs. */
export interface Row extends Readonly<Record<Side, number>> {
  readonly ratio: { readonly min: number; readonly median: number; readonly max: number };
}

export function rowOf({ pairs }: WorkloadResult, figure: FigureName): Row {
  const ratios = pairs.map(({ ours, theirs }) => ours.figures[figure]! / theirs.figures[figure]!);
  return {
    ours: median(pairs.map(({ ours }) => ours.figures[figure]!)),
    theirs: median(pairs.map(({ theirs }) => theirs.figures[figure]!)),
    ratio: { min: Math.min(...ratios), median: median(ratios), max: Math.max(...ratios) },
  };
}

/** `1.9x (1.7 to 2.1)`, or `level (0.84 to 1.1)` if the pairs disagree on which side is better. */
export function ratioWithRange({ ratio }: Row): string {
  const [min, middle, max] = [ratio.min, ratio.median, ratio.max].map((value) => +value.toPrecision(2));
  return `${ratio.min <= 1 && 1 <= ratio.max ? "level" : `${middle}x`} (${min} to ${max})`;
}

/** The bottlenecks that the runs of one side had. */
export function limitsOf({ pairs }: WorkloadResult, side: Side): string {
  return [...new Set(pairs.map((pair) => pair[side].limit))].toSorted().join(" or ");
}
