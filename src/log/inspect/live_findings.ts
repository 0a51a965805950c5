/**
 * Distinguishes real damage from the effects of a running broker. Such a broker rolls, compacts, truncates and removes
 * segments during the check. Only real damage is found again when the check is repeated.
 */

import { type Finding, VerifyReport } from "./finding.ts";

/** How many times a problem must be found to count as confirmed. */
const CONFIRMATIONS = 3;
/** The pause between two checks. It is longer than a broker needs to replace the files of a segment. */
const PAUSE_MS = 300;

/**
 * Runs `verify`, and repeats it if it finds damage. Reports only the damage that every attempt found, and the notes of
 * the first attempt.
 */
export async function reportConfirmed(
  report: VerifyReport,
  sleep: (ms: number) => Promise<void>,
  verify: (report: VerifyReport) => Promise<void>,
): Promise<void> {
  const found: Finding[] = [];
  await verify(new VerifyReport((finding) => found.push(finding), report.counts));
  let damages = found.filter(isDamage);
  for (let look = 1; look < CONFIRMATIONS && damages.length > 0; look++) {
    await sleep(PAUSE_MS);
    const again = new Set<string>();
    await verify(new VerifyReport((finding) => again.add(JSON.stringify(finding))));
    damages = damages.filter((finding) => again.has(JSON.stringify(finding)));
  }
  for (const finding of found) if (!isDamage(finding) || damages.includes(finding)) report.add(finding);
}

function isDamage({ severity }: Finding): boolean {
  return severity === "damage";
}
