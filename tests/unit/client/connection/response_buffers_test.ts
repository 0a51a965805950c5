import assert from "node:assert/strict";
import { ResponseBuffers } from "../../../../src/client/connection/response_buffers.ts";

Deno.test("the buffer of a response is used again, but not before as many others have come", () => {
  const { allocate } = new ResponseBuffers(2);
  const [first, second, third] = [100_000, 8, 70_000].map(allocate);
  assert.deepEqual([first!.length, second!.length, third!.length], [100_000, 8, 70_000]);
  assert.notEqual(second!.buffer, first!.buffer);
  assert.equal(third!.buffer, first!.buffer);
  assert.equal(allocate(200_000).length, 200_000);
});
