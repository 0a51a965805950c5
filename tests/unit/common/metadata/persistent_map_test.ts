import assert from "node:assert/strict";
import * as fc from "fast-check";
import { PersistentMap } from "../../../../src/common/metadata/persistent_map.ts";

Deno.test("a persistent map behaves like a Map, and its older versions stay unchanged", async () => {
  const key = fc.oneof(fc.integer({ min: 0, max: 40 }), fc.string({ maxLength: 3 }));
  const change = fc.tuple(fc.constantFrom("set", "delete", "build"), key, fc.integer());
  await fc.assert(fc.property(fc.array(change, { maxLength: 200 }), (changes) => {
    const model = new Map<string | number, number>();
    const versions: [PersistentMap<string | number, number>, Map<string | number, number>][] = [];
    const editor = PersistentMap.empty<string | number, number>().edit();
    for (const [what, name, value] of changes) {
      if (what === "set") {
        editor.set(name, value);
        model.set(name, value);
      } else if (what === "delete") {
        editor.delete(name);
        model.delete(name);
      } else versions.push([editor.build(), new Map(model)]);
      assert.equal(editor.get(name), model.get(name));
    }
    versions.push([editor.build(), model]);
    for (const [version, expected] of versions) {
      assert.equal(version.size, expected.size);
      assert.deepEqual(new Map(version), expected);
      for (const [name, value] of expected) assert.equal(version.get(name), value);
    }
  }));
});

Deno.test("a persistent map stores and deletes keys with colliding hashes independently", () => {
  // These two pairs collide under 32-bit FNV-1a.
  const pairs = [["costarring", "liquid"], ["declinate", "macallums"]];
  for (const [first, second] of pairs as [string, string][]) {
    const map = PersistentMap.of([[first, 1], [second, 2]]);
    assert.deepEqual([map.get(first), map.get(second), map.size], [1, 2, 2]);
    const less = map.without(first);
    assert.deepEqual([less.get(first), less.get(second), less.size], [undefined, 2, 1]);
    assert.equal(less.without(second).size, 0);
  }
});

Deno.test("deleting an absent key from a persistent map returns the same map instance", () => {
  const map = PersistentMap.of<string, number>([["a", 1]]);
  assert.equal(map.edit().delete("b").build(), map);
});

Deno.test("persistent maps with the same entries iterate in the same order, whatever the insertion order", () => {
  const names = Array.from({ length: 500 }, (_, index) => `topic-${index}`);
  const forward = PersistentMap.of(names.map((name) => [name, name]));
  const backward = PersistentMap.of([...names, "gone"].reverse().map((name) => [name, name])).without("gone");
  assert.deepEqual([...forward.keys()], [...backward.keys()]);
});
