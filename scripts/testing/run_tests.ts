/** Runs test files in shards, with as many processes as keep the CPUs busy. */

import { cpus, totalmem } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { root, runProgram, sourcePaths } from "../checks/check.ts";
import { NO_TESTS, runDenoTest, type TestCounts } from "./deno_test_process.ts";
import { noteFailure } from "./findings.ts";
import { argumentsOf, type Job, longestFirst, type Shard, shardsOf, shardsOfJob } from "./shards.ts";
import { suiteOf } from "./suites.ts";
import { expectedSeconds, saveTimes, SOURCES_SUFFIX, type TestTimes } from "./test_times.ts";

/** These files run a second time with nodes started from the sources, because the executable has another runtime. */
const OF_SOURCES = [
  "cli/cli",
  "cli/tail",
  "http/http",
  "protocol/produce",
  "protocol/protocol",
  "storage/crash",
  "storage/log_directories",
]
  .map((name) => `tests/integration/${name}_test.ts`);

/** Builds the executable that releases have, and runs its smoke test. Returns its path, or null on failure. */
export async function compileForTests(): Promise<string | null> {
  const { success, output } = await runProgram(Deno.execPath(), [
    "run",
    "-A",
    "scripts/compile.ts",
    "--with",
    "bun",
  ]);
  if (success) return `${root}dist/sluice`;
  console.error(output);
  noteFailure(`cannot build the executable:\n${output}`);
  return null;
}

/** The counts of several runs together. */
export function sumOf(all: readonly TestCounts[]): TestCounts {
  return all.reduce((total, { passed, failed, skipped }) => ({
    passed: total.passed + passed,
    failed: total.failed + failed,
    skipped: total.skipped + skipped,
  }), NO_TESTS);
}

interface PlannedShard extends Shard {
  /** Resolves with the executable to test, or with null if its build failed. */
  readonly binary?: Promise<string | null>;
  /** Follows the paths of its files in the recorded times. */
  readonly suffix?: string;
}

interface ShardResult {
  readonly times: TestTimes;
  readonly counts: TestCounts;
}

/** A group of workers keeps two cores busy, and may need this much memory. */
const GROUP_BYTES = 6 * 1024 ** 3;

/** Returns how many groups of workers a machine can run. */
export function workerGroupsFor(cores: number, memoryBytes: number): number {
  return Math.max(1, Math.floor(Math.min(cores / 2, memoryBytes / GROUP_BYTES)));
}

/** A group always runs four shards. Two more start when the CPUs were idle for this share of a sample. */
const ENOUGH_IDLE = 0.25;
const IDLE_SAMPLE_MS = 2_000;

/** Waits, and returns the share of that time in which the CPUs were idle. */
async function idleShareOver(ms: number): Promise<number> {
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0);
  const before = idleMs();
  await sleep(ms);
  return (idleMs() - before) / (ms * cpus().length);
}

/** The CPU seconds of all children that have ended, with their own children; 0 on other systems than Linux. */
function childrenSeconds(): number {
  if (Deno.build.os !== "linux") return 0;
  const fields = Deno.readTextFileSync("/proc/self/stat").split(") ").at(-1)!.split(" ");
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

/** Resolves when the test clients are installed. `.ci/run` holds a file lock while it installs them. */
async function untilInstalled(): Promise<void> {
  const path = Deno.env.get("TEST_INSTALL_LOCK");
  if (path === undefined) return;
  using file = await Deno.open(path);
  await file.lock(false);
}

async function runShard(shard: PlannedShard, args: readonly string[]): Promise<ShardResult> {
  const { files, suffix = "" } = shard;
  const binary = await shard.binary;
  if (binary === null) return { times: {}, counts: { ...NO_TESTS, failed: files.length } };
  const timesFile = Deno.makeTempFileSync({ prefix: "sluice-test-times-" });
  const startMs = performance.now();
  const counts = await runDenoTest([...args, ...argumentsOf(shard)], {
    name: shard.name + suffix,
    timesFile,
    // Some unit tests have real timeouts, which they would miss at a low priority.
    hasLowPriority: shard.isCpuBound && !shard.name.startsWith("tests/unit/") &&
      files.some((file) => suiteOf(file) === "extended"),
    ...binary !== undefined && { binary },
  });
  // The file stays empty if the process crashes.
  const measured: TestTimes = files.length === 1
    ? { [files[0]!]: (performance.now() - startMs) / 1000 }
    : JSON.parse(Deno.readTextFileSync(timesFile) || "{}");
  Deno.removeSync(timesFile);
  const times = Object.fromEntries(
    Object.entries(measured).map(([path, seconds]) => [path + suffix, seconds]),
  );
  return { times, counts };
}

/** Runs shards in their order. CPU-bound shards need no installed clients, so they start at once. */
async function runShards(shards: readonly PlannedShard[], args: readonly string[]): Promise<ShardResult[]> {
  const cpuBound = shards.filter(({ isCpuBound }) => isCpuBound);
  const waiting = shards.filter(({ isCpuBound }) => !isCpuBound);
  const installed = untilInstalled();
  const results: ShardResult[] = [];
  const run = async (shard: PlannedShard) => {
    if (!shard.isCpuBound) await installed;
    results.push(await runShard(shard, args));
  };
  const work = async (preferred: PlannedShard[], others: PlannedShard[]) => {
    const next = () => preferred.shift() ?? others.shift();
    for (let shard = next(); shard !== undefined; shard = next()) await run(shard);
  };
  const workWhenIdle = async () => {
    while (cpuBound.length + waiting.length > 0) {
      if (await idleShareOver(IDLE_SAMPLE_MS) <= ENOUGH_IDLE) continue;
      const shard = cpuBound.shift() ?? waiting.shift();
      if (shard !== undefined) await run(shard);
    }
  };
  const stop = () => void (cpuBound.length = waiting.length = 0);
  Deno.addSignalListener("SIGTERM", stop);
  const startGroup = () => [
    work(cpuBound, waiting),
    work(waiting, cpuBound),
    work(waiting, cpuBound),
    work(waiting, cpuBound),
    workWhenIdle(),
    workWhenIdle(),
  ];
  const groups = workerGroupsFor(navigator.hardwareConcurrency, totalmem());
  await Promise.all(Array.from({ length: groups }, startGroup).flat());
  Deno.removeSignalListener("SIGTERM", stop);
  return results;
}

function reportTimes(times: TestTimes): void {
  const slowest = Object.entries(times).toSorted(([, one], [, other]) => other - one).slice(0, 10)
    .map(([path, seconds]) => `${path} ${Math.round(seconds)} s`);
  if (slowest.length > 0) console.log(["Slowest files:", ...slowest].join("\n  "));
  const cpuSeconds = childrenSeconds();
  if (cpuSeconds > 0) console.log(`CPU time of all child processes: ${Math.round(cpuSeconds)} s`);
}

interface TestOptions {
  /** Further arguments of `deno test`. */
  readonly args?: readonly string[];
  /**
   * The executable that tests use when they start a node or a command as a process. Tests that call `runCommand` or
   * `startNode` run the sources inside Deno either way.
   */
  readonly binary?: Promise<string | null>;
  /** Runs only this job's part of the shards. */
  readonly job?: Job;
  /** Whether the duration of each file is saved in dist/test_times.json. */
  readonly savesTimes?: boolean;
}

/** Runs test files, several shards at once, and prints the output of each shard when it ends. */
export async function runTestFiles(
  paths: readonly string[],
  { args = [], binary, job = { number: 1, count: 1 }, savesTimes = false }: TestOptions = {},
): Promise<TestCounts> {
  const shards: PlannedShard[] = shardsOf(paths).map((shard) => ({
    ...shard,
    ...binary !== undefined && !shard.isCpuBound && { binary },
  }));
  if (binary !== undefined) {
    const files = OF_SOURCES.filter((path) => paths.includes(path));
    const repeated = shardsOf(files, (path) => expectedSeconds(path + SOURCES_SUFFIX));
    shards.push(...repeated.map((shard) => ({ ...shard, suffix: SOURCES_SUFFIX })));
  }
  const results = await runShards(shardsOfJob(longestFirst(shards), job), args);
  const times = Object.fromEntries(results.flatMap(({ times }) => Object.entries(times)));
  reportTimes(times);
  if (savesTimes) saveTimes(times);
  return sumOf(results.map(({ counts }) => counts));
}

/** The paths of all test files. */
export function allTests(): string[] {
  return sourcePaths().filter((path) => path.endsWith("_test.ts"));
}
