/** Cutting a log at its end and at its start. */

import assert from "node:assert/strict";
import { offsetOfMaxTimestamp } from "../../../../src/engine/log/read/list_offsets.ts";
import { REMOVED_AT_ONCE } from "../../../../src/engine/log/segments/log_segments.ts";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { DiskError } from "../../../../src/common/platform/disk.ts";
import { txnMarkerBatch } from "../../../../src/common/records/txn_marker.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import {
  appended,
  appendValues,
  batchAt,
  batchOf,
  type BatchPlace,
  ManualTime,
  openTinyLog,
  readAll,
  RestlessTime,
  tinyConfig,
} from "../../../harness/log_world.ts";

/** Batches of two records of a producer, in a new epoch every ten. */
function fill(log: PartitionLog, count: number): void {
  for (let index = 0; index < count; index++) {
    const bytes = batchOf([`value ${index}`, "second"], {
      producerId: 5,
      producerEpoch: 0,
      baseSequence: log.logEndOffset,
      timestamp: 2_000_000_000_000 + log.logEndOffset,
    });
    appended(log.append(bytes, { leaderEpoch: Math.floor(log.logEndOffset / 20) }));
  }
}

const baseOffsets = async (log: PartitionLog) => (await readAll(log)).map((batch) => batch.baseOffset);

Deno.test("truncating at any offset removes whole batches and rolls back the high watermark, leader epochs and producer state", async () => {
  for (let offset = 0; offset <= 60; offset++) {
    const { log } = await openTinyLog(new CrashDisk());
    fill(log, 30);
    log.highWatermark = 60;
    await log.truncateTo(offset);
    const end = offset - offset % 2;
    assert.equal(log.logEndOffset, end, "a batch is cut as a whole");
    assert.equal(log.highWatermark, end);
    assert.equal(log.recoveryPoint <= end && log.flushedOffset <= end, true);
    assert.deepEqual(await baseOffsets(log), Array.from({ length: end / 2 }, (_, index) => index * 2));
    assert.equal(log.epochs.latestEpoch, end === 0 ? -1 : Math.floor((end - 2) / 20));
    // The producers are those of the batches that are left: the next sequence is the one after them.
    fill(log, 3);
    assert.equal(log.logEndOffset, end + 6);
    assert.deepEqual((await baseOffsets(log)).length, end / 2 + 3);
    assert.equal((await offsetOfMaxTimestamp(log) as { offset: number }).offset, end + 5);
  }
});

Deno.test("a log is truncated inside a closed segment even if its indexes are evicted meanwhile", async () => {
  const { log, context } = await openTinyLog(new CrashDisk());
  fill(log, 30);
  await log.flushWithNames();
  await log.flusher.idle();
  const [first] = log.segments.list;
  // The checkpoints that are written before a cut take as long as their disk.
  const onCut = async () => {
    while (context.pool.closeSome()) await Promise.resolve();
  };
  log.listen({ onCut });
  await log.truncateTo(4);
  assert.deepEqual([log.active === first, log.logEndOffset], [true, 4]);
  fill(log, 30);
  assert.deepEqual(await baseOffsets(log), Array.from({ length: 32 }, (_, index) => index * 2));
});

Deno.test("a full truncation empties the log and its leader epochs, and appends continue at the given offset", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  fill(log, 30);
  await log.truncateFullyAndStartAt(1000);
  assert.deepEqual(
    [log.logStartOffset, log.logEndOffset, log.segments.count, log.sizeBytes],
    [1000, 1000, 1, 0],
  );
  assert.deepEqual(log.epochs.entries, []);
  fill(log, 2);
  await log.truncateFullyAndStartAt(7);
  assert.deepEqual([log.logStartOffset, log.logEndOffset], [7, 7]);
  assert.equal(log.append(batchOf(["a"]), { leaderEpoch: 1 }).error, null);
  const { log: again } = await openTinyLog(disk.afterKill(), { logStartOffset: 7 });
  assert.deepEqual([again.logStartOffset, again.logEndOffset], [7, 8]);
});

Deno.test("a log fully truncated to a later start offset still detects duplicate batches, even after a power failure (seed 6200322)", async () => {
  const { log: leader } = await openTinyLog(new CrashDisk());
  const old = { producerId: 7, producerEpoch: 1, baseSequence: 0, timestamp: 2e12 };
  const sentAgain = () => batchOf(["once"], old);
  appended(leader.append(sentAgain(), { leaderEpoch: 0 }));
  fill(leader, 5);
  const disk = new CrashDisk();
  const { log: copy } = await openTinyLog(disk);
  for (const path of ["/", "/data"]) await disk.syncDirectory(path);
  await copy.truncateFullyAndStartAt(5, leader.producers.encodeBefore(5));
  const check = (log: PartitionLog) => {
    assert.deepEqual([log.logStartOffset, log.logEndOffset], [5, 5]);
    assert.equal(log.producers.find(5)?.lastSequence, 4, "the batches from 5 on are still to come");
    assert.equal(appended(log.append(sentAgain(), { leaderEpoch: 1 })).baseOffset, 0);
    assert.equal(log.logEndOffset, 5, "it is not stored again");
  };
  appended(copy.append(batchOf(["cut off"]), { leaderEpoch: 1 }));
  await copy.truncateTo(5);
  check(copy);
  check((await openTinyLog(disk.crash(() => 0), { logStartOffset: 5 })).log);
});

Deno.test("a follower appends batches with their original offsets, including gaps, and rejects stale or corrupt batches", async () => {
  const { log: leaderLog } = await openTinyLog(new CrashDisk());
  fill(leaderLog, 12);
  const bytes = (await readAll(leaderLog)).map((batch) => batch.view.slice());
  const { log } = await openTinyLog(new CrashDisk());
  for (const [index, each] of bytes.entries()) if (index % 3 !== 1) appended(log.appendAsFollower(each));
  assert.deepEqual(await baseOffsets(log), [0, 4, 6, 10, 12, 16, 18, 22]);
  assert.equal(log.epochs.latestEpoch, 1);
  assert.equal(log.appendAsFollower(bytes[0]!).error, "unexpected-offset");
  assert.equal(log.appendAsFollower(bytes[0]!.subarray(0, 20)).error, "corrupt-message");
  const corrupt = bytes[0]!.slice();
  corrupt[70]! ^= 1;
  assert.equal(log.appendAsFollower(corrupt).error, "corrupt-message");
  // An offset that compaction has removed leads to the next batch.
  log.tail.clear();
  const read = log.read(2, 1000, { upTo: log.logEndOffset, minOneBatch: true });
  assert.equal(read.kind === "cold" && (await read.load()).kind, "records");
});

Deno.test("a follower accepts a gap of three billion offsets between batches, and still has the batches after a kill", async () => {
  // As of a compacted topic in which a few old keys stay while billions of records come and go.
  const far = 3_000_000_000;
  const places: BatchPlace[] = [
    [0, 0],
    [far, far],
    [far + 1, far + 2],
    [3 * far, 3 * far],
    [3 * far + 5, 3 * far + 5],
  ];
  for (const from of [0, 1]) {
    for (let to = from + 1; to <= places.length; to++) {
      const disk = new CrashDisk();
      const { log } = await openTinyLog(disk);
      const taken = places.slice(from, to);
      for (const place of taken) appended(log.appendAsFollower(batchAt(place)));
      const expected = taken.map(([baseOffset]) => baseOffset);
      assert.deepEqual(await baseOffsets(log), expected);
      assert.deepEqual(await baseOffsets((await openTinyLog(disk.afterKill())).log), expected);
    }
  }
});

Deno.test("a follower appends a whole fetch response, even if it is larger than a segment", async () => {
  // A newcomer fetched the same megabyte again and again, because its segments were smaller. Found by the simulator.
  const { log: leaderLog } = await openTinyLog(new CrashDisk());
  fill(leaderLog, 12);
  const batches = (await readAll(leaderLog)).map((batch) => batch.view.slice());
  const together = new Uint8Array(batches.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const each of batches) {
    together.set(each, at);
    at += each.length;
  }
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  assert(together.length > log.config.segmentBytes);
  appended(log.appendAsFollower(together));
  assert.equal(log.logEndOffset, leaderLog.logEndOffset);
  assert.equal((await openTinyLog(disk.afterKill())).log.logEndOffset, leaderLog.logEndOffset);
});

Deno.test("raising the log start offset deletes the earlier segments after a delay", async () => {
  const disk = new CrashDisk();
  const time = new ManualTime();
  const { log } = await openTinyLog(disk, {}, { time });
  fill(log, 30);
  await log.flush();
  await log.flusher.idle();
  const before = log.segments.count;
  const third = log.segments.list[2]!;
  log.raiseLogStartOffset(third.baseOffset + 1);
  assert.deepEqual([log.segments.count, log.segments.first], [before - 2, third]);
  assert.equal(log.read(0, 100, { upTo: 60, minOneBatch: true }).kind, "offset-out-of-range");
  assert.equal(log.epochs.entries[0]!.startOffset, log.logStartOffset);
  const deleted = () => disk.list("/data/t-0").filter(({ name }) => name.endsWith(".deleted")).length;
  assert.equal(deleted() > 0, true);
  time.advance(tinyConfig.fileDeleteDelayMs);
  for (let turn = 0; turn < 200; turn++) await Promise.resolve();
  assert.equal(deleted(), 0);
  log.raiseLogStartOffset(5);
  assert.equal(log.logStartOffset, third.baseOffset + 1, "it never goes back");
  log.raiseLogStartOffset(1_000_000);
  assert.equal(log.logStartOffset, log.logEndOffset, "it does not go beyond the end");
});

/** A log of which all segments but the last were given up a moment ago. */
async function givenUp(disk: CrashDisk) {
  // Each look at the clock takes longer than a slice may.
  const { log } = await openTinyLog(disk, {}, { time: new RestlessTime(5) });
  fill(log, 1500);
  await log.flush();
  await log.flusher.idle();
  const before = log.segments.count;
  const logStartOffset = log.active.baseOffset + 1;
  log.raiseLogStartOffset(logStartOffset);
  return { log, before, logStartOffset };
}

Deno.test("when many segments fall below the log start offset, only a limited number is deleted per event-loop iteration", async () => {
  const disk = new CrashDisk();
  const { log, before } = await givenUp(disk);
  assert.ok(before > 3 * REMOVED_AT_ONCE, `${before} segments`);
  assert.equal(log.segments.count, before - REMOVED_AT_ONCE);
  assert.equal(log.read(0, 100, { upTo: log.logEndOffset, minOneBatch: true }).kind, "offset-out-of-range");
  for (let turn = 0; turn < 1000; turn++) await Promise.resolve();
  assert.equal(log.segments.count, 1);
  const snapshots = disk.list("/data/t-0").filter(({ name }) => name.endsWith(".snapshot"));
  assert.ok(snapshots.length <= 2, `${snapshots.length} snapshots are left`);
});

Deno.test("segments whose deletion a crash has interrupted are deleted when the log is reopened", async () => {
  const disk = new CrashDisk();
  const { log, logStartOffset } = await givenUp(disk);
  assert.ok(log.segments.count > 1);
  const { log: again } = await openTinyLog(disk.afterKill(), { logStartOffset });
  assert.deepEqual([again.segments.count, again.logStartOffset], [1, logStartOffset]);
});

Deno.test("a segment that survives a kill during its deletion still has its index of aborted transactions", async () => {
  for (let renames = 0; renames < 4; renames++) {
    const disk = new CrashDisk();
    const { log } = await openTinyLog(disk);
    const producer = { producerId: 7, producerEpoch: 0 };
    const sent = batchOf(["aborted"], { ...producer, baseSequence: 0, isTransactional: true });
    appended(log.append(sent, { leaderEpoch: 0 }));
    const abort = txnMarkerBatch({ ...producer, committed: false, coordinatorEpoch: 0, timestamp: 1000 });
    appended(log.append(abort, { leaderEpoch: 0, origin: "coordinator" }));
    log.roll();
    appended(log.append(batchOf(["later"]), { leaderEpoch: 0 }));
    await log.flush();
    await log.flusher.idle();
    const { recoveryPoint } = log;
    let left = renames;
    disk.onOperation = (operation, path) => {
      if (operation === "rename" && left-- <= 0) throw new DiskError("io", path, "killed here");
    };
    log.raiseLogStartOffset(2);
    await log.flusher.idle();
    const { log: again } = await openTinyLog(disk.afterKill(), { recoveryPoint });
    const { first } = again.segments;
    assert.equal(first.abortedTxns!.count, first.baseOffset === 0 ? 1 : 0, `after ${renames} renames`);
  }
});

Deno.test("a read whose segment is deleted meanwhile returns records or OFFSET_OUT_OF_RANGE, and the log stays online", async () => {
  const { log } = await openTinyLog(new CrashDisk(), { config: { fileDeleteDelayMs: 0 } });
  fill(log, 30);
  log.tail.clear();
  const read = log.read(0, 100, { upTo: 60, minOneBatch: true });
  const loading = read.kind === "cold" ? read.load() : null;
  log.raiseLogStartOffset(40);
  const kind = (await loading)!.kind;
  assert.equal(kind === "records" || kind === "offset-out-of-range", true, kind);
  assert.equal(log.offline, null);
});

Deno.test("a deleted segment's file is kept for the full file.delete.delay.ms, even if an earlier deleted file had the same name", async () => {
  // The files of what was removed first had lost their names to the second ones, which were removed in their place.
  const disk = new CrashDisk();
  const time = new ManualTime();
  const { log } = await openTinyLog(disk, {}, { time });
  const deleted = () => disk.list("/data/t-0").filter(({ name }) => name.endsWith(".log.deleted")).length;
  const passed = async (ms: number) => {
    time.advance(ms);
    for (let turn = 0; turn < 200; turn++) await Promise.resolve();
  };
  for (const round of [1, 2]) {
    fill(log, 30);
    log.highWatermark = log.logEndOffset;
    log.expireTo(log.active.baseOffset, tinyConfig.fileDeleteDelayMs);
    await passed(0);
    await log.truncateFullyAndStartAt(0);
    await passed(round === 1 ? tinyConfig.fileDeleteDelayMs / 2 : 0);
  }
  const count = deleted();
  assert.equal(count > 1, true);
  assert.equal(log.segments.removedCount, 2 * count);
  await passed(tinyConfig.fileDeleteDelayMs / 2);
  assert.deepEqual([deleted(), log.segments.removedCount], [count, count]);
  await passed(tinyConfig.fileDeleteDelayMs / 2);
  assert.deepEqual([deleted(), log.segments.removedCount], [0, 0]);
});

Deno.test("a log that is closed at any moment of a truncation reopens with the correct end offset", async () => {
  const cuts = [
    (log: PartitionLog) => log.truncateTo(20),
    (log: PartitionLog) => log.truncateFullyAndStartAt(70),
  ];
  for (const [number, cut] of cuts.entries()) {
    for (let moment = 0; moment < 60; moment++) {
      const disk = new CrashDisk();
      const { log } = await openTinyLog(disk);
      fill(log, 30);
      const done = cut(log);
      for (let turn = 0; turn < moment; turn++) await Promise.resolve();
      assert.equal(await log.close(), true);
      await done;
      const { logStartOffset } = log;
      const { log: again } = await openTinyLog(disk.afterKill(), { lastEnd: "closed", logStartOffset });
      const expected = number === 0 ? [0, 20] : [70, 70];
      assert.deepEqual([again.logStartOffset, again.logEndOffset], expected, `moment ${moment}`);
    }
  }
});

Deno.test("truncated records do not reappear, even if the sync of the truncation failed", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  appendValues(log, 4);
  await log.flush();
  disk.onOperation = (operation, path) => {
    if (operation !== "sync") return;
    disk.forgetUnsynced();
    throw new DiskError("io", path, `sync ${path}: input/output error`);
  };
  await log.truncateTo(2);
  const next = disk.afterKill();
  const { log: recovered } = await openTinyLog(next);
  assert.equal(recovered.logEndOffset, 2);
  for (const directory of ["/", "/data", "/data/t-0"]) await next.syncDirectory(directory);
  const { log: last } = await openTinyLog(next.crash(() => 0));
  assert.equal(last.logEndOffset, 2);
});

Deno.test("a flush requested during a full truncation completes only after the truncation (seed 600116)", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  fill(log, 10);
  void log.truncateFullyAndStartAt(50, new Uint8Array(0));
  assert.equal(await log.flushedTo(20), true);
  assert.deepEqual([log.isBusy, log.logEndOffset], [false, 50]);
});

Deno.test("a leader epoch that begins during a full truncation starts at the new start offset, not at the old end offset", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  const emptying = log.truncateFullyAndStartAt(100);
  log.beginEpoch(3);
  await emptying;
  log.beginEpoch(3);
  assert.deepEqual(log.epochs.entries, [{ epoch: 3, startOffset: 100 }]);
});
