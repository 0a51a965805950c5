/** The partition log: append, read, roll, reopen. */

import assert from "node:assert/strict";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { BatchView, verifyBatch } from "../../../../src/common/records/batch.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import {
  appended,
  batchOf,
  ManualTime,
  openTinyLog,
  readAll,
  readBytes,
} from "../../../harness/log_world.ts";

const leader = { leaderEpoch: 3 };

async function valuesOf(log: PartitionLog): Promise<number[]> {
  return (await readAll(log)).map((batch) => batch.baseOffset);
}

Deno.test("an append sets the offsets and the leader epoch, and keeps the checksum valid", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  assert.deepEqual(appended(log.append(batchOf(["a", "b"]), leader)), {
    error: null,
    baseOffset: 0,
    lastOffset: 1,
    logAppendTimeMs: -1,
    logStartOffset: 0,
    duplicate: false,
  });
  const two = new Uint8Array([...batchOf(["c"]), ...batchOf(["d", "e"])]);
  const result = appended(log.append(two, leader));
  assert.deepEqual([result.baseOffset, result.lastOffset, log.logEndOffset], [2, 4, 5]);
  const bytes = await readBytes(log, 0);
  assert.equal(verifyBatch(bytes, 0), null);
  const all = await readAll(log);
  assert.deepEqual(all.map((batch) => [batch.baseOffset, batch.lastOffset, batch.partitionLeaderEpoch]), [
    [0, 1, 3],
    [2, 2, 3],
    [3, 4, 3],
  ]);
});

Deno.test("LogAppendTime gives all records the time of the append", async () => {
  const time = new ManualTime();
  const { log } = await openTinyLog(
    new CrashDisk(),
    { config: { messageTimestampType: "LogAppendTime" } },
    { time },
  );
  assert.equal(appended(log.append(batchOf(["a"], { timestamp: 5 }), leader)).logAppendTimeMs, time.nowMs);
  const bytes = await readBytes(log, 0);
  const batch = new BatchView(bytes);
  assert.deepEqual(
    [batch.timestampType, batch.maxTimestamp, verifyBatch(bytes, 0)],
    ["LogAppendTime", time.nowMs, null],
  );
});

Deno.test("with LogAppendTime, a duplicate batch gets the timestamp of the original append in its result", async () => {
  const time = new ManualTime();
  const { log } = await openTinyLog(
    new CrashDisk(),
    { config: { messageTimestampType: "LogAppendTime" } },
    { time },
  );
  const append = () =>
    appended(log.append(batchOf(["a"], { producerId: 7, producerEpoch: 0, baseSequence: 0 }), leader));
  const { logAppendTimeMs } = append();
  time.nowMs += 1000;
  assert.deepEqual([append().duplicate, append().logAppendTimeMs], [true, logAppendTimeMs]);
});

Deno.test("an append with one corrupt batch fails with CORRUPT_MESSAGE and writes none of its batches", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  const bad = batchOf(["b"]);
  bad[bad.length - 1]! ^= 1;
  const result = log.append(new Uint8Array([...batchOf(["a"]), ...bad]), leader);
  assert.equal(result.error, "corrupt-message");
  assert.deepEqual([log.logEndOffset, log.sizeBytes], [0, 0]);
});

Deno.test("oversized, truncated, empty, control and far-future batches are each rejected with their specific error", async () => {
  const { log } = await openTinyLog(new CrashDisk(), { config: { maxMessageBytes: 300, segmentBytes: 500 } });
  const errorOf = (bytes: Uint8Array) => log.append(bytes, leader).error;
  assert.equal(errorOf(batchOf(["x".repeat(300)])), "message-too-large");
  assert.equal(
    errorOf(new Uint8Array([...batchOf(["x".repeat(200)]), ...batchOf(["x".repeat(200)])])),
    "record-list-too-large",
  );
  assert.equal(errorOf(batchOf(["a"]).subarray(0, 50)), "corrupt-message");
  assert.equal(errorOf(new Uint8Array(0)), "invalid-record");
  assert.equal(errorOf(batchOf(["a"], { isControl: true })), "invalid-record");
  const old = batchOf(["a"]);
  old[16] = 1;
  assert.equal(errorOf(old), "invalid-record");
  log.config = { ...log.config, messageTimestampAfterMaxMs: 1000 };
  assert.equal(errorOf(batchOf(["a"], { timestamp: 9_000_000_000_000 })), "invalid-timestamp");
  log.config = { ...log.config, cleanupCompact: true };
  assert.equal(errorOf(batchOf(["a"])), "invalid-record");
  assert.equal(errorOf(batchOf(["a"], { key: "k" })), null);
});

for (const upTo of [Infinity, 20]) {
  Deno.test(`a log of many segments is readable from every offset, cached or not, below ${upTo}`, async () => {
    const disk = new CrashDisk();
    const { log } = await openTinyLog(disk);
    for (let index = 0; index < 40; index++) appended(log.append(batchOf([`value ${index}`]), leader));
    assert.equal(log.segments.count > 2, true);
    const check = async () => {
      for (let offset = 0; offset < Math.min(upTo, 40); offset++) {
        for (const maxBytes of [1, 80, 200, 10_000]) {
          const bytes = await readBytes(log, offset, { maxBytes, upTo });
          const batch = new BatchView(bytes);
          assert.equal(batch.baseOffset, offset);
          assert.equal(bytes.length <= Math.max(maxBytes, batch.sizeBytes), true);
          while (batch.at + batch.sizeBytes < bytes.length) batch.at += batch.sizeBytes;
          assert.equal(batch.at + batch.sizeBytes, bytes.length, "only whole batches");
          assert.equal(batch.lastOffset < upTo, true);
        }
        assert.equal((await readBytes(log, offset, { maxBytes: 60, minOneBatch: false, upTo })).length, 0);
      }
    };
    await check();
    log.tail.clear();
    await check();
    await log.flush();
    for (const segment of log.segments.list) if (segment.sealed && segment.pins === 0) segment.giveUp();
    await check();
  });
}

Deno.test("a fetch from inside a batch returns the whole batch", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  appended(log.append(batchOf(["a", "b", "c"]), leader));
  for (const hot of [true, false]) {
    if (!hot) log.tail.clear();
    assert.equal(new BatchView(await readBytes(log, 2)).baseOffset, 0);
  }
});

Deno.test("a read before the log start or beyond the log end gets OFFSET_OUT_OF_RANGE, and a read at the log end is empty", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  appended(log.append(batchOf(["a", "b", "c"]), leader));
  const kindAt = (offset: number) => log.read(offset, 100, { upTo: Infinity, minOneBatch: true }).kind;
  assert.deepEqual(
    [kindAt(-1), kindAt(0), kindAt(3), kindAt(4)],
    ["offset-out-of-range", "records", "records", "offset-out-of-range"],
  );
  assert.equal((await readBytes(log, 3)).length, 0);
});

Deno.test("a closed log reopens without recovery and accepts appends", async () => {
  const disk = new CrashDisk();
  const first = await openTinyLog(disk);
  for (let index = 0; index < 30; index++) appended(first.log.append(batchOf([`value ${index}`]), leader));
  assert.equal(await first.log.close(), true);
  const second = await openTinyLog(disk, { lastEnd: "closed" });
  assert.deepEqual(second.events, []);
  assert.equal(second.log.logEndOffset, 30);
  appended(second.log.append(batchOf(["more"]), { leaderEpoch: 4 }));
  assert.deepEqual(await valuesOf(second.log), Array.from({ length: 31 }, (_, index) => index));
  assert.deepEqual(second.log.epochs.entries, [{ epoch: 3, startOffset: 0 }, { epoch: 4, startOffset: 30 }]);
});

Deno.test("a killed log is recovered up to its last valid batch", async () => {
  const disk = new CrashDisk();
  const first = await openTinyLog(disk);
  for (let index = 0; index < 30; index++) appended(first.log.append(batchOf([`value ${index}`]), leader));
  const path = first.log.active.path(".log");
  const torn = disk.afterKill();
  const file = torn.open(path);
  file.truncate(file.size - 1);
  const second = await openTinyLog(torn);
  assert.equal(second.log.logEndOffset, 29);
  const [event] = second.events;
  assert.equal(event?.kind, "recovered");
  assert.equal(event.kind === "recovered" && event.cutBytes > 0, true);
  assert.deepEqual(await valuesOf(second.log), Array.from({ length: 29 }, (_, index) => index));
  appended(second.log.append(batchOf(["again"]), leader));
  const third = await openTinyLog(torn.afterKill());
  assert.equal(third.log.logEndOffset, 30);
  assert.equal(third.events[0]?.kind === "recovered" && third.events[0].cutBytes, 0);
});
