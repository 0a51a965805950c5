/** A part of the picture is looked at in its own time, and keeps what was seen while its broker hangs or fails. */

import assert from "node:assert/strict";
import { Part } from "../../../../../src/tools/http/dashboard/sampling/part.ts";

function world(perItemMs = 0) {
  const clock = { nowMs: 0, wallMs: () => 0, monotonicMs: () => clock.nowMs };
  const asked: PromiseWithResolvers<number>[] = [];
  const part = new Part(clock, { everyMs: 1_000, perItemMs, itemsOf: (value: number) => value }, () => {
    const answer = Promise.withResolvers<number>();
    asked.push(answer);
    return answer.promise;
  });
  return { clock, asked, part };
}

const unexpected = (error: unknown) => assert.fail(String(error));

Deno.test("cached dashboard data is reloaded only after its refresh interval has passed", async () => {
  const { clock, asked, part } = world();
  const first = part.refresh(unexpected);
  asked[0]!.resolve(1);
  await first;
  clock.nowMs = 999;
  await part.refresh(unexpected);
  assert.equal(asked.length, 1);
  clock.nowMs = 1_000;
  void part.refresh(unexpected);
  assert.equal(asked.length, 2);
  assert.equal(part.value, 1);
});

Deno.test("no second refresh of cached dashboard data starts while the first is still pending", async () => {
  const { clock, asked, part } = world();
  const hanging = part.refresh(unexpected);
  clock.nowMs = 60_000;
  const later = part.refresh(unexpected);
  assert.equal(asked.length, 1);
  asked[0]!.resolve(7);
  await Promise.all([hanging, later]);
  assert.equal(part.value, 7);
});

Deno.test("a failed refresh keeps the last value and is reported once, and a successful refresh clears the failure state", async () => {
  const { clock, asked, part } = world();
  const first = part.refresh(unexpected);
  asked[0]!.resolve(1);
  await first;
  const failures: unknown[] = [];
  clock.nowMs = 2_000;
  const second = part.refresh((error) => failures.push(error));
  asked[1]!.reject("gone");
  await second;
  assert.deepEqual([part.value, part.isFailing, failures], [1, true, ["gone"]]);
  clock.nowMs = 4_000;
  const third = part.refresh(unexpected);
  asked[2]!.resolve(3);
  await third;
  assert.deepEqual([part.value, part.isFailing], [3, false]);
});

Deno.test("forgotten dashboard data is unknown, and is loaded again at once", async () => {
  const { asked, part } = world();
  const first = part.refresh(unexpected);
  asked[0]!.resolve(5);
  await first;
  part.forget();
  assert.equal(part.value, null);
  const second = part.refresh(unexpected);
  asked[1]!.resolve(6);
  await second;
  assert.equal(part.value, 6);
});

Deno.test("cached dashboard data gets a longer refresh interval when its value is large", async () => {
  const { clock, asked, part } = world(2);
  const first = part.refresh(unexpected);
  asked[0]!.resolve(500);
  await first;
  clock.nowMs = 1_999;
  await part.refresh(unexpected);
  assert.equal(asked.length, 1);
  clock.nowMs = 2_000;
  void part.refresh(unexpected);
  assert.equal(asked.length, 2);
});

Deno.test("invalidated dashboard data is reloaded before its refresh interval has passed", async () => {
  const { asked, part } = world();
  const first = part.refresh(unexpected);
  asked[0]!.resolve(1);
  await first;
  part.expire();
  void part.refresh(unexpected);
  assert.equal(asked.length, 2);
});
