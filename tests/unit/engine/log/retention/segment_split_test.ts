/** Deleting within a segment frees about what was asked, also on a nearly full disk and across crashes. */

import assert from "node:assert/strict";
import { ZERO_UUID } from "../../../../../src/common/core/bytes/uuid.ts";
import { runSteps } from "../../../../../src/common/core/work/runner.ts";
import { type Finding, VerifyReport } from "../../../../../src/engine/log/inspect/finding.ts";
import { verifyPartition } from "../../../../../src/engine/log/inspect/verify_partition.ts";
import type { LogConfig } from "../../../../../src/engine/log/log_config.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { deletionExtent } from "../../../../../src/engine/log/retention/deletion_extent.ts";
import { enforceRetention } from "../../../../../src/engine/log/retention/retention.ts";
import { requestSplit } from "../../../../../src/engine/log/retention/segment_split.ts";
import { SPLIT_MARKER } from "../../../../../src/engine/log/files/file_names.ts";
import { DiskError } from "../../../../../src/common/platform/disk.ts";
import { txnMarkerBatch } from "../../../../../src/common/records/txn_marker.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import {
  appended,
  batchOf,
  manualPlatform,
  readAll,
  RestlessTime,
  retentionAt,
  tinyConfig,
} from "../../../../harness/log_world.ts";
import { Prng } from "../../../../simulator/prng.ts";

const MIB = 1024 * 1024;
const VALUE = "v".repeat(32 * 1024);
const BATCH_BYTES = batchOf([VALUE]).length;
const CLOCK = retentionAt(1_000_000);
/** Where a log starts after the trim that a crash interrupts. */
const START = 30;

async function open(disk: CrashDisk, limits: Partial<LogConfig> = {}) {
  const config = {
    ...tinyConfig,
    segmentBytes: 1024 * MIB,
    retentionMs: -1,
    fileDeleteDelayMs: 0,
    ...limits,
  };
  const time = new RestlessTime();
  const manager = await LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/data"],
    configOf: () => config,
    producerIdExpirationMs: Number.MAX_SAFE_INTEGER,
  });
  return { time, manager, log: manager.getOrCreate("t", 0, { topicId: ZERO_UUID, config }) };
}

/** Appends batches of one record, whose timestamp is their offset in seconds. With `abortsEvery`, some are aborted transactions. */
async function fill(log: PartitionLog, count: number, abortsEvery = Infinity): Promise<void> {
  while (log.logEndOffset < count) {
    const timestamp = log.logEndOffset * 1_000;
    const producer = { producerId: log.logEndOffset, producerEpoch: 0 };
    const isAborted = log.logEndOffset % abortsEvery === abortsEvery - 1;
    const transaction = isAborted && { ...producer, baseSequence: 0, isTransactional: true };
    const options = { leaderEpoch: 0, origin: "coordinator" } as const;
    appended(log.append(batchOf([VALUE], { timestamp, ...transaction }), options));
    if (!isAborted) continue;
    appended(
      log.append(txnMarkerBatch({ ...producer, coordinatorEpoch: 0, committed: false, timestamp }), options),
    );
  }
  await log.flush();
  log.highWatermark = log.logEndOffset;
}

async function contentOf(log: PartitionLog, from: number) {
  const batches = (await readAll(log, MIB)).filter(({ baseOffset }) => baseOffset >= from);
  const aborted = log.segments.list.flatMap(({ abortedTxns }) => abortedTxns!.entries);
  return {
    batches: batches.map(({ baseOffset, crc }) => [baseOffset, crc]),
    aborted: aborted.filter(({ firstOffset }) => firstOffset >= from).map(({ firstOffset }) => firstOffset),
  };
}

/** What `sluice log verify` reports as damage. */
async function damageIn(disk: CrashDisk): Promise<Finding[]> {
  const findings: Finding[] = [];
  const report = new VerifyReport((finding) => findings.push(finding));
  const checkpoints = { recoveryPoint: undefined, logStartOffset: START, highWatermark: undefined };
  const state = { isLive: false, isUnclean: true, isCompacted: false };
  await verifyPartition({ disk, report, directory: "/data/t-0", deep: false, ...checkpoints, ...state });
  return findings.filter(({ severity }) => severity === "damage");
}

for (
  const [limit, config, maxBytes, start] of [
    ["a lower retention.ms", { retentionMs: 850_000 }, Infinity, 150],
    ["a lower retention.bytes", { retentionBytes: 200 * BATCH_BYTES }, Infinity, 100],
    ["a share of the disk", {}, 290 * BATCH_BYTES, 10],
  ] as const
) {
  Deno.test(`${limit} deletes only the oldest records of a single segment, on a nearly full disk`, async () => {
    const disk = new CrashDisk();
    const { log } = await open(disk);
    await fill(log, 300);
    log.config = { ...log.config, ...config, fileDeleteDelayMs: 60_000 };
    const expected = await contentOf(log, start);
    log.segmentBytesLimit = maxBytes / 8;
    disk.freeBytes = 3 * MIB;
    await enforceRetention(log, CLOCK, { maxBytes });
    assert.equal(log.logStartOffset, start);
    assert.equal(log.sizeBytes, (300 - start) * BATCH_BYTES);
    assert.deepEqual(await contentOf(log, start), expected);
    assert(disk.freeBytes > 3 * MIB + (start - 2) * BATCH_BYTES, `${disk.freeBytes} bytes are free`);
    assert.deepEqual(disk.list("/data/t-0").filter(({ name }) => /split|cleaned|deleted/.test(name)), []);
  });
}

Deno.test("retention copies no segment for records that are overdue by less than an eighth of its limit, nor for records that are not replicated", async () => {
  const { log } = await open(new CrashDisk(), { retentionMs: 900_000 });
  await fill(log, 300);
  await enforceRetention(log, retentionAt(1_010_000));
  assert.deepEqual([log.logStartOffset, log.segments.count], [0, 1]);
  log.highWatermark = 150;
  await enforceRetention(log, retentionAt(2_000_000));
  assert.equal(log.logStartOffset, 150);
});

Deno.test("a trim that would copy much to free little leaves the disk after an hour", async () => {
  const { log, time } = await open(new CrashDisk());
  await fill(log, 2_100);
  log.raiseLogStartOffset(3);
  await enforceRetention(log, CLOCK);
  assert.equal(log.segments.first.baseOffset, 0);
  time.advance(3_600_000);
  await enforceRetention(log, CLOCK);
  assert.equal(log.segments.first.baseOffset, 3);
});

Deno.test("splits run one at a time, stay out of the reserve, and leave the disk guard's view unchanged", async () => {
  const disk = new CrashDisk();
  const { log, manager } = await open(disk, { fileDeleteDelayMs: 60_000 });
  const others = [1, 2, 3].map((index) =>
    manager.getOrCreate("t", index, { topicId: ZERO_UUID, config: log.config })
  );
  const logs = [log, ...others];
  for (const one of logs) {
    await fill(one, 300);
    one.raiseLogStartOffset(START);
  }
  const { splits } = manager.context.expiry;
  const [reserveBytes, freeBytes] = [20 * MIB, 24 * MIB];
  splits.reserveOf = () => reserveBytes;
  disk.freeBytes = freeBytes;
  let [leastBytes, leastCountedBytes, mostSplits] = [Infinity, Infinity, 0];
  const splitting = new Set<string>();
  disk.onOperation = (operation, path) => {
    leastBytes = Math.min(leastBytes, disk.freeBytes);
    leastCountedBytes = Math.min(leastCountedBytes, disk.freeBytes + splits.borrowedIn("/data"));
    if (!path.endsWith(SPLIT_MARKER)) return;
    if (operation === "remove") splitting.delete(path);
    else mostSplits = Math.max(mostSplits, splitting.add(path).size);
  };
  await Promise.all(logs.map((one) => enforceRetention(one, CLOCK)));
  assert.equal(mostSplits, 1);
  assert(leastBytes >= reserveBytes, `${leastBytes} bytes were free`);
  // Indexes, snapshots and markers take a few kilobytes.
  assert(leastCountedBytes >= freeBytes - 64 * 1024, `${leastCountedBytes} bytes counted as free`);
  assert(
    disk.freeBytes > freeBytes + logs.length * (START - 1) * BATCH_BYTES,
    `${disk.freeBytes} bytes are free`,
  );
});

Deno.test("a trim leaves the disk also if retention would soon delete its whole segment", async () => {
  const { log } = await open(new CrashDisk(), { retentionMs: 990_000 });
  await fill(log, 100);
  log.raiseLogStartOffset(5);
  await enforceRetention(log, CLOCK);
  assert.equal(log.segments.first.baseOffset, 0, "a follower waits for the whole segment");
  requestSplit(log);
  await enforceRetention(log, CLOCK);
  assert.equal(log.segments.first.baseOffset, 5);
});

Deno.test("a crash at any point of a split loses no kept record and no aborted transaction, and the split is finished later", async () => {
  for (let operations = 0, isInterrupted = true; isInterrupted; operations += 3) {
    const prng = new Prng(operations);
    const disk = new CrashDisk();
    const { log, manager } = await open(disk);
    await fill(log, 150, 7);
    const expected = await contentOf(log, START);
    log.raiseLogStartOffset(START);
    await manager.checkpoint("logStartOffsets");
    disk.freeBytes = 5 * MIB;
    let left = operations;
    disk.onOperation = (operation, path) => {
      if (left-- <= 0) throw new DiskError("io", path, `${operation} ${path}: the machine has crashed`);
    };
    await enforceRetention(log, CLOCK);
    isInterrupted = left < 0;
    assert.deepEqual(await damageIn(disk.afterKill()), [], `after ${operations} operations`);
    const after = await open(prng.chance(0.3) ? disk.afterKill() : disk.crash(() => prng.next()));
    const where = `after ${operations} operations`;
    assert.deepEqual(after.log.integrity.ranges, [], where);
    after.log.highWatermark = after.log.logEndOffset;
    assert.deepEqual(await contentOf(after.log, START), expected, where);
    await enforceRetention(after.log, CLOCK);
    assert.equal(after.log.segments.first.baseOffset, START, where);
    assert.deepEqual(await contentOf(after.log, START), expected, where);
  }
});

Deno.test("the preview of a deletion has the bytes and the time range of the records that go", async () => {
  const prng = new Prng(1);
  const { log } = await open(new CrashDisk(), { segmentBytes: MIB });
  await fill(log, 120);
  for (let round = 0; round < 200; round++) {
    if (round % 20 === 19) log.raiseLogStartOffset(log.logStartOffset + prng.below(10));
    await log.removeDeletedSegments();
    const from = log.logStartOffset;
    const to = from + 1 + prng.below(120 - from);
    const extent = await runSteps(deletionExtent(log, to), { loop: log.context, what: "test" });
    assert.deepEqual(extent, {
      sizeBytes: (to - from) * BATCH_BYTES,
      firstMs: from * 1_000,
      newestMs: (to - 1) * 1_000,
    });
  }
});

Deno.test("whichever bit of a base offset flips, retention deletes only expired records and splits between the right offsets", async () => {
  const [COUNT, EXPIRED, HOUR_MS] = [40, 13, 3_600_000];
  const wrong: string[] = [];
  let splitCount = 0;
  for (let corrupt = 0; corrupt < COUNT; corrupt++) {
    for (let bit = 0; bit < 6; bit++) {
      const disk = new CrashDisk();
      const { log } = await open(disk, { segmentMs: Number.MAX_SAFE_INTEGER });
      for (let offset = 0; offset < COUNT; offset++) {
        appended(log.append(batchOf([VALUE], { timestamp: offset * HOUR_MS }), { leaderEpoch: 0 }));
      }
      await log.flush();
      log.highWatermark = COUNT;
      disk.open(log.active.path(".log")).write(
        new Uint8Array([corrupt ^ 1 << bit]),
        corrupt * BATCH_BYTES + 7,
      );
      log.config = { ...log.config, retentionMs: (COUNT - EXPIRED) * HOUR_MS };
      log.segmentBytesLimit = 2 * BATCH_BYTES;
      await enforceRetention(log, retentionAt(COUNT * HOUR_MS), { maxBytes: Infinity });
      if (log.segments.first.baseOffset > 0) splitCount++;
      const place = `bit ${bit} of batch ${corrupt}`;
      if (log.logStartOffset > EXPIRED) wrong.push(`${place}: the log starts at ${log.logStartOffset}`);
      for (const segment of log.segments.list) {
        const [count, from, to] = [segment.sizeBytes / BATCH_BYTES, segment.baseOffset, log.endOf(segment)];
        if (count !== to - from) wrong.push(`${place}: ${count} batches lie between ${from} and ${to}`);
      }
    }
  }
  assert.deepEqual(wrong, []);
  assert(splitCount >= 6 * (EXPIRED - 3), `only ${splitCount} logs were split`);
});
