/**
 * `deno task ok [CHECK...]`: runs all static checks and tests, or only the checks whose names start with a given word.
 * - `--changed` runs only the tests that the files changed since the last push may break.
 * - `--no-tests` runs only the static checks.
 * - `--suite=basic` runs what needs only Node.js and five minutes (`deno task verify`), and `--suite=extended` the rest.
 * - `--job=2/3` runs the second of three parts of the tests. The static checks belong to the first part.
 */

import { FLAG, refuse, taskArguments, TEXT } from "./arguments.ts";
import { buildPackage } from "./build/package.ts";
import { type Check, type Outcome, runProgram } from "./checks/check.ts";
import { runChecks } from "./checks/run_checks.ts";
import { sourceChecks } from "./checks/source_checks.ts";
import { formatCheck, lintCheck } from "./checks/style.ts";
import { typeCheck } from "./checks/types.ts";
import { changedTests } from "./testing/changed_tests.ts";
import { failedIfEmpty, NO_TESTS, summaryLine, type TestCounts } from "./testing/deno_test_process.ts";
import { printFindings } from "./testing/findings.ts";
import { allTests, compileForTests, runTestFiles, sumOf } from "./testing/run_tests.ts";
import { type Job, parseJob } from "./testing/shards.ts";
import { parseSuites, type Suite, suiteOf } from "./testing/suites.ts";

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

/** The only check of the extended suite: it needs Kafka's message definitions, which Maven downloads. */
const messageCheck = scriptCheck("messages", "Run `deno run -A scripts/generate/messages.ts`.", [
  "scripts/generate/messages.ts",
  "--check",
]);

/** Checks that are programs. */
const programChecks: readonly Check[] = [
  formatCheck(),
  lintCheck(),
  typeCheck,
  messageCheck,
  scriptCheck("crc32c", "Run `deno run -A scripts/generate/crc32c.ts`.", [
    "scripts/generate/crc32c.ts",
    "--check",
  ]),
  scriptCheck("lz77", "Run `deno run -A scripts/generate/lz77.ts`.", ["scripts/generate/lz77.ts", "--check"]),
  scriptCheck("apis", "Run `deno run -A scripts/generate/apis.ts`.", ["scripts/generate/apis.ts", "--check"]),
  scriptCheck("documents", "Run `deno run -A scripts/generate/docs.ts`.", [
    "scripts/generate/docs.ts",
    "--check",
  ]),
  scriptCheck("completions", "Run `deno run -A scripts/generate/completions.ts`.", [
    "scripts/generate/completions.ts",
    "--check",
  ]),
];

async function runTests(
  suites: readonly Suite[],
  { job, changed }: { readonly job: Job; readonly changed: boolean },
): Promise<TestCounts> {
  const isChosen = (path: string) => suites.includes(suiteOf(path));
  if (changed) return await runTestFiles((await changedTests()).filter(isChosen));
  const counts = await runTestFiles(allTests().filter(isChosen), {
    job,
    savesTimes: true,
    // The tests that need no executable run while it is built.
    ...suites.includes("extended") && { binary: compileForTests() },
  });
  return failedIfEmpty(counts);
}

if (import.meta.main) {
  const { values, positionals: names } = taskArguments(
    import.meta,
    { changed: FLAG, "no-tests": FLAG, suite: TEXT, job: TEXT },
    { maxPositionals: Infinity },
  );
  const job = parseJob(values.job ?? "1/1");
  const suites = parseSuites(values.suite);
  const available = [...programChecks, ...sourceChecks].filter((check) =>
    suites.includes(check === messageCheck ? "extended" : "basic")
  );
  const unknown = names.find((prefix) => !available.some(({ name }) => name.startsWith(prefix)));
  if (unknown !== undefined) {
    refuse(`unknown check "${unknown}"; expected one of ${available.map(({ name }) => name).join(", ")}`);
  }
  const isChosen = (check: Check) =>
    available.includes(check) &&
    (names.length === 0 ? job.number === 1 : names.some((prefix) => check.name.startsWith(prefix)));
  const hasTests = names.length === 0 && !values["no-tests"];
  if (!hasTests && !available.some(isChosen)) refuse("these options select no check and no test");
  // The type checks read the declarations.
  await buildPackage();
  // The tests start beside the checks, which alone would leave a CPU idle.
  const counts = sumOf(
    await Promise.all([
      hasTests ? runTests(suites, { job, changed: values.changed }) : NO_TESTS,
      runChecks(programChecks.filter(isChosen), sourceChecks.filter(isChosen)),
    ]),
  );
  printFindings();
  console.log(summaryLine(counts));
  Deno.exit(counts.failed > 0 ? 1 : 0);
}
