/** Records that are sent from their file: the same as those that are read from it, as long as the file stays so. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { FileRecords, SENT_FROM_BYTES } from "../../../../../src/engine/log/read/file_records.ts";
import { offsetForTimestamp } from "../../../../../src/engine/log/read/list_offsets.ts";
import { openLog } from "../../../../../src/engine/log/recovery/log_loader.ts";
import { NO_RECORDS, type ReadOptions } from "../../../../../src/engine/log/read/log_read.ts";
import { UNCOPIED_BYTES } from "../../../../../src/engine/log/read/tail_cache.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import type { DiskFile } from "../../../../../src/common/platform/disk.ts";
import type { HeldFile } from "../../../../../src/common/platform/network/held_bytes.ts";
import { NetworkError } from "../../../../../src/common/platform/network/network.ts";
import { batches } from "../../../../../src/common/records/batch.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import {
  appended,
  batchOf,
  bytesOf,
  logContext,
  ManualTime,
  tinyConfig,
} from "../../../../harness/log_world.ts";

/** A disk that says what of its files is cached: everything, nothing, or what lies before some position. */
class CachingDisk extends CrashDisk {
  cachedBytes = Infinity;

  override open(path: string, options: { create?: boolean; exclusive?: boolean } = {}): DiskFile {
    const isCached = (position: number, length: number) => position + length <= this.cachedBytes;
    return Object.assign(super.open(path, options), { isCached });
  }
}

const config = { ...tinyConfig, segmentBytes: 400_000, maxMessageBytes: 300_000 };

/** A log on `disk` that keeps so much in memory. */
async function open(disk: CrashDisk, tailCacheBytes = 0, time = new ManualTime()): Promise<PartitionLog> {
  const { context } = logContext(disk, { tailCacheBytes, time });
  const none = { recoveryPoint: 0, logStartOffset: 0, highWatermark: 0 };
  return await openLog(context, {
    directory: "/t-0",
    config,
    lastEnd: "closed",
    lastWriter: "other",
    ...none,
  });
}

function append(log: PartitionLog, sizes: readonly number[]): void {
  for (const size of sizes) {
    appended(log.append(batchOf(["x".repeat(size)]), { leaderEpoch: 1 }));
  }
}

/** A read gives the batch that was asked for and those that follow, or nothing if that one has no room. */
function checkRead(
  bytes: Uint8Array,
  { offset, maxBytes, upTo, minOneBatch }: ReadOptions & { offset: number; maxBytes: number },
  sizes: readonly number[],
): void {
  const given = [...batches(bytes)].map(({ baseOffset }) => baseOffset);
  assert.deepEqual(given, given.map((_, index) => offset + index));
  assert.ok(given.length < 2 || bytes.length <= maxBytes);
  const isThere = offset < Math.min(upTo, sizes.length);
  const wanted = batchOf(["x".repeat(sizes[offset] ?? 0)]).length;
  assert.equal(given.length > 0, isThere && (minOneBatch || wanted <= maxBytes));
}

Deno.test("cached records are read synchronously, and equal those read from the file", async () => {
  const size = fc.oneof(fc.nat(50), fc.nat(3000), fc.nat(90_000));
  const read = fc.record({
    offset: fc.nat(25),
    maxBytes: fc.nat(200_000),
    upTo: fc.nat(25),
    minOneBatch: fc.boolean(),
    skipEmptyBatches: fc.boolean(),
  });
  const sizes = fc.array(size, { minLength: 1, maxLength: 25 });
  await fc.assert(
    fc.property(sizes, fc.array(read, { maxLength: 10 }), async (sizes, reads) => {
      const disk = new CachingDisk();
      const log = await open(disk);
      append(log, sizes);
      for (const { offset, maxBytes, ...options } of reads) {
        disk.cachedBytes = 0;
        const cold = log.read(offset, maxBytes, options);
        const expected = cold.kind === "cold" ? await cold.load() : cold;
        disk.cachedBytes = Infinity;
        const cached = log.read(offset, maxBytes, options);
        if (expected.kind !== "records") {
          assert.equal(cached.kind, expected.kind);
          continue;
        }
        const { endOffset } = expected.records;
        const bytes = bytesOf(expected.records);
        checkRead(bytes, { offset, maxBytes, ...options }, sizes);
        if (cached.kind !== "records") continue;
        assert.equal(cached.records.endOffset, endOffset);
        assert.deepEqual(bytesOf(cached.records), bytes);
      }
    }),
    { numRuns: 200 },
  );
});

Deno.test("a read returns no records when the first batch exceeds maxBytes, instead of skipping to the next segment", async () => {
  const log = await open(new CrashDisk());
  append(log, [290_000, 109_700, 100]);
  assert.equal(log.segments.list.length, 2);
  const cold = log.read(0, 50_000, { upTo: 3, minOneBatch: false });
  if (cold.kind !== "cold") throw new Error(`read: ${cold.kind}`);
  assert.deepEqual(await cold.load(), NO_RECORDS);
  log.abandon();
});

Deno.test("a read whose records retention deletes meanwhile returns OFFSET_OUT_OF_RANGE (seed 6303094)", async () => {
  const disk = new CrashDisk();
  const log = await open(disk);
  append(log, [290_000, 109_700, 100]);
  log.highWatermark = 3;
  const cold = log.read(0, 400_000, { upTo: 3, minOneBatch: true });
  if (cold.kind !== "cold") throw new Error(`read: ${cold.kind}`);
  disk.onOperation = (operation) => {
    if (operation !== "read") return;
    disk.onOperation = () => {};
    log.expireTo(2, 0);
  };
  assert.equal((await cold.load()).kind, "offset-out-of-range");
  log.abandon();
});

/** A read that must find everything in the cache. */
function readCached(log: PartitionLog, offset: number, maxBytes: number): FileRecords {
  const read = log.read(offset, maxBytes, { upTo: log.logEndOffset, minOneBatch: true });
  if (read.kind !== "records" || !(read.records instanceof FileRecords)) {
    throw new Error(`read: ${read.kind}`);
  }
  return read.records;
}

/** Reads records that must not be served from the page cache unverified, and returns the kind of the result. */
async function loadedKind(log: PartitionLog, offset: number, maxBytes: number): Promise<string> {
  const read = log.read(offset, maxBytes, { upTo: log.logEndOffset, minOneBatch: true });
  assert(read.kind === "cold", `offset ${offset} is served without verification`);
  return (await read.load()).kind;
}

/** A log with three batches, of which the last has been corrupted on the disk. */
async function corruptedAfterWriting(time = new ManualTime()) {
  const disk = new CachingDisk();
  const log = await open(disk, 0, time);
  append(log, [50_000, 50_000, 50_000]);
  disk.open(log.active.path(".log")).write(Uint8Array.of(0), 125_000);
  return { disk, log };
}

const DISK_READS: Record<string, (log: PartitionLog) => unknown> = {
  "a fetch": (log) => loadedKind(log, 0, 60_000),
  "a search by time": (log) => offsetForTimestamp(log, 0),
};

for (const [what, readFromDisk] of Object.entries(DISK_READS)) {
  Deno.test(`corrupt bytes that read-ahead loaded into the page cache during ${what} fail with CORRUPT_MESSAGE`, async () => {
    const { disk, log } = await corruptedAfterWriting();
    disk.cachedBytes = 0;
    await readFromDisk(log);
    disk.cachedBytes = Infinity;
    assert.equal(await loadedKind(log, 2, 60_000), "corrupt-message");
    log.abandon();
  });
}

Deno.test("corruption in the older bytes of a segment is detected on read, even while the segment keeps getting appends", async () => {
  const time = new ManualTime();
  const { log } = await corruptedAfterWriting(time);
  for (let minute = 0; minute < 10; minute++) {
    time.advance(60_000);
    append(log, [100]);
  }
  assert.equal(await loadedKind(log, 2, 60_000), "corrupt-message");
  log.abandon();
});

Deno.test("records in the page cache are read synchronously only if they were written after the log was opened", async () => {
  const disk = new CachingDisk();
  const log = await open(disk);
  append(log, [50_000, 50_000, 50_000]);
  const options = { upTo: 3, minOneBatch: true };
  assert.equal(readCached(log, 0, 110_000).endOffset, 2);
  assert.equal(readCached(log, 1, 1).endOffset, 2);
  disk.cachedBytes = 100_000;
  assert.equal(readCached(log, 0, 60_000).endOffset, 1);
  assert.equal(log.read(0, 110_000, options).kind, "cold");
  // The index leads to the batch before, of which nothing is needed but its size.
  assert.equal(log.read(1, 40_000, options).kind, "cold");
  disk.cachedBytes = Infinity;
  assert.equal(readCached(log, 1, 60_000).endOffset, 2);
  assert.equal(readCached(log, 2, 60_000).endOffset, 3);
  await log.close();
  const again = await open(disk);
  // Nobody has held these against their checksums.
  assert.equal(again.read(0, 110_000, options).kind, "cold");
  append(again, [50_000]);
  assert.equal(again.read(2, 110_000, { ...options, upTo: 4 }).kind, "cold");
  again.abandon();
});

Deno.test("a read whose first batch exceeds maxBytes returns no records without asynchronous I/O", async () => {
  const log = await open(new CachingDisk());
  append(log, [50_000, 50_000]);
  assert.deepEqual(log.read(1, 40_000, { upTo: 2, minOneBatch: false }), NO_RECORDS);
  log.abandon();
});

Deno.test("large records are returned as a file range, and the file stays open until they are released", async () => {
  const log = await open(new CachingDisk());
  append(log, [100, SENT_FROM_BYTES, 100]);
  const records = readCached(log, 1, 50_000);
  assert.equal(records.hold(false), null);
  assert.equal(readCached(log, 0, 300).hold(true), null);
  const held = records.hold(true)!;
  const { file, position, byteLength, isIntact } = held.range;
  assert.equal(byteLength, records.byteLength);
  const sent = new Uint8Array(byteLength);
  file.readNow(sent, position);
  assert.deepEqual(sent, bytesOf(records));
  assert.equal(log.active.pins, 1);
  assert.equal(isIntact(), true);
  await log.truncateTo(2);
  assert.equal(isIntact(), false);
  assert.throws(() => bytesOf(records), NetworkError);
  held.release();
  assert.equal(log.active.pins, 0);
  log.abandon();
});

Deno.test("records in the tail cache can be sent as a range of the segment file, and a truncation invalidates that range", async () => {
  const log = await open(new CachingDisk(), 1 << 20);
  log.tail.onReader();
  append(log, [100, 20_000, 20_000]);
  const read = () => log.read(1, 50_000, { upTo: 3, minOneBatch: true });
  const [first, second] = [read(), read()];
  if (first.kind !== "records" || second.kind !== "records") throw new Error("the tail is in memory");
  assert.equal(first.records.hold?.(false), null);
  const held = first.records.hold?.(true) as HeldFile;
  const sent = new Uint8Array(held.byteLength);
  held.range.file.readNow(sent, held.range.position);
  assert.deepEqual(sent, bytesOf(first.records));
  await log.truncateTo(2);
  assert.equal(held.range.isIntact(), false);
  held.release();
  assert.equal(second.records.hold?.(true), null);
  assert.deepEqual(bytesOf(second.records), sent);
  log.abandon();
});

// kafka-go panics on two empty batches in a row. Compaction keeps one for each leader epoch.
Deno.test("a consumer never gets two empty batches in a row, from the disk or from the page cache", async () => {
  await fc.assert(fc.property(fc.array(fc.boolean()), fc.boolean(), async (areEmpty, isCached) => {
    const disk = Object.assign(new CachingDisk(), { cachedBytes: isCached ? Infinity : 0 });
    const log = await open(disk);
    const kinds = [...areEmpty, false];
    for (const [offset, isEmpty] of kinds.entries()) {
      const builder = new BatchBuilder({ baseOffset: offset, partitionLeaderEpoch: offset });
      builder.keepLastOffset(offset);
      const options = { leaderEpoch: offset };
      appended(isEmpty ? log.appendAsFollower(builder.build()) : log.append(batchOf(["x"]), options));
    }
    log.config = { ...config, cleanupCompact: true };
    const seen: number[] = [];
    for (let offset = 0; offset < kinds.length;) {
      const read = log.read(offset, 100_000, {
        upTo: kinds.length,
        minOneBatch: true,
        skipEmptyBatches: true,
      });
      const loaded = read.kind === "cold" ? await read.load() : read;
      assert(loaded.kind === "records");
      let wasEmpty = false;
      for (const { recordsCount, baseOffset, nextOffset } of batches(bytesOf(loaded.records))) {
        assert(!wasEmpty || recordsCount > 0, `two empty batches up to offset ${baseOffset}`);
        [wasEmpty, offset] = [recordsCount === 0, nextOffset];
        if (!wasEmpty) seen.push(baseOffset);
      }
    }
    assert.deepEqual(seen, [...kinds.keys()].filter((offset) => !kinds[offset]));
  }));
});

Deno.test("a large append is copied to the tail cache only if the page cache lacks it, and needs no disk read either way", async () => {
  for (const cachedBytes of [Infinity, 0]) {
    const log = await open(Object.assign(new CachingDisk(), { cachedBytes }), 1 << 20);
    const options = { upTo: 3, minOneBatch: true };
    log.read(0, 1, options);
    const sizes = [10, UNCOPIED_BYTES, 10];
    append(log, sizes);
    assert.equal(log.tail.firstOffset, cachedBytes === 0 ? 0 : 2);
    for (const offset of sizes.keys()) {
      const read = log.read(offset, 1 << 20, options);
      assert.ok(read.kind === "records");
      assert.equal(read.records.endOffset, 3);
      checkRead(bytesOf(read.records), { offset, maxBytes: 1 << 20, ...options }, sizes);
    }
  }
});
