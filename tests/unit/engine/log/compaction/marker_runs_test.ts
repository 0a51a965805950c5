import assert from "node:assert/strict";
import * as fc from "fast-check";
import { MarkerRuns } from "../../../../../src/engine/log/compaction/txn_outcomes.ts";
import { TEST_SEED } from "../../../../harness/sample.ts";

Deno.test("the memory for transaction markers does not grow with the committed transactions", () => {
  const runs = new MarkerRuns();
  for (let offset = 0; offset < 10_000; offset++) runs.add(offset % 2, { offset, aborted: offset === 5_000 });
  assert.equal(runs.size, 4);
});

Deno.test("a batch has the outcome of its producer's next marker", async () => {
  const marker = fc.record({ producerId: fc.nat(2), aborted: fc.boolean() });
  const property = fc.property(fc.array(marker, { maxLength: 30, size: "max" }), (outcomes) => {
    const markers = outcomes.map((one, index) => ({ ...one, offset: 2 * index + 1 }));
    const runs = new MarkerRuns();
    for (const one of markers) runs.add(one.producerId, one);
    for (let offset = 0; offset <= 2 * markers.length; offset++) {
      for (const producerId of [0, 1, 2]) {
        const next = markers.find((one) => one.producerId === producerId && one.offset >= offset);
        assert.equal(runs.isAbortedAt(producerId, offset), next?.aborted);
      }
    }
  });
  await fc.assert(property, { seed: TEST_SEED });
});
