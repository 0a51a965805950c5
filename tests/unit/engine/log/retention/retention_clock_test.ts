/** What retention makes of a clock that jumps. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { RetentionClock } from "../../../../../src/engine/log/retention/retention_clock.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const START_MS = Date.UTC(2026, 0, 1);

/** Clocks of a machine that was last in use `offMs` ago. */
function machine(offMs: number | null = null) {
  const now = { wallMs: START_MS, monotonicMs: 5000 };
  const seen: number[] = [];
  const clock = { wallMs: () => now.wallMs, monotonicMs: () => now.monotonicMs };
  const lastUse = { atMs: offMs && START_MS - offMs, suspectJumps: [] };
  let retention = new RetentionClock(clock, lastUse, (byMs) => seen.push(byMs));
  return {
    seen,
    /** A new process, with another monotonic clock. */
    restart() {
      const { suspectJumps } = retention;
      now.monotonicMs = 100;
      retention = new RetentionClock(clock, { atMs: now.wallMs, suspectJumps }, (byMs) => seen.push(byMs));
    },
    /** How old records may be, by the time that they have. */
    limitMs: (retentionMs: number) => retention.limitMs(retentionMs) - START_MS,
    /** How much later it is for retention than at the start. */
    passed: () => retention.look() - START_MS,
    pass(byMs: number) {
      now.wallMs += byMs;
      now.monotonicMs += byMs;
    },
    jump: (byMs: number) => void (now.wallMs += byMs),
  };
}

Deno.test("retention: a forward clock jump is ignored for one day before it counts towards record expiry", () => {
  for (const jumpMs of [DAY_MS, 365 * DAY_MS]) {
    const { pass, jump, passed, seen } = machine();
    pass(HOUR_MS);
    jump(jumpMs);
    assert.equal(passed(), HOUR_MS);
    pass(23 * HOUR_MS);
    assert.equal(passed(), DAY_MS);
    pass(HOUR_MS);
    assert.equal(passed(), DAY_MS + HOUR_MS + jumpMs);
    assert.deepEqual(seen, [jumpMs]);
  }
});

Deno.test("retention: records written after a forward clock jump expire after the normal retention time", () => {
  const { pass, jump, limitMs } = machine();
  pass(HOUR_MS);
  jump(10 * DAY_MS);
  assert.equal(limitMs(HOUR_MS), 0);
  pass(2 * HOUR_MS);
  assert.equal(limitMs(3 * HOUR_MS), 0);
  assert.equal(limitMs(HOUR_MS), 10 * DAY_MS + 2 * HOUR_MS);
  pass(DAY_MS);
  assert.equal(limitMs(3 * HOUR_MS), 11 * DAY_MS);
});

Deno.test("retention: a backward clock change, including the correction of a forward jump, takes effect immediately", () => {
  const { pass, jump, passed } = machine();
  jump(365 * DAY_MS);
  assert.equal(passed(), 0);
  jump(-364 * DAY_MS);
  assert.equal(passed(), 0);
  jump(-DAY_MS);
  pass(2 * DAY_MS);
  assert.equal(passed(), 2 * DAY_MS);
  jump(-365 * DAY_MS);
  assert.equal(passed(), -363 * DAY_MS);
});

Deno.test("retention: a start with the clock far ahead of the last write delays expiry by a day", () => {
  const late = machine(10 * DAY_MS);
  assert.equal(late.passed(), -10 * DAY_MS);
  late.pass(DAY_MS);
  assert.equal(late.passed(), DAY_MS);
  assert.equal(machine(60_000).passed(), 0);
  // Its files are from a time to come: the clock was wrong then, or is now.
  assert.equal(machine(-10 * DAY_MS).passed(), 0);
});

Deno.test("retention: the expiry delay after a forward clock jump persists across a restart", () => {
  const { pass, jump, passed, restart } = machine();
  jump(365 * DAY_MS);
  assert.equal(passed(), 0);
  pass(20 * HOUR_MS);
  restart();
  assert.equal(passed(), 20 * HOUR_MS);
  pass(3 * HOUR_MS);
  restart();
  jump(-365 * DAY_MS);
  assert.equal(passed(), 23 * HOUR_MS);
  pass(2 * HOUR_MS);
  assert.equal(passed(), 25 * HOUR_MS);
});

Deno.test("retention: no record expires early if wrong clocks are corrected within a day", async () => {
  const step = fc.record({
    passMs: fc.integer({ min: 0, max: DAY_MS - 1 }),
    jumpMs: fc.integer({ min: 0, max: 1e12 }),
  });
  await fc.assert(fc.property(fc.array(step), (steps) => {
    const { pass, jump, passed } = machine();
    let trueMs = 0;
    for (const { passMs, jumpMs } of steps) {
      passed();
      jump(jumpMs);
      const aheadMs = jumpMs < HOUR_MS ? jumpMs : 0;
      assert.ok(passed() <= trueMs + aheadMs);
      pass(passMs);
      trueMs += passMs;
      assert.ok(passed() <= trueMs + aheadMs);
      jump(-jumpMs);
      assert.equal(passed(), trueMs);
    }
  }));
});
