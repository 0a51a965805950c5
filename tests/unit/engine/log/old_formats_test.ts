/** Logs that hold what Kafka wrote before 0.11: messages of magic 0 and 1, which Kafka 4 still serves (KIP-724). */

import assert from "node:assert/strict";
import { offsetForTimestamp } from "../../../../src/engine/log/read/list_offsets.ts";
import { compactLog } from "../../../../src/engine/log/compaction/compaction.ts";
import { planCompaction } from "../../../../src/engine/log/compaction/compaction_plan.ts";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { batches } from "../../../../src/common/records/batch.ts";
import { recordsOf } from "../../../../src/common/records/record.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { appended, batchOf, bytesOf, ManualTime, openTinyLog, readAll } from "../../../harness/log_world.ts";
import { oldFormats } from "../../common/records/old_records.ts";

const FILE = "/data/t-0/00000000000000000100.log";
const leader = { leaderEpoch: 3 };

function diskWith(bytes: Uint8Array): CrashDisk {
  const disk = new CrashDisk();
  disk.makeDirectory("/data/t-0");
  const file = disk.open(FILE, { create: true });
  file.write(bytes, 0);
  file.close();
  return disk;
}

const text = (bytes: Uint8Array | null) => bytes === null ? null : new TextDecoder().decode(bytes);

async function recordsIn(log: PartitionLog) {
  return (await readAll(log)).flatMap((batch) =>
    [...recordsOf(batch)].map(({ offset, timestamp, key, value }) => ({
      offset,
      timestamp: BigInt(timestamp),
      key: text(key),
      value: text(value),
    }))
  );
}

for (const { name, bytes, records } of oldFormats) {
  Deno.test(`${name}: a log is recovered, accepts appends and is readable from every offset`, async () => {
    const disk = diskWith(bytes);
    const { log } = await openTinyLog(disk);
    assert.deepEqual([log.logStartOffset, log.logEndOffset, log.repair.corruption], [100, 105, null]);
    assert.deepEqual(disk.readFile(FILE), bytes);
    assert.equal(appended(log.append(batchOf(["new"], { timestamp: 2e12 }), leader)).baseOffset, 105);
    assert.deepEqual((await recordsIn(log)).slice(0, -1), records);
    for (const upTo of [105, 106]) {
      for (const { offset } of records) {
        const read = log.read(offset, 1, { upTo, minOneBatch: true });
        const loaded = read.kind === "cold" ? await read.load() : read;
        assert.equal(loaded.kind, "records");
        const [first] = bytesToRecords(bytesOf(loaded.records));
        assert.ok(first !== undefined && first <= offset, `offset ${offset}`);
      }
    }
    const found = await offsetForTimestamp(log, 1_400_000_000_001);
    const first = records.find(({ timestamp }) => timestamp >= 1_400_000_000_001n);
    assert.equal(found !== null && typeof found === "object" ? found.offset : found, first?.offset ?? 105);
  });

  Deno.test(`${name}: a follower replicates the leader's bytes unchanged`, async () => {
    const { log } = await openTinyLog(new CrashDisk(), { logStartOffset: 100 });
    assert.equal(appended(log.appendAsFollower(bytes.slice())).lastOffset, 104);
    assert.deepEqual(await recordsIn(log), records);
    const again = log.appendAsFollower(bytes.slice());
    assert.equal(again.error, "unexpected-offset");
  });

  Deno.test(`${name}: recovery truncates a last message that has an invalid checksum`, async () => {
    const torn = bytes.slice();
    torn[torn.length - 1]! ^= 1;
    const { log } = await openTinyLog(diskWith(torn));
    assert.equal(log.logEndOffset, name.includes("none") ? 104 : 100);
  });

  Deno.test(`${name}: compaction keeps the last record of each key, in a batch of magic 2`, async () => {
    const config = { cleanupCompact: true, deleteRetentionMs: 0, fileDeleteDelayMs: 0 };
    const { log } = await openTinyLog(diskWith(bytes), { config }, { time: new ManualTime() });
    appended(log.append(batchOf(["new"], { key: "again", timestamp: 2e12 }), leader));
    log.roll();
    await log.flush();
    await log.flusher.idle();
    log.highWatermark = log.logEndOffset;
    const plan = await planCompaction(log, log.context.clock.wallMs());
    assert.equal((await compactLog(log, plan, { mapBytes: 1 << 20 })).outcome, "done");
    const kept = records.filter(({ key }) => key !== null && key !== "again");
    assert.deepEqual((await recordsIn(log)).slice(0, -1), kept);
    for (const batch of await readAll(log)) assert.equal(batch.magic, 2);
    const types = (await readAll(log)).map(({ timestampType }) => timestampType);
    assert.equal(types[0], name.includes("append time") ? "LogAppendTime" : "CreateTime");
  });
}

function bytesToRecords(bytes: Uint8Array): number[] {
  return [...batches(bytes)].flatMap((batch) => [...recordsOf(batch)].map(({ offset }) => offset));
}
