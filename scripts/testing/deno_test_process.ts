/** Runs one `deno test` process, prints its output and counts its results. */

import { constants, setPriority } from "node:os";
import { IS_LONG } from "../../tests/harness/sample.ts";
import { root } from "../checks/check.ts";
import { noteFailure, noteMissing } from "./findings.ts";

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

/** Counts a run that selected no test as a failure, because it has verified nothing. */
export function failedIfEmpty(counts: TestCounts): TestCounts {
  if (counts.passed + counts.failed + counts.skipped > 0) return counts;
  noteFailure("no test was selected");
  return { ...counts, failed: 1 };
}

const FAILURE_CHARACTERS = 2_500;

function print(chunk: Uint8Array): void {
  for (let at = 0; at < chunk.length;) at += Deno.stdout.writeSync(chunk.subarray(at));
}

/** Returns the part of a failed run's output that says where and why it failed. */
function failureIn(output: string): string {
  const errors = output.lastIndexOf(" ERRORS ");
  const details = output.slice(errors < 0 ? -FAILURE_CHARACTERS : errors).slice(0, FAILURE_CHARACTERS);
  return [...new Set(output.match(/^failed in \S+$/gm)), details].join("\n");
}

export interface RunOptions {
  /** The name of a shard. Its output is printed when it ends, so that it does not mix with that of other shards. */
  readonly name?: string;
  /** The file to which tests/harness/together.ts writes the duration of each test file. */
  readonly timesFile?: string;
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
  // Stream applications keep their stores there.
  const XDG_STATE_HOME = Deno.makeTempDirSync({ prefix: "sluice-test-state-" });
  const child = new Deno.Command(Deno.execPath(), {
    args: ["test", "-A", "--no-check", "--preload=tests/harness/debugging.ts", ...args],
    cwd: root,
    env: {
      NO_COLOR: "1",
      XDG_STATE_HOME,
      ...(IS_LONG ? {} : LATE_OPTIMISER),
      ...(options.binary === undefined ? {} : { SLUICE_BINARY: options.binary }),
      ...(options.timesFile === undefined ? {} : { TEST_TIMES_FILE: options.timesFile }),
    },
    stdout: "piped",
    stderr: "inherit",
  }).spawn();
  const stop = () => child.kill("SIGTERM");
  Deno.addSignalListener("SIGTERM", stop);
  if (options.hasLowPriority === true) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL);
  const decoder = new TextDecoder();
  let output = "";
  let isStopped = false;
  for await (const chunk of child.stdout) {
    if (options.name === undefined) print(chunk);
    output += decoder.decode(chunk, { stream: true });
    if (IS_LONG || isStopped || !output.includes(HANGING, output.length - chunk.length - HANGING.length)) {
      continue;
    }
    isStopped = true;
    stop();
  }
  const { success } = await child.status;
  Deno.removeSignalListener("SIGTERM", stop);
  Deno.removeSync(XDG_STATE_HOME, { recursive: true });
  const counts = parseSummary(output) ?? NO_TESTS;
  noteMissing(output);
  if (options.name !== undefined) {
    const heading = `shard ${options.name}: ${success ? "ok" : "FAILED"}`;
    print(new TextEncoder().encode(`${heading}\n${output}\n`));
    if (!success) noteFailure(`${heading}\n${failureIn(output)}`);
  }
  // A file that cannot be loaded fails the run without failing a test.
  return success || counts.failed > 0 ? counts : { ...counts, failed: 1 };
}
