/**
 * `deno task long [TASK...]`: the runs that take too long for CI, one after the other. They take hours, so the names of
 * tasks can select some of them. Ends with the line "N passed, N failed", which counts the runs.
 */

import { taskArguments } from "./arguments.ts";
import { root } from "./checks/check.ts";
import { summaryLine } from "./testing/deno_test_process.ts";

const SEEDS = 300;
const DAY_MS = 86_400_000;
/** Each day has seeds of its own. */
const from = Math.floor(Date.now() / DAY_MS) * SEEDS;

/** The tasks, with their arguments. */
const RUNS: readonly (readonly string[])[] = [
  // The gate itself, with all seeds, sweeps and matrices.
  ["ok"],
  ["simulate", "--seeds", String(SEEDS), "--from", String(from)],
  ["simulate", "--seeds", String(SEEDS), "--from", String(from), "--nodes", "1"],
  ["simulate", "--seeds", String(SEEDS), "--from", String(from), "--nodes", "1..5", "--clients", "library"],
  ["simulate", "--seeds", String(SEEDS), "--from", String(from), "--nodes", "1..5", "--clients", "shares"],
  [
    "simulate",
    "--seeds",
    String(SEEDS),
    "--from",
    String(from),
    "--nodes",
    "1..5",
    "--clients",
    "streams-groups",
  ],
  ["simulate", "--seeds", String(SEEDS), "--from", String(from), "--calm"],
  ["simulate", "--seeds", String(SEEDS), "--from", String(from), "--operator"],
  ["programs", "--from", String(from)],
  ["crash"],
  ["chaos"],
  ["compile"],
  ["soak"],
  ["mixed"],
  ["streams-groups"],
  ["platforms"],
  ["pairs"],
  ["mutate:permissions"],
  ["mutate:security"],
  ["mutate", "--jobs", String(navigator.hardwareConcurrency), "--out", "tests/simulator/MUTATIONS.md"],
];

const tasks = new Set(RUNS.map(([task]) => task));
const named = taskArguments(import.meta, {}, { maxPositionals: Infinity }).positionals;
const unknown = named.find((task) => !tasks.has(task));
if (unknown !== undefined) {
  console.error(`unknown task "${unknown}"; expected one of ${[...tasks].join(", ")}`);
  Deno.exit(2);
}
const selected = RUNS.filter(([task]) => named.length === 0 || named.includes(task!));

const failed: string[] = [];
for (const words of selected) {
  const startMs = performance.now();
  const options = { args: ["task", ...words], cwd: root, env: { LONG_TESTS: "1", TEST_SEED: String(from) } };
  const { success } = await new Deno.Command(Deno.execPath(), options).spawn().status;
  const seconds = Math.round((performance.now() - startMs) / 1000);
  console.log(`long: ${words.join(" ")} ${success ? "passed" : "failed"} in ${seconds} s`);
  if (!success) failed.push(words.join(" "));
}
for (const line of failed) console.log(`failed: LONG_TESTS=1 TEST_SEED=${from} deno task ${line}`);
console.log(
  summaryLine({
    passed: selected.length - failed.length,
    failed: failed.length,
    skipped: RUNS.length - selected.length,
  }),
);
Deno.exit(failed.length > 0 ? 1 : 0);
