/** Which tests `deno task ok --changed` runs: those of the files that are not pushed yet. */

import { basename, dirname } from "node:path";
import { runProgram } from "../checks/check.ts";
import { type Import, importsOf } from "../checks/layers.ts";
import { ownFiles } from "../checks/program.ts";

/** What every test imports that runs whole nodes: as processes, or within the test. */
const WHOLE_NODE = ["tests/harness/sluice_command.ts", "src/node/node.ts"];

/** What stands for all tests that run whole nodes, which take a quarter of an hour. */
const SAMPLE = ["integration/protocol", "integration/produce", "integration/tail"];

/** The tests of whole nodes that judge an area, by the beginning of its paths below `src`. The first row counts. */
const JUDGES: readonly (readonly [area: RegExp, tests: readonly string[]])[] = [
  [/^cli\/work\//, ["integration/work"]],
  [/^(broker\/shares|coordinator\/share|client\/share)\//, [
    "simulation/share_seeds",
    "simulation/workers",
    "integration/share_safety",
  ]],
  [/^stream\//, ["simulation/stream_programs", "simulation/stream_order", "integration/stream_runtime"]],
  [/^(admin|client\/admin)\//, [
    "integration/plans",
    "integration/admin_operations",
    "integration/cluster_file",
  ]],
  [/^(client|package)\//, ["simulation/client_seeds", "integration/client_library"]],
  [/^cli\//, ["integration/cli", "integration/everyday_cli"]],
  [/^http\//, ["integration/http", "integration/rest"]],
  [/^(registry|schemas)\//, ["integration/schema_registry", "integration/schema_records"]],
  [/^security\//, ["integration/rights", "integration/sasl", "integration/tls"]],
  [/^(tier|broker\/tiering)\//, ["simulation/first_seeds", "integration/tiered"]],
  [/^(log\/damage|broker\/repair)\//, ["simulation/sweep/sweep", "simulation/replicas_agree"]],
  [/^broker\/(replica|replication)\//, [
    "simulation/first_seeds",
    "simulation/forwarding",
    "simulation/replicas_agree",
  ]],
  [/^(broker|controller|coordinator|data_dir|log|metadata|node|quorum|raft)\//, ["simulation/first_seeds"]],
];

const testPath = (name: string) => `tests/${name}_test.ts`;

/** The paths of the tests that judge the area of a file. */
function judgesOf(path: string): readonly string[] {
  if (!path.startsWith("src/")) return [];
  return JUDGES.find(([area]) => area.test(path.slice("src/".length)))?.[1].map(testPath) ?? [];
}

/** The paths of all tests that the tables here name. */
export const NAMED_TESTS = [...SAMPLE, ...JUDGES.flatMap(([, tests]) => tests)].map(testPath);

/** `produce` for the handler `00_produce.ts` and for `produce_test.ts`. */
const subjectOf = (path: string) => basename(path).replace(/^\d+_|(_test)?\.ts$/g, "");

/** The files that import one of these, directly or through others, and these. */
function dependents(paths: Iterable<string>, imports: readonly Import[]): Set<string> {
  const importers = Map.groupBy(imports.filter(({ typeOnly }) => !typeOnly), ({ to }) => to);
  const found = new Set(paths);
  for (const path of found) {
    for (const { from } of importers.get(path) ?? []) found.add(from);
  }
  return found;
}

/** The tests in the nearest folder above a file of test data. */
function testsAround(path: string, tests: readonly string[]): readonly string[] {
  const folder = dirname(path);
  if (!folder.startsWith("tests")) return [];
  const beside = tests.filter((test) => dirname(test) === folder);
  return beside.length > 0 ? beside : testsAround(folder, tests);
}

/** The sources of the repository, and what they import. */
export interface Sources {
  readonly paths: readonly string[];
  readonly imports: readonly Import[];
}

/**
 * The tests that a change may break: those that import what changed. Of those that run whole nodes there is only a sample,
 * the judges of the changed areas, what has changed itself, and what has the name of a changed file.
 */
export function testsOf(changed: readonly string[], { paths, imports }: Sources): string[] {
  const tests = paths.filter((path) => path.endsWith("_test.ts"));
  const data = changed.filter((path) => !path.endsWith(".ts"));
  const affected = dependents([...changed, ...data.flatMap((path) => testsAround(path, tests))], imports);
  const ofNodes = dependents(WHOLE_NODE, imports);
  const isNodeAffected = [...affected].some((path) => ofNodes.has(path) && !tests.includes(path));
  const subjects = new Set(changed.map(subjectOf));
  const chosen = new Set([...changed.flatMap(judgesOf), ...isNodeAffected ? SAMPLE.map(testPath) : []]);
  return tests.filter((test) =>
    chosen.has(test) || (ofNodes.has(test) ? subjects.has(subjectOf(test)) : affected.has(test))
  );
}

/** What Git prints, line by line. */
async function git(...args: string[]): Promise<string[]> {
  const { success, output } = await runProgram("git", args);
  if (!success) throw new Error(`git ${args.join(" ")}: ${output}`);
  return output.split("\n").filter((line) => line !== "");
}

/** The commit of the last push. A branch that was never pushed counts from where it left main. */
async function lastPushed(): Promise<string> {
  for (const branch of ["@{upstream}", "origin/main", "main"]) {
    const [base] = await git("merge-base", "HEAD", branch).catch(() => []);
    if (base !== undefined) return base;
  }
  return "HEAD";
}

/** The files that differ from what was last pushed, new ones too. */
async function changedFiles(): Promise<string[]> {
  return [
    ...await git("diff", "--name-only", await lastPushed()),
    ...await git("ls-files", "--others", "--exclude-standard"),
  ];
}

/** The paths of the tests that the files changed since the last push may break. */
export async function changedTests(): Promise<string[]> {
  const files = ownFiles();
  return testsOf(await changedFiles(), {
    paths: files.map(({ path }) => path),
    imports: files.flatMap(({ path, file }) => importsOf(path, file)),
  });
}
