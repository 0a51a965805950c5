/** Runs `deno test` and counts what it says. */

import { constants, cpus, setPriority } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { IS_LONG } from "../../tests/harness/sample.ts";
import { exists, root, runProgram, sourcePaths } from "../checks/check.ts";
import { argumentsOf, type Lot, type Lots, lotsOf } from "./lots.ts";

/** How many tests passed, failed and were skipped. */
export interface TestCounts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

/** Nothing was run. */
export const NO_TESTS: TestCounts = { passed: 0, failed: 0, skipped: 0 };

/** Reads the line that Deno's reporter ends with; null when the text holds none. */
export function parseSummary(output: string): TestCounts | null {
  let counts: TestCounts | null = null;
  for (const match of output.matchAll(/^(?:ok|FAILED) \| (\d+) passed.*? \| (\d+) failed(.*)$/gm)) {
    const ignored = /\| (\d+) ignored/.exec(match[3] ?? "")?.[1] ?? "0";
    counts = { passed: Number(match[1]), failed: Number(match[2]), skipped: Number(ignored) };
  }
  return counts;
}

/** The plain line that says how it went. */
export function summaryLine({ passed, failed, skipped }: TestCounts): string {
  return `${passed} passed, ${failed} failed` + (skipped > 0 ? `, ${skipped} skipped` : "");
}

/** What a run says, kept until those that began before it are over. */
interface Said {
  readonly chunks: Uint8Array[];
  isOver: boolean;
}

/** The runs that are not printed to their end, in the order in which they began. */
const runs: Said[] = [];

/** The errors of the runs that failed. They are repeated at the end, which is all that some CI systems show. */
const failures: string[] = [];
const FAILURE_CHARACTERS = 2_500;

/** Prints what several runs say at the same time as if one had come after the other. */
function print(): void {
  for (let run = runs[0]; run !== undefined; run = runs[0]) {
    for (const chunk of run.chunks.splice(0)) {
      for (let at = 0; at < chunk.length;) at += Deno.stdout.writeSync(chunk.subarray(at));
    }
    if (!run.isOver) return;
    runs.shift();
  }
}

/** What one run may do. */
interface RunOptions {
  /** Lets other processes go first. */
  readonly givesWay?: boolean;
  /** The executable that is tested instead of the sources. */
  readonly binary?: string;
}

/**
 * Most processes of the executable live for seconds, and would spend a third of their time on optimising code. With
 * these thresholds Bun optimises only code that is really hot. Long runs keep the defaults.
 */
const LATE_OPTIMISER = {
  BUN_JSC_thresholdForOptimizeAfterWarmUp: "30000",
  BUN_JSC_thresholdForOptimizeAfterLongWarmUp: "30000",
  BUN_JSC_thresholdForOptimizeSoon: "30000",
  BUN_JSC_thresholdForFTLOptimizeAfterWarmUp: "1000000",
};

/** The reporter says this of a test that will never end. It doubles the minutes, from 1 on. */
const HANGING = "has been running for over (16m0s)";

/** One `deno test`. Types are checked by the gate, not here. */
async function runOnce(args: readonly string[], options: RunOptions = {}): Promise<TestCounts> {
  // Stream programs keep their stores there.
  const XDG_STATE_HOME = Deno.makeTempDirSync({ prefix: "sluice-test-state-" });
  const child = new Deno.Command(Deno.execPath(), {
    args: ["test", "-A", "--no-check", "--preload=tests/harness/debugging.ts", ...args],
    cwd: root,
    env: {
      NO_COLOR: "1",
      XDG_STATE_HOME,
      ...(IS_LONG ? {} : LATE_OPTIMISER),
      ...(options.binary === undefined ? {} : { SLUICE_BINARY: options.binary }),
    },
    stdout: "piped",
    stderr: "inherit",
  }).spawn();
  const stop = () => child.kill("SIGTERM");
  Deno.addSignalListener("SIGTERM", stop);
  if (options.givesWay === true) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  const decoder = new TextDecoder();
  const said: Said = { chunks: [], isOver: false };
  runs.push(said);
  // The last part of the text has the summary.
  let tail = "";
  let isStopped = false;
  for await (const chunk of child.stdout) {
    said.chunks.push(chunk);
    print();
    tail = (tail + decoder.decode(chunk, { stream: true })).slice(-65536);
    if (IS_LONG || isStopped || !tail.includes(HANGING)) continue;
    isStopped = true;
    stop();
  }
  said.isOver = true;
  print();
  const { success } = await child.status;
  Deno.removeSignalListener("SIGTERM", stop);
  Deno.removeSync(XDG_STATE_HOME, { recursive: true });
  const counts = parseSummary(tail) ?? NO_TESTS;
  if (!success) {
    const errors = tail.lastIndexOf(" ERRORS ");
    failures.push(tail.slice(errors < 0 ? -FAILURE_CHARACTERS : errors).slice(0, FAILURE_CHARACTERS));
  }
  // A file that cannot be loaded fails the run without failing a test.
  return success || counts.failed > 0 ? counts : { ...counts, failed: 1 };
}

/** Busy tests run at a low priority, except unit tests: some of them have real timeouts, which they would miss. */
const givesWay = ({ name }: Lot) => !name.startsWith("tests/unit/");

/** What the sources do on their own runtime; the executable, which may have another, is asked everything. */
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

/** Builds the executable that releases have, and runs its trial; its path, or null when that fails. */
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
function sumOf(all: readonly TestCounts[]): TestCounts {
  return all.reduce((total, { passed, failed, skipped }) => ({
    passed: total.passed + passed,
    failed: total.failed + failed,
    skipped: total.skipped + skipped,
  }), NO_TESTS);
}

/** A lot, with the further arguments of its run and what that may do. */
interface Run extends Lot, RunOptions {
  readonly args: readonly string[];
}

/** Four lots always run. Two more begin when the processors were idle for this share of a sample. */
const ENOUGH_IDLE = 0.25;
const IDLE_SAMPLE_MS = 2_000;

/** Waits, and returns the share of that time in which the processors were idle. */
async function idleShareOver(ms: number): Promise<number> {
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0);
  const before = idleMs();
  await sleep(ms);
  return (idleMs() - before) / (ms * cpus().length);
}

/** The processor seconds of all children that have ended, with their own children; 0 on other systems than Linux. */
function childrenSeconds(): number {
  if (Deno.build.os !== "linux") return 0;
  const fields = Deno.readTextFileSync("/proc/self/stat").split(") ").at(-1)!.split(" ");
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

/** Runs the lots, as many at a time as keep the processors busy. Says which cost most, and which failed. */
async function runLots({ busy, waiting }: Lots<Run>): Promise<TestCounts> {
  const ended: { readonly name: string; readonly seconds: number; readonly counts: TestCounts }[] = [];
  let spent = childrenSeconds();
  const run = async (lot: Run) => {
    const counts = await runOnce([...lot.args, ...argumentsOf(lot)], lot);
    // A child's time is added when it ends.
    const seconds = childrenSeconds() - spent;
    spent += seconds;
    ended.push({ name: lot.name, seconds, counts });
  };
  const work = async (...queues: readonly Run[][]) => {
    const next = () => queues.find((queue) => queue.length > 0)?.shift();
    for (let lot = next(); lot !== undefined; lot = next()) await run(lot);
  };
  const workWhenIdle = async () => {
    while (busy.length + waiting.length > 0) {
      const lot = await idleShareOver(IDLE_SAMPLE_MS) > ENOUGH_IDLE
        ? busy.shift() ?? waiting.pop()
        : undefined;
      if (lot !== undefined) await run(lot);
    }
  };
  const stop = () => void (busy.length = waiting.length = 0);
  Deno.addSignalListener("SIGTERM", stop);
  const lanes = [work(busy, waiting), work(waiting, busy), work(waiting, busy), work(waiting, busy)];
  await Promise.all([...lanes, workWhenIdle(), workWhenIdle()]);
  Deno.removeSignalListener("SIGTERM", stop);
  const costs = ended.toSorted((a, b) => b.seconds - a.seconds).slice(0, 30)
    .map(({ name, seconds }) => `${name} ${Math.round(seconds)} s`);
  if (spent > 0) console.log(`processor time: ${Math.round(spent)} s, most for ${costs.join(", ")}`);
  const failed = ended.filter(({ counts }) => counts.failed > 0).map(({ name }) => name);
  if (failed.length > 0) console.log(`${failures.join("\n")}\nfailed: ${failed.join(", ")}`);
  return sumOf(ended.map(({ counts }) => counts));
}

/**
 * Runs test files, several lots at once, and prints what they say as if one had come after the other. With `binary`,
 * that executable is asked what needs a running node; the sources are then asked the shortest part of that.
 */
export async function runTestFiles(
  paths: readonly string[],
  { args = [], binary }: { readonly args?: readonly string[]; readonly binary?: string } = {},
): Promise<TestCounts> {
  const { busy, waiting } = lotsOf(paths);
  const ofSources = binary === undefined ? [] : OF_SOURCES.filter((path) => paths.includes(path));
  return await runLots({
    busy: busy.map((lot) => ({ ...lot, args, givesWay: givesWay(lot) })),
    waiting: [
      ...waiting.map((lot) => ({ ...lot, args, ...(binary === undefined ? {} : { binary }) })),
      ...ofSources.map((path) => ({ name: `${path} (sources)`, files: [path], args })),
    ],
  });
}

/** The paths of all test files. */
export function allTests(): string[] {
  return sourcePaths().filter((path) => path.endsWith("_test.ts"));
}

/** Runs the tests that the arguments name, or all of them, from the sources. */
export async function runTests(args: readonly string[]): Promise<TestCounts> {
  return args.some((arg) => exists(arg)) ? await runOnce(args) : await runTestFiles(allTests(), { args });
}
