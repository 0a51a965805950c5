/** Runs one `deno test` process, prints its output and counts its results. */

import { constants, setPriority } from "node:os";
import { IS_LONG } from "../../tests/harness/sample.ts";
import { root } from "../checks/check.ts";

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

/** The output of a process. It is buffered until all processes that started earlier have exited. */
interface Output {
  readonly chunks: Uint8Array[];
  isOver: boolean;
}

/** The runs that are not printed to their end, in the order in which they began. */
const runs: Output[] = [];

/** The errors of the runs that failed. They are repeated at the end, which is all that some CI systems show. */
export const failures: string[] = [];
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

export interface RunOptions {
  readonly hasLowPriority?: boolean;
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

/** Runs `deno test` without type checking, which is a check of its own. */
export async function runDenoTest(args: readonly string[], options: RunOptions = {}): Promise<TestCounts> {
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
  if (options.hasLowPriority === true) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  const decoder = new TextDecoder();
  const output: Output = { chunks: [], isOver: false };
  runs.push(output);
  // The last part of the text has the summary.
  let tail = "";
  let isStopped = false;
  for await (const chunk of child.stdout) {
    output.chunks.push(chunk);
    print();
    tail = (tail + decoder.decode(chunk, { stream: true })).slice(-65536);
    if (IS_LONG || isStopped || !tail.includes(HANGING)) continue;
    isStopped = true;
    stop();
  }
  output.isOver = true;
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
