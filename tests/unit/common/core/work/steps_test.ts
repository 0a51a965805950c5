import assert from "node:assert/strict";
import {
  andThen,
  finish,
  isSteps,
  mapInGroups,
  type PlainSteps,
} from "../../../../../src/common/core/work/steps.ts";

const items = Array.from({ length: 100 }, (_, index) => index);

Deno.test("mapInGroups runs at most eight asynchronous items at a time, and returns the results in order", async () => {
  let underWay = 0;
  let most = 0;
  const steps = mapInGroups(items, async (item) => {
    most = Math.max(most, ++underWay);
    await Promise.resolve();
    underWay--;
    return item * 2;
  });
  let step = steps.next();
  while (step.done !== true) {
    if (step.value instanceof Promise) await step.value;
    step = steps.next();
  }
  assert.deepEqual(step.value, items.map((item) => item * 2));
  assert.equal(most, 8);
});

Deno.test("mapInGroups with a synchronous function returns all results without yielding a promise to await", () => {
  const steps = mapInGroups(items, (item) => item * 2);
  let step = steps.next();
  while (step.done !== true) {
    assert.equal(step.value, undefined);
    step = steps.next();
  }
  assert.deepEqual(step.value, items.map((item) => item * 2));
});

Deno.test("andThen applies its function immediately to a plain value, and after the last step to a generator's result", () => {
  assert.equal(andThen(2, (result) => result * 10), 20);
  const work = function* (): PlainSteps<number> {
    yield;
    return 3;
  };
  const steps = andThen(work(), (result) => result * 10);
  assert.ok(isSteps(steps));
  assert.equal(finish(steps as PlainSteps<number>), 30);
});
