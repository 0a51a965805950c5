import assert from "node:assert/strict";
import { orderHeader, orderIn, writerIn } from "../../../../src/stream/task/order_header.ts";

Deno.test("the order header keeps a time and a writer", () => {
  const headers = [orderHeader(Number.MAX_SAFE_INTEGER, 259)];
  assert.deepEqual([orderIn(headers), writerIn(headers)], [Number.MAX_SAFE_INTEGER, 3]);
});

Deno.test("a stored order header without a writer is read", () => {
  const headers = [{ key: "~order", value: Uint8Array.of(0, 0, 0, 0, 0, 1, 2) }];
  assert.deepEqual([orderIn(headers), writerIn(headers)], [258, 0]);
});
