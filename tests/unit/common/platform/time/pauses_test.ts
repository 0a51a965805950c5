import assert from "node:assert/strict";
import { PauseClock } from "../../../../../src/common/platform/time/pauses.ts";
import { ManualTime } from "../../../../harness/log_world.ts";

Deno.test("the pause clock counts a pause before its own timer has run, and counts it once", () => {
  const time = new ManualTime();
  let skippedMs = 0;
  const clock = { ...time.clock, monotonicMs: () => time.clock.monotonicMs() + skippedMs };
  const pauses = new PauseClock({ clock, timers: time });
  const watch = pauses.watch(() => 250);
  const run = (ms: number) => Array.from({ length: ms }, () => time.advance(1));
  run(5_000);
  assert.equal(pauses.pausedMs(), 0);
  skippedMs += 3_000;
  assert(pauses.pausedMs() >= 2_740 && pauses.pausedMs() <= 3_000, `${pauses.pausedMs()} ms`);
  run(5_000);
  assert.equal(pauses.pausedMs(), 2_990);
  watch.cancel();
  run(5_000);
  assert.equal(pauses.pausedMs(), 2_990);
});

Deno.test("a pause that delays several timers counts from the first of them, and the running time leaves it out", () => {
  const time = new ManualTime();
  const pauses = new PauseClock({ clock: time.clock, timers: time });
  const startMs = pauses.clock.monotonicMs();
  for (const delayMs of [300, 100, 200]) pauses.timers.after(delayMs, () => {});
  pauses.timers.after(50, () => {}).cancel();
  time.advance(1_000);
  assert.deepEqual([pauses.pausedMs(), pauses.clock.monotonicMs() - startMs], [890, 110]);
});
