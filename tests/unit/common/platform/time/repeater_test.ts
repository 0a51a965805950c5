import assert from "node:assert/strict";
import { every, Repeater } from "../../../../../src/common/platform/time/repeater.ts";
import { ManualTime } from "../../../../harness/log_world.ts";

Deno.test("a periodic task first runs after one interval, and stops repeating when it cancels its own timer", () => {
  const time = new ManualTime();
  let count = 0;
  const timer = every({ clock: time.clock, timers: time }, 100, () => {
    if (++count === 3) timer.cancel();
  });
  assert.equal(count, 0, "the first pause comes before the first time");
  for (const [ms, wanted] of [[99, 0], [1, 1], [100, 2], [100, 3], [100, 3]] as const) {
    time.advance(ms);
    assert.equal(count, wanted);
  }
  const other = every({ clock: time.clock, timers: time }, 100, () => count++);
  other.cancel();
  time.advance(100);
  assert.equal(count, 3);
});

Deno.test("periodic tasks that start at different times share their wake-ups", () => {
  const time = new ManualTime();
  const wakeUps = new Set<number>();
  for (const intervalMs of [250, 500, 1_000]) {
    time.advance(17);
    every({ clock: time.clock, timers: time }, intervalMs, () => wakeUps.add(time.clock.monotonicMs()));
  }
  for (let ms = 0; ms < 2_000; ms++) time.advance(1);
  assert.equal(wakeUps.size, 8);
});

Deno.test("requests for a run during a run share one later run", async () => {
  const time = new ManualTime();
  const [started, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const events: string[] = [];
  const repeater = new Repeater(time, async () => {
    events.push("start");
    started.resolve();
    await released.promise;
    events.push("end");
    return null;
  });
  void repeater.run();
  await started.promise;
  const later = [repeater.run(), repeater.run()];
  repeater.runAfter(1);
  time.advance(1);
  released.resolve();
  await Promise.all(later);
  assert.deepEqual(events, ["start", "end", "start", "end"]);
});
