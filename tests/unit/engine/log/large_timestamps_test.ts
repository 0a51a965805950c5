/** Timestamps from 2^53 on, such as nanoseconds, which Kafka takes where `message.timestamp.after.max.ms` allows it. */

import assert from "node:assert/strict";
import { offsetForTimestamp, offsetOfMaxTimestamp } from "../../../../src/engine/log/read/list_offsets.ts";
import type { Long } from "../../../../src/common/core/bytes/long.ts";
import { compactLog } from "../../../../src/engine/log/compaction/compaction.ts";
import { planCompaction } from "../../../../src/engine/log/compaction/compaction_plan.ts";
import { defaultLogConfig } from "../../../../src/engine/log/log_config.ts";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { BatchBuilder } from "../../../../src/common/records/batch_builder.ts";
import { recordsOf } from "../../../../src/common/records/record.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { appended, openTinyLog, readAll } from "../../../harness/log_world.ts";

const NANOS = 1_700_000_000_123_456_789n;
const leader = { leaderEpoch: 2 };
const anyTime = { messageTimestampAfterMaxMs: 2 ** 63, fileDeleteDelayMs: 0 };

function batchAt(timestamps: readonly Long[], key = "key"): Uint8Array {
  const builder = new BatchBuilder();
  for (const timestamp of timestamps) {
    builder.append({ timestamp, key: encodeUtf8(`${key}${timestamp}`), value: encodeUtf8("x".repeat(40)) });
  }
  return builder.build();
}

async function timesIn(log: PartitionLog): Promise<Long[]> {
  return (await readAll(log)).flatMap((batch) => [...recordsOf(batch)].map(({ timestamp }) => timestamp));
}

async function checkTimes(log: PartitionLog, times: readonly Long[]): Promise<void> {
  assert.deepEqual(await timesIn(log), times);
  for (const [offset, timestampMs] of times.entries()) {
    assert.deepEqual(await offsetForTimestamp(log, timestampMs), { timestampMs, offset, leaderEpoch: 2 });
  }
  const largest = { timestampMs: times.at(-1)!, offset: times.length - 1, leaderEpoch: 2 };
  assert.deepEqual(await offsetOfMaxTimestamp(log), largest);
}

Deno.test("nanosecond timestamps are stored, found exactly, and kept by recovery and compaction", async () => {
  const disk = new CrashDisk();
  const { log } = await openTinyLog(disk, { config: anyTime });
  const times: Long[] = [1000, 2000];
  appended(log.append(batchAt(times), leader));
  for (let count = 0n; count < 40n; count += 2n) {
    const pair = [NANOS + count, NANOS + count + 1n];
    appended(log.append(batchAt(pair), leader));
    times.push(...pair);
  }
  assert.ok(log.segments.count > 2);
  await checkTimes(log, times);
  await log.flush();
  const again = await openTinyLog(disk.afterKill(), { config: { ...anyTime, cleanupCompact: true } });
  await checkTimes(again.log, times);
  appended(again.log.append(batchAt([NANOS + 40n]), leader));
  appended(again.log.append(batchAt([1000]), leader));
  again.log.roll();
  await again.log.flush();
  await again.log.flusher.idle();
  again.log.highWatermark = again.log.logEndOffset;
  const plan = await planCompaction(again.log, again.log.context.clock.wallMs());
  assert.equal((await compactLog(again.log, plan, { mapBytes: 1 << 20 })).outcome, "done");
  // The first record has given way to the last, which has its key.
  assert.deepEqual(await timesIn(again.log), [...times.slice(1), NANOS + 40n, 1000]);
  const found = await offsetForTimestamp(again.log, NANOS + 7n);
  assert.deepEqual(found, { timestampMs: NANOS + 7n, offset: 9, leaderEpoch: 2 });
});

Deno.test("a nanosecond timestamp beyond message.timestamp.after.max.ms gets INVALID_TIMESTAMP with its exact value", async () => {
  const { messageTimestampAfterMaxMs } = defaultLogConfig;
  const { log } = await openTinyLog(new CrashDisk(), { config: { messageTimestampAfterMaxMs } });
  const refusal = log.append(batchAt([1000, NANOS]), leader);
  assert.equal(refusal.error, "invalid-timestamp");
  assert.deepEqual(refusal.error !== null && refusal.records?.map(({ index }) => index), [1]);
  assert.match(refusal.error !== null ? refusal.message : "", /1700000000123456789/);
});
