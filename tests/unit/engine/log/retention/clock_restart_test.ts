/** A node that is restarted while its clock is wrong. */

import assert from "node:assert/strict";
import type { Uuid } from "../../../../../src/common/core/ids.ts";
import { LogManager } from "../../../../../src/engine/log/log_manager.ts";
import { CrashDisk } from "../../../../harness/crash_disk.ts";
import { appended, batchOf, manualPlatform, ManualTime, tinyConfig } from "../../../../harness/log_world.ts";

const HOUR_MS = 3_600_000;
const YEAR_MS = 365 * 24 * HOUR_MS;
const config = { ...tinyConfig, segmentBytes: 400, retentionMs: 2 * 24 * HOUR_MS };

async function start(disk: CrashDisk, time: ManualTime) {
  const messages: string[] = [];
  const manager = await LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/data"],
    configOf: () => config,
    report: (event) => event.kind === "clock" && messages.push(event.message),
  });
  return { manager, messages };
}

Deno.test("retention: no record is deleted when the clock jumps a year ahead, even if the broker restarts before it is corrected", async () => {
  const time = new ManualTime();
  let disk = new CrashDisk();
  const { manager } = await start(disk, time);
  const log = manager.getOrCreate("a", 0, { topicId: "yZb7s2CqTLepIWqJH7Yd8w" as Uuid, config });
  for (let count = 0; count < 20; count++) {
    appended(log.append(batchOf(["x".repeat(100)], { timestamp: time.nowMs }), { leaderEpoch: 0 }));
  }
  log.highWatermark = log.logEndOffset;
  await manager.retention.run();
  await manager.close();

  time.jumpedMs = YEAR_MS;
  const restart = async (jumpedMs: number) => {
    disk = disk.afterKill();
    disk.modifiedAtMs = time.clock.wallMs();
    time.nowMs += 60_000;
    time.jumpedMs = jumpedMs;
    const started = await start(disk, time);
    await started.manager.retention.run();
    const { logStartOffset } = started.manager.get("a", 0)!;
    await started.manager.close();
    return { logStartOffset, messages: started.messages };
  };
  disk.modifiedAtMs = time.nowMs;
  const first = await start(disk, time);
  await first.manager.retention.run();
  assert.match(first.messages.join(), /^the clock jumped 8760 h ahead, or this node was down that long/);
  assert.equal(first.manager.get("a", 0)!.logStartOffset, 0);
  await first.manager.close();

  for (const jumpedMs of [YEAR_MS, YEAR_MS, 0]) {
    assert.deepEqual(await restart(jumpedMs), { logStartOffset: 0, messages: [] });
  }
  assert.equal(disk.exists("/data/.sluice_retention_clock"), false);
});
