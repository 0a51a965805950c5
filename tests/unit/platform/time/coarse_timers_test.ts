/** Timers that share their wake-ups. */

import assert from "node:assert/strict";
import { Prng } from "../../../simulator/prng.ts";
import { CoarseTimers } from "../../../../src/platform/time/coarse_timers.ts";
import { ManualTime } from "../../../harness/log_world.ts";

Deno.test("a coarse timer fires once, never early and at most 5% late, unless it was cancelled", () => {
  const [random, time] = [new Prng(1), new ManualTime()];
  const timers = new CoarseTimers({ clock: time.clock, timers: time });
  const started = [];
  for (let step = 0; step < 4_000; step++, time.advance(1)) {
    if (step >= 2_000) continue;
    const nowMs = time.clock.monotonicMs();
    const [delayMs, firedMs] = [1 + random.below(1_000), [] as number[]];
    const timer = timers.after(delayMs, () => firedMs.push(time.clock.monotonicMs() - nowMs));
    started.push({ delayMs, firedMs, timer, isCancelled: false });
    const some = started[random.below(started.length)]!;
    some.isCancelled ||= some.firedMs.length === 0;
    some.timer.cancel();
  }
  for (const { delayMs, firedMs, isCancelled } of started) {
    assert.equal(firedMs.length, isCancelled ? 0 : 1);
    assert.ok(firedMs.every((ms) => ms >= delayMs && ms <= delayMs * 1.05), `${firedMs} for ${delayMs}`);
  }
});

Deno.test("a thousand coarse timers within a second need 200 timers, and leave none behind when cancelled", () => {
  let [nowMs, running] = [0, 0];
  const after = () => (running++, { cancel: () => void running-- });
  const timers = new CoarseTimers({ clock: { monotonicMs: () => ++nowMs }, timers: { after } });
  const started = Array.from({ length: 1_000 }, () => timers.after(5_000, () => {}));
  assert.equal(running, 200);
  for (const timer of started) timer.cancel();
  assert.equal(running, 0);
});
