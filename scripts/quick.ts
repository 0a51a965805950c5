/**
 * `deno task quick [COMMIT]`: fast feedback on the files that differ from a commit, by default from HEAD. It checks
 * their format and lint rules, checks all types, and runs the unit tests that import them most directly.
 */

import { taskArguments } from "./arguments.ts";
import { buildPackage } from "./build/package.ts";
import { DECLARATIONS } from "./build/sources.ts";
import { exists } from "./checks/check.ts";
import { runChecks } from "./checks/run_checks.ts";
import { formatCheck, lintCheck } from "./checks/style.ts";
import { typeCheck } from "./checks/types.ts";
import { changedFiles, nearestUnitTests, readSources } from "./testing/changed_tests.ts";
import { summaryLine, type TestCounts } from "./testing/deno_test_process.ts";
import { printFindings } from "./testing/findings.ts";
import { runTestFiles, sumOf } from "./testing/run_tests.ts";

async function runUnitTests(changed: readonly string[]): Promise<TestCounts> {
  const tests = nearestUnitTests(changed, readSources());
  return await runTestFiles(tests);
}

const [commit = "HEAD"] = taskArguments(import.meta, {}, { maxPositionals: 1 }).positionals;
const changed = (await changedFiles(commit)).filter(exists);
console.log(`${changed.length} files differ from ${commit}`);
// The type check needs the generated declarations. `deno task build` updates them after a change of the public API.
if (!Object.values(DECLARATIONS).every(exists)) await buildPackage();
const styleChecks = changed.length === 0 ? [] : [formatCheck(changed), lintCheck(changed)];
const counts = sumOf(await Promise.all([runChecks([typeCheck], styleChecks), runUnitTests(changed)]));
printFindings();
console.log(summaryLine(counts));
Deno.exit(counts.failed > 0 ? 1 : 0);
