/** What kept the loop is remembered for some minutes. */

import assert from "node:assert/strict";
import { Turns } from "../../../../../src/common/core/work/turns.ts";

Deno.test("each activity's longest event-loop iteration is reported for five to ten minutes, and a 4 ms iteration is not reported", () => {
  const turns = new Turns();
  const minutes = (count: number) => count * 60_000;
  turns.note("Fetch", 4, minutes(1));
  turns.note("Produce", 30, minutes(1));
  turns.note("Produce", 20, minutes(2));
  assert.deepEqual([...turns.longest(minutes(3))], [["Produce", 30]]);
  turns.note("Produce", 10, minutes(6));
  turns.note("Metadata", 7, minutes(6));
  assert.deepEqual([...turns.longest(minutes(9))], [["Produce", 30], ["Metadata", 7]]);
  assert.deepEqual([...turns.longest(minutes(11))], [["Produce", 10], ["Metadata", 7]]);
  assert.deepEqual([...turns.longest(minutes(21))], []);
});

Deno.test("event-loop delay that no recorded activity accounts for is attributed to the activity named unknown", () => {
  const turns = new Turns();
  turns.note("Fetch", 40, 1100);
  turns.explain(1058, 1101);
  assert.deepEqual([...turns.longest(1101)], [["Fetch", 40]]);
  // The outer one of two turns, one within the other, is noted last.
  turns.note("Produce", 20, 2070);
  turns.note("OffsetCommit", 60, 2080);
  turns.explain(2000, 2200);
  assert.equal(turns.longest(2200).get("unknown"), 120);
  // What was noted before the last look explains nothing any more.
  turns.explain(2060, 2190);
  assert.equal(turns.longest(2200).get("unknown"), 130);
});
