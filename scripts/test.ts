/** `deno task test [PATH...] [--filter NAME]`: runs the tests and ends with a plain line of counts. */

import { existsSync } from "node:fs";
import { relative, resolve } from "node:path";
import { buildPackage } from "./build/package.ts";
import { root } from "./checks/check.ts";
import { runDenoTest, summaryLine } from "./testing/deno_test_process.ts";
import { printFindings } from "./testing/findings.ts";
import { allTests, runTestFiles } from "./testing/run_tests.ts";

/** Returns the test files below a directory, or the file that `path` names. */
function testsAt(path: string): string[] {
  const absolute = resolve(root, path);
  if (!existsSync(absolute)) throw new Error(`cannot run the tests of "${path}": no such file or directory`);
  if (Deno.statSync(absolute).isFile) return [relative(root, absolute)];
  const tests = allTests().filter((test) => !relative(absolute, root + test).startsWith(".."));
  if (tests.length === 0) throw new Error(`the directory "${path}" has no tests`);
  return tests;
}

/** Whether a test file may load the built package. The build takes longer than most other tests. */
function needsPackage(path: string): boolean {
  return /^tests\/(integration|interop)\//.test(path);
}

if (import.meta.main) {
  const isPath = (arg: string, index: number) => !arg.startsWith("-") && Deno.args[index - 1] !== "--filter";
  const paths = Deno.args.filter(isPath);
  const args = Deno.args.filter((arg, index) => !isPath(arg, index));
  const files = paths.length === 0 ? allTests() : [...new Set(paths.flatMap(testsAt))];
  if (files.some(needsPackage)) await buildPackage();
  // Files that are named one by one run one after the other, because the chaos tests need the whole machine.
  const areFiles = paths.length > 0 && paths.every((path) => path.endsWith(".ts"));
  const counts = areFiles ? await runDenoTest([...args, ...files]) : await runTestFiles(files, { args });
  printFindings();
  console.log(summaryLine(counts));
  Deno.exit(counts.failed > 0 ? 1 : 0);
}
