/** Decides when a broker is warm: its processor time for the same work has stopped falling. */

import { numberOption } from "../shared/options.ts";
import { median } from "../shared/statistics.ts";
import type { FigureName, Figures } from "./figures.ts";

/** The figures that say what work has cost the broker. A workload is judged by the first one that it has. */
const COSTS: readonly FigureName[] = [
  "produceCpuPerGB",
  "consumeCpuPerGB",
  "requestCpuMicros",
  "brokerCpuShare",
];
/** A window counts as cheaper if its median is below this fraction of the median of the window before it. */
const CHEAPER = 0.95;
/** The runs of a window. Single runs vary too much: one that is cheap by chance would end the warm-up early. */
const WINDOW_RUNS = 3;
const MAX_RUNS = numberOption("warm-ups", 15);

export function isWarm(costs: readonly number[]): boolean {
  if (costs.length < 2 * WINDOW_RUNS) return false;
  const before = median(costs.slice(-2 * WINDOW_RUNS, -WINDOW_RUNS));
  return median(costs.slice(-WINDOW_RUNS)) >= CHEAPER * before;
}

/** Repeats a run until the broker is warm, and returns the cost of each. A run without a cost is not repeated. */
export async function warmUp(run: () => Promise<Figures>): Promise<number[]> {
  const costs: number[] = [];
  while (!isWarm(costs) && costs.length < MAX_RUNS) {
    const figures = await run();
    const cost = COSTS.map((name) => figures[name]).find((value) => value !== undefined);
    if (cost === undefined) break;
    costs.push(cost);
  }
  return costs;
}
