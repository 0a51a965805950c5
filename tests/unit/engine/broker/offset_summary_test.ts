/** The log line about records that a share group has given up stays short. */

import assert from "node:assert/strict";
import { summarizeOffsets } from "../../../../src/engine/broker/shares/led_share.ts";

Deno.test("100 consecutive offsets are summarized as one range, and 100 scattered offsets as the first ten and the last", () => {
  const every = (step: number) =>
    Array.from({ length: 100 }, (_, at) => ({ first: at * step, last: at * step }));
  assert.deepEqual(summarizeOffsets(every(1).reverse()), { records: 100, offsets: "0-99" });
  assert.deepEqual(summarizeOffsets(every(2)), {
    records: 100,
    offsets: "0,2,4,6,8,10,12,14,16,18 and more up to 198",
  });
});
