/** The recorded duration of each test file. It decides only how files are grouped into shards, and their order. */

import { exists, root } from "../checks/check.ts";
import recorded from "./test_times.json" with { type: "json" };

/** Seconds by the path of a test file. */
export type TestTimes = Readonly<Record<string, number>>;

/** Follows the path of a file that runs a second time, against the sources instead of the executable. */
export const SOURCES_SUFFIX = " (sources)";

const MEASURED = "dist/test_times.json";

/** Returns the recorded duration of a file, or for a new file a typical one. */
export function expectedSeconds(path: string): number {
  return (recorded as TestTimes)[path] ?? (path.startsWith("tests/unit/") ? 1 : 30);
}

/** Adds times to dist/test_times.json, which therefore is complete after both suites have run. */
export function saveTimes(times: TestTimes): void {
  const earlier: TestTimes = exists(MEASURED) ? JSON.parse(Deno.readTextFileSync(root + MEASURED)) : recorded;
  const all = { ...earlier, ...times };
  const entries = Object.keys(all).toSorted()
    .filter((name) => exists(name.replace(SOURCES_SUFFIX, "")))
    .map((name) => [name, Number(all[name]!.toFixed(1))]);
  Deno.writeTextFileSync(root + MEASURED, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`);
}
