/** What was read from a store, on the disk. */

import assert from "node:assert/strict";
import { ReadBuffers } from "../../../../../src/engine/log/read/read_buffers.ts";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { CachedStore, ReadCache } from "../../../../../src/engine/tier/store/cached_store.ts";
import { FolderStore } from "../../../../../src/engine/tier/store/folder_store.ts";
import { contentOf } from "../../../../../src/engine/tier/store/object_store.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { becomes } from "../../../../harness/eventually.ts";
import { appended, batchOf } from "../../../../harness/log_world.ts";
import { logOf, readStored, tierOn, work } from "../../../../harness/tier_world.ts";

const PATH = "/data/reads";

function cacheOn(disk: CrashDisk, maxBytes: () => number = () => 1000) {
  const failures: string[] = [];
  disk.makeDirectory("/data");
  return {
    failures,
    cache: new ReadCache({ disk, path: PATH, maxBytes, onFailed: (one) => failures.push(one) }),
  };
}

const bytes = (value: number, length = 300) => new Uint8Array(length).fill(value);

async function keep(cache: ReadCache, value: number, length?: number): Promise<void> {
  cache.add(String(value), bytes(value, length));
  await becomes(async () => await cache.get(String(value)) !== null, true);
}

/** Which of the names are there; each must have its own content. */
async function kept(cache: ReadCache, upTo: number): Promise<number[]> {
  const found: number[] = [];
  for (let value = 0; value < upTo; value++) {
    const content = await cache.get(String(value));
    if (content !== null) found.push(value);
    assert.ok(content === null || content.every((one) => one === value));
  }
  return found;
}

Deno.test("tier: the read cache evicts the oldest data first, and its file stays within the limit", async () => {
  const disk = new CrashDisk();
  const { cache } = cacheOn(disk);
  for (let value = 0; value < 5; value++) await keep(cache, value);
  assert.deepEqual(await kept(cache, 5), [2, 3, 4]);
  await keep(cache, 5, 700);
  assert.deepEqual(await kept(cache, 6), [5]);
  assert.ok(disk.fileSize(PATH) <= 1000);
});

Deno.test("tier: the read cache is empty after a restart, and uses at most a quarter of the free disk space", async () => {
  const disk = new CrashDisk();
  await keep(cacheOn(disk).cache, 1);
  const { cache } = cacheOn(disk);
  assert.equal(await cache.get("1"), null);
  disk.freeBytes = 2_000;
  for (let value = 0; value < 3; value++) await keep(cache, value);
  assert.equal((await kept(cache, 3)).length, 1);
  disk.freeBytes = 0;
  cache.fit();
  await becomes(() => disk.fileSize(PATH) <= 100, true);
  assert.deepEqual(await kept(cache, 3), []);
});

Deno.test("tier: a disk failure disables the read cache, deletes its file, and turns lookups into misses", async () => {
  const disk = new CrashDisk();
  const { cache, failures } = cacheOn(disk);
  await keep(cache, 1);
  disk.onOperation = (operation, path) => {
    if (operation === "read") throw new DiskError("io", path, "the disk fails");
  };
  assert.equal(await cache.get("1"), null);
  disk.onOperation = () => {};
  cache.add("2", bytes(2));
  assert.equal(await cache.get("2"), null);
  assert.deepEqual(failures, ["the disk fails"]);
  await becomes(() => disk.exists(PATH), false);
});

Deno.test("tier: remote data that one reader has fetched is served to another from the read cache, even from a different start offset", async () => {
  const remote = new CrashDisk();
  const log = await logOf(0, { segmentBytes: 8_000_000 });
  for (let offset = 0; offset < 90; offset++) {
    appended(log.append(batchOf(["x".repeat(100_000)]), { leaderEpoch: 0 }));
    log.highWatermark = log.logEndOffset;
  }
  const { cache } = cacheOn(new CrashDisk(), () => 100_000_000);
  const asked: number[] = [];
  const store = new CachedStore({
    store: new FolderStore(remote, "/store"),
    batches: cache,
    indexes: cache,
    buffers: new ReadBuffers(),
    onRead: (length) => asked.push(length),
  });
  const first = tierOn(remote, log, store);
  await work(first);
  assert.equal((await readStored(first, 0, 70)).length, 70);
  assert.equal(asked.length, 4);
  first.close();
  const next = tierOn(remote, log, store);
  await work(next);
  assert.equal((await readStored(next, 0, 70)).length, 70);
  assert.equal(asked.length, 4);
  assert.equal((await readStored(next, 33, 70)).length, 37);
  assert.equal(asked.length, 5);
});

Deno.test("tier: a 4.8 MB range of a remote segment is fetched in three requests and reassembled correctly", async () => {
  const disk = new CrashDisk();
  const store = new FolderStore(disk, "/store");
  const content = new Uint8Array(5_000_000);
  for (let at = 0; at < content.length; at += 999) content[at] = at >> 10;
  await store.put("orders-1/0/a.log", contentOf(content));
  let reads = 0;
  disk.onOperation = (operation) => void (reads += Number(operation === "read"));
  const { cache } = cacheOn(new CrashDisk());
  const caches = { batches: cache, indexes: cache, buffers: new ReadBuffers() };
  const cached = new CachedStore({ store, ...caches, onRead() {} });
  const bytes = await cached.get("orders-1/0/a.log", { position: 100, byteLength: 4_800_000 });
  assert.deepEqual(bytes, content.subarray(100, 4_800_100));
  assert.equal(reads, 3);
});

Deno.test("tier: each write to the read cache file triggers an immediate page cache write-back, unless write-back is disabled", async () => {
  const ranges: [from: number, length: number][] = [];
  const disk = new class extends CrashDisk {
    override open(...args: Parameters<CrashDisk["open"]>) {
      return Object.assign(super.open(...args), {
        writeBack: (from: number, length: number) => Promise.resolve(ranges.push([from, length])),
      });
    }
  }();
  disk.makeDirectory("/data");
  let isOn = true;
  const parts = { disk, path: PATH, maxBytes: () => 1000, onFailed: assert.fail };
  const cache = new ReadCache({ ...parts, writesBack: () => isOn });
  await keep(cache, 0);
  await keep(cache, 1);
  isOn = false;
  await keep(cache, 2);
  assert.deepEqual(ranges, [[0, 300], [300, 300]]);
});
