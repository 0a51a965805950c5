/** The collections in which one owner cannot crowd out the others. */

import assert from "node:assert/strict";
import { FairMap } from "../../../../../src/common/core/collections/fair_map.ts";
import { FairQueue } from "../../../../../src/common/core/collections/fair_queue.ts";

Deno.test("the owners in a fair queue take turns, and each one's items keep their order", () => {
  const queue = new FairQueue<string>();
  for (const item of ["a1", "a2", "a3", "b1", "c1", "b2"]) queue.push(item[0], item);
  assert.equal(Array.from({ length: queue.size }, () => queue.take()).join(), "a1,b1,c1,a2,b2,a3");
  assert.deepEqual([queue.size, queue.take()], [0, undefined]);
});

Deno.test("a full fair map evicts the oldest entry of the user who has the most", () => {
  const map = new FairMap<string, true>(4);
  const keys = ["a1", "b1", "b2", "b3", "b1", "b4", "c1"];
  for (const key of keys) map.set(key, true, key[0]!);
  assert.deepEqual([...new Set(keys)].filter((key) => map.get(key)), ["a1", "b1", "b4", "c1"]);
});
