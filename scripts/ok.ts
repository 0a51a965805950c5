/**
 * `deno task ok [CHECK...]`: runs all static checks and tests, or only the checks whose names start with a given word.
 * - `--changed` runs only the tests that the files changed since the last push may break.
 * - `--no-tests` runs only the static checks.
 * - `--job=2/3` runs the second of three parts of the tests. The static checks belong to the first part.
 */

import { buildPackage } from "./build/package.ts";
import { bannedApiCheck } from "./checks/banned_apis.ts";
import { type Check, type Outcome, root, runProgram } from "./checks/check.ts";
import { configUseCheck } from "./checks/config_use.ts";
import { exportCheck } from "./checks/exports.ts";
import { floatingPromiseCheck } from "./checks/floating_promises.ts";
import { layerCheck } from "./checks/layers.ts";
import { oldestRuntimeCheck } from "./checks/oldest_runtime.ts";
import { runChecks } from "./checks/run_checks.ts";
import { formatCheck, lintCheck } from "./checks/style.ts";
import { terminologyCheck } from "./checks/terminology.ts";
import { typeCheck } from "./checks/types.ts";
import { changedTests } from "./testing/changed_tests.ts";
import { NO_TESTS, summaryLine, type TestCounts } from "./testing/deno_test_process.ts";
import { allTests, compileForTests, runTestFiles, sumOf } from "./testing/run_tests.ts";
import { type Job, parseJob } from "./testing/shards.ts";

/** A check by a script of its own. */
function scriptCheck(name: string, hint: string, [script, ...args]: readonly [string, ...string[]]): Check {
  return {
    name,
    hint,
    async run(): Promise<Outcome> {
      const { success, output } = await runProgram(Deno.execPath(), ["run", "-A", script, ...args]);
      if (!success) return { problems: [{ message: output }] };
      const skipped = output.split("\n").find((line) => /\bskip/i.test(line));
      return {
        problems: [],
        ...(skipped === undefined ? {} : { skipped: skipped.replace(/^.*?skipped[:,]? */, "") }),
      };
    },
  };
}

/** Checks that read the sources here, all from the same syntax trees. */
const ownChecks: readonly Check[] = [
  layerCheck,
  exportCheck,
  bannedApiCheck,
  configUseCheck,
  floatingPromiseCheck,
  oldestRuntimeCheck,
  terminologyCheck,
];

/** Checks that are programs. */
const programChecks: readonly Check[] = [
  formatCheck(),
  lintCheck(),
  typeCheck,
  scriptCheck("messages", "Run `deno run -A scripts/generate/messages.ts`.", [
    "scripts/generate/messages.ts",
    "--check",
  ]),
  scriptCheck("crc32c", "Run `deno run -A scripts/generate/crc32c.ts`.", [
    "scripts/generate/crc32c.ts",
    "--check",
  ]),
  scriptCheck("lz77", "Run `deno run -A scripts/generate/lz77.ts`.", ["scripts/generate/lz77.ts", "--check"]),
  scriptCheck("documents", "Run `deno run -A scripts/generate/docs.ts`.", [
    "scripts/generate/docs.ts",
    "--check",
  ]),
  scriptCheck("completions", "Run `deno run -A scripts/generate/completions.ts`.", [
    "scripts/generate/completions.ts",
    "--check",
  ]),
];

/** Prepares the tests that the command line asks for, and returns the function that runs them. */
async function testsFor(names: readonly string[], job: Job): Promise<() => Promise<TestCounts>> {
  if (names.length > 0 || Deno.args.includes("--no-tests")) return () => Promise.resolve(NO_TESTS);
  if (Deno.args.includes("--changed")) return async () => await runTestFiles(await changedTests());
  const binary = await compileForTests();
  const timesFile = `${root}dist/shard_times.json`;
  return async () =>
    binary === null ? { ...NO_TESTS, failed: 1 } : await runTestFiles(allTests(), { binary, job, timesFile });
}

if (import.meta.main) {
  const names = Deno.args.filter((arg) => !arg.startsWith("-"));
  const job = parseJob(Deno.args.find((arg) => arg.startsWith("--job"))?.slice("--job=".length) ?? "1/1");
  const isChosen = ({ name }: Check) =>
    names.length === 0 ? job.number === 1 : names.some((prefix) => name.startsWith(prefix));
  // The type checks read the declarations.
  await buildPackage();
  // The executable is built beside the checks, which leave a CPU idle at their end.
  const prepared = testsFor(names, job);
  const checks = await runChecks(programChecks.filter(isChosen), ownChecks.filter(isChosen));
  const counts = sumOf([checks, await (await prepared)()]);
  console.log(summaryLine(counts));
  Deno.exit(counts.failed > 0 ? 1 : 0);
}
