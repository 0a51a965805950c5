/**
 * Damages every kind of file that a used data directory has, on a single node and on one node of three. `SWEEP_SEED`
 * picks other bits and lengths and corrupts more files, and `SWEEP_ONLY` the cases whose names contain it.
 */

import assert from "node:assert/strict";
import { messageOf } from "../../../src/common/core/errors.ts";
import { Prng } from "../../simulator/prng.ts";
import { IS_LONG, isSampled } from "../../harness/sample.ts";
import { damages, kindOf, samplesOf } from "./corruptions.ts";
import { outcomeOf, OUTCOMES } from "./outcome.ts";
import { type UsedDisks, useDisks } from "./used_disks.ts";

const SEED = Deno.env.get("SWEEP_SEED");
const ONLY = Deno.env.get("SWEEP_ONLY") ?? "";

/** The gate gives each kind of file each corruption in one of the sweeps, and the files of logs in all. */
const SWEEPS = 3;

/** Notes the worst outcome of each kind of file in `worst`, and returns the cases that have none. */
async function sweep(number: number, used: UsedDisks, worst: Map<string, number>): Promise<string[]> {
  const failures: string[] = [];
  const [files, older] = [new Map(used.disks[0]!.files("")), new Map(used.older.files(""))];
  const prng = new Prng(Number(SEED ?? 1));
  const done = new Set<string>();
  for (const path of samplesOf(used.disks[0]!).toReversed()) {
    for (const [index, [how, corruption]] of Object.entries(damages).entries()) {
      const content = corruption(files.get(path)!.view(), older.get(path)?.view(), prng);
      const name = `${used.disks.length} ${used.ending}: ${path} ${how}`;
      if (content === undefined || !name.includes(ONLY)) continue;
      // One file of each kind stands for the others: in the gate, and on three nodes, which take long.
      if (SEED === undefined && (used.disks.length > 1 || !IS_LONG) && done.has(kindOf(path) + how)) continue;
      // Every file can be removed, so each sweep meets each kind.
      const isAlways = SEED !== undefined || ONLY !== "" || how === "removed" || path.endsWith(".log");
      if (!isAlways && !isSampled(number + index, SWEEPS)) continue;
      done.add(kindOf(path) + how);
      try {
        const outcome = OUTCOMES.indexOf(await outcomeOf(used, new Map([[path, content]])));
        worst.set(kindOf(path), Math.max(outcome, worst.get(kindOf(path)) ?? 0));
      } catch (error) {
        failures.push(`${name}: ${messageOf(error).replace(/\s+/g, " ").slice(0, 400)}`);
      }
    }
  }
  return failures;
}

/** Returns the outcome of each kind of file whose corruption has cost records. */
function lossesIn(worst: ReadonlyMap<string, number>): Record<string, string> {
  return Object.fromEntries([...worst].filter(([, at]) => at > 0).map(([kind, at]) => [kind, OUTCOMES[at]!]));
}

Deno.test("corrupting each kind of data file in turn causes no silent loss: the cluster serves all records or reports the loss", async () => {
  const [alone, ofThree] = [new Map<string, number>(), new Map<string, number>()];
  const failures = [
    ...await sweep(0, await useDisks(1, "stopped"), alone),
    ...await sweep(1, await useDisks(1, "killed"), alone),
    ...await sweep(2, await useDisks(3, "stopped"), ofThree),
  ];
  assert(failures.length === 0, failures.join("\n"));
  if (ONLY !== "") return;
  assert(alone.size >= 30 && ofThree.size >= 28, `only ${alone.size} and ${ofThree.size} kinds of files`);
  assert.deepEqual(lossesIn(ofThree), {});
  assert.deepEqual(lossesIn(alone), {
    "TOPIC-0/*.log": "the loss is named",
    "__cluster_metadata-0/*.log": "no start; the way out is named",
  });
});
