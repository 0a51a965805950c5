/** Memory of stored records is used again, but never while somebody still sends them. */

import assert from "node:assert/strict";
import { setBaseOffset, verifyBatch } from "../../../../src/common/records/batch.ts";
import { crc32c } from "../../../../src/common/records/checksums/crc32c.ts";
import { CachedStore, ReadCache } from "../../../../src/engine/tier/store/cached_store.ts";
import { FolderStore } from "../../../../src/engine/tier/store/folder_store.ts";
import type { PartitionTier } from "../../../../src/engine/tier/partition_tier.ts";
import { Stretch } from "../../../../src/engine/tier/read/stretch.ts";
import { LONG_STRETCH_BYTES, type StretchLoader } from "../../../../src/engine/tier/read/stretch_loader.ts";
import { type TieredBatches, TieredReads } from "../../../../src/engine/tier/read/tiered_reads.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { until } from "../../../harness/eventually.ts";
import { appended, batchOf } from "../../../harness/log_world.ts";
import { logOf, READER, readMemory, tierOn, time, work } from "../../../harness/tier_world.ts";

const RECORDS = 60;

/** A stored partition with a record of 100 kB in each batch, and the memory that its reads use. */
async function storedPartition() {
  const log = await logOf(0, { segmentBytes: 2_500_000 });
  for (let offset = 0; offset < RECORDS; offset++) {
    appended(log.append(batchOf([String(offset).padEnd(100_000, ".")]), { leaderEpoch: 0 }));
    log.highWatermark = log.logEndOffset;
  }
  const memory = readMemory();
  const disk = new CrashDisk();
  disk.makeDirectory("/data");
  const cache = new ReadCache({ disk, path: "/data/reads", maxBytes: () => 100_000_000, onFailed() {} });
  const store = new CachedStore({
    store: new FolderStore(new CrashDisk(), "/store"),
    batches: cache,
    indexes: cache,
    buffers: memory.buffers,
    onRead() {},
  });
  const tier = tierOn(disk, log, store, memory);
  await work(tier);
  log.raiseLogStartOffset(log.copiedTo);
  return { tier, log };
}

async function read({ reads }: PartitionTier, offset: number): Promise<TieredBatches> {
  await until(
    () => reads.has(offset) || typeof reads.read(offset, WHOLE, READER) !== "string",
    `offset ${offset}`,
  );
  const found = reads.read(offset, WHOLE, READER);
  assert.ok(typeof found !== "string");
  return found;
}

const WHOLE = { maxBytes: 10_000_000, minOneBatch: true };

Deno.test("tier: a read's buffer is not reused by other reads until it is released", async () => {
  const { tier } = await storedPartition();
  const first = await read(tier, 0);
  const { buffer } = first.bytes;
  const sum = crc32c(first.bytes);
  const seen = new Set<ArrayBufferLike>();
  const readOthers = async () => {
    seen.clear();
    for (const offset of [24, 45, 24, 45]) {
      tier.reads.clear();
      const other = await read(tier, offset);
      assert.equal(verifyBatch(other.bytes, 0), null);
      seen.add(other.bytes.buffer);
      other.release();
    }
  };
  await readOthers();
  assert.equal(crc32c(first.bytes), sum);
  assert.ok(!seen.has(buffer));
  first.release();
  await readOthers();
  assert.ok(seen.has(buffer), "the memory is used again");
  tier.close();
});

Deno.test("tier: the buffer of records evicted during a read is not reused until that read releases it", async () => {
  const memory = readMemory();
  const stretchOf = (from: number, bytes: Uint8Array) =>
    new Stretch({ from, to: from + 1, segmentKey: "a", endPosition: 0 }, bytes, []);
  const batch = batchOf(["first"]);
  const small = memory.buffers.acquire(batch.length);
  small.set(batch);
  // With this one the memory is full.
  const large = memory.buffers.acquire(92 * 1024 * 1024);
  large.set(batch);
  setBaseOffset(large, 0, 1);
  const found = [stretchOf(0, small), stretchOf(1, large)];
  const reads = new TieredReads({
    loader: { load: (offset: number) => Promise.resolve(found[offset]!) } as unknown as StretchLoader,
    memory,
    clock: time.clock,
    endOffset: () => 2,
    onReadFinished() {},
    onFailed: assert.fail,
  });
  for (const offset of [0, 1]) {
    assert.equal(reads.read(offset, WHOLE, READER), "coming");
    await until(() => reads.has(offset), `offset ${offset}`);
  }
  await until(
    () =>
      memory.add({
        reader: READER,
        partition: {},
        wantedBytes: LONG_STRETCH_BYTES,
        load: () => Promise.resolve(null),
        onDropped() {},
      }),
    "a read that waits for room",
  );
  const first = reads.read(0, WHOLE, READER);
  assert.ok(typeof first !== "string");
  assert.equal(reads.has(0), false, "it has made room");
  const isUsedAgain = () => memory.buffers.acquire(1).buffer === small.buffer;
  assert.equal(isUsedAgain(), false);
  first.release();
  assert.equal(isUsedAgain(), true);
  reads.close();
  memory.close();
});

Deno.test("tier: a consumer that reads 100 large ranges in sequence reuses buffers and allocates at most 100 MiB", async () => {
  const memory = readMemory();
  const batch = batchOf(["x".repeat(LONG_STRETCH_BYTES - 1000)]);
  const seen = new Set<ArrayBufferLike>();
  const load = (offset: number) => {
    const bytes = memory.buffers.acquire(batch.length);
    seen.add(bytes.buffer);
    bytes.set(batch);
    setBaseOffset(bytes, 0, offset);
    return Promise.resolve(
      new Stretch({ from: offset, to: offset + 1, segmentKey: "a", endPosition: 0 }, bytes, []),
    );
  };
  const reads = new TieredReads({
    loader: { load } as unknown as StretchLoader,
    memory,
    clock: time.clock,
    endOffset: () => Infinity,
    onReadFinished() {},
    onFailed: assert.fail,
  });
  for (let offset = 0; offset < 100; offset++) {
    await until(
      () => reads.has(offset) || reads.read(offset, WHOLE, READER) !== "coming",
      `offset ${offset}`,
    );
    const found = reads.read(offset, WHOLE, READER);
    assert.ok(typeof found !== "string");
    found.release();
  }
  const bytes = [...seen].reduce((sum, { byteLength }) => sum + byteLength, 0);
  assert.ok(bytes <= 100 * 1024 * 1024, `${bytes} bytes for ${100 * batch.length} that were read`);
  reads.close();
  memory.close();
});
