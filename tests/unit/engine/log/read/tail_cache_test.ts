/** The memory that serves the ends of logs, against a model that keeps everything. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { DELETED_SUFFIX } from "../../../../../src/engine/log/files/file_names.ts";
import { createSegment } from "../../../../../src/engine/log/segments/log_segments.ts";
import { BorrowedBytes } from "../../../../../src/engine/log/read/log_read.ts";
import { LogTail, TailCache, type TailSlice } from "../../../../../src/engine/log/read/tail_cache.ts";
import { BatchView } from "../../../../../src/common/records/batch.ts";
import { setBaseOffset } from "../../../../../src/common/records/batch.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { batchOf, bytesOf, logContext } from "../../../../harness/log_world.ts";

/** A log of one segment whose appends go to the file and to the tail. */
function makeLog(cache: TailCache, disk: CrashDisk, name: string, { isRead = true } = {}) {
  disk.makeDirectory(`/${name}`);
  const segment = createSegment(logContext(disk).context, `/${name}`, 0);
  const tail = new LogTail(cache, () => state.truncations);
  if (isRead) tail.onReader();
  const batches: { baseOffset: number; lastOffset: number; position: number; bytes: Uint8Array }[] = [];
  const state = { end: 0, truncations: 0 };
  return {
    segment,
    tail,
    batches,
    /** Removes all records. */
    cut() {
      state.truncations++;
      state.end = 0;
      tail.clear();
      segment.truncate(0);
      batches.length = 0;
    },
    append(values: readonly string[]) {
      const bytes = batchOf(values);
      setBaseOffset(bytes, 0, state.end);
      const position = segment.sizeBytes;
      segment.write(bytes);
      const { baseOffset, lastOffset } = new BatchView(bytes);
      if (tail.append(bytes, segment, { position, baseOffset })) tail.noteBatch(position, lastOffset);
      batches.push({ baseOffset, lastOffset, position, bytes });
      state.end = lastOffset + 1;
    },
    /** What a read must give: whole batches from the one that holds `offset` on. */
    expected(offset: number, maxBytes: number, upTo: number, minOneBatch: boolean): Uint8Array {
      const parts: Uint8Array[] = [];
      let size = 0;
      for (const batch of batches) {
        if (batch.lastOffset < offset) continue;
        const fits = size + batch.bytes.length <= maxBytes || (size === 0 && minOneBatch);
        if (batch.lastOffset >= upTo || !fits) break;
        parts.push(batch.bytes);
        size += batch.bytes.length;
        if (size > maxBytes) break;
      }
      return new Uint8Array(parts.flatMap((part) => [...part]));
    },
  };
}

const append = fc.record({
  log: fc.nat(1),
  values: fc.array(fc.nat(900).map((length) => "x".repeat(length)), { minLength: 1, maxLength: 4 }),
});
const read = fc.record({
  offset: fc.nat(100),
  maxBytes: fc.nat(12_000),
  upTo: fc.nat(110),
  minOneBatch: fc.boolean(),
});

Deno.test("a tail cache slice contains exactly the requested batches, even if it is serialized after later appends", async () => {
  await fc.assert(
    fc.property(
      fc.array(append, { maxLength: 40 }),
      fc.array(read, { maxLength: 30 }),
      fc.constantFrom(0, 3000, 20_000, 1 << 20),
      (appends, reads, budget) => {
        const cache = new TailCache(budget);
        const disk = new CrashDisk();
        const logs = [makeLog(cache, disk, "a"), makeLog(cache, disk, "b")];
        const later: { slice: TailSlice; expected: Uint8Array }[] = [];
        for (const { log, values } of appends) {
          logs[log]!.append(values);
          assert.equal(cache.usedBytes <= budget, true);
          for (const { offset, ...options } of reads.slice(0, 5)) {
            const { tail, end } = { tail: logs[log]!.tail, end: logs[log]!.batches.at(-1)!.lastOffset + 1 };
            if (offset < tail.firstOffset || offset >= Math.min(end, options.upTo)) continue;
            const { maxBytes, upTo, minOneBatch } = options;
            const slice = tail.slice(offset, maxBytes, { upTo: Math.min(upTo, end), minOneBatch });
            const expected = logs[log]!.expected(offset, maxBytes, upTo, minOneBatch);
            assert.equal(slice?.byteLength ?? 0, expected.length);
            if (slice !== null) later.push({ slice, expected });
          }
        }
        for (const { slice, expected } of later) {
          assert.deepEqual(bytesOf(slice), expected);
          assert.equal(slice.endOffset, new BorrowedBytes(expected, () => {}).endOffset);
        }
      },
    ),
    { numRuns: 150 },
  );
});

/** A slice of a log whose buffer was given to another log. */
function sliceWithoutBuffer() {
  const cache = new TailCache(4 * 1024);
  const disk = new CrashDisk();
  const a = makeLog(cache, disk, "a");
  a.append(["first"]);
  const slice = a.tail.slice(0, 1000, { upTo: 1, minOneBatch: true })!;
  makeLog(cache, disk, "b").append(["in its place"]);
  return { a, slice };
}

Deno.test("after its chunk is evicted from the tail cache, a slice reads the same bytes from the segment file", () => {
  const { a, slice } = sliceWithoutBuffer();
  assert.equal(a.tail.firstOffset, Infinity);
  assert.deepEqual(bytesOf(slice), a.batches[0]!.bytes);
});

Deno.test("a tail cache slice still yields its bytes after the cache is cleared and the segment is closed", () => {
  // A replica that moved away took the file from under an answer that waited for its turn. Found by the simulator.
  const log = makeLog(new TailCache(64 * 1024), new CrashDisk(), "cut");
  log.append(["kept"]);
  const slice = log.tail.slice(0, 1000, { upTo: 1, minOneBatch: true })!;
  log.tail.clear();
  log.segment.close();
  const target = new Uint8Array(slice.byteLength);
  slice.writeTo(target);
  assert.deepEqual(target, log.batches[0]!.bytes);
});

// Seed 9500176 of the simulator.
Deno.test("serializing records that were evicted from the tail cache throws a connection reset if their segment was deleted", () => {
  const { a, slice } = sliceWithoutBuffer();
  a.segment.rename(DELETED_SUFFIX);
  a.segment.removeFiles();
  assert.throws(() => bytesOf(slice), { name: "NetworkError", code: "reset" });
});

Deno.test("serializing records that were evicted from the tail cache throws a connection reset if their file range was overwritten", () => {
  const { a, slice } = sliceWithoutBuffer();
  a.cut();
  a.append(["other"]);
  assert.throws(() => bytesOf(slice), { name: "NetworkError", code: "reset" });
});

Deno.test("an append larger than the tail cache's memory limit is not cached, and evicts the log's earlier records", () => {
  const cache = new TailCache(5000);
  const log = makeLog(cache, new CrashDisk(), "a");
  log.append(["small"]);
  log.append(["x".repeat(6000)]);
  assert.equal(log.tail.firstOffset, Infinity);
  log.append(["again"]);
  assert.equal(log.tail.firstOffset, 2);
});

Deno.test("the tail cache stores a log's appends only after the log has had a reader", () => {
  const cache = new TailCache(64 << 20);
  const log = makeLog(cache, new CrashDisk(), "a");
  const value = "x".repeat(1 << 20);
  for (let count = 0; count < 20; count++) log.append([value]);
  assert.equal(log.tail.firstOffset, Infinity);
  assert.equal(cache.usedBytes, 0);
  log.tail.onReader();
  log.append([value]);
  assert.equal(log.tail.firstOffset, log.batches.at(-1)!.baseOffset);
});

Deno.test("appends to a log that was never read use no tail cache memory and evict no records of other logs", () => {
  const cache = new TailCache(64 * 1024);
  const disk = new CrashDisk();
  const [read, unread] = [makeLog(cache, disk, "a"), makeLog(cache, disk, "b", { isRead: false })];
  read.append(["kept"]);
  const { usedBytes } = cache;
  for (let count = 0; count < 200; count++) unread.append(["x".repeat(1000)]);
  assert.equal(cache.usedBytes, usedBytes);
  assert.equal(read.tail.firstOffset, 0);
  assert.equal(unread.tail.firstOffset, Infinity);
});
