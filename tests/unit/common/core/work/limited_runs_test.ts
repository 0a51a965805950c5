/** Some tasks run, the others wait for them in their order. */

import assert from "node:assert/strict";
import { LimitedRuns } from "../../../../../src/common/core/work/limited_runs.ts";

Deno.test("a queued task starts when a running task succeeds or fails, or when the concurrency limit is raised", async () => {
  const runs = new LimitedRuns(2);
  const ends: (() => void)[] = [];
  const results = Array.from({ length: 7 }, (_, index) =>
    runs.run(async () => {
      await new Promise<void>((resolve) => ends.push(resolve));
      if (index === 0) throw new Error("first");
      return index;
    }).catch((error) => error.message));
  const started = async () => {
    for (let step = 0; step < 10; step++) await Promise.resolve();
    return ends.length;
  };
  assert.equal(await started(), 2);
  ends[0]!();
  assert.equal(await started(), 3);
  runs.raise(4);
  assert.equal(await started(), 5);
  ends[1]!();
  ends[2]!();
  assert.equal(await started(), 7);
  for (const end of ends) end();
  assert.deepEqual(await Promise.all(results), ["first", 1, 2, 3, 4, 5, 6]);
  const late = runs.run(() => Promise.resolve("late"));
  assert.equal(await late, "late");
});
