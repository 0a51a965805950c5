import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Deadline, Deadlines } from "../../../../../src/common/core/collections/deadlines.ts";

function takeAll(deadlines: Deadlines<string>, nowMs: number): string[] {
  const taken: string[] = [];
  for (let due = deadlines.takeDue(nowMs); due !== undefined; due = deadlines.takeDue(nowMs)) {
    taken.push(due.what);
  }
  return taken;
}

Deno.test("deadlines fire in order of their due time, and deadlines with equal times fire in the order they were set", () => {
  const deadlines = new Deadlines<string>();
  for (const [what, dueMs] of [["c", 30], ["a", 10], ["b", 20], ["b2", 20]] as const) {
    deadlines.arm(new Deadline(what), dueMs);
  }
  assert.deepEqual(takeAll(deadlines, 9), []);
  assert.deepEqual(takeAll(deadlines, 20), ["a", "b", "b2"]);
  assert.equal(deadlines.nextMs, 30);
  assert.deepEqual(takeAll(deadlines, 30), ["c"]);
  assert.equal(deadlines.nextMs, Infinity);
});

Deno.test("a postponed deadline does not fire at its old time", () => {
  const deadlines = new Deadlines<string>();
  const session = new Deadline("session");
  deadlines.arm(session, 10);
  deadlines.arm(session, 50);
  assert.ok(deadlines.nextMs <= 50);
  assert.deepEqual(takeAll(deadlines, 49), []);
  assert.deepEqual(takeAll(deadlines, 50), ["session"]);
});

Deno.test("a deadline that is moved earlier fires once, at its new time", () => {
  const deadlines = new Deadlines<string>();
  const session = new Deadline("session");
  deadlines.arm(session, 300);
  deadlines.arm(session, 10);
  assert.equal(deadlines.nextMs, 10);
  assert.deepEqual(takeAll(deadlines, 10), ["session"]);
  assert.deepEqual(takeAll(deadlines, 300), []);
});

Deno.test("a cancelled deadline does not fire, and can be set again", () => {
  const deadlines = new Deadlines<string>();
  const session = new Deadline("session");
  deadlines.arm(session, 10);
  deadlines.disarm(session);
  assert.equal(deadlines.armed, 0);
  assert.equal(deadlines.nextMs, Infinity);
  deadlines.arm(session, 20);
  assert.deepEqual(takeAll(deadlines, 20), ["session"]);
});

Deno.test("random sequences of setting, cancelling and advancing fire the same deadlines as a simple list-based model", async () => {
  const action = fc.tuple(fc.constantFrom("arm", "disarm", "advance"), fc.nat(9), fc.nat(50));
  await fc.assert(fc.property(fc.array(action, { maxLength: 200 }), (actions) => {
    const deadlines = new Deadlines<string>();
    const all = Array.from({ length: 10 }, (_, index) => new Deadline(`${index}`));
    const model = new Map<string, number>();
    let nowMs = 0;
    for (const [verb, index, ms] of actions) {
      const deadline = all[index]!;
      if (verb === "arm") {
        deadlines.arm(deadline, nowMs + ms);
        model.delete(deadline.what);
        model.set(deadline.what, nowMs + ms);
      } else if (verb === "disarm") {
        deadlines.disarm(deadline);
        model.delete(deadline.what);
      } else {
        nowMs += ms;
        const due = [...model].filter(([, dueMs]) => dueMs <= nowMs).sort((a, b) => a[1] - b[1])
          .map(([what]) => what);
        for (const what of due) model.delete(what);
        assert.deepEqual(takeAll(deadlines, nowMs), due);
      }
      assert.equal(deadlines.armed, model.size);
      assert.equal(deadlines.nextMs, Math.min(Infinity, ...model.values()));
    }
  }));
});
