/**
 * `deno task test [PATH...] [--filter NAME] [--fail-fast] [--trace-leaks] [--inspect-brk]`: runs the tests and ends
 * with a plain line of counts. The options are those of `deno test`.
 */

import { existsSync } from "node:fs";
import { relative, resolve } from "node:path";
import { FLAG, taskArguments, TEXT } from "./arguments.ts";
import { buildPackage } from "./build/package.ts";
import { pathFromRoot, root } from "./checks/check.ts";
import { failedIfEmpty, runDenoTest, summaryLine } from "./testing/deno_test_process.ts";
import { printFindings } from "./testing/findings.ts";
import { allTests, runTestFiles } from "./testing/run_tests.ts";

/** Returns the test files below a directory, or the file that `path` names. */
function testsAt(path: string): string[] {
  const absolute = resolve(root, path);
  if (!existsSync(absolute)) throw new Error(`cannot run the tests of "${path}": no such file or directory`);
  if (Deno.statSync(absolute).isFile) return [pathFromRoot(absolute)];
  const tests = allTests().filter((test) => !relative(absolute, root + test).startsWith(".."));
  if (tests.length === 0) throw new Error(`the directory "${path}" has no tests`);
  return tests;
}

/** Whether a test file may load the built package. The build takes longer than most other tests. */
function needsPackage(path: string): boolean {
  return /^tests\/(integration|interop)\//.test(path);
}

if (import.meta.main) {
  const { values: { filter, ...flags }, positionals: paths } = taskArguments(
    import.meta,
    { filter: TEXT, "fail-fast": FLAG, "trace-leaks": FLAG, "inspect-brk": FLAG },
    { maxPositionals: Infinity },
  );
  const args = Object.entries(flags).filter(([, isSet]) => isSet).map(([name]) => `--${name}`);
  if (filter !== undefined) args.push("--filter", filter);
  const files = paths.length === 0 ? allTests() : [...new Set(paths.flatMap(testsAt))];
  if (files.some(needsPackage)) await buildPackage();
  // Files that are named one by one run one after the other, because the chaos tests need the whole machine.
  const areFiles = paths.length > 0 && paths.every((path) => path.endsWith(".ts"));
  const counts = failedIfEmpty(
    areFiles ? await runDenoTest([...args, ...files]) : await runTestFiles(files, { args }),
  );
  printFindings();
  console.log(summaryLine(counts));
  Deno.exit(counts.failed > 0 ? 1 : 0);
}
