/**
 * Divides the tests into two suites. The basic suite needs only Node.js, skips nothing on Linux, and takes at most five
 * minutes on two cores together with the static checks. The extended suite has all other tests.
 */

import { root } from "../checks/check.ts";

export type Suite = "basic" | "extended";

const BASIC = [
  "tests/unit/",
  "tests/golden/",
  "tests/transcripts/",
  "tests/scenarios/first_seeds_test.ts",
  "tests/interop/smoke_test.ts",
];

/** The slowest unit tests, which do not fit into the five minutes. */
const SLOW_UNIT_TESTS = [
  "cli/analyze",
  "engine/coordinator/group/consumer_history",
  "engine/coordinator/group/history",
  "engine/coordinator/group/streams_history",
  "engine/coordinator/share/share_partition",
  "engine/log/compaction/compaction_steps",
  "stream/built_keys",
  "stream/golden",
  "stream/test_stream",
].map((name) => `tests/unit/${name}_test.ts`);

/** Matches the source of a test that has a requirement, or Deno's `ignore` option. */
const MAY_BE_SKIPPED = /\brequires\(|[{,]\s*ignore\s*[:,}]/;

/** Returns the suite that a test file belongs to. */
export function suiteOf(path: string): Suite {
  if (!BASIC.some((prefix) => path.startsWith(prefix)) || SLOW_UNIT_TESTS.includes(path)) return "extended";
  return MAY_BE_SKIPPED.test(Deno.readTextFileSync(root + path)) ? "extended" : "basic";
}

/** Parses the value of `--suite`. Without one, both suites run. */
export function parseSuites(text: string | undefined): readonly Suite[] {
  if (text === undefined) return ["basic", "extended"];
  if (text === "basic" || text === "extended") return [text];
  throw new Error(`invalid suite "${text}"; expected basic or extended`);
}
