import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Deadline } from "../../../../../src/common/core/collections/deadlines.ts";
import { Timeouts, type Waiting } from "../../../../../src/common/core/work/timeouts.ts";

/** A clock that the test moves, and the timers that are set. */
function world() {
  const time = { nowMs: 0, timersSet: 0 };
  const timers = new Set<{ readonly dueMs: number; readonly task: () => void }>();
  const timeouts = new Timeouts({
    clock: { monotonicMs: () => time.nowMs },
    timers: {
      after(delayMs, task) {
        const timer = { dueMs: time.nowMs + delayMs, task };
        timers.add(timer);
        time.timersSet++;
        return { cancel: () => void timers.delete(timer) };
      },
    },
  });
  const tick = () => {
    time.nowMs++;
    for (const timer of timers) if (timer.dueMs <= time.nowMs && timers.delete(timer)) timer.task();
  };
  return { time, timers, timeouts, tick };
}

Deno.test("timeouts: each wait that is not cancelled ends exactly at its time, with at most one timer", async () => {
  const action = fc.tuple(fc.constantFrom("start", "cancel", "advance"), fc.nat(9), fc.nat(30));
  await fc.assert(fc.property(fc.array(action, { maxLength: 200, size: "max" }), (actions) => {
    const { time, timers, timeouts, tick } = world();
    const model = new Map<number, number>();
    const all = Array.from({ length: 10 }, (_, index) =>
      new Deadline<Waiting>({
        onTimeout() {
          assert.equal(model.get(index), time.nowMs);
          model.delete(index);
        },
      }));
    for (const [verb, index, ms] of actions) {
      if (verb === "start") {
        timeouts.start(all[index]!, ms + 1);
        model.set(index, time.nowMs + ms + 1);
      } else if (verb === "cancel") {
        timeouts.cancel(all[index]!);
        model.delete(index);
      } else for (let left = ms; left > 0; left--) tick();
      assert.ok([...model.values()].every((dueMs) => dueMs > time.nowMs));
      assert.ok(timers.size <= 1);
    }
  }));
});

Deno.test("timeouts: waits that end early share a timer, and none is left after a stop", () => {
  const { time, timers, timeouts, tick } = world();
  const wait = () => {
    const deadline = new Deadline<Waiting>({ onTimeout: () => assert.fail("it was cancelled") });
    timeouts.start(deadline, 500);
    tick();
    timeouts.cancel(deadline);
  };
  for (let count = 0; count < 1_000; count++) wait();
  assert.equal(time.timersSet, 3);
  timeouts.stop();
  assert.equal(timers.size, 0);
  wait();
  assert.equal(timers.size, 0);
});
