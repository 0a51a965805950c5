import assert from "node:assert/strict";
import { PauseMeter } from "../../../../src/platform/time/pauses.ts";
import { ManualTime } from "../../../harness/log_world.ts";

Deno.test("a pause meter counts a pause before its own timer has run, and counts it once", () => {
  const time = new ManualTime();
  let skippedMs = 0;
  const clock = { ...time.clock, monotonicMs: () => time.clock.monotonicMs() + skippedMs };
  const meter = new PauseMeter({ clock, timers: time }, () => 250);
  const run = (ms: number) => Array.from({ length: ms }, () => time.advance(1));
  run(5_000);
  assert.equal(meter.pausedMs(), 0);
  skippedMs += 3_000;
  assert(meter.pausedMs() >= 2_740 && meter.pausedMs() <= 3_000, `${meter.pausedMs()} ms`);
  run(5_000);
  assert.equal(meter.pausedMs(), 2_990);
  meter.cancel();
  run(5_000);
  assert.equal(meter.pausedMs(), 2_990);
});
