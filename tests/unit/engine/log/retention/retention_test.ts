/** Retention by time, by size and by share of the disk, compared with a simple model over random histories. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { offsetForTimestamp } from "../../../../../src/engine/log/read/list_offsets.ts";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { Prng } from "../../../../simulator/prng.ts";
import { fairCap } from "../../../../../src/common/core/collections/lists.ts";
import { diskShares } from "../../../../../src/engine/log/retention/retention_runner.ts";
import type { LogConfig } from "../../../../../src/engine/log/log_config.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { enforceRetention } from "../../../../../src/engine/log/retention/retention.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import {
  appended,
  batchOf,
  manualPlatform,
  ManualTime,
  openTinyLog,
  readAll,
  retentionAt,
  tinyConfig,
} from "../../../../harness/log_world.ts";

const leader = { leaderEpoch: 0 };

async function open(
  config: Partial<LogConfig>,
  disk = new CrashDisk(),
  time = new ManualTime(),
): Promise<PartitionLog> {
  return (await openTinyLog(disk, { config: { segmentBytes: 400, ...config } }, { time })).log;
}

/** What is known of each segment: the newest timestamp, the bytes, where it ends. */
interface ModelSegment {
  readonly newestMs: number;
  readonly sizeBytes: number;
  readonly endOffset: number;
}

async function modelOf(log: PartitionLog): Promise<ModelSegment[]> {
  const batches = await readAll(log);
  return log.segments.list.map((segment, index, all) => {
    const endOffset = all[index + 1]?.baseOffset ?? log.logEndOffset;
    const within = batches.filter((batch) =>
      batch.baseOffset >= segment.baseOffset && batch.lastOffset < endOffset
    );
    const newestMs = Math.max(-1, ...within.map((batch) => Number(batch.maxTimestamp)));
    return { newestMs, sizeBytes: segment.sizeBytes, endOffset };
  });
}

/** Drops the oldest while it is too old, and the oldest while the rest is enough. */
function expectedStart(
  segments: readonly ModelSegment[],
  limits: { nowMs: number; retentionMs: number; retentionBytes: number; highWatermark: number },
): number {
  const { nowMs, retentionMs, retentionBytes, highWatermark } = limits;
  const total = segments.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  let old = 0;
  let surplus = 0;
  let seen = 0;
  let isOld = retentionMs >= 0;
  for (const { newestMs, sizeBytes, endOffset } of segments) {
    if (sizeBytes === 0 || endOffset > highWatermark) break;
    seen += sizeBytes;
    isOld &&= nowMs - newestMs > retentionMs;
    if (isOld) old = endOffset;
    if (retentionBytes >= 0 && total - seen >= retentionBytes) surplus = endOffset;
  }
  return Math.max(old, surplus);
}

Deno.test("retention by time and size deletes the same records from random logs as a reference model", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.nat(120), fc.nat(1000)), { minLength: 1, maxLength: 40 }),
      fc.constantFrom(-1, 0, 100, 500, 5000),
      fc.constantFrom(-1, 0, 300, 1000, 5000),
      fc.nat(1000),
      fc.nat(40),
      async (appends, retentionMs, retentionBytes, nowOffsetMs, highWatermark) => {
        const log = await open({ retentionMs, retentionBytes });
        for (const [length, timestamp] of appends) {
          appended(log.append(batchOf(["x".repeat(length)], { timestamp: 5000 + timestamp }), leader));
        }
        log.highWatermark = highWatermark;
        const nowMs = 5000 + nowOffsetMs;
        const segments = await modelOf(log);
        const expected = expectedStart(segments, {
          nowMs,
          retentionMs,
          retentionBytes,
          highWatermark: log.highWatermark,
        });
        const before = log.sizeBytes;
        const removed = await enforceRetention(log, retentionAt(nowMs));
        assert.equal(log.logStartOffset, expected);
        assert.equal(before - log.sizeBytes, removed);
        assert.equal(log.logEndOffset, appends.length);
        const left = await readAll(log);
        assert.equal(left.length, appends.length - expected);
      },
    ),
    { numRuns: 200 },
  );
});

Deno.test("records do not expire because a power failure lost the time index of a just-rolled segment (seed 110105)", async () => {
  const disk = new CrashDisk();
  const log = await open({}, disk);
  appended(log.append(batchOf(["x"], { timestamp: 100_000 }), leader));
  await log.flush();
  await log.flusher.idle();
  assert.equal(log.recoveryPoint, 1);
  log.roll();
  const [rolled] = log.segments.list;
  const after = disk.afterKill();
  for (const suffix of [".index", ".timeindex"]) {
    after.open(rolled!.path(suffix), { create: true }).write(new Uint8Array(24), 0);
  }
  const options = { config: { retentionMs: 1000 }, recoveryPoint: 1, highWatermark: 1 };
  const { log: again } = await openTinyLog(after, options);
  await enforceRetention(again, retentionAt(100_500));
  assert.deepEqual([again.logStartOffset, again.logEndOffset], [0, 1]);
});

Deno.test("records do not expire because a power failure lost the time index of a rebuilt segment", async () => {
  const prng = new Prng(1);
  for (let attempt = 0; attempt < 300; attempt++) {
    const disk = new CrashDisk();
    const log = await open({ segmentBytes: 150 }, disk);
    for (let count = 0; count < 4; count++) {
      appended(log.append(batchOf(["x".repeat(60)], { timestamp: 100_000 }), leader));
    }
    await log.flushWithNames();
    await log.flusher.idle();
    const { recoveryPoint } = log;
    // Somebody has removed the indexes.
    const after = disk.afterKill();
    for (const suffix of [".index", ".timeindex"]) after.remove(log.segments.first.path(suffix));
    await after.syncDirectory(log.directory);
    const reopened = (await openTinyLog(after, { recoveryPoint, highWatermark: 4 })).log;
    void offsetForTimestamp(reopened, 100_000);
    for (let turn = attempt % 60; turn > 0; turn--) await Promise.resolve();
    const config = { retentionMs: 1000 };
    const left = after.crash(() => prng.below(1000) / 1000);
    const { log: again } = await openTinyLog(left, { config, recoveryPoint, highWatermark: 4 });
    await enforceRetention(again, retentionAt(100_500));
    assert.equal(again.logStartOffset, 0, `attempt ${attempt}`);
  }
});

Deno.test("a log whose records have all expired is emptied and continues at its end offset", async () => {
  const disk = new CrashDisk();
  const log = await open({ retentionMs: 1000 }, disk);
  for (let count = 0; count < 7; count++) appended(log.append(batchOf(["x".repeat(90)]), leader));
  log.highWatermark = 7;
  await enforceRetention(log, retentionAt(100_000));
  assert.deepEqual([log.logStartOffset, log.logEndOffset, log.sizeBytes, log.segments.count], [7, 7, 0, 1]);
  await log.close();
  const again = await open({}, disk.afterKill());
  assert.deepEqual([again.logStartOffset, again.logEndOffset], [7, 7]);
});

Deno.test("retention.ms and retention.bytes delete nothing from a log with cleanup.policy=compact", async () => {
  const log = await open({ retentionMs: 0, retentionBytes: 0, cleanupDelete: false, cleanupCompact: true });
  appended(log.append(batchOf(["a"], { key: "k" }), leader));
  log.highWatermark = 1;
  assert.equal(await enforceRetention(log, retentionAt(1e9)), 0);
});

Deno.test("the size cap per log is the largest that fits the disk budget, so the largest logs shrink first", async () => {
  assert.equal(fairCap([10, 20, 30], 60), Infinity);
  assert.equal(fairCap([10, 20, 30], 50), 20);
  assert.equal(fairCap([10, 20, 30], 45), 17);
  assert.equal(fairCap([5, 100, 100], 105), 50);
  assert.equal(fairCap([], 10), Infinity);
  await fc.assert(fc.property(fc.array(fc.nat(1000), { minLength: 1 }), fc.nat(20_000), (sizes, budget) => {
    const cap = fairCap(sizes, budget);
    const after = sizes.map((size) => Math.min(size, cap));
    const total = after.reduce((sum, size) => sum + size, 0);
    assert.equal(total <= Math.max(budget, 0) || cap === Infinity, true);
    // Nothing is given away for nothing: a cap one larger would be too much.
    const withMore = sizes.reduce((sum, size) => sum + Math.min(size, cap + 1), 0);
    if (cap !== Infinity) assert.equal(withMore > budget, true);
  }));
});

Deno.test("retention.disk.percent of a topic limits the sum of its partitions, and that of the broker limits all logs", () => {
  const logs = [
    { topic: "a", sizeBytes: 400, topicPercent: 20 },
    { topic: "a", sizeBytes: 100, topicPercent: 20 },
    { topic: "b", sizeBytes: 300, topicPercent: null },
  ];
  assert.deepEqual(diskShares(logs, { totalBytes: 1000, percent: null }), [100, 100, Infinity]);
  assert.deepEqual(diskShares(logs, { totalBytes: 1000, percent: 60 }), [100, 100, 250]);
});

Deno.test("with retention.disk.percent, large logs shrink to an equal share of the limit, and a log below its share loses nothing", async () => {
  const disk = new CrashDisk();
  disk.space = () => ({ totalBytes: 4_000_000, freeBytes: 4_000_000 });
  const time = new ManualTime();
  const config = { ...tinyConfig, segmentBytes: 1 << 30, retentionMs: -1 };
  const manager = await LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/data"],
    configOf: () => config,
  });
  manager.startRetention({ diskPercent: () => 50 });
  const topicId = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;
  const fill = async (topic: string, bytes: number, own: Partial<typeof config> = {}) => {
    const log = manager.getOrCreate(topic, 0, { topicId, config: { ...config, ...own } });
    for (let written = 0; written < bytes; written += 10_000) {
      appended(log.append(batchOf(["x".repeat(9900)]), leader));
      log.highWatermark = log.logEndOffset;
      if (written % 500_000 === 0) {
        time.advance(5000);
        await new Promise((resolve) => setTimeout(resolve));
      }
    }
    time.advance(5000);
    await new Promise((resolve) => setTimeout(resolve));
    return log;
  };
  const first = await fill("first", 6_000_000);
  assert.equal(first.sizeBytes <= 2_000_000 && first.sizeBytes > 1_600_000, true, `${first.sizeBytes}`);
  const second = await fill("second", 5_000_000);
  for (const log of [first, second]) {
    assert.equal(log.sizeBytes <= 1_000_000 && log.sizeBytes > 700_000, true, `${log.sizeBytes}`);
  }
  const small = await fill("small", 100_000);
  assert.equal(small.sizeBytes > 99_000, true, "a log below its share loses nothing");
  assert.equal(first.sizeBytes + second.sizeBytes + small.sizeBytes <= 2_000_000, true);
  const letters = await fill("dlq", 3_000_000, { keepsDeadLetters: true, retentionDiskPercent: 50 });
  assert.equal(letters.logStartOffset, 0, "dead letters with unlimited retention are kept");
});

Deno.test("retention does not delete expired segments of a log until a truncation in progress has finished", async () => {
  const time = new ManualTime();
  const disk = new CrashDisk();
  const log = await open({ retentionMs: 1, fileDeleteDelayMs: 0 }, disk, time);
  for (let index = 0; index < 20; index++) appended(log.append(batchOf(["v"]), leader));
  log.highWatermark = 12;
  await log.flusher.idle();
  const sync = disk.syncDirectory.bind(disk);
  disk.syncDirectory = async (path) => {
    await enforceRetention(log, retentionAt(1e12));
    disk.syncDirectory = sync;
    time.advance(1);
    for (let turn = 0; turn < 100; turn++) await Promise.resolve();
    await sync(path);
  };
  await log.truncateTo(12);
  assert.equal(log.offline, null);
  assert.equal(log.logEndOffset, 12);
  await enforceRetention(log, retentionAt(1e12));
  assert.equal(log.logStartOffset, 12);
  log.abandon();
});

Deno.test("the limit of a disk neither counts nor shrinks an exempt log, but its topic's own limit does", () => {
  const ordinary = { sizeBytes: 700, topic: "clicks", topicPercent: null };
  const exempt = { sizeBytes: 900, topic: "dlq", topicPercent: null, isExempt: true };
  const disk = { totalBytes: 1000, percent: 50 };
  assert.deepEqual(diskShares([ordinary, exempt], disk), [500, Infinity]);
  assert.deepEqual(diskShares([ordinary, { ...exempt, topicPercent: 10 }], disk), [500, 100]);
});
