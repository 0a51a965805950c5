import assert from "node:assert/strict";
import { Histogram } from "../../../../src/common/metrics/histogram.ts";

Deno.test("a histogram counts a duration in the first bucket whose upper bound is at least that duration", () => {
  const histogram = new Histogram([1, 10]);
  for (const ms of [0, 1, 1.01, 10, 10.01, 1e9]) histogram.observe(ms);
  assert.deepEqual([...histogram.counts], [2, 2, 2]);
  assert.equal(histogram.sumMs, 0 + 1 + 1.01 + 10 + 10.01 + 1e9);
});
