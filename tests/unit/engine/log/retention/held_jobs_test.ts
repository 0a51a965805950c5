/** Retention keeps a delayed job that no group holds yet. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/utf8.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { DELIVER_AT_HEADER } from "../../../../../src/common/records/due_time.ts";
import {
  BatchView,
  setBaseOffset,
  setPartitionLeaderEpoch,
} from "../../../../../src/common/records/batch.ts";
import { checkInSlices } from "../../../../../src/engine/log/append/sent_records.ts";
import type { LogConfig } from "../../../../../src/engine/log/log_config.ts";
import type { PartitionLog } from "../../../../../src/engine/log/partition_log.ts";
import { enforceRetention, planRetention } from "../../../../../src/engine/log/retention/retention.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, openTinyLog, RestlessTime, retentionAt } from "../../../../harness/log_world.ts";

function jobBatch(dueMs: number | null, compression: "none" | "gzip"): Uint8Array {
  const builder = new BatchBuilder({ compression });
  const headers = dueMs === null ? [] : [{ key: DELIVER_AT_HEADER, value: encodeUtf8(String(dueMs)) }];
  builder.append({ timestamp: 1, key: null, value: encodeUtf8(DELIVER_AT_HEADER), headers });
  return builder.build();
}

/** Opens a log with one segment for each record. A record has a due time, or with null none. */
async function logOf(
  dueTimes: readonly (number | null)[],
  config: Partial<LogConfig>,
  compression: "none" | "gzip",
) {
  const { log } = await openTinyLog(new CrashDisk(), { config }, { time: new RestlessTime() });
  for (const dueMs of dueTimes) {
    appended(log.append(jobBatch(dueMs, compression), { leaderEpoch: 0 }));
    log.roll();
  }
  log.highWatermark = log.logEndOffset;
  return log;
}

for (const compression of ["none", "gzip"] as const) {
  for (
    const [name, config, graceMs] of [
      ["retention.ms counts from the due time of a delayed job", { retentionMs: 1_000 }, 1_000],
      ["retention.bytes keeps a delayed job until it is due", { retentionMs: -1, retentionBytes: 0 }, 0],
    ] as const
  ) {
    Deno.test(`${name}, with compression ${compression}`, async () => {
      const log = await logOf([null, 50_000, 20_000, null, 90_000, null], config, compression);
      for (
        const [nowMs, start] of [[10_000, 1], [50_000, 1], [50_001, 4], [90_000, 4], [90_001, 6]] as const
      ) {
        await enforceRetention(log, retentionAt(nowMs + graceMs));
        assert.equal(log.logStartOffset, start, `at ${nowMs}`);
      }
    });
  }
}

Deno.test("a preview with another limit does not make retention overlook a delayed job", async () => {
  const log = await logOf([null, 9_500, null], { retentionMs: 1_000 }, "none");
  const clock = retentionAt(10_000);
  assert.equal((await planRetention(log, clock, { limits: { retentionMs: 1 } })).offset, 3);
  const budget = { bytes: 0, shortfalls: 0 };
  await planRetention(log, clock, { limits: { retentionMs: 1_000 }, budget });
  assert.equal(budget.shortfalls, 1);
  await enforceRetention(log, clock);
  assert.equal(log.logStartOffset, 1);
});

Deno.test("a delayed job that its group has finished early is deleted", async () => {
  const log = await logOf([50_000, 50_000], { retentionMs: 1_000 }, "none");
  log.context.expiry.firstUnfinishedJob = () => Promise.resolve({ groupId: "workers", offset: 1 });
  await enforceRetention(log, retentionAt(10_000));
  assert.equal(log.logStartOffset, 1);
});

const APPENDS: Record<string, (log: PartitionLog, job: Uint8Array) => unknown> = {
  "a staged batch": (log, job) => {
    appended(log.stage(job, { leaderEpoch: 0 })!);
    log.writeStaged();
  },
  "a batch that was checked in slices": async (log, job) => {
    const batch = new BatchView(job);
    const options = { config: log.config, nowMs: 1, loop: log.context, what: "test" };
    const checked = await checkInSlices(batch, batch.payload, options);
    assert(!("error" in checked));
    appended(log.append(job, { leaderEpoch: 0, checked }));
  },
  "a batch of the broker itself": (log, job) =>
    appended(log.append(job, { leaderEpoch: 0, origin: "coordinator" })),
  "a batch from a replica that states nothing about it": (log, job) => {
    setBaseOffset(job, 0, log.logEndOffset);
    setPartitionLeaderEpoch(job, 0, 0);
    appended(log.appendAsFollower(job));
  },
};

for (const [name, append] of Object.entries(APPENDS)) {
  Deno.test(`retention keeps a delayed job in ${name}`, async () => {
    const log = await logOf([null], { retentionMs: 1_000 }, "none");
    appended(log.append(jobBatch(null, "none"), { leaderEpoch: 0 }));
    await append(log, jobBatch(50_000, "none"));
    log.highWatermark = log.logEndOffset;
    await enforceRetention(log, retentionAt(10_000));
    assert.deepEqual([log.logStartOffset, log.logEndOffset], [1, 3]);
  });
}
