/** The topic ids of thousands of new logs are written a few at a time, and none is lost by a stop in between. */

import assert from "node:assert/strict";
import type { Uuid } from "../../../../src/common/core/ids.ts";
import type { LogEvent } from "../../../../src/engine/log/log_context.ts";
import { LogManager } from "../../../../src/engine/log/log_manager.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { manualPlatform, ManualTime, tinyConfig } from "../../../harness/log_world.ts";

const topicId = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;
const MANY = 300;

/** Counts the files that are replaced at the same time. */
class CountingDisk extends CrashDisk {
  most = 0;
  #underWay = 0;

  override async writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    this.most = Math.max(this.most, ++this.#underWay);
    await super.writeFileAtomic(path, bytes).finally(() => this.#underWay--);
  }
}

async function createMany() {
  const disk = new CountingDisk();
  const open = () =>
    LogManager.open({
      platform: manualPlatform(disk),
      directories: ["/data"],
      configOf: () => tinyConfig,
      report: () => {},
    });
  const manager = await open();
  for (let index = 0; index < MANY; index++) {
    manager.getOrCreate("a", index, { topicId, config: tinyConfig });
  }
  return { disk, manager, open };
}

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await Promise.resolve();
}

const idsOf = (manager: LogManager) => new Set(Array.from(manager.logs(), ({ topicId }) => topicId));

Deno.test("the partition.metadata files of many new logs are all written, at most eight at a time", async () => {
  const { disk, manager } = await createMany();
  const isSaved = (index: number) => disk.exists(`/data/a-${index}/partition.metadata`);
  for (let turn = 0; turn < 100 * MANY && !isSaved(MANY - 1); turn++) await Promise.resolve();
  for (let index = 0; index < MANY; index++) assert.ok(isSaved(index), `the id of log ${index}`);
  assert.ok(disk.most <= 8, `${disk.most} at a time`);
  await manager.close();
});

Deno.test("after a shutdown right after creating many logs, each log reopens with its topic id", async () => {
  const { manager, open } = await createMany();
  await manager.close();
  const next = await open();
  assert.equal(next.count, MANY);
  assert.deepEqual(idsOf(next), new Set([topicId]));
  await next.close();
});

Deno.test("deleting logs whose topic ids are not yet written leaves the other logs online and their ids saved", async () => {
  const { disk, manager } = await createMany();
  for (let index = 0; index < MANY; index += 2) manager.delete("a", index);
  const isSaved = () => disk.exists(`/data/a-${MANY - 1}/partition.metadata`);
  for (let turn = 0; turn < 100 * MANY && !isSaved(); turn++) await Promise.resolve();
  assert.ok(isSaved());
  assert.deepEqual(manager.failedDirectories, []);
  for (const log of manager.logs()) assert.equal(log.offline, null, log.name);
  await manager.close();
});

Deno.test("a log that is created on a full disk gets its topic id once there is free space", async () => {
  const disk = new CrashDisk();
  const time = new ManualTime();
  const events: LogEvent[] = [];
  const manager = await LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/data"],
    configOf: () => tinyConfig,
    report: (event) => void events.push(event),
  });
  const create = () => manager.getOrCreate("a", 0, { topicId, config: tinyConfig });
  create();
  await turns(100);
  await manager.checkpoint("recoveryPoints");
  manager.delete("a", 0);
  disk.freeBytes = 0;
  const log = create();
  await turns(100);
  assert.deepEqual([log.offline, events], [null, []]);
  disk.freeBytes = 10_000;
  time.advance(1000);
  await turns(100);
  assert.ok(disk.exists("/data/a-0/partition.metadata"));
  assert.equal(disk.exists("/data/a-0/.namesake"), false);
  await manager.close();
});
