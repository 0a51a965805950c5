/** Under a steady load, retention deletes whole segments: it copies nothing, and keeps little more than its limit. */

import assert from "node:assert/strict";
import { ZERO_UUID } from "../../../../../src/common/core/bytes/uuid.ts";
import type { LogConfig } from "../../../../../src/engine/log/log_config.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import {
  appended,
  batchOf,
  manualPlatform,
  RestlessTime,
  tinyConfig,
} from "../../../../harness/log_world.ts";

const MIB = 1024 * 1024;
const VALUE = "v".repeat(64 * 1024);
const BATCH_BYTES = batchOf([VALUE]).length;
/** Each limit keeps this many batches, of which one is appended per second. */
const KEPT = 200;

async function replica(limits: Partial<LogConfig>) {
  const config = {
    ...tinyConfig,
    segmentBytes: 1024 * MIB,
    retentionMs: -1,
    fileDeleteDelayMs: 0,
    ...limits,
  };
  const [disk, time] = [new CrashDisk(), new RestlessTime()];
  disk.space = () => ({ totalBytes: 100 * KEPT * BATCH_BYTES, freeBytes: 1024 * MIB });
  const manager = await LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/data"],
    configOf: () => config,
  });
  const log = manager.getOrCreate("t", 0, { topicId: ZERO_UUID, config });
  let producedBytes = 0;
  const append = () => {
    time.advance(1_000);
    appended(log.append(batchOf([VALUE], { timestamp: time.clock.wallMs() }), { leaderEpoch: 0 }));
    log.highWatermark = log.logEndOffset;
    producedBytes += BATCH_BYTES;
  };
  const amplification = () => manager.context.activity.writtenBytes / producedBytes;
  return { manager, log, append, amplification, retain: () => manager.retention.run() };
}

const LIMITS = {
  "retention.ms": { retentionMs: KEPT * 1_000 },
  "retention.bytes": { retentionBytes: KEPT * BATCH_BYTES },
  "retention.disk.percent": { retentionDiskPercent: 1 },
};

for (const [name, limits] of Object.entries(LIMITS)) {
  Deno.test(`a steady load under ${name} writes at most 1.1 bytes to segments per byte produced`, async () => {
    const [leader, follower] = [await replica(limits), await replica(limits)];
    for (let count = 0; count < 5 * KEPT; count++) {
      leader.append();
      follower.append();
      // A follower's segments begin at other offsets than its leader's.
      if (count === 11) follower.log.roll();
      if (count % 5 > 0) continue;
      await leader.retain();
      follower.log.raiseLogStartOffset(leader.log.logStartOffset);
      await follower.retain();
      const kept = leader.log.logEndOffset - leader.log.logStartOffset;
      assert(kept <= KEPT * 1.15 && kept >= Math.min(count, KEPT * 0.85), `${kept} batches are kept`);
    }
    for (const { amplification, manager } of [leader, follower]) {
      assert(amplification() <= 1.1, `${amplification()} bytes were written per byte`);
      manager.abandon();
    }
  });

  Deno.test(`under ${name}, a group that follows behind the limit causes no copies`, async () => {
    const { manager, log, append, amplification, retain } = await replica(limits);
    manager.context.expiry.firstUnfinishedJob = () =>
      Promise.resolve({ groupId: "slow", offset: Math.max(0, log.logEndOffset - 1.5 * KEPT) });
    for (let count = 0; count < 4 * KEPT; count++) {
      append();
      if (count % 5 === 0) await retain();
      assert(log.logStartOffset <= Math.max(0, log.logEndOffset - 1.5 * KEPT));
    }
    assert(log.logStartOffset > 2 * KEPT);
    assert.equal(amplification(), 1);
    manager.abandon();
  });
}

Deno.test("a segment from before its limit is copied once", async () => {
  const { manager, log, append, retain } = await replica({});
  for (let count = 0; count < KEPT; count++) append();
  log.config = { ...log.config, ...LIMITS["retention.ms"] };
  for (let count = 0; count < 2 * KEPT; count++) {
    append();
    if (count % 5 === 0) await retain();
  }
  const copied = manager.context.activity.writtenBytes / BATCH_BYTES - 3 * KEPT;
  assert(copied > 0 && copied <= KEPT, `${copied} batches were copied`);
  manager.abandon();
});

Deno.test("a log that retention does not shorten gets ever larger segments", async () => {
  const { manager, log, append } = await replica({ retentionMs: 1, retentionBytes: 0 });
  for (let count = 0; count < 1_000; count++) append();
  assert(log.segments.count < 150, `${log.segments.count} segments`);
  manager.abandon();
});

Deno.test("a backfill of expired records rolls only at segment.ms", async () => {
  const { manager, log } = await replica({ retentionMs: 8_000 });
  const nowMs = manager.context.clock.wallMs();
  for (let ageMs = 900_000; ageMs > 10_000; ageMs -= 10_000) {
    appended(log.append(batchOf(["v"], { timestamp: nowMs - ageMs }), { leaderEpoch: 0 }));
  }
  assert.equal(log.segments.count, 1);
  manager.abandon();
});

Deno.test("partitions that share a percentage of the disk copy nothing once they have reached it", async () => {
  const { manager, log, retain } = await replica({ retentionDiskPercent: 2 });
  const logs = [0, 1, 2, 3].map((index) =>
    manager.getOrCreate("t", index, { topicId: ZERO_UUID, config: log.config })
  );
  const produce = async (rounds: number) => {
    const before = manager.context.activity.writtenBytes;
    for (let round = 0; round < rounds; round++) {
      for (const one of logs) {
        appended(one.append(batchOf([VALUE]), { leaderEpoch: 0 }));
        one.highWatermark = one.logEndOffset;
      }
      await retain();
    }
    return (manager.context.activity.writtenBytes - before) / (rounds * logs.length * BATCH_BYTES);
  };
  await produce(KEPT);
  const amplification = await produce(KEPT);
  assert(amplification <= 1.1, `${amplification} bytes were written per byte`);
  manager.abandon();
});
