import assert from "node:assert/strict";
import { RecentMap } from "../../../../../src/common/core/collections/recent_map.ts";

Deno.test("a RecentMap keeps a recently used entry, and evicts an entry that was unused for two periods", () => {
  let nowMs = 0;
  const map = new RecentMap<string, number>(100, () => nowMs);
  map.set("used", 1);
  map.set("idle", 2);
  nowMs = 150;
  map.set("new", 3);
  assert.deepEqual([map.get("used"), map.size], [1, 3]);
  nowMs = 250;
  map.set("newer", 4);
  assert.deepEqual([map.get("idle"), map.get("used"), map.get("new"), map.size], [undefined, 1, 3, 3]);
});

Deno.test("setting a key from an earlier period replaces its value, and deleting the key does not expose the old value", () => {
  let nowMs = 0;
  const map = new RecentMap<string, number>(100, () => nowMs);
  map.set("a", 1);
  nowMs = 100;
  map.set("a", 2);
  assert.deepEqual([map.get("a"), map.size], [2, 1]);
  map.delete("a");
  assert.deepEqual([map.get("a"), map.size], [undefined, 0]);
});
