/** Selects the tests of changed files, for `deno task quick` and `deno task ok --changed`. */

import { basename, dirname } from "node:path";
import { runProgram } from "../checks/check.ts";
import { type Import, importsOf } from "../checks/layers.ts";
import { ownFiles } from "../checks/program.ts";

/** What every test imports that runs whole nodes: as processes, or within the test. */
const WHOLE_NODE = ["tests/harness/sluice_command.ts", "src/node/node.ts"];

/** What stands for all tests that run whole nodes, which take a quarter of an hour. */
const SAMPLE = ["integration/protocol/protocol", "integration/protocol/produce", "integration/cli/tail"];

/** The tests of whole nodes that judge an area, by the beginning of its paths from the layer on. The first row counts. */
const JUDGES: readonly (readonly [area: RegExp, tests: readonly string[]])[] = [
  [/^cli\/work\//, ["integration/client/work"]],
  [/^(broker\/shares|coordinator\/share|client\/share)\//, [
    "scenarios/share_seeds",
    "scenarios/workers",
    "integration/groups/share_safety",
  ]],
  [/^stream\//, [
    "scenarios/stream_applications",
    "scenarios/stream_order",
    "integration/stream/stream_runtime",
  ]],
  [/^(admin|client\/admin)\//, [
    "integration/admin/plans",
    "integration/admin/admin_operations",
    "integration/admin/cluster_file",
  ]],
  [/^(client|package)\//, ["scenarios/client_seeds", "integration/client/client_library"]],
  [/^local_cluster\//, ["integration/cli/demo_fixture"]],
  [/^(cli|access)\//, ["integration/cli/cli", "integration/cli/everyday_cli"]],
  [/^http\//, ["integration/http/http", "integration/http/rest"]],
  [/^(registry|schemas)\//, ["integration/schemas/schema_registry", "integration/schemas/schema_records"]],
  [/^security\//, [
    "integration/security/permissions",
    "integration/security/sasl",
    "integration/security/tls",
  ]],
  [/^(tier|broker\/tiering)\//, ["scenarios/first_seeds", "integration/tiered/tiered"]],
  [/^(log\/corruption|broker\/repair)\//, [
    "scenarios/sweep/sweep",
    "scenarios/replicas/lost_segments",
    "scenarios/replicas/compacted_logs",
  ]],
  [/^broker\/(replica|replication)\//, [
    "scenarios/first_seeds",
    "scenarios/forwarding",
    "scenarios/replicas/handovers",
    "scenarios/replicas/returning_replicas",
  ]],
  [/^(broker|controller|coordinator|data_dir|log|metadata|node|quorum|raft)\//, ["scenarios/first_seeds"]],
];

const testPath = (name: string) => `tests/${name}_test.ts`;

/** The paths of the tests that judge the area of a file. */
function judgesOf(path: string): readonly string[] {
  if (!path.startsWith("src/")) return [];
  const inLayer = path.replace(/^src\/(common\/|engine\/|tools\/|features\/|node\/(?=local_cluster))?/, "");
  return JUDGES.find(([area]) => area.test(inLayer))?.[1].map(testPath) ?? [];
}

/** The paths of all tests that the tables here name. */
export const NAMED_TESTS = [...SAMPLE, ...JUDGES.flatMap(([, tests]) => tests)].map(testPath);

/** `produce` for the handler `00_produce.ts` and for `produce_test.ts`. */
const subjectOf = (path: string) => basename(path).replace(/^\d+_|(_test)?\.ts$/g, "");

/** The imports that exist at run time, by the imported file. */
function importersOf(imports: readonly Import[]): Map<string, Import[]> {
  return Map.groupBy(imports.filter(({ typeOnly }) => !typeOnly), ({ to }) => to);
}

/** The files that import one of these, directly or through others, and these. */
function dependents(paths: Iterable<string>, imports: readonly Import[]): Set<string> {
  const importers = importersOf(imports);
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

/**
 * The unit tests that import the changed files. For a file that no unit test imports, these are the tests of the files
 * that import it, and so on. All indirect importers would be most of the suite for a file of `core`.
 */
export function nearestUnitTests(changed: readonly string[], { imports }: Sources): string[] {
  const importers = importersOf(imports);
  const isUnitTest = (path: string) => path.startsWith("tests/unit/") && path.endsWith("_test.ts");
  const nearest = changed.flatMap((path) => {
    const reached = new Set([path]);
    let level = [path];
    while (level.length > 0 && !level.some(isUnitTest)) {
      const next = new Set(level.flatMap((file) => importers.get(file) ?? []).map(({ from }) => from));
      level = [...next.difference(reached)];
      for (const file of level) reached.add(file);
    }
    return level.filter(isUnitTest);
  });
  return [...new Set(nearest)].toSorted();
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

/** The files that differ from a commit, including new files. */
export async function changedFiles(commit: string): Promise<string[]> {
  return [
    ...await git("diff", "--name-only", commit),
    ...await git("ls-files", "--others", "--exclude-standard"),
  ];
}

/** Parses all sources for their imports. */
export function readSources(): Sources {
  const files = ownFiles();
  return {
    paths: files.map(({ path }) => path),
    imports: files.flatMap(({ path, file }) => importsOf(path, file)),
  };
}

/** The paths of the tests that the files changed since the last push may break. */
export async function changedTests(): Promise<string[]> {
  return testsOf(await changedFiles(await lastPushed()), readSources());
}
