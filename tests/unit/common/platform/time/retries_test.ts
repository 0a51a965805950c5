import assert from "node:assert/strict";
import { Retries } from "../../../../../src/common/platform/time/retries.ts";

/** A platform whose time passes only in sleep, and whose jitter is none. */
function platform() {
  let nowMs = 5_000;
  const slept: number[] = [];
  return {
    slept,
    clock: { wallMs: () => nowMs, monotonicMs: () => nowMs },
    timers: {
      sleep(delayMs: number) {
        slept.push(delayMs);
        nowMs += delayMs;
        return Promise.resolve();
      },
    },
    random: { next: () => 0.5 },
  };
}

Deno.test("the retry backoff doubles up to its maximum, and retries end before the deadline", async () => {
  const machine = platform();
  const retries = new Retries(machine as never, { timeoutMs: 4_000 });
  while (await retries.next());
  assert.deepEqual(machine.slept, [20, 40, 80, 160, 320, 640, 1_000, 1_000]);
  assert.equal(retries.isWithin(4_260), true);
  assert.equal(retries.isWithin(4_259), false);
});

Deno.test("each postponed retry doubles the backoff, and reset() restores the initial backoff", () => {
  const retries = new Retries(platform() as never, { backoffMs: 50 });
  const waits: number[] = [];
  for (let failure = 0; failure < 3; failure++) {
    retries.postpone();
    waits.push(retries.notBeforeMs - 5_000);
  }
  retries.reset();
  retries.postpone();
  assert.deepEqual([...waits, retries.notBeforeMs - 5_000], [50, 100, 200, 50]);
});

Deno.test("a retry is not attempted if the backoff exceeds the timeout given for that attempt", async () => {
  const machine = platform();
  const retries = new Retries(machine as never, { timeoutMs: 1_000 });
  assert.equal(await retries.next(19), false);
  assert.equal(await retries.next(20), true);
  assert.deepEqual(machine.slept, [20]);
});
