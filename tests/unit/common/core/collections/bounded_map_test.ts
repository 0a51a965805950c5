import assert from "node:assert/strict";
import { BoundedMap } from "../../../../../src/common/core/collections/bounded_map.ts";

Deno.test("an entry in use survives any number of new keys, as the quota meter of a busy client must", () => {
  const meters = new BoundedMap<string, { count: number }>(3);
  for (let index = 0; index < 10; index++) {
    meters.use("busy", () => ({ count: 0 })).count++;
    meters.set(`visitor-${index}`, { count: 1 });
  }
  assert.deepEqual([...meters.keys()], ["visitor-8", "busy", "visitor-9"]);
  assert.equal(meters.get("busy")!.count, 10);
});

Deno.test("replacing a value in a full map evicts nothing", () => {
  const map = new BoundedMap<string, number>(2).set("a", 1).set("b", 2).set("b", 3);
  assert.deepEqual([...map], [["a", 1], ["b", 3]]);
});
