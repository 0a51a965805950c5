/** A global table knows when its rows were deleted, and errs towards a later time once it has forgotten their keys. */

import assert from "node:assert/strict";
import type { KeyCodec } from "../../../../src/stream/stores/rows/key_codec.ts";
import { Removals } from "../../../../src/stream/task/removals.ts";

Deno.test("no deletion seems earlier than it was, however many there are", () => {
  const removals = new Removals({ idOf: String } as unknown as KeyCodec<unknown>);
  assert.equal(removals.timeOf(0), -1);
  for (let at = 0; at < 35_000; at++) removals.add(String(at), at);
  assert.deepEqual([0, 20_000, 34_999].map((key) => removals.timeOf(key)), [19_999, 20_000, 34_999]);
});
