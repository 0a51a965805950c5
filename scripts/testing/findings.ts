/** Collects failures and missing requirements, to repeat them at the end, which is all that some CI systems show. */

import { missingIn } from "../../tests/harness/requires.ts";

const failures: string[] = [];
const missing = new Set<string>();

export function noteFailure(description: string): void {
  failures.push(description);
}

/** Notes the missing requirements that the output of a test or a check names. */
export function noteMissing(output: string): void {
  for (const requirement of missingIn(output)) missing.add(requirement);
}

/** Prints what was noted. `.ci/run` finds the failures by their heading. */
export function printFindings(): void {
  if (failures.length > 0) console.log(["Failures of this run:", ...failures].join("\n"));
  if (missing.size > 0) console.log(["Missing requirements:", ...missing].join("\n  "));
}
