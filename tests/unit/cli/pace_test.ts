/** The schedule of `sluice produce --rate`. */

import assert from "node:assert/strict";
import { Pace } from "../../../src/cli/produce/feed.ts";

Deno.test("the produce rate limiter makes up for a late timer, but does not send a burst after the input has stalled", () => {
  const pace = new Pace(10);
  const waitsMs = [0, 0, 120, 60_000, 60_000, 60_050].map((nowMs) => pace.schedule(nowMs));
  assert.deepEqual(waitsMs, [0, 100, 80, 0, 50, 100]);
});
