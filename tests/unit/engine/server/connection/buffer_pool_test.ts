import assert from "node:assert/strict";
import { BufferPool } from "../../../../../src/engine/server/connection/buffer_pool.ts";

const BYTES = 1024 * 1024;

Deno.test("trimming the buffer pool keeps only as many buffers as were in use at once since the previous trim", () => {
  const pool = new BufferPool();
  const burst = [1, 2, 3].map(() => pool.acquireBuffer(BYTES));
  for (const buffer of burst) pool.releaseBuffer(buffer);
  const useOne = () => pool.releaseBuffer(pool.acquireBuffer(BYTES));
  const kept = () => burst.filter(({ length }) => length > 0).length;
  pool.trim();
  assert.equal(kept(), 3, "all of them were needed since the last call");
  useOne();
  pool.trim();
  assert.equal(kept(), 1);
  useOne();
  pool.trim();
  assert.equal(kept(), 1);
  pool.trim();
  assert.equal(kept(), 0);
});

Deno.test("trimming the buffer pool keeps only as many ByteWriters as were in use at once since the previous trim", () => {
  const pool = new BufferPool();
  const burst = [1, 2, 3].map(() => pool.acquireWriter());
  for (const writer of burst) pool.releaseWriter(writer);
  pool.trim();
  pool.releaseWriter(pool.acquireWriter());
  pool.trim();
  assert.ok(burst.includes(pool.acquireWriter()));
  assert.ok(!burst.includes(pool.acquireWriter()));
});
