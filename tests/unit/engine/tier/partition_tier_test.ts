/** A partition's tier over crashes: whenever a process ends, nothing is lost, comes back, or stays for ever. */

import assert from "node:assert/strict";
import { Prng } from "../../../simulator/prng.ts";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { DiskError } from "../../../../src/common/platform/disk.ts";
import { batches } from "../../../../src/common/records/batch.ts";
import { StoreError } from "../../../../src/engine/tier/store/object_store.ts";
import type { PartitionTier } from "../../../../src/engine/tier/partition_tier.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { until } from "../../../harness/eventually.ts";
import { appended, batchOf } from "../../../harness/log_world.ts";
import { MemoryStore } from "../../../harness/memory_store.ts";
import {
  filesOn,
  fillLog,
  logOf,
  READER,
  readStored,
  sweep,
  tierOn,
  work,
} from "../../../harness/tier_world.ts";

const range = (from: number, to: number) => Array.from({ length: to - from }, (_, index) => from + index);

/** A disk that crashes at its operation number `crashAt`, and how many it has had. */
function failingDisk(crashAt: number) {
  const disk = new CrashDisk();
  const count = { operations: 0 };
  disk.onOperation = (operation, path) => {
    if (++count.operations >= crashAt) throw new DiskError("io", path, `${operation} ${path}: the end`);
  };
  return { disk, count };
}

async function ignoringTheEnd(task: Promise<unknown>): Promise<void> {
  await task.catch((error) => assert.ok(error instanceof StoreError, String(error)));
}

/** Appends a record of a kilobyte. */
function appendOne(log: PartitionLog): void {
  appended(log.append(batchOf(["".padEnd(1_000, ".")]), { leaderEpoch: 0 }));
  log.highWatermark = log.logEndOffset;
}

/** Copies, gives up the first records, and copies more. */
async function live(tier: PartitionTier, grow: () => void): Promise<void> {
  await work(tier);
  await tier.raiseStart(15);
  grow();
  await work(tier);
}

Deno.test("tier: a crash at any object storage operation loses no record that may be deleted locally", async () => {
  const whole = failingDisk(Infinity);
  const first = await logOf(4);
  await live(tierOn(whole.disk, first), () => fillLog(first, 2));
  const random = new Prng(7);
  for (let crashAt = 1; crashAt <= whole.count.operations; crashAt++) {
    const { disk } = failingDisk(crashAt);
    const log = await logOf(4);
    const tier = tierOn(disk, log);
    await ignoringTheEnd(live(tier, () => fillLog(log, 2)));
    const { copiedTo } = log;
    const { startOffset } = tier;
    tier.close();
    const after = disk.crash(() => random.next());
    const next = tierOn(after, log);
    await next.whenLoaded();
    assert.ok(log.copiedTo >= copiedTo, `${log.copiedTo} of ${copiedTo} after a crash at ${crashAt}`);
    if (log.copiedTo > 0) log.raiseLogStartOffset(log.copiedTo);
    assert.ok(
      next.startOffset >= startOffset || startOffset === 0,
      `a crash at ${crashAt} brings records back`,
    );
    fillLog(log, 6 - log.logEndOffset / 10);
    await work(next);
    log.raiseLogStartOffset(log.copiedTo);
    assert.deepEqual(await readStored(next, next.startOffset, 50), range(next.startOffset, 50));
    // What has no manifest is removed once nobody can still be about to store one.
    await sweep(next);
    const files = filesOn(after).filter((name) => !name.endsWith(".log-start"));
    const manifests = files.filter((name) => name.endsWith(".rsm-manifest"));
    assert.equal(files.length, 3 * manifests.length, `${files.join("\n")}\nafter a crash at ${crashAt}`);
  }
});

Deno.test("tier: an upload is discarded if the segment's records are deleted meanwhile, and later segments are served (seed 6300119)", async () => {
  const log = await logOf(4);
  const tier = tierOn(new CrashDisk(), log);
  await tier.whenLoaded();
  const copying = tier.copyNext();
  log.raiseLogStartOffset(15);
  assert.equal(await copying, false);
  await work(tier);
  assert.deepEqual(await readStored(tier, 15, 30), range(15, 30));
});

Deno.test("tier: a read from remote storage returns only the records below the local log start offset (seed 6302319)", async () => {
  const log = await logOf(0, { segmentBytes: 20_000 });
  while (log.segments.count === 1) appendOne(log);
  const tier = tierOn(new CrashDisk(), log);
  await work(tier);
  log.raiseLogStartOffset(10);
  await tier.reads.stretchAt(5);
  const wanted = { maxBytes: 100_000, minOneBatch: true };
  await until(() => typeof tier.reads.read(5, wanted, READER) !== "string", "the records");
  const read = tier.reads.read(5, wanted, READER);
  assert.ok(typeof read !== "string");
  assert.deepEqual([...batches(read.bytes)].map(({ baseOffset }) => baseOffset), range(5, 10));
});

Deno.test("tier: a former leader does not advance its high watermark or log start offset over its successor's deletions (seed 6304036)", async () => {
  const disk = new CrashDisk();
  const log = await logOf(4);
  let isLeading = true;
  const former = tierOn(disk, log, undefined, undefined, () => isLeading);
  await work(former);
  appended(log.append(batchOf(["of nobody else"]), { leaderEpoch: 0 }));
  isLeading = false;
  const successor = tierOn(disk, await logOf(6));
  await work(successor);
  await successor.raiseStart(41);
  await sweep(former);
  assert.deepEqual([log.highWatermark, log.logStartOffset, log.logEndOffset], [40, 0, 41]);
});

Deno.test("tier: a leader that is deposed during an object storage request does not act on the response", async () => {
  const disk = new CrashDisk();
  const log = await logOf(4);
  const former = tierOn(disk, log);
  await work(former);
  await former.raiseStart(10);
  log.raiseLogStartOffset(10);
  disk.onOperation = () => former.close();
  await work(former);
  assert.equal(log.copiedTo, 0);
});

Deno.test("tier: an upload pass ends even when producers append as fast as it uploads", async () => {
  const log = await logOf(4);
  const store = new MemoryStore();
  const put = store.put.bind(store);
  store.put = (key, content) => {
    if (log.logEndOffset < 1_000) fillLog(log, 1);
    return put(key, content);
  };
  await work(tierOn(new CrashDisk(), log, store));
  assert.ok(log.copiedTo >= 30 && log.copiedTo <= 40, `copied to ${log.copiedTo}`);
});

Deno.test("tier: a segment is readable if its first batches were deleted before its upload (seed 6300112)", async () => {
  const log = await logOf(0, { segmentBytes: 20_000, indexIntervalBytes: 100_000 });
  while (log.segments.count === 1) appendOne(log);
  const tier = tierOn(new CrashDisk(), log);
  await tier.whenLoaded();
  log.raiseLogStartOffset(10);
  await work(tier);
  assert.deepEqual(await readStored(tier, 10, 15), range(10, 15));
});
