/** Runs test files in shards, with as many processes as keep the CPUs busy. */

import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { root, runProgram, sourcePaths } from "../checks/check.ts";
import { failures, NO_TESTS, runDenoTest, type RunOptions, type TestCounts } from "./deno_test_process.ts";
import recordedTimes from "./shard_times.json" with { type: "json" };
import { argumentsOf, type Job, longestFirst, type Shard, shardsOf, shardsOfJob } from "./shards.ts";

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

interface ShardResult {
  readonly name: string;
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly counts: TestCounts;
}

/** Four shards always run. Two more start when the CPUs were idle for this share of a sample. */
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

/** Runs shards in their order. CPU-bound shards need no installed clients, so they start at once. */
async function runShards(
  shards: readonly (Shard & RunOptions)[],
  args: readonly string[],
): Promise<ShardResult[]> {
  const cpuBound = shards.filter(({ isCpuBound }) => isCpuBound);
  const waiting = shards.filter(({ isCpuBound }) => !isCpuBound);
  const installed = untilInstalled();
  const results: ShardResult[] = [];
  let spent = childrenSeconds();
  const run = async (shard: Shard & RunOptions) => {
    if (!shard.isCpuBound) await installed;
    const startMs = performance.now();
    const counts = await runDenoTest([...args, ...argumentsOf(shard)], shard);
    // The CPU time of a child is added when it exits.
    const cpuSeconds = childrenSeconds() - spent;
    spent += cpuSeconds;
    results.push({ name: shard.name, seconds: (performance.now() - startMs) / 1000, cpuSeconds, counts });
  };
  const work = async (preferred: Shard[], others: Shard[]) => {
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
  await Promise.all([
    work(cpuBound, waiting),
    work(waiting, cpuBound),
    work(waiting, cpuBound),
    work(waiting, cpuBound),
    workWhenIdle(),
    workWhenIdle(),
  ]);
  Deno.removeSignalListener("SIGTERM", stop);
  return results;
}

/** Prints the most expensive shards and those that failed. */
function report(results: readonly ShardResult[]): void {
  const total = results.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0);
  const costs = results.toSorted((a, b) => b.cpuSeconds - a.cpuSeconds).slice(0, 10)
    .map(({ name, cpuSeconds }) => `${name} ${Math.round(cpuSeconds)} s`);
  if (total > 0) console.log(`CPU time: ${Math.round(total)} s, most for ${costs.join(", ")}`);
  const failed = results.filter(({ counts }) => counts.failed > 0).map(({ name }) => name);
  if (failed.length > 0) console.log(`${failures.join("\n")}\nfailed: ${failed.join(", ")}`);
}

function writeTimes(path: string, results: readonly ShardResult[]): void {
  const lines = results.map(({ name, seconds, cpuSeconds }) =>
    `  "${name}": { "seconds": ${Math.round(seconds)}, "cpuSeconds": ${Math.round(cpuSeconds)} }`
  );
  Deno.writeTextFileSync(path, `{\n${lines.toSorted().join(",\n")}\n}\n`);
}

interface TestOptions {
  /** Further arguments of `deno test`. */
  readonly args?: readonly string[];
  /**
   * The executable that tests use when they start a node or a command as a process. Tests that call `runCommand` or
   * `startNode` run the sources inside Deno either way.
   */
  readonly binary?: string;
  /** Runs only this job's part of the shards. */
  readonly job?: Job;
  /** The file that receives the duration of each shard, in the format of shard_times.json. */
  readonly timesFile?: string;
}

/** Runs test files, several shards at once, and prints their output as if they had run one after the other. */
export async function runTestFiles(
  paths: readonly string[],
  { args = [], binary, job = { number: 1, count: 1 }, timesFile }: TestOptions = {},
): Promise<TestCounts> {
  const shards: (Shard & RunOptions)[] = shardsOf(paths).map((shard) => ({
    ...shard,
    // Some unit tests have real timeouts, which they would miss at a low priority.
    hasLowPriority: shard.isCpuBound && !shard.name.startsWith("tests/unit/"),
    ...binary !== undefined && !shard.isCpuBound && { binary },
  }));
  if (binary !== undefined) {
    const repeated = shardsOf(OF_SOURCES.filter((path) => paths.includes(path)));
    shards.push(...repeated.map((shard) => ({ ...shard, name: `${shard.name} (sources)` })));
  }
  const results = await runShards(shardsOfJob(longestFirst(shards, recordedTimes), job), args);
  report(results);
  if (timesFile !== undefined) writeTimes(timesFile, results);
  return sumOf(results.map(({ counts }) => counts));
}

/** The paths of all test files. */
export function allTests(): string[] {
  return sourcePaths().filter((path) => path.endsWith("_test.ts"));
}
