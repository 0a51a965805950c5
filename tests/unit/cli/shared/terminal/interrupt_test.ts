import assert from "node:assert/strict";
import { listenForInterrupts } from "../../../../../src/cli/shared/terminal/interrupt.ts";
import { ManualTime } from "../../../../harness/log_world.ts";
import { FakeProcess, platformWith } from "../../fake_process.ts";

Deno.test("a signal repeated immediately requests only one graceful stop, and a later signal forces an exit with code 130", () => {
  let nowMs = 0;
  const process = new FakeProcess({ args: [] });
  const platform = platformWith();
  const clock = { ...platform.clock, monotonicMs: () => nowMs };
  const context = { process, platform: { ...platform, clock }, command: "sluice" };
  const events: string[] = [];
  listenForInterrupts(context, () => events.push("asked"), { onForced: () => events.push("forced") });
  process.signal("SIGINT");
  nowMs += 10;
  process.signal("SIGINT");
  assert.deepEqual(events, ["asked"]);
  nowMs += 1_000;
  assert.throws(() => process.signal("SIGINT"), /exit 130/);
  assert.deepEqual(events, ["asked", "forced"]);
});

Deno.test("a command that cannot stop exits 8 seconds after its running jobs have ended, unless it has finished", async () => {
  for (const isReleased of [false, true]) {
    const [timers, process] = [new ManualTime(), new FakeProcess({ args: [] })];
    const codes: number[] = [];
    Object.assign(process, { exit: (code: number) => codes.push(code) });
    const pass = async (seconds: number) => {
      for (let second = 0; second < seconds; second++) timers.advance(1_000);
      await new Promise((resolve) => setTimeout(resolve));
    };
    let isBusy = true;
    const context = { process, platform: { ...platformWith(), timers }, command: "sluice" };
    const interrupts = listenForInterrupts(context, () => {}, { isBusy: () => isBusy });
    process.signal("SIGTERM");
    await pass(60);
    isBusy = false;
    await pass(7);
    assert.deepEqual(codes, []);
    if (isReleased) interrupts.release();
    await pass(1);
    assert.deepEqual(codes, isReleased ? [] : [130]);
  }
});
