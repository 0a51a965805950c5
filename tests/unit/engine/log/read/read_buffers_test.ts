/** Buffers that reads share one after the other. */

import assert from "node:assert/strict";
import { BorrowedBytes } from "../../../../../src/engine/log/read/log_read.ts";
import { ReadBuffers } from "../../../../../src/engine/log/read/read_buffers.ts";

Deno.test("a pooled read buffer is not handed out again until it is released", () => {
  const buffers = new ReadBuffers();
  const first = buffers.acquire(100_000);
  const second = buffers.acquire(100_000);
  assert.notEqual(first.buffer, second.buffer);
  buffers.release(first.subarray(5, 10));
  const third = buffers.acquire(90_000);
  assert.equal(third.buffer, first.buffer);
  assert.equal(third.length, 90_000);
  assert.notEqual(buffers.acquire(1).buffer, first.buffer);
});

Deno.test("releasing a read buffer twice, or releasing a buffer from outside the pool, does not give one buffer to two readers", () => {
  const buffers = new ReadBuffers();
  const bytes = buffers.acquire(10);
  buffers.release(bytes);
  buffers.release(bytes);
  buffers.release(new Uint8Array(70_000));
  assert.equal(buffers.acquire(10).buffer, bytes.buffer);
  assert.notEqual(buffers.acquire(10).buffer, bytes.buffer);
});

Deno.test("records in a pooled read buffer can be serialized only once, which returns the buffer to the pool", () => {
  const buffers = new ReadBuffers();
  const bytes = buffers.acquire(3);
  bytes.set([1, 2, 3]);
  const records = new BorrowedBytes(bytes, () => buffers.release(bytes));
  const target = new Uint8Array(3);
  records.writeTo(target);
  assert.equal(target.join(), "1,2,3");
  assert.equal(buffers.acquire(3).buffer, bytes.buffer);
  assert.throws(() => records.writeTo(target), /written once/);
});

Deno.test("a shared buffer is reused once all its users have released it", () => {
  const buffers = new ReadBuffers();
  const bytes = buffers.acquire(10);
  buffers.share(bytes);
  buffers.release(bytes);
  assert.notEqual(buffers.acquire(10).buffer, bytes.buffer);
  buffers.release(bytes);
  assert.equal(buffers.acquire(10).buffer, bytes.buffer);
});

Deno.test("a full read buffer pool evicts the oldest buffer to keep a newly released buffer of another size", () => {
  const buffers = new ReadBuffers({ stepBytes: 10, keptBytes: 100 });
  const small = [buffers.acquire(40), buffers.acquire(40)];
  const large = buffers.acquire(50);
  for (const bytes of [...small, large]) buffers.release(bytes);
  assert.equal(buffers.acquire(50).buffer, large.buffer);
  assert.equal(buffers.acquire(40).buffer, small[1]!.buffer);
});
