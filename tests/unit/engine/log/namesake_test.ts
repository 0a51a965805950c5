/** A log that is created under the name of one that was deleted: the checkpoint files may still speak of that. */

import assert from "node:assert/strict";
import { Prng } from "../../../simulator/prng.ts";
import type { Uuid } from "../../../../src/common/core/ids.ts";
import { LogManager } from "../../../../src/engine/log/log_manager.ts";
import type { PartitionLog } from "../../../../src/engine/log/partition_log.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import {
  appended,
  appendValues,
  batchOf,
  manualPlatform,
  ManualTime,
  tinyConfig,
} from "../../../harness/log_world.ts";

const topicId = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;

function open(disk: CrashDisk): Promise<LogManager> {
  return LogManager.open({
    platform: manualPlatform(disk, new ManualTime()),
    directories: ["/data"],
    configOf: () => tinyConfig,
    report: () => {},
  });
}

function create(manager: LogManager): PartitionLog {
  return manager.getOrCreate("a", 0, { topicId, config: tinyConfig });
}

/** A log whose start, end and high watermark are in the checkpoint files is deleted, and another created. */
async function withNamesake(disk: CrashDisk): Promise<PartitionLog> {
  const manager = await open(disk);
  const first = create(manager);
  appendValues(first, 30);
  await first.flush();
  first.highWatermark = 30;
  first.raiseLogStartOffset(20);
  await manager.checkpoint("logStartOffsets");
  await manager.checkpoint("recoveryPoints");
  await manager.checkpoint("highWatermarks");
  manager.delete("a", 0);
  return create(manager);
}

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await Promise.resolve();
}

Deno.test("after a kill, a recreated log does not inherit the start offset of the deleted log", async () => {
  // The records of a topic that was created again were removed because its predecessor's log began behind them.
  for (let count = 0; count < 60; count++) {
    const disk = new CrashDisk();
    const second = await withNamesake(disk);
    appendValues(second, 3);
    await turns(count);
    const left = disk.afterKill();
    const again = (await open(left)).get("a", 0)!;
    assert.deepEqual(
      [again.logStartOffset, again.logEndOffset, again.highWatermark],
      [0, 3, 0],
      `${count} turns`,
    );
    const oneMore = (await open(left.afterKill())).get("a", 0)!;
    assert.deepEqual([oneMore.logStartOffset, oneMore.logEndOffset], [0, 3], `${count} turns`);
  }
});

Deno.test("after a power failure, the flushed records of a recreated log are present", async () => {
  for (let seed = 1; seed <= 100; seed++) {
    const prng = new Prng(seed);
    const disk = new CrashDisk();
    const second = await withNamesake(disk);
    appendValues(second, 3);
    await second.flush();
    appendValues(second, 40);
    await turns(prng.below(40));
    const again = (await open(disk.crash(() => prng.next()))).get("a", 0)!;
    assert.equal(again.logStartOffset, 0, `seed ${seed}`);
    assert.equal(again.logEndOffset >= 3, true, `seed ${seed}`);
  }
});

Deno.test("once checkpoints are rewritten for a recreated log, its .namesake marker file is removed and its offsets survive a kill", async () => {
  const disk = new CrashDisk();
  const second = await withNamesake(disk);
  appendValues(second, 3);
  await turns(500);
  assert.equal(disk.exists("/data/a-0/.namesake"), false);
  const [again] = (await open(disk.afterKill())).logs();
  assert.deepEqual([again!.logStartOffset, again!.logEndOffset], [0, 3]);
});

Deno.test("a truncation still pending on a deleted log does not affect a new log of the same name", async () => {
  // A cut that waited for the disk put its next segment among those of the log that had the name by then.
  const tasks = [
    (log: PartitionLog) => log.truncateFullyAndStartAt(500),
    (log: PartitionLog) => log.truncateTo(7),
    (log: PartitionLog) => log.flush(),
  ];
  for (const task of tasks) {
    for (let count = 0; count < 60; count++) {
      const disk = new CrashDisk();
      disk.renamesOpenFiles = true;
      const manager = await open(disk);
      const first = create(manager);
      appendValues(first, 30);
      void task(first);
      await turns(count);
      manager.delete("a", 0);
      const second = create(manager);
      appended(second.append(batchOf(["value"]), { leaderEpoch: 9 }));
      await turns(500);
      await manager.close();
      const names = disk.list("/data/a-0").map(({ name }) => name).filter((name) => name.endsWith(".log"));
      assert.deepEqual(names, ["00000000000000000000.log"], `${task}, ${count} turns`);
      const again = (await open(disk.afterKill())).get("a", 0)!;
      assert.deepEqual([again.logStartOffset, again.logEndOffset], [0, 1], `${task}, ${count} turns`);
      assert.deepEqual(again.epochs.entries, [{ epoch: 9, startOffset: 0 }], `${task}, ${count} turns`);
    }
  }
});
