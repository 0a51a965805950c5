/** What is stored stays when the clock of the leader is set ahead or back by mistake, and what is cached serves on. */

import assert from "node:assert/strict";
import { CachedStore, ReadCache } from "../../../../src/engine/tier/store/cached_store.ts";
import { FolderStore } from "../../../../src/engine/tier/store/folder_store.ts";
import { contentOf } from "../../../../src/engine/tier/store/object_store.ts";
import { TIER_TIMES } from "../../../../src/engine/tier/tier_times.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { appended, batchOf } from "../../../harness/log_world.ts";
import { filesOn, logOf, readMemory, readStored, tierOn, time, work } from "../../../harness/tier_world.ts";

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const RECORDS = 40;

/** A stored partition that keeps its records for two days, and what its reads ask the store. */
async function storedPartition() {
  time.jumpedMs = 0;
  const log = await logOf(0, {
    tier: { retentionMs: 2 * DAY_MS, retentionBytes: -1, copyLagMs: 0, copyLagBytes: Infinity },
  });
  for (let count = 0; count < RECORDS / 10; count++) {
    const values = Array.from({ length: 10 }, () => ".".repeat(20));
    appended(log.append(batchOf(values, { timestamp: time.clock.wallMs() }), { leaderEpoch: 0 }));
    log.highWatermark = log.logEndOffset;
  }
  const disk = new CrashDisk();
  const cacheDisk = new CrashDisk();
  cacheDisk.makeDirectory("/data");
  const memory = readMemory();
  const cache = new ReadCache({
    disk: cacheDisk,
    path: "/data/reads",
    maxBytes: () => 10_000_000,
    onFailed: assert.fail,
  });
  const asked: number[] = [];
  const store = new CachedStore({
    store: new FolderStore(disk, "/store"),
    batches: cache,
    indexes: cache,
    buffers: memory.buffers,
    onRead: (bytes) => asked.push(bytes),
  });
  const tier = tierOn(disk, log, store, memory);
  await work(tier);
  const stored = log.copiedTo;
  assert.ok(stored >= 20);
  return { tier, log, disk, store, stored, asked };
}

for (const [what, jumpMs] of Object.entries({ day: DAY_MS, year: 365 * DAY_MS })) {
  for (const sign of [1, -1]) {
    const where = sign > 0 ? "ahead" : "back";
    Deno.test(`tier: a clock that is a ${what} ${where} for some hours deletes no tiered data and evicts nothing from the cache`, async () => {
      const { tier, disk, store, stored, asked } = await storedPartition();
      const offsets = await readStored(tier, 0, stored);
      const reads = asked.length;
      // Another leader is copying this, or has ended while it did.
      const [log] = filesOn(disk).filter((name) => name.endsWith(".log"));
      const folder = (await store.list("orders-lZ6vvmajTWKDBUTV6SQAtQ/0/"))[0]!.key.replace(/[^/]*$/, "");
      const begun = `${folder}${log!.replace(/-.*/, "")}-AAAAAAAAAAAAAAAAAAAAAA.log`;
      await store.put(begun, contentOf(new Uint8Array(5)));
      await tier.refresh();
      const files = filesOn(disk).sort();

      time.jumpedMs = sign * jumpMs;
      for (let count = 0; count < 3; count++) {
        await tier.refresh();
        await work(tier);
        time.advance(TIER_TIMES.sweepMs / 4);
      }
      assert.deepEqual(filesOn(disk).sort(), files);
      tier.reads.clear();
      assert.deepEqual(await readStored(tier, 0, stored), offsets);
      assert.equal(asked.length, reads, "the cache has it still");

      time.jumpedMs = 0;
      time.advance(TIER_TIMES.sweepMs);
      await work(tier);
      assert.deepEqual(filesOn(disk).sort(), files.filter((name) => !begun.endsWith(name)));
      assert.equal(tier.startOffset, 0);

      time.advance(2 * DAY_MS);
      await work(tier);
      assert.equal(tier.startOffset, RECORDS, "what is too old goes");
      tier.close();
    });
  }
}
