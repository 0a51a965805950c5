/** The sentence with which the commands and the dashboard sum up a plan. */

import assert from "node:assert/strict";
import { type Change, offsetsText, summaryOf } from "../../../../src/tools/admin/change.ts";

const offset = (name: string, meaning: string): Change => ({
  action: "change",
  kind: "offset",
  name,
  details: ["1 -> 2", meaning],
});

Deno.test("the summary of a reset counts only the offsets that move", () => {
  const changes = [offset("a", "700 read again"), offset("b", "500 read again"), offset("c", "1 skipped")];
  assert.equal(
    summaryOf([...changes, offset("d", "no change")]),
    "This changes 3 offsets, so up to 1200 records are read again and up to 1 record is skipped.",
  );
  assert.equal(summaryOf([offset("d", "no change")]), "This changes nothing.");
});

Deno.test("the summary of a trim gives an upper bound, and counts only the partitions that lose records", () => {
  const trim = (name: string, detail: string): Change => ({
    action: "delete",
    kind: "records",
    name,
    details: [detail],
  });
  const changes = [trim("t-0", offsetsText(4, 5)), trim("t-1", offsetsText(4, 14)), trim("t-2", "none")];
  assert.equal(summaryOf(changes), "This deletes up to 11 records in 2 partitions.");
  assert.equal(summaryOf(changes, { isDone: true }), "Deleted up to 11 records in 2 partitions.");
});

Deno.test("the summary of a redrive counts the records that are sent back", () => {
  const details = [offsetsText(0, 6), "4 dead-letter records sent back", "2 skipped"];
  assert.equal(
    summaryOf([{ action: "create", kind: "records", name: "from dlq-0", details }]),
    "This creates 4 records.",
  );
});
