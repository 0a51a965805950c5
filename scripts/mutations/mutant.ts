/**
 * Runs seeds of the simulator for mutate.ts until one fails, in a process of its own: what is planted may make it
 * hang or crash. The one argument is a {@link MutantRun} as JSON; writes a {@link SeedReport} as a line for each seed.
 */

import process from "node:process";
import { Prng } from "../../tests/simulator/prng.ts";
import type { FaultKind } from "../../tests/simulator/faults/fault_kinds.ts";
import type { ClientChoice } from "../../tests/simulator/workload.ts";
import { runMirrorSeed } from "../../tests/simulator/mirror/mirror_run.ts";
import { drawPowerCut, runPowerCut } from "../../tests/simulator/power/power_run.ts";
import { simulate } from "../../tests/simulator/simulation.ts";
import { judgeInCluster } from "../../tests/simulator/streams/cluster_trial.ts";
import { generateTrial } from "../../tests/simulator/streams/trial.ts";
import { realHost } from "../simulation/simulation_host.ts";

/** Which seeds are run, and how. */
export interface MutantRun {
  readonly from: number;
  readonly seeds: number;
  readonly seconds: number;
  /** The least and the most nodes. */
  readonly nodes: readonly [number, number];
  readonly kinds?: readonly FaultKind[];
  readonly exactly?: readonly FaultKind[];
  readonly clients?: ClientChoice;
  readonly tiered?: boolean;
  readonly calm?: boolean;
  readonly operator?: boolean;
  readonly backlogs?: boolean;
  readonly generated?: boolean;
  readonly mirrored?: boolean;
  readonly powerCuts?: boolean;
}

/** How a seed went; the first report, of seed -1, says that the simulator could be loaded. */
export interface SeedReport {
  readonly seed: number;
  readonly virtualSeconds: number;
  /** The rule that was broken, and how; null when none was. */
  readonly finding: { readonly rule: string; readonly detail: string } | null;
}

function report(line: SeedReport): void {
  process.stdout.write(`${JSON.stringify(line)}\n`);
}

async function judgeProgram(seed: number): Promise<Pick<SeedReport, "finding"> & { virtualUs: number }> {
  const detail = await judgeInCluster(realHost)(generateTrial(seed));
  return {
    finding: detail === null ? null : { rule: "a program has the results of the model", detail },
    virtualUs: 0,
  };
}

async function checkMirror(seed: number): ReturnType<typeof judgeProgram> {
  const detail = await runMirrorSeed(realHost, seed);
  const broken = detail?.match(/InvariantError: [^\\\n"]+/);
  if (broken) return { finding: { rule: "no assertion fires", detail: broken[0] }, virtualUs: 0 };
  return {
    finding: detail === null ? null : { rule: "a mirror is a prefix of its source", detail },
    virtualUs: 0,
  };
}

async function main(): Promise<void> {
  const { from, seeds, seconds, nodes: [least, most], generated, mirrored, powerCuts, ...rest } = JSON.parse(
    process.argv[2] ?? "",
  ) as MutantRun;
  // Stack traces take a tenth of the time, and the report does not show them.
  Error.stackTraceLimit = 0;
  report({ seed: -1, virtualSeconds: 0, finding: null });
  for (let seed = from; seed < from + seeds; seed++) {
    const nodes = least + new Prng(seed).below(most - least + 1);
    const options = { seed, seconds, nodes, ...rest };
    const { finding, virtualUs } = generated
      ? await judgeProgram(seed)
      : mirrored
      ? await checkMirror(seed)
      : powerCuts
      ? await runPowerCut(realHost, drawPowerCut(seed))
      : await simulate(realHost, options);
    report({ seed, virtualSeconds: virtualUs / 1e6, finding });
    if (finding !== null) break;
  }
  process.exit(0);
}

if (import.meta.main) await main();
