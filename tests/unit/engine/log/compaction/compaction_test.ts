/** Compaction compared with a simple model over random histories, and what it leaves alone. */

import assert from "node:assert/strict";
import { offsetForTimestamp, offsetOfMaxTimestamp } from "../../../../../src/engine/log/read/list_offsets.ts";
import type { Long } from "../../../../../src/common/core/bytes/long.ts";
import { ByteQuota } from "../../../../../src/common/core/work/byte_quota.ts";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/bytes.ts";
import { Prng } from "../../../../simulator/prng.ts";
import { type CompactionResult, compactLog } from "../../../../../src/engine/log/compaction/compaction.ts";
import { planCompaction } from "../../../../../src/engine/log/compaction/compaction_plan.ts";
import type { LogConfig } from "../../../../../src/engine/log/log_config.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { enforceRetention } from "../../../../../src/engine/log/retention/retention.ts";
import { batches, verifyBatch } from "../../../../../src/common/records/batch.ts";
import { BatchBuilder, type BatchOptions } from "../../../../../src/common/records/batch_builder.ts";
import { controlKey, endTxnMarkerValue } from "../../../../../src/common/records/control_record.ts";
import { recordsOf } from "../../../../../src/common/records/record.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import {
  appended,
  batchOf,
  ManualTime,
  openTinyLog,
  readAll,
  retentionAt,
} from "../../../../harness/log_world.ts";
import { txnMarkerBatch } from "../../../../../src/common/records/txn_marker.ts";

const DELETE_RETENTION_MS = 10_000;
const LARGE_MAP_BYTES = 1 << 20;

async function open(disk: CrashDisk, time = new ManualTime(), config: Partial<LogConfig> = {}) {
  const compacted = {
    segmentBytes: 600,
    cleanupCompact: true,
    deleteRetentionMs: DELETE_RETENTION_MS,
    fileDeleteDelayMs: 0,
  };
  const options = { config: { ...compacted, ...config }, recoveryPoint: Number.MAX_SAFE_INTEGER };
  const world = { time, producerIdExpirationMs: Number.MAX_SAFE_INTEGER };
  return { ...await openTinyLog(disk, options, world), time };
}

/** Compacts all that is flushed and replicated. */
async function compact(log: PartitionLog, mapBytes = LARGE_MAP_BYTES): Promise<CompactionResult> {
  await log.flush();
  await log.flusher.idle();
  log.highWatermark = log.logEndOffset;
  const plan = await planCompaction(log, log.context.clock.wallMs());
  return await compactLog(log, plan, { mapBytes });
}

interface Kept {
  readonly offset: number;
  readonly key: string | null;
  readonly value: string | null;
  readonly timestamp: Long;
  readonly header: string | null;
}

interface ModelRecord extends Kept {
  /** When a tombstone may go; null while compaction has not met it. */
  horizonMs: number | null;
}

const text = (bytes: Uint8Array | null | undefined) =>
  bytes === null || bytes === undefined ? null : new TextDecoder().decode(bytes);
const bytes = (value: string | null) => value === null ? null : encodeUtf8(value);

async function recordsIn(log: PartitionLog): Promise<Kept[]> {
  const found: Kept[] = [];
  for (const batch of await readAll(log)) {
    assert.equal(verifyBatch(batch.bytes, batch.at), null);
    if (batch.isControl) continue;
    for (const { offset, key, value, timestamp, headers } of recordsOf(batch)) {
      found.push({ offset, key: text(key), value: text(value), timestamp, header: text(headers[0]?.value) });
    }
  }
  return found;
}

/** Appends a batch of records of some keys, some of them tombstones. */
function appendRandom(log: PartitionLog, prng: Prng, model: ModelRecord[], options: BatchOptions = {}): void {
  const builder = new BatchBuilder({ compression: prng.pick(["none", "none", "gzip", "lz4"]), ...options });
  const first = log.logEndOffset;
  for (let index = 0; index <= prng.below(4); index++) {
    const record: ModelRecord = {
      offset: first + index,
      key: `key ${prng.below(40)}`,
      value: prng.chance(0.25) ? null : "v".repeat(prng.below(60)) + first,
      timestamp: 1000 + prng.below(1000),
      header: prng.chance(0.3) ? `h${first}` : null,
      horizonMs: null,
    };
    const headers = record.header === null ? [] : [{ key: "h", value: bytes(record.header) }];
    builder.append({
      timestamp: record.timestamp,
      key: bytes(record.key),
      value: bytes(record.value),
      headers,
    });
    model.push(record);
  }
  appended(log.append(builder.build(), { leaderEpoch: 1 }));
}

/** What a pass over everything below `end` leaves. */
function compactModel(
  model: readonly ModelRecord[],
  range: { from: number; end: number },
  nowMs: number,
): ModelRecord[] {
  const last = new Map<string, number>();
  for (const { key, offset } of model) if (offset >= range.from && offset < range.end) last.set(key!, offset);
  return model.filter((record) => {
    if (record.offset >= range.end) return true;
    if (record.offset < (last.get(record.key!) ?? -1)) return false;
    return record.value !== null || record.horizonMs === null || nowMs < record.horizonMs;
  });
}

const plain = (model: readonly ModelRecord[]) => model.map(({ horizonMs: _, ...record }) => record);

Deno.test("compaction of random logs keeps the same records as a reference model, whether it takes one pass or several", async () => {
  for (let seed = 1; seed <= 60; seed++) {
    const prng = new Prng(seed);
    const { log, time } = await open(new CrashDisk());
    let model: ModelRecord[] = [];
    for (let round = 0; round < 4; round++) {
      for (let count = 5 + prng.below(20); count > 0; count--) appendRandom(log, prng, model);
      const from = log.firstDirtyOffset;
      const nowMs = time.nowMs;
      const result = await compact(log, prng.pick([1, 1, LARGE_MAP_BYTES]));
      assert.equal(result.outcome, "done");
      assert.equal(
        result.firstDirtyOffset > from || (log.segments.list.at(-2)?.baseOffset ?? 0) <= from,
        true,
        "passes get on",
      );
      model = compactModel(model, { from, end: result.firstDirtyOffset }, nowMs);
      assert.deepEqual(await recordsIn(log), plain(model), `seed ${seed} round ${round}`);
      await noteTombstones(log, model, nowMs);
      if (prng.chance(0.5)) time.advance(DELETE_RETENTION_MS);
    }
    assert.equal(log.sizeBytes, log.segments.list.reduce((sum, segment) => sum + segment.sizeBytes, 0));
  }
});

/** The retention of a tombstone begins once its whole batch is compacted, so that the deleted values are gone. */
async function noteTombstones(
  log: PartitionLog,
  model: readonly ModelRecord[],
  nowMs: number,
): Promise<void> {
  const end =
    (await readAll(log)).findLast(({ nextOffset }) => nextOffset <= log.firstDirtyOffset)?.nextOffset ?? 0;
  for (const record of model) {
    if (record.value === null && record.offset < end) record.horizonMs ??= nowMs + DELETE_RETENTION_MS;
  }
}

Deno.test("a compacted log reopens, is readable from every offset, and supports lookups by time", async () => {
  const prng = new Prng(7);
  const disk = new CrashDisk();
  const { log } = await open(disk);
  const model: ModelRecord[] = [];
  for (let count = 0; count < 80; count++) appendRandom(log, prng, model);
  const before = log.sizeBytes;
  await compact(log);
  assert.equal(log.sizeBytes < before, true);
  const count = log.segments.count;
  const plan = await planCompaction(log, log.context.clock.wallMs());
  await compactLog(log, { ...plan, firstDirtyOffset: 0 }, { mapBytes: LARGE_MAP_BYTES });
  assert.equal(log.segments.count < count, true, "segments that have become small become one");
  const expected = await recordsIn(log);
  const { log: again } = await open(disk.afterKill());
  assert.deepEqual(await recordsIn(again), expected);
  assert.equal(again.logEndOffset, log.logEndOffset);
  for (let offset = 0; offset < log.logEndOffset; offset += 3) {
    const read = again.read(offset, 10_000, { upTo: again.logEndOffset, minOneBatch: true });
    const loaded = read.kind === "cold" ? await read.load() : read;
    assert.equal(
      loaded.kind === "records" && loaded.records.byteLength > 0,
      true,
      "a gap leads to what follows it",
    );
  }
  const at = expected.find(({ timestamp }) => timestamp >= 1500)!;
  const found = await offsetForTimestamp(again, 1500) as { offset: number };
  assert.equal(found.offset, at.offset);
});

Deno.test("only records that are replicated, durable, old enough and in closed segments are compacted", async () => {
  const prng = new Prng(3);
  const { log, time } = await open(new CrashDisk());
  const model: ModelRecord[] = [];
  for (let count = 0; count < 40; count++) appendRandom(log, prng, model);
  await log.flush();
  await log.flusher.idle();
  const boundOf = async () => (await planCompaction(log, time.nowMs)).firstUncleanableOffset;
  assert.equal(await boundOf(), 0, "nothing is replicated");
  log.highWatermark = log.logEndOffset;
  assert.equal(await boundOf(), log.active.baseOffset);
  const second = log.segments.list[1]!.baseOffset;
  log.highWatermark = second + 1;
  assert.equal(await boundOf(), second, "only whole segments");
  log.highWatermark = log.logEndOffset;
  log.config = { ...log.config, minCompactionLagMs: time.nowMs };
  assert.equal(await boundOf(), 0, "records are safe for min.compaction.lag.ms");
});

Deno.test("for `min.compaction.lag.ms`, records without timestamps use their segment's modification time", async () => {
  const disk = new CrashDisk();
  const { log, time } = await open(disk, new ManualTime(), { minCompactionLagMs: 1000 });
  disk.modifiedAtMs = time.nowMs;
  for (let count = 0; count < 20; count++) {
    appended(log.append(batchOf(["x".repeat(60)], { key: "k", timestamp: -1 }), { leaderEpoch: 0 }));
  }
  assert.equal((await compact(log)).recordsRead, 0);
  time.advance(2000);
  assert.equal((await compact(log)).recordsRead > 0, true);
});

Deno.test("a segment that compaction has emptied does not block the retention of older records after it", async () => {
  const config = { cleanupDelete: true, retentionMs: 1000, segmentBytes: 200 };
  const { log, time } = await open(new CrashDisk(), new ManualTime(), config);
  for (const [leaderEpoch, key] of ["a", "a", "a", "b", "c"].entries()) {
    const batch = batchOf(["x".repeat(100)], { key, timestamp: time.nowMs });
    appended(log.append(batch, { leaderEpoch }));
  }
  time.advance(900);
  assert.equal((await compact(log)).recordsKept, 2);
  assert.equal(log.segments.first.maxTimestamp, -1);
  time.advance(200);
  await enforceRetention(log, retentionAt(time.nowMs));
  assert.equal(log.logStartOffset, log.logEndOffset);
});

Deno.test("compaction keeps the batch with a producer's last sequence number as an empty batch after removing its records", async () => {
  const disk = new CrashDisk();
  const { log } = await open(disk);
  const append = (value: string, options: BatchOptions = {}) => {
    const builder = new BatchBuilder(options);
    builder.append({ timestamp: 1000, key: encodeUtf8("k"), value: encodeUtf8(value) });
    return appended(log.append(builder.build(), { leaderEpoch: 0 }));
  };
  append("first", { producerId: 9, producerEpoch: 0, baseSequence: 0 });
  append("second", { producerId: 9, producerEpoch: 0, baseSequence: 1 });
  for (let count = 0; count < 12; count++) append("x".repeat(100));
  await compact(log);
  const batches = await readAll(log);
  assert.deepEqual(
    batches.slice(0, 1).map((batch) => [batch.baseOffset, batch.recordsCount, batch.baseSequence]),
    [[
      1,
      0,
      1,
    ]],
  );
  for (const { name } of disk.list("/data/t-0")) {
    if (name.endsWith(".snapshot")) disk.remove(`/data/t-0/${name}`);
  }
  const { log: again } = await open(disk.afterKill());
  assert.equal(again.producers.find(9)?.lastSequence, 1, "the state can be rebuilt from what is left");
});

/** A marker of producer 5. */
function marker(type: "Abort" | "Commit"): Uint8Array {
  const builder = new BatchBuilder({
    producerId: 5,
    producerEpoch: 0,
    isControl: true,
    isTransactional: true,
  });
  builder.append({ timestamp: 1000, key: controlKey(type), value: endTxnMarkerValue(0) });
  return builder.build();
}

Deno.test("compaction removes aborted records without letting them supersede committed values, and removes their markers only later", async () => {
  const { log, time } = await open(new CrashDisk());
  let sequence = 0;
  const append = (key: string, value: string, isTransactional = false) => {
    const producer = isTransactional
      ? { producerId: 5, producerEpoch: 0, baseSequence: sequence++, isTransactional }
      : {};
    const builder = new BatchBuilder(producer);
    builder.append({ timestamp: 1000, key: encodeUtf8(key), value: encodeUtf8(value) });
    appended(log.append(builder.build(), { leaderEpoch: 0 }));
  };
  const end = (type: "Abort" | "Commit") =>
    appended(log.append(marker(type), { leaderEpoch: 0, origin: "coordinator" }));
  append("a", "kept");
  append("a", "aborted", true);
  end("Abort");
  append("b", "committed", true);
  end("Commit");
  append("a", "open", true);
  const fill = () => {
    for (let count = 0; count < 10; count++) append("filler", "x".repeat(100));
  };
  fill();
  await compact(log);
  assert.equal((await recordsIn(log)).length, 14, "an open transaction holds everything behind it back");
  end("Abort");
  fill();
  const markersLeft = async () =>
    (await readAll(log)).filter((batch) => batch.isControl).map((batch) => batch.baseOffset);
  await compact(log);
  const left = (await recordsIn(log)).filter(({ key }) => key !== "filler");
  assert.deepEqual(left.map(({ key, value }) => [key, value]), [["a", "kept"], ["b", "committed"]]);
  assert.deepEqual(await markersLeft(), [2, 4, 16]);
  time.advance(DELETE_RETENTION_MS);
  append("b", "newer");
  fill();
  await compact(log);
  assert.deepEqual(await markersLeft(), [4, 16], "that of b is without records only now");
  time.advance(DELETE_RETENTION_MS);
  fill();
  await compact(log);
  assert.deepEqual(await markersLeft(), [16], "that of a batch that stays");
  const empty = (await readAll(log)).filter((batch) => batch.recordsCount === 0 && batch.producerId === 5);
  assert.deepEqual(
    empty.map((batch) => [batch.baseOffset, batch.baseSequence]),
    [[5, 2]],
    "the producer's last sequence",
  );
});

/** What makes the second segment unsound: its last record, or the offset of its last batch but one, two bytes in. */
const corruptions = {
  "its checksum": (size: number, _batchAt: number) => size - 5,
  "an offset that no checksum covers": (_size: number, batchAt: number) => batchAt + 2,
};

for (const [what, placeOf] of Object.entries(corruptions)) {
  Deno.test(`compaction of a corrupt log changes no file and reports the log as uncleanable: ${what}`, async () => {
    const disk = new CrashDisk();
    const { log, events } = await open(disk);
    const prng = new Prng(2);
    for (let count = 0; count < 30; count++) appendRandom(log, prng, []);
    await log.flush();
    const second = log.segments.list[1]!;
    const path = second.path(".log");
    const starts = [...batches(disk.readFile(path))].map(({ at }) => at);
    disk.open(path).write(new Uint8Array([1]), placeOf(second.sizeBytes, starts.at(-2)!));
    const names = () =>
      disk.list("/data/t-0").filter(({ name }) => name.endsWith(".log")).map(({ name }) => name);
    const before = names();
    assert.equal((await compact(log)).outcome, "damaged");
    assert.equal(events.some(({ kind }) => kind === "uncleanable"), true);
    assert.deepEqual(names(), before);
    assert.equal(disk.list("/data/t-0").some(({ name }) => name.includes("cleaned")), false);
  });
}

Deno.test("a follower that replicates a compacted log gets the leader's start offsets for the latest leader epochs (seed 660745)", async () => {
  const { log } = await open(new CrashDisk());
  const key = encodeUtf8("k");
  for (const leaderEpoch of [1, 1, 3, 3, 4, 4, 4, 4]) {
    const builder = new BatchBuilder();
    builder.append({ timestamp: 1, key, value: encodeUtf8("x".repeat(250)) });
    appended(log.append(builder.build(), { leaderEpoch }));
  }
  const { entries } = log.epochs;
  assert.deepEqual(entries.map(({ startOffset }) => startOffset), [0, 2, 4]);
  for (let round = 0; round < 2; round++) {
    await compact(log);
    assert.equal((await recordsIn(log)).filter(({ offset }) => offset < 5).length, 0);
    const { log: copy } = await open(new CrashDisk());
    for (const batch of await readAll(log)) {
      appended(copy.appendAsFollower(batch.bytes.slice(batch.at, batch.at + batch.sizeBytes)));
    }
    assert.deepEqual(copy.epochs.entries.slice(-2), entries.slice(-2));
  }
});

/** A log with two transactions, compacted until nothing more of them goes. */
async function withOldTxns() {
  const { log, time } = await open(new CrashDisk());
  const append = (key: string, options: BatchOptions = {}) =>
    appended(log.append(batchOf(["x".repeat(100)], { key, ...options }), { leaderEpoch: 0 }));
  for (let baseSequence = 0; baseSequence < 12; baseSequence++) {
    append("k", { producerId: 5, producerEpoch: 0, baseSequence, isTransactional: true });
    if (baseSequence % 6 === 5) {
      appended(log.append(marker("Commit"), { leaderEpoch: 0, origin: "coordinator" }));
    }
  }
  for (let pass = 0; pass < 3; pass++) {
    for (let count = 0; count < 10; count++) append("k");
    await compact(log);
    time.advance(DELETE_RETENTION_MS);
  }
  return readAll(log);
}

Deno.test("compaction keeps a transaction marker while a batch of its transaction remains, so no transaction appears open", async () => {
  const open = new Set<Long>();
  let markers = 0;
  for (const batch of await withOldTxns()) {
    if (batch.isControl) open.delete(batch.producerId);
    else if (batch.isTransactional) open.add(batch.producerId);
    if (batch.isControl) markers++;
  }
  assert.deepEqual([[...open], markers], [[], 1]);
});

Deno.test("a log whose transactional batches lost their markers in an earlier version's compaction is still compacted fully", async () => {
  const batches = (await withOldTxns()).filter(({ isControl }) => !isControl);
  assert.ok(batches.some(({ isTransactional }) => isTransactional));
  const { log } = await open(new CrashDisk());
  for (const { view } of batches) appended(log.appendAsFollower(view.slice()));
  log.roll();
  await compact(log);
  assert.deepEqual([log.firstDirtyOffset, (await recordsIn(log)).length], [log.logEndOffset, 1]);
});

Deno.test("compaction removes records without a key that were written before the topic became compacted", async () => {
  const { log } = await open(new CrashDisk());
  log.config = { ...log.config, cleanupCompact: false };
  const builder = new BatchBuilder();
  for (const key of [null, "k", null]) {
    builder.append({ timestamp: 1, key: bytes(key), value: encodeUtf8("x".repeat(100)) });
  }
  appended(log.append(builder.build(), { leaderEpoch: 0 }));
  log.config = { ...log.config, cleanupCompact: true };
  for (let count = 0; count < 3; count++) appendRandom(log, new Prng(count + 1), []);
  log.roll();
  await compact(log);
  assert.equal((await recordsIn(log)).some(({ key }) => key === null), false);
  assert.equal((await recordsIn(log))[0]?.key, "k");
});

Deno.test("fetches skip empty batches for consumers, but not for replicas", async () => {
  const { log } = await open(new CrashDisk());
  const append = (key: string, producerId: number) => {
    const builder = new BatchBuilder({ producerId, producerEpoch: 0, baseSequence: 0 });
    builder.append({ timestamp: 1000, key: encodeUtf8(key), value: encodeUtf8("x".repeat(200)) });
    appended(log.append(builder.build(), { leaderEpoch: 0 }));
  };
  append("first", 1);
  for (let id = 2; id < 20; id++) append("hidden", id);
  append("last", 20);
  for (let id = 21; id < 30; id++) append("hidden", id);
  log.roll();
  await compact(log);
  const read = async (offset: number, skipEmptyBatches: boolean) => {
    const options = { upTo: log.logEndOffset, minOneBatch: true, skipEmptyBatches };
    const cold = log.read(offset, 100, options);
    const found = cold.kind === "cold" ? await cold.load() : cold;
    if (found.kind !== "records") throw new Error(found.kind);
    const bytes = new Uint8Array(found.records.byteLength);
    found.records.writeTo(bytes);
    return [...batches(bytes)].map((batch) => [batch.baseOffset, batch.recordsCount]);
  };
  assert.deepEqual(await read(1, false), [[1, 0]]);
  assert.deepEqual(await read(1, true), [[19, 1]]);
  assert.deepEqual(await read(20, true), [[28, 1]], "the last record of the key that hid all others");
  append("at the end", 30);
  log.roll();
  append("hidden", 31);
  log.roll();
  await compact(log);
  assert.deepEqual(await read(20, true), [[29, 1]]);
  append("hidden", 32);
  log.roll();
  await compact(log);
  assert.deepEqual(await read(30, true), [[31, 1]]);
});

Deno.test("a max-timestamp offset lookup returns the largest timestamp even if compaction removed all records of that batch", async () => {
  const { log } = await open(new CrashDisk());
  const append = (key: string, timestamp: number, options: BatchOptions = {}) => {
    const builder = new BatchBuilder(options);
    builder.append({ timestamp, key: encodeUtf8(key), value: encodeUtf8("x".repeat(200)) });
    appended(log.append(builder.build(), { leaderEpoch: 0 }));
  };
  append("a", 1000);
  append("b", 9000, { producerId: 1, producerEpoch: 0, baseSequence: 0 });
  append("c", 3000);
  append("b", 2000);
  log.roll();
  await compact(log);
  assert.deepEqual((await readAll(log)).map((batch) => batch.recordsCount), [1, 0, 1, 1]);
  const [segment, next] = log.segments.list;
  assert.deepEqual(
    [segment!.maxTimestamp, next!.maxTimestamp],
    [1000, 3000],
    "what has no records has no time",
  );
  // As Kafka has it in its index.
  segment!.maxTimestamp = 9000;
  segment!.maxTimestampOffset = 1;
  assert.deepEqual(await offsetOfMaxTimestamp(log), { timestampMs: 3000, offset: 2, leaderEpoch: 0 });
  assert.equal(await offsetForTimestamp(log, 5000), null);
});

Deno.test("after an interrupted Kafka segment split, recovery keeps the original segment and deletes the incomplete new files", async () => {
  const disk = new CrashDisk();
  const { log } = await open(disk);
  const prng = new Prng(5);
  for (let count = 0; count < 3; count++) appendRandom(log, prng, []);
  await log.close();
  const before = disk.readFile("/data/t-0/00000000000000000000.log");
  const parts = ["00000000000000000000.log.cleaned", "00000000000000000002.log.swap"];
  for (const name of parts) disk.open(`/data/t-0/${name}`, { create: true }).write(before, 0);
  const { log: again } = await open(disk.afterKill());
  assert.equal(again.logEndOffset, log.logEndOffset);
  assert.deepEqual(again.segments.list.map(({ baseOffset }) => baseOffset), [0]);
  assert.deepEqual(disk.list("/data/t-0").filter(({ name }) => /cleaned|swap/.test(name)), []);
});

Deno.test("compressed batches of 1 MiB records are compacted correctly and stay gzip-compressed", async () => {
  const { log } = await open(new CrashDisk(), new ManualTime(), { segmentBytes: 30_000 });
  const value = new Uint8Array(1024 * 1024);
  for (const [round, value0] of [[0, value], [1, null], [2, value]] as const) {
    // The first of ten records is a tombstone in the second batch, which is then written anew.
    const builder = new BatchBuilder({ compression: "gzip" });
    for (let index = 0; index < 10; index++) {
      const key = `key ${round * 4 + index}`;
      builder.append({ timestamp: 1000, key: bytes(key), value: index === 0 ? value0 : value, headers: [] });
    }
    appended(log.append(builder.build(), { leaderEpoch: 1, origin: "coordinator" }));
    log.roll();
  }
  const found: string[] = [];
  assert.equal((await compact(log)).outcome, "done");
  for (const batch of await readAll(log, 1 << 20)) {
    assert.equal(verifyBatch(batch.bytes, batch.at), null);
    assert.equal(batch.compressionId, 1);
    for (const { key, value } of recordsOf(batch)) found.push(`${text(key)}: ${value?.length ?? "gone"}`);
  }
  const kept = (from: number, to: number) =>
    Array.from({ length: to - from }, (_, index) => `key ${from + index}: ${value.length}`);
  assert.deepEqual(found, [...kept(0, 4), "key 4: gone", ...kept(5, 8), ...kept(8, 18)]);
});

/** Time that passes only while somebody sleeps. */
class SleepTime extends ManualTime {
  override sleep(delayMs: number): Promise<void> {
    this.nowMs += delayMs;
    return Promise.resolve();
  }
}

Deno.test("compaction stays within its I/O rate limit", async () => {
  const time = new SleepTime();
  const { log } = await open(new CrashDisk(), time);
  const prng = new Prng(7);
  for (let count = 0; count < 80; count++) appendRandom(log, prng, []);
  await log.flush();
  await log.flusher.idle();
  log.highWatermark = log.logEndOffset;
  const plan = await planCompaction(log, time.clock.wallMs());
  const fromMs = time.nowMs;
  const quota = new ByteQuota(time.clock, () => 100);
  const { bytesRead, bytesWritten } = await compactLog(log, plan, { mapBytes: LARGE_MAP_BYTES, quota });
  const took = (time.nowMs - fromMs) / 1000;
  assert.ok(took > (bytesRead + bytesWritten) / 100 * 0.8, `${took} s for ${bytesRead + bytesWritten} bytes`);
});

Deno.test("a log in the middle of a full truncation has no dirty bytes to compact (seed 2080054)", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  const emptied = log.truncateFullyAndStartAt(70);
  for (let turn = 0; turn < 1000 && log.segments.first.baseOffset < 70; turn++) await Promise.resolve();
  assert.deepEqual([log.segments.first.baseOffset, log.isBusy], [70, true]);
  assert.equal((await planCompaction(log, 0)).dirtyBytes, 0);
  await emptied;
});

/**
 * Compacts a closed segment with one record for each key, and truncates the log to 2 records around the pass's
 * `readNumber`th read. Returns null if the pass has fewer reads.
 */
async function truncateDuringPass(keys: readonly string[], readNumber: number, when: "before" | "after") {
  const { log, events } = await open(new CrashDisk(), new ManualTime(), { segmentBytes: 1 << 20 });
  for (const key of keys) appended(log.append(batchOf(["v"], { key }), { leaderEpoch: 1 }));
  log.roll();
  const segment = log.segments.first;
  const read = segment.read.bind(segment);
  let reads = 0;
  segment.read = async (target, position) => {
    const isDue = ++reads === readNumber;
    if (isDue && when === "before") await log.truncateTo(2);
    const length = await read(target, position);
    if (isDue && when === "after") await log.truncateTo(2);
    return length;
  };
  const { outcome } = await compact(log);
  return reads < readNumber ? null : { log, events, outcome };
}

Deno.test("a pass changes nothing after a truncation into the segment that it is reading", async () => {
  for (const keys of [["a", "b", "c", "a"], ["a", "b", "c", "d", "d"], ["a", "b", "c", "d"]]) {
    for (const when of ["before", "after"] as const) {
      let readNumber = 1;
      for (let run; (run = await truncateDuringPass(keys, readNumber, when)) !== null; readNumber++) {
        const { log, events, outcome } = run;
        const what = `keys ${keys}, truncated ${when} read ${readNumber}`;
        appended(log.append(batchOf(["v"], { key: "new" }), { leaderEpoch: 2 }));
        assert.deepEqual((await recordsIn(log)).map(({ key }) => key), ["a", "b", "new"], what);
        assert.deepEqual([outcome, log.firstDirtyOffset], ["interrupted", 0], what);
        assert.deepEqual(events.filter(({ kind }) => kind === "damaged" || kind === "uncleanable"), [], what);
      }
      assert.ok(readNumber > 2, "the pass reads the segment for its keys and for the copy");
    }
  }
});

Deno.test("a pass changes nothing if its log was truncated after the pass was planned", async () => {
  const { log } = await open(new CrashDisk(), new ManualTime(), { segmentBytes: 1 << 20 });
  for (const key of ["a", "b", "c", "d"]) appended(log.append(batchOf(["v"], { key }), { leaderEpoch: 1 }));
  log.roll();
  await log.flush();
  await log.flusher.idle();
  log.highWatermark = log.logEndOffset;
  const plan = await planCompaction(log, log.context.clock.wallMs());
  await log.truncateTo(2);
  // These records are not committed, so they must not replace the first two.
  for (const key of ["a", "b"]) appended(log.append(batchOf(["v"], { key }), { leaderEpoch: 2 }));
  log.roll();
  const { outcome } = await compactLog(log, plan, { mapBytes: LARGE_MAP_BYTES });
  assert.deepEqual((await recordsIn(log)).map(({ key }) => key), ["a", "b", "a", "b"]);
  assert.equal(outcome, "interrupted");
});

Deno.test("compaction splits a segment that grows past the size limit, or that already exceeds it", async () => {
  for (const hasTombstones of [true, false]) {
    const disk = new CrashDisk();
    const { log } = await open(disk, new ManualTime(), { segmentBytes: 1 << 20 });
    for (let key = 0; key < 20; key++) {
      const builder = new BatchBuilder();
      builder.append({ timestamp: 1000, key: bytes(`${key}`), value: bytes(hasTombstones ? null : "v") });
      appended(log.append(builder.build(), { leaderEpoch: 1 }));
    }
    const maxSegmentBytes = log.active.sizeBytes - (hasTombstones ? 0 : 1);
    const written = await recordsIn(log);
    log.roll();
    await log.flush();
    await log.flusher.idle();
    log.highWatermark = log.logEndOffset;
    await compactLog(log, await planCompaction(log, 0), { mapBytes: LARGE_MAP_BYTES, maxSegmentBytes });
    assert.deepEqual(log.segments.list.map(({ sizeBytes }) => sizeBytes <= maxSegmentBytes), [
      true,
      true,
      true,
    ]);
    assert.deepEqual(await recordsIn(log), written);
    assert.deepEqual(await recordsIn((await open(disk.afterKill())).log), written);
  }
});

Deno.test("a transaction is compacted although nobody flushes its marker in the active segment", async () => {
  const { log, time } = await open(new CrashDisk());
  const producer = { producerId: 7, producerEpoch: 0 };
  for (let baseSequence = 0; baseSequence < 5; baseSequence++) {
    const batch = batchOf(["value"], { ...producer, key: "k", baseSequence, isTransactional: true });
    appended(log.append(batch, { leaderEpoch: 0 }));
  }
  log.roll();
  await log.flush();
  await log.flusher.idle();
  const marker = txnMarkerBatch({ ...producer, coordinatorEpoch: 0, committed: true, timestamp: 1000 });
  appended(log.append(marker, { leaderEpoch: 0, origin: "coordinator" }));
  log.highWatermark = log.logEndOffset;
  const { outcome, recordsKept } = await compactLog(log, await planCompaction(log, time.nowMs), {
    mapBytes: LARGE_MAP_BYTES,
  });
  assert.deepEqual([outcome, recordsKept, log.flushedOffset], ["done", 1, 6]);
});

Deno.test("full segments of which little remains share one swap, and full outputs do not", async () => {
  for (const [keys, mostSegments] of [[1, 1], [Infinity, Infinity]] as const) {
    const disk = new CrashDisk();
    const { log } = await open(disk, new ManualTime(), { segmentBytes: 10_000 });
    for (let count = 0; log.segments.count < 11; count++) {
      appended(log.append(batchOf(["v".repeat(100)], { key: `${count % keys}` }), { leaderEpoch: 0 }));
    }
    const written = await recordsIn(log);
    const firstActive = written.findIndex(({ offset }) => offset === log.active.baseOffset);
    await compact(log);
    assert.equal(log.segments.count - 1, Math.min(10, mostSegments));
    const expected = keys === 1 ? written.slice(firstActive - 1) : written;
    assert.deepEqual(await recordsIn(log), expected);
    assert.deepEqual(await recordsIn((await open(disk.afterKill())).log), expected);
  }
});
