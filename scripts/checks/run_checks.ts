/** Runs checks and prints one line for each, with details only where something is wrong. */

import { noteFailure, noteMissing } from "../testing/findings.ts";
import type { Check, Outcome } from "./check.ts";

const indented = (text: string) => text.split("\n").map((line) => `    ${line}`).join("\n");

/** What a check found, and how long that took. */
type Finding = Outcome & { readonly seconds: number };

async function find(check: Check): Promise<Finding> {
  const start = performance.now();
  const outcome = await check.run();
  return { ...outcome, seconds: (performance.now() - start) / 1000 };
}

/** Prints how a check went, and returns the count to which it belongs. */
function report(check: Check, { problems, skipped, seconds }: Finding): "passed" | "failed" | "skipped" {
  // On CI, everything that a check needs must be there.
  const isPassed = problems.length === 0 && (skipped === undefined || !Deno.env.get("CI"));
  const verdict = skipped === undefined
    ? isPassed ? "ok" : "FAILED"
    : `${isPassed ? "skipped" : "FAILED"}: ${skipped}`;
  console.log(`${check.name.padEnd(18)}${seconds.toFixed(1).padStart(5)} s  ${verdict}`);
  for (const { at, message } of problems.slice(0, 50)) {
    console.log(indented(at === undefined ? message : `${at}: ${message}`));
  }
  if (problems.length > 50) console.log(`    and ${problems.length - 50} more`);
  if (problems.length > 0) console.log(`    ${check.hint}`);
  if (skipped !== undefined) noteMissing(skipped);
  if (isPassed) return skipped === undefined ? "passed" : "skipped";
  noteFailure(`check ${check.name}: FAILED`);
  return "failed";
}

/** Runs the lists concurrently, and the checks of each list one after the other. Returns their counts. */
export async function runChecks(
  ...lists: readonly (readonly Check[])[]
): Promise<{ passed: number; failed: number; skipped: number }> {
  const counts = { passed: 0, failed: 0, skipped: 0 };
  await Promise.all(lists.map(async (checks) => {
    for (const check of checks) counts[report(check, await find(check))]++;
  }));
  return counts;
}
