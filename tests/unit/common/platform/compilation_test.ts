import assert from "node:assert/strict";
import { compileWhenBusy } from "../../../../src/common/platform/compilation.ts";
import { ManualTime } from "../../../harness/log_world.ts";

Deno.test("compilation is delayed only while the process uses little CPU time, and not between bursts", () => {
  const time = new ManualTime();
  const cpu = { userMs: 900, systemMs: 0 };
  const factors: number[] = [];
  compileWhenBusy(
    { clock: time.clock, timers: time },
    { cpu: () => cpu, delayCompilation: (factor) => void factors.push(factor) },
  );
  for (const usedMs of [2, 3, 60, 1, 60, 1, 1]) {
    cpu.userMs += usedMs;
    time.advance(250);
  }
  assert.deepEqual(factors, [20, 1, 20]);
});
