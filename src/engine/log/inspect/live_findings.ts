/**
 * Distinguishes real corruption from the effects of a running broker. Such a broker rolls, compacts, truncates and
 * removes segments during the check. Only real corruption is found again when the check is repeated.
 */

import { type Finding, VerifyReport } from "./finding.ts";

/** How many times a problem must be found to count as confirmed. */
const CONFIRMATIONS = 3;
/** The pause between two checks. It is longer than a broker needs to replace the files of a segment. */
const PAUSE_MS = 300;

/**
 * Runs `verify`, and repeats it if it finds corruption. Reports only the corruption that every attempt found, and the
 * notes of the first attempt.
 */
export async function reportConfirmed(
  report: VerifyReport,
  sleep: (ms: number) => Promise<void>,
  verify: (report: VerifyReport) => Promise<void>,
): Promise<void> {
  const found: Finding[] = [];
  await verify(new VerifyReport((finding) => found.push(finding), report.counts));
  let corruptions = found.filter(isCorruption);
  for (let look = 1; look < CONFIRMATIONS && corruptions.length > 0; look++) {
    await sleep(PAUSE_MS);
    const again = new Set<string>();
    await verify(new VerifyReport((finding) => again.add(JSON.stringify(finding))));
    corruptions = corruptions.filter((finding) => again.has(JSON.stringify(finding)));
  }
  for (const finding of found) {
    if (!isCorruption(finding) || corruptions.includes(finding)) report.add(finding);
  }
}

function isCorruption({ severity }: Finding): boolean {
  return severity === "damage";
}
