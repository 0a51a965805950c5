/** The time of a key errs towards a later one once keys are forgotten. */

import assert from "node:assert/strict";
import { KeyTimes } from "../../../../src/stream/task/key_times.ts";

Deno.test("no time seems earlier than it was, however many keys there are", () => {
  const times = new KeyTimes();
  assert.equal(times.timeOf("0"), -1);
  for (let at = 0; at < 35_000; at++) times.add(String(at), at);
  times.add("34999", 5);
  assert.deepEqual(["0", "20000", "34999"].map((id) => times.timeOf(id)), [19_999, 20_000, 34_999]);
});
