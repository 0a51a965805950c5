/** Offsets by timestamp (KIP-33, KIP-734), compared with a look at every record. */

import assert from "node:assert/strict";
import { offsetForTimestamp, offsetOfMaxTimestamp } from "../../../../../src/engine/log/read/list_offsets.ts";
import { Prng } from "../../../../simulator/prng.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { type KafkaRecord, recordsOf } from "../../../../../src/common/records/record.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, batchOf, openTinyLog, readAll } from "../../../../harness/log_world.ts";

async function recordsIn(log: PartitionLog): Promise<KafkaRecord[]> {
  const records = (await readAll(log)).flatMap((batch) => [...recordsOf(batch)]);
  return records.filter(({ offset }) => offset >= log.logStartOffset);
}

async function checkAll(log: PartitionLog): Promise<void> {
  const records = await recordsIn(log);
  for (let timestamp = 995; timestamp < 1110; timestamp++) {
    const first = records.find((record) => record.timestamp >= timestamp);
    const found = await offsetForTimestamp(log, timestamp);
    const expected = first === undefined
      ? null
      : { timestampMs: first.timestamp, offset: first.offset, leaderEpoch: 2 };
    assert.deepEqual(found, expected, `timestamp ${timestamp}`);
  }
  const largest = Math.max(...records.map((record) => Number(record.timestamp)));
  const first = records.find((record) => record.timestamp === largest)!;
  assert.deepEqual(await offsetOfMaxTimestamp(log), {
    timestampMs: largest,
    offset: first.offset,
    leaderEpoch: 2,
  });
}

Deno.test("a lookup by timestamp finds the first record at or after that time, even if timestamps are out of order", async () => {
  for (let seed = 1; seed <= 12; seed++) {
    const prng = new Prng(seed);
    const disk = new CrashDisk();
    const { log } = await openTinyLog(disk);
    for (let count = 0; count < 60; count++) {
      const builder = new BatchBuilder({ compression: prng.pick(["none", "gzip"]) });
      for (let records = 1 + prng.below(4); records > 0; records--) {
        builder.append({ timestamp: 1000 + prng.below(100), key: null, value: prng.bytes(prng.below(40)) });
      }
      appended(log.append(builder.build(), { leaderEpoch: 2 }));
    }
    await checkAll(log);
    log.raiseLogStartOffset(prng.below(log.logEndOffset));
    await checkAll(log);
    await log.close();
    const { log: clean } = await openTinyLog(disk, {
      lastEnd: "closed",
      logStartOffset: log.logStartOffset,
    });
    await checkAll(clean);
    const { log: recovered } = await openTinyLog(disk.afterKill(), { logStartOffset: log.logStartOffset });
    await checkAll(recovered);
  }
});

Deno.test("a lookup by timestamp finds the right record inside a 2 MB batch, cached or not", async () => {
  const { log } = await openTinyLog(new CrashDisk(), {
    config: { segmentBytes: 1 << 24, maxMessageBytes: 1 << 24 },
  });
  appended(log.append(batchOf(["a"], { timestamp: 1000 }), { leaderEpoch: 0 }));
  appended(log.append(batchOf(["x".repeat(2_000_000), "b", "c"], { timestamp: 2000 }), { leaderEpoch: 0 }));
  assert.deepEqual(await offsetForTimestamp(log, 2001), { timestampMs: 2001, offset: 2, leaderEpoch: 0 });
  log.tail.clear();
  assert.deepEqual(await offsetForTimestamp(log, 2002), { timestampMs: 2002, offset: 3, leaderEpoch: 0 });
});

Deno.test("lookups by timestamp and by max timestamp return null for an empty log", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  assert.equal(await offsetForTimestamp(log, 0), null);
  assert.equal(await offsetOfMaxTimestamp(log), null);
});

Deno.test("a lookup by timestamp in a batch with an invalid gzip payload returns CORRUPT_MESSAGE instead of throwing", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  const bytes = batchOf(["abc"], { compression: "gzip" });
  // A sound checksum over a payload that is no gzip.
  const { writeCrc, BATCH_HEADER_BYTES } = await import("../../../../../src/common/records/batch.ts");
  bytes.fill(0xff, BATCH_HEADER_BYTES);
  writeCrc(bytes, 0);
  // A client could not have sent it; a release before this one may have taken it.
  appended(log.append(bytes, { leaderEpoch: 0, origin: "coordinator" }));
  assert.equal(await offsetForTimestamp(log, 1000), "corrupt-message");
});

Deno.test("a lookup by timestamp during an index rebuild returns the correct offset", async () => {
  const { log } = await openTinyLog(new CrashDisk());
  for (let count = 0; count < 40; count++) {
    appended(log.append(batchOf([`value ${count}`], { timestamp: 1000 + count }), { leaderEpoch: 2 }));
  }
  const [first] = log.segments.list;
  const built = log.segments.rebuildIndexes(first!, log.config.indexIntervalBytes);
  assert.deepEqual(await offsetForTimestamp(log, 1001), { timestampMs: 1001, offset: 1, leaderEpoch: 2 });
  await built;
});

Deno.test("a lookup by timestamp ignores a matching record below the log start offset and returns the match in the next batch", async () => {
  const { log } = await openTinyLog(new CrashDisk(), {
    config: { segmentBytes: 1 << 24, maxMessageBytes: 1 << 24 },
  });
  const builder = new BatchBuilder();
  for (const timestamp of [3000, 1000]) {
    builder.append({ timestamp, key: null, value: new Uint8Array(1_000_000) });
  }
  appended(log.append(builder.build(), { leaderEpoch: 0 }));
  appended(log.append(batchOf(["a"], { timestamp: 2500 }), { leaderEpoch: 0 }));
  log.highWatermark = 3;
  log.raiseLogStartOffset(1);
  assert.deepEqual(await offsetForTimestamp(log, 2000), { timestampMs: 2500, offset: 2, leaderEpoch: 0 });
});
