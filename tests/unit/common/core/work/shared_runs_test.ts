import assert from "node:assert/strict";
import { SharedRuns } from "../../../../../src/common/core/work/shared_runs.ts";

Deno.test("calls made while a task is running share a single next run, and a failed run rejects only its own callers", async () => {
  const runs: PromiseWithResolvers<void>[] = [];
  const shared = new SharedRuns(() => {
    const run = Promise.withResolvers<void>();
    runs.push(run);
    return run.promise;
  });
  const first = shared.run();
  const others = [shared.run(), shared.run()];
  assert.equal(runs.length, 1, "one run at a time");
  runs[0]!.reject(new Error("broken"));
  await assert.rejects(first, /broken/);
  assert.equal(runs.length, 2);
  runs[1]!.resolve();
  await Promise.all(others);
  const last = shared.run();
  assert.equal(runs.length, 3);
  runs[2]!.resolve();
  await last;
});
