/** The rule for a full pool that users share. */

import assert from "node:assert/strict";
import { FairSlots } from "../../../../../src/common/core/work/fair_slots.ts";

/** Takes slots until the user is refused, and returns their number. */
function fill(slots: FairSlots, user: string): number {
  let count = 0;
  for (; slots.admits(user); count++) slots.take(user);
  return count;
}

Deno.test("one user can fill a pool, and another still gets an equal share", () => {
  const slots = new FairSlots(() => 10);
  assert.deepEqual([fill(slots, "loud"), fill(slots, "calm"), fill(slots, "loud")], [10, 5, 0]);
  for (let count = 0; count < 5; count++) slots.release("loud");
  assert.equal(slots.admits("loud"), false, "the pool is only back at its limit");
  for (let count = 0; count < 5; count++) slots.release("calm");
  assert.equal(fill(slots, "loud"), 5);
});

Deno.test("any number of users take at most twice the limit together", () => {
  const slots = new FairSlots(() => 10);
  const counts = Array.from({ length: 100 }, (_, user) => fill(slots, `user-${user}`));
  assert.equal(counts.reduce((sum, count) => sum + count), 20);
});

Deno.test("eight users who take all that they get leave room for a newcomer", () => {
  const slots = new FairSlots(() => 1_000);
  for (let user = 0; user < 8; user++) fill(slots, `user-${user}`);
  assert.equal(slots.admits("newcomer"), true);
});
