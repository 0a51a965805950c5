/**
 * Compares generated stream applications with the reference model, and their runs over input that is out of order with
 * each other. Prints each failure as a short application.
 *
 * `deno run -A scripts/stream_applications.ts [--programs N] [--from SEED] [--local] [--shrink RUNS]`: `--local` runs
 * the applications without a broker only.
 */

import process from "node:process";
import { judgeInCluster } from "../tests/simulator/streams/cluster_trial.ts";
import { generateDisorder, judgeDisorder } from "../tests/simulator/streams/disorder_trial.ts";
import { judgeLocally } from "../tests/simulator/streams/local_trial.ts";
import { generateTrial, type Judge, shrunk, type Trial } from "../tests/simulator/streams/trial.ts";
import { countArgument, FLAG, numberArgument, taskArguments, TEXT } from "./arguments.ts";
import { realHost } from "./simulation/simulation_host.ts";

const { values } = taskArguments(import.meta, { programs: TEXT, from: TEXT, shrink: TEXT, local: FLAG });
const from = numberArgument("from", values.from, 1);
const count = countArgument("programs", values.programs, 2000);
const shrinkRuns = numberArgument("shrink", values.shrink, 150);

let failures = 0;
for (let seed = from; seed < from + count; seed++) {
  const [ordered, disordered] = [generateTrial(seed), generateDisorder(seed)];
  const cases: [Trial, Judge][] = [
    [ordered, judgeLocally],
    [disordered, judgeDisorder(values.local ? null : realHost)],
  ];
  if (!values.local) cases.push([ordered, judgeInCluster(realHost)]);
  for (const [trial, judge] of cases) {
    const problem = await judge(trial);
    if (problem === null) continue;
    failures++;
    console.log(await shrunk(trial, problem, judge, shrinkRuns));
    break;
  }
}
console.log(`${count - failures} of ${count} programs agree with the model`);
process.exit(failures === 0 ? 0 : 1);
