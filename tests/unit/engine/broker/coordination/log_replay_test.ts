/** Clients wait for the replay of a coordinator's log, so it must not need many event-loop iterations. */

import assert from "node:assert/strict";
import { replayLog } from "../../../../../src/engine/broker/coordination/log_replay.ts";
import { runSteps } from "../../../../../src/common/core/work/runner.ts";
import { logOf } from "../../../../harness/tier_world.ts";

Deno.test("replaying 2,500 batches yields to the event loop fewer than 50 times, even if every clock reading advances 10 ms", async () => {
  const log = await logOf(2500, { segmentBytes: 1 << 20 });
  let [nowMs, yields, batches] = [0, 0, 0];
  const loop = {
    clock: { monotonicMs: () => nowMs += 10 },
    timers: { yield: () => Promise.resolve(void yields++) },
  };
  await runSteps(replayLog(log, () => batches++), { loop, what: "load" });
  assert.equal(batches, 2500);
  assert(yields > 5 && yields < 50, `${yields} yields`);
});
