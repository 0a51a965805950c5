/** A disk that is full or fails: what was there stays readable as long as it can, and nothing half written stays. */

import assert from "node:assert/strict";
import { offsetForTimestamp } from "../../../../src/engine/log/read/list_offsets.ts";
import { enforceRetention } from "../../../../src/engine/log/retention/retention.ts";
import { DiskError, type DiskErrorCode } from "../../../../src/common/platform/disk.ts";
import { txnMarkerBatch } from "../../../../src/common/records/txn_marker.ts";
import { runSteps } from "../../../../src/common/core/work/runner.ts";
import type { BatchView } from "../../../../src/common/records/batch.ts";
import { scanBatches } from "../../../../src/engine/log/segments/segment_scan.ts";
import { CrashDisk, type Operation } from "../../../harness/crash_disk.ts";
import {
  appended,
  batchOf,
  bytesOf,
  ManualTime,
  openTinyLog,
  readAll,
  retentionAt,
} from "../../../harness/log_world.ts";
import { loadNewestSnapshot, snapshotsIn } from "../../../../src/engine/log/producers/producer_replay.ts";
import { ProducerState } from "../../../../src/engine/log/producers/producer_state.ts";

const leader = { leaderEpoch: 0 };

function failOn(
  disk: CrashDisk,
  operation: Operation,
  pattern: RegExp,
  code: DiskErrorCode = "io",
): void {
  disk.onOperation = (each, path) => {
    if (each === operation && pattern.test(path)) {
      throw new DiskError(code, path, `${each} ${path}: made to fail`);
    }
  };
}

Deno.test("on a full disk appends are refused and reads work, and appends resume once there is free space", async () => {
  const disk = new CrashDisk();
  const { log, events } = await openTinyLog(disk);
  appended(log.append(batchOf(["kept"]), leader));
  disk.freeBytes = 100;
  const refusal = log.append(batchOf(["x".repeat(200)]), leader);
  assert.equal(refusal.error, "no-space");
  assert.deepEqual([log.logEndOffset, log.offline, (await readAll(log)).length], [1, null, 1]);
  disk.freeBytes = 10_000;
  assert.equal(appended(log.append(batchOf(["again"]), leader)).baseOffset, 1);
  assert.deepEqual(events.filter(({ kind }) => kind === "offline"), []);
  const again = await openTinyLog(disk.afterKill());
  assert.equal(again.log.logEndOffset, 2);
});

Deno.test("a segment roll on a full disk fails the append and leaves the log unchanged, and a later append succeeds", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, { config: { segmentBytes: 200 } });
  appended(log.append(batchOf(["x".repeat(100)]), leader));
  failOn(disk, "open", /00001\.log$/, "no-space");
  assert.equal(log.append(batchOf(["y".repeat(100)]), leader).error, "no-space");
  assert.deepEqual([log.segments.count, log.active.sealed, log.logEndOffset], [1, false, 1]);
  disk.onOperation = () => {};
  assert.equal(appended(log.append(batchOf(["y".repeat(100)]), leader)).baseOffset, 1);
  assert.equal(log.segments.count, 2);
});

Deno.test("on a full disk a log can be flushed and read, and its auxiliary files are written once there is space", async () => {
  const disk = new CrashDisk();
  const time = new ManualTime();
  const { log } = await openTinyLog(disk, {}, { time });
  appended(log.append(batchOf(["kept"]), leader));
  disk.freeBytes = 0;
  log.roll();
  assert.equal(await log.flush(), true);
  await log.flusher.idle();
  log.tail.clear();
  assert.deepEqual([log.offline, log.recoveryPoint, (await readAll(log)).length], [null, 0, 1]);
  disk.freeBytes = 10_000;
  time.advance(1000);
  await log.flusher.idle();
  assert.deepEqual([log.recoveryPoint, await log.close()], [1, true]);
});

Deno.test("close() of a log that was rolled on a full disk reports an unclean close", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  appended(log.append(batchOf(["kept"]), leader));
  disk.freeBytes = 0;
  log.roll();
  assert.equal(await log.close(), false);
});

Deno.test("retention deletes expired closed segments even if the disk is too full to create a new segment", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, { config: { segmentBytes: 200, retentionMs: 1 } });
  for (let count = 0; count < 3; count++) appended(log.append(batchOf(["x".repeat(100)]), leader));
  log.highWatermark = 3;
  failOn(disk, "open", /00003\.log$/, "no-space");
  await enforceRetention(log, retentionAt(100_000));
  assert.deepEqual([log.offline, log.logStartOffset], [null, 2]);
  disk.onOperation = () => {};
  await enforceRetention(log, retentionAt(100_000));
  assert.equal(log.logStartOffset, 3);
});

Deno.test("with too many open files, reads fail with a storage error, and succeed again once files can be opened", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  for (let count = 0; count < 40; count++) appended(log.append(batchOf(["x"], { timestamp: count }), leader));
  await log.flush();
  await log.flusher.idle();
  log.tail.clear();
  for (const segment of log.segments.list) segment.giveUp();
  failOn(disk, "open", /^/, "too-many-files");
  const read = log.read(0, 100, { upTo: 40, minOneBatch: true });
  assert.equal(read.kind === "cold" && (await read.load()).kind, "storage-error");
  assert.equal(await offsetForTimestamp(log, 3), "storage-error");
  disk.onOperation = () => {};
  assert.equal((await readAll(log)).length, 40);
  assert.deepEqual(await offsetForTimestamp(log, 3), { timestampMs: 3, offset: 3, leaderEpoch: 0 });
});

for (const operation of ["open", "sync directory"] as const) {
  Deno.test(`a flush whose ${operation} fails with too many open files is retried, and the log stays online`, async () => {
    const disk = new CrashDisk();
    const time = new ManualTime();
    const { log } = await openTinyLog(disk, {}, { time });
    appended(log.append(batchOf(["kept"]), leader));
    log.active.giveUp();
    failOn(disk, operation, /^/, "too-many-files");
    const flushed = log.flush();
    await log.flusher.idle();
    assert.deepEqual([log.offline, log.flushedOffset], [null, 0]);
    const synced = new Set<string>();
    disk.onOperation = (each, path) => void (each === "sync directory" && synced.add(path));
    time.advance(1000);
    assert.equal(await flushed, true);
    assert.ok(synced.has(log.directory));
  });
}

Deno.test("the flusher of an offline log stops, even if retention rolls the log afterwards", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  appended(log.append(batchOf(["expired"]), leader));
  log.fail(new DiskError("io", log.directory, "made to fail"));
  log.expireTo(1, 0);
  await log.flusher.idle();
  assert.deepEqual([log.segments.count, log.recoveryPoint], [2, 0]);
});

Deno.test("a failed write takes the log offline, after which appends, reads and offset lookups return a storage error", async () => {
  const disk = new CrashDisk();
  const { log, events } = await openTinyLog(disk);
  appended(log.append(batchOf(["kept"]), leader));
  await log.flush();
  failOn(disk, "write", /\.log$/);
  assert.equal(log.append(batchOf(["lost"]), leader).error, "storage-error");
  assert.equal(log.append(batchOf(["lost"]), leader).error, "storage-error");
  assert.equal(log.read(0, 100, { upTo: 1, minOneBatch: true }).kind, "storage-error");
  assert.equal(await log.flushedTo(2), false);
  assert.equal(await log.flushedTo(1), true, "what was flushed before is");
  assert.equal(await offsetForTimestamp(log, 0), "storage-error");
  assert.equal(events.filter(({ kind }) => kind === "offline").length, 1);
  assert.equal(await log.close(), false);
  assert.equal((await openTinyLog(disk.afterKill())).log.logEndOffset, 1);
});

Deno.test("a failed sync takes the log offline, because its data may be lost even if the next sync succeeds", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  appended(log.append(batchOf(["a"]), leader));
  failOn(disk, "sync", /\.log$/);
  assert.equal(await log.flush(), false);
  assert.equal(log.offline?.code, "io");
  disk.onOperation = () => {};
  assert.equal(log.append(batchOf(["b"]), leader).error, "storage-error");
});

Deno.test("a log flush fails if the fsync of the partition directory fails", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  appended(log.append(batchOf(["a"]), leader));
  failOn(disk, "sync directory", /^/);
  assert.equal(await log.flush(), false);
});

Deno.test("a read error fails the read and takes the log offline", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  appended(log.append(batchOf(["a"]), leader));
  log.tail.clear();
  failOn(disk, "read", /\.log$/);
  const read = log.read(0, 100, { upTo: 1, minOneBatch: true });
  assert.equal(read.kind === "cold" && (await read.load()).kind, "storage-error");
  assert.equal(log.offline?.code, "io");
});

Deno.test("a corrupt batch in an old segment fails only the reads that reach it", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, { config: { segmentBytes: 300, indexIntervalBytes: 4096 } });
  for (let count = 0; count < 8; count++) appended(log.append(batchOf(["x".repeat(50)]), leader));
  await log.flush();
  log.tail.clear();
  const first = log.segments.first;
  disk.open(first.path(".log")).write(new Uint8Array([9]), first.sizeBytes / 2 + 16);
  const load = async (offset: number) => {
    const read = log.read(offset, 200, { upTo: 8, minOneBatch: true });
    return read.kind === "cold" ? (await read.load()).kind : read.kind;
  };
  assert.deepEqual(
    [await load(0), await load(1), await load(2), await load(7)],
    ["records", "corrupt-message", "records", "records"],
  );
  assert.equal(log.offline, null);
});

Deno.test("whichever bit of a batch flips, the corrupt batch is never served", async () => {
  const disk = new CrashDisk();
  const { log, events } = await openTinyLog(disk, { config: { indexIntervalBytes: 4096 } });
  for (const leaderEpoch of [2, 2, 3, 3]) appended(log.append(batchOf(["one", "two"]), { leaderEpoch }));
  await log.flush();
  log.tail.clear();
  const file = disk.open(log.active.path(".log"));
  const size = log.active.sizeBytes / 4;
  const written = new Uint8Array(size * 4);
  file.readNow(written, 0);
  const loaded = async (offset: number, checkEpochs: boolean) => {
    const read = log.read(offset, 10_000, { upTo: 8, minOneBatch: true, checkEpochs });
    const answer = read.kind === "cold" ? await read.load() : read;
    return answer.kind === "records" ? bytesOf(answer.records) : new Uint8Array(0);
  };
  const given: string[] = [];
  for (let bit = size * 8; bit < size * 16; bit++) {
    const at = bit >> 3;
    const flipped = new Uint8Array([written[at]! ^ 1 << (bit & 7)]);
    file.write(flipped, at);
    for (const offset of [0, 2, 3, 4]) {
      const isEpoch = at >= size + 12 && at < size + 16;
      const bytes = await loaded(offset, isEpoch);
      const from = (offset >> 1) * size;
      if (bytes.some((byte, index) => byte !== written[from + index])) given.push(`bit ${bit} at ${offset}`);
    }
    file.write(written.subarray(at, at + 1), at);
  }
  assert.deepEqual(given, []);
  assert.deepEqual((await loaded(0, true)).length, size * 4);
  assert.equal(events.filter(({ kind }) => kind === "damaged").length, 1, "it is told once");
});

Deno.test("recovery reports a decreasing leader epoch as corruption and truncates no record", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  for (let count = 0; count < 4; count++) appended(log.append(batchOf(["x"]), { leaderEpoch: 3 }));
  await log.flush();
  const { sizeBytes } = log.active;
  // The high byte of the second batch's leader epoch: no checksum covers it.
  disk.open(log.active.path(".log")).write(new Uint8Array([1]), sizeBytes / 4 + 12);
  let losses = 0;
  const again = await openTinyLog(disk.afterKill(), { onLoss: () => losses++ });
  // Both neighbours contradict that epoch.
  assert.deepEqual([again.log.logEndOffset, again.log.epochs.entries], [4, [{ epoch: 3, startOffset: 0 }]]);
  assert.deepEqual([again.log.repair.corruption, losses], ["leader epoch 3 follows 16777219 at offset 2", 1]);
});

Deno.test("recovery after a kill reports data loss if the producer id of a transaction marker is corrupt on disk", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  const producer = { producerId: 7, producerEpoch: 0 };
  appended(log.append(batchOf(["x"], { ...producer, baseSequence: 0, isTransactional: true }), leader));
  const markerAt = log.active.sizeBytes;
  const marker = txnMarkerBatch({ ...producer, coordinatorEpoch: 0, committed: false, timestamp: 1000 });
  appended(log.append(marker, { ...leader, origin: "coordinator" }));
  await log.flush();
  // The last byte of its producer id: the transaction would go on, and its next marker might commit all of it.
  disk.open(log.active.path(".log")).write(new Uint8Array([8]), markerAt + 50);
  let losses = 0;
  const again = await openTinyLog(disk.afterKill(), { lastEnd: "killed", onLoss: () => losses++ });
  const corruption = "the control batch at offset 1 is corrupt";
  assert.deepEqual([again.log.logEndOffset, again.log.repair.corruption, losses], [2, corruption, 1]);
});

Deno.test("a truncation that meets a corrupt batch leaves the log unchanged and reports the corruption", async () => {
  // The magic byte, and what says how many offsets the batch takes.
  for (const [at, corruption] of [[16, 66], [23, 1]] as const) {
    const disk = new CrashDisk();
    const { log, events } = await openTinyLog(disk, { config: { indexIntervalBytes: 0 } });
    for (let count = 0; count < 4; count++) appended(log.append(batchOf(["x"]), leader));
    await log.flush();
    const { sizeBytes } = log.active;
    // The search for offset 3 begins at the third batch.
    disk.open(log.active.path(".log")).write(new Uint8Array([corruption]), sizeBytes / 2 + at);
    await log.truncateTo(3);
    assert.deepEqual([log.logEndOffset, log.active.sizeBytes, log.isBusy], [4, sizeBytes, false]);
    assert.equal(events.filter(({ kind }) => kind === "damaged").length, 1);
  }
});

Deno.test("whichever bit of a base offset flips, a truncation ends the log between two batches and hides no loss", async () => {
  const BATCHES = 7;
  const wrong: string[] = [];
  for (const indexIntervalBytes of [0, 150, 4096]) {
    for (let corrupt = 0; corrupt < BATCHES; corrupt++) {
      for (let bit = 0; bit < 6; bit++) {
        for (let kept = 1; kept < BATCHES; kept++) {
          const disk = new CrashDisk();
          const { log, events } = await openTinyLog(disk, { config: { indexIntervalBytes } });
          for (let count = 0; count < BATCHES; count++) appended(log.append(batchOf(["x", "y"]), leader));
          await log.flush();
          const size = log.active.sizeBytes / BATCHES;
          disk.open(log.active.path(".log")).write(
            new Uint8Array([2 * corrupt ^ 1 << bit]),
            corrupt * size + 7,
          );
          await log.truncateTo(2 * kept);
          const endsAfter = (count: number) =>
            log.logEndOffset === 2 * count && log.active.sizeBytes === count * size;
          const isRefused = endsAfter(BATCHES) && events.some(({ kind }) => kind === "damaged");
          const lacksCorrupt = corrupt === kept - 1 && endsAfter(corrupt) &&
            log.integrity.expectedEnd === 2 * kept;
          if (endsAfter(kept) || isRefused || lacksCorrupt) continue;
          wrong.push(
            `interval ${indexIntervalBytes}, bit ${bit} of batch ${corrupt}, ${kept} to keep: ` +
              `${log.active.sizeBytes / size} batches end at ${log.logEndOffset}`,
          );
        }
      }
    }
  }
  assert.deepEqual(wrong, []);
});

Deno.test("reopening a cleanly closed log whose last batch is missing from the segment file reports data loss", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  for (let count = 0; count < 4; count++) appended(log.append(batchOf(["x"]), leader));
  await log.close();
  const file = disk.open("/data/t-0/00000000000000000000.log");
  file.write(new Uint8Array([9]), file.size / 4 * 3 + 16);
  let losses = 0;
  const { log: again } = await openTinyLog(disk, {
    lastEnd: "closed",
    recoveryPoint: 4,
    highWatermark: 4,
    onLoss: () => losses++,
  });
  assert.deepEqual([again.logEndOffset, losses], [3, 1]);
});

Deno.test("a corrupt offset index of a closed segment is rebuilt on read, and all records stay readable", async () => {
  const disk = new CrashDisk();
  const { log, events } = await openTinyLog(disk);
  for (let count = 0; count < 40; count++) appended(log.append(batchOf([`value ${count}`]), leader));
  await log.flush();
  await log.flusher.idle();
  log.tail.clear();
  const [first, second] = log.segments.list;
  first!.giveUp();
  second!.giveUp();
  const index = disk.open(first!.path(".index"));
  index.write(new Uint8Array([0, 0, 0, 1, 0, 0, 0, 7]), 0);
  disk.remove(second!.path(".timeindex"));
  assert.equal((await readAll(log)).length, 40);
  assert.equal(events.some(({ kind }) => kind === "rebuilt"), true);
});

Deno.test("a last index entry with too high an offset does not stop appends (seed 2020028)", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  appended(log.append(batchOf(["first"]), leader));
  log.active.indexes!.offsets.append(1 << 27, 0);
  for (let count = 0; count < 40; count++) appended(log.append(batchOf([`value ${count}`]), leader));
  assert.equal((await readAll(log)).length, 41);
});

Deno.test("deleting segments at any moment of a flush leaves the log online", async () => {
  for (let moment = 0; moment < 60; moment++) {
    const time = new ManualTime();
    const { log } = await openTinyLog(new CrashDisk(), {}, { time });
    for (let count = 0; count < 40; count++) appended(log.append(batchOf([`value ${count}`]), leader));
    const flushed = log.flush();
    for (let turn = 0; turn < moment; turn++) await Promise.resolve();
    log.raiseLogStartOffset(log.active.baseOffset, { deleteDelayMs: 0 });
    time.advance(1);
    assert.equal(await flushed, true, `moment ${moment}`);
    await log.flusher.idle();
    assert.deepEqual([log.offline, log.segments.count], [null, 1], `moment ${moment}`);
  }
});

Deno.test("a log that goes offline during a flush does not advance its recovery point past an incompletely flushed segment", async () => {
  for (let moment = 0; moment < 60; moment++) {
    const disk = new CrashDisk();
    const { log } = await openTinyLog(disk);
    for (let count = 0; count < 40; count++) appended(log.append(batchOf([`value ${count}`]), leader));
    void log.flush();
    for (let turn = 0; turn < moment; turn++) await Promise.resolve();
    log.takeOffline(new DiskError("io", "/", "another log's disk error"));
    await log.flusher.idle();
    const at = log.segments.list.findIndex((segment) => !disk.exists(segment.path(".timeindex")));
    const firstUnfinished = log.segments.list[at]!;
    assert.ok(log.recoveryPoint <= firstUnfinished.baseOffset, `moment ${moment}: ${log.recoveryPoint}`);
  }
});

Deno.test("a producer snapshot is not deleted when reading it fails with too many open files", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk);
  appended(log.append(batchOf(["a"], { producerId: 7, producerEpoch: 0, baseSequence: 0 }), leader));
  await log.close();
  const { context, directory } = log;
  const producers = new ProducerState();
  disk.readFile = (path) => {
    throw new DiskError("too-many-files", path, "too many open files");
  };
  assert.throws(() => loadNewestSnapshot(context, directory, { producers, snapshots: [1] }), {
    code: "too-many-files",
  });
  assert.deepEqual(snapshotsIn(context, directory), [1]);
});

Deno.test("a scan from an index entry accepts the same batches as a scan from the start, whichever offset is wrong", async () => {
  const BATCHES = 6;
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, { config: { indexIntervalBytes: 0 } });
  for (let count = 0; count < BATCHES; count++) appended(log.append(batchOf(["x", "y"]), leader));
  await log.flush();
  const segment = log.active;
  const size = segment.sizeBytes / BATCHES;
  const scanned = async (from: number) => {
    const found: number[][] = [];
    const onBatch = (batch: BatchView, position: number) => void found.push([position, batch.baseOffset]);
    await runSteps(scanBatches(segment, { from, onBatch }), { loop: log.context, what: "test" });
    return found;
  };
  const compare = async (what: string) => {
    const all = await scanned(0);
    for (let from = size; from < segment.sizeBytes; from += size) {
      assert.deepEqual(
        await scanned(from),
        all.filter(([position]) => position! >= from),
        `${what}, from ${from}`,
      );
    }
  };
  const file = disk.open(segment.path(".log"));
  for (let corrupt = 0; corrupt < BATCHES; corrupt++) {
    for (let bit = 0; bit < 6; bit++) {
      file.write(new Uint8Array([2 * corrupt ^ 1 << bit]), corrupt * size + 7);
      await compare(`bit ${bit} of batch ${corrupt}`);
    }
    file.write(new Uint8Array([2 * corrupt]), corrupt * size + 7);
  }
  // Kafka writes one entry for all batches of an append: the last offset of the last, and the position of the first.
  const { offsets } = segment.indexes!;
  offsets.truncateToPosition(0);
  offsets.append(5, size);
  offsets.append(12, 5 * size);
  await compare("entries that contradict intact batches");
  assert.equal((await scanned(size)).length, BATCHES - 1);
});
