/** Retention keeps a delayed job that no group holds yet. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../../src/common/core/bytes/utf8.ts";
import { BatchBuilder } from "../../../../../src/common/records/batch_builder.ts";
import { DELIVER_AT_HEADER } from "../../../../../src/common/records/due_time.ts";
import type { LogConfig } from "../../../../../src/engine/log/log_config.ts";
import { enforceRetention, planRetention } from "../../../../../src/engine/log/retention/retention.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, openTinyLog, RestlessTime, retentionAt } from "../../../../harness/log_world.ts";

/** Opens a log with one segment for each record. A record has a due time, or with null none. */
async function logOf(
  dueTimes: readonly (number | null)[],
  config: Partial<LogConfig>,
  compression: "none" | "gzip",
) {
  const { log } = await openTinyLog(new CrashDisk(), { config }, { time: new RestlessTime() });
  for (const dueMs of dueTimes) {
    const builder = new BatchBuilder({ compression });
    const headers = dueMs === null ? [] : [{ key: DELIVER_AT_HEADER, value: encodeUtf8(String(dueMs)) }];
    builder.append({ timestamp: 1, key: null, value: encodeUtf8(DELIVER_AT_HEADER), headers });
    appended(log.append(builder.build(), { leaderEpoch: 0 }));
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
