import assert from "node:assert/strict";
import { VerifyReport } from "../../../../../src/engine/log/inspect/finding.ts";
import { reportConfirmed } from "../../../../../src/engine/log/inspect/verify_directory.ts";

Deno.test("verification of a running broker's files reports only corruption that is still present when rechecked", async () => {
  const told: string[] = [];
  const report = new VerifyReport(({ message }) => told.push(message));
  let looks = 0;
  await reportConfirmed(report, () => Promise.resolve(), (report) => {
    looks++;
    report.counts.segments++;
    report.note("a", "a note");
    report.damage("a", "a flipped bit", 7);
    report.damage("a", `replaced for the ${looks}. time`);
    if (looks < 3) report.damage("a", "a segment that is being removed");
    return Promise.resolve();
  });
  assert.deepEqual(told, ["a note", "a flipped bit"]);
  assert.deepEqual([looks, report.counts.segments, report.damages, report.notes], [3, 1, 1, 1]);
});
