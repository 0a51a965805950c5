/** Thousands of logs: nobody waits while the checkpoint files are made to speak of them. */

import assert from "node:assert/strict";
import type { Uuid } from "../../../../src/common/core/ids.ts";
import { LogManager } from "../../../../src/engine/log/log_manager.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { appended, batchOf, manualPlatform, ManualTime, tinyConfig } from "../../../harness/log_world.ts";

const topicId = "yZb7s2CqTLepIWqJH7Yd8w" as Uuid;
const MANY = 300;
/** How long one log takes in these tests, in milliseconds: a slice has time for some forty. */
const LOG_MS = 0.1;
const MOST = 100;

/** Counts the logs that somebody goes over: all, and the most in one turn. */
class CountingTime extends ManualTime {
  all = 0;
  most = 0;
  #turn = 0;

  work(logs: number): number {
    this.all += logs;
    this.#turn += logs;
    this.most = Math.max(this.most, this.#turn);
    return logs * LOG_MS;
  }

  override yield(): Promise<void> {
    this.#turn = 0;
    return super.yield();
  }
}

async function openMany() {
  const time = new CountingTime();
  const disk = new CrashDisk();
  const manager = await LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/data"],
    configOf: () => tinyConfig,
    report: () => {},
  });
  const createAll = () => {
    for (let index = 0; index < MANY; index++) {
      manager.getOrCreate("a", index, { topicId, config: tinyConfig });
    }
  };
  createAll();
  return { time, disk, manager, createAll };
}

Deno.test("a checkpoint of many logs is built over several event-loop iterations, and contains each log's latest offset", async () => {
  const { time, disk, manager } = await openMany();
  const first = manager.get("a", 0)!;
  appended(first.append(batchOf(["value"]), { leaderEpoch: 0 }));
  time.all = time.most = 0;
  const written = manager.checkpoint("highWatermarks");
  // The first slice has passed this one: who asks now gets what is so now.
  first.highWatermark = 1;
  await Promise.all([written, manager.checkpoint("highWatermarks"), manager.checkpoint("highWatermarks")]);
  const lines = new TextDecoder().decode(disk.readFile("/data/replication-offset-checkpoint")).split("\n");
  assert.deepEqual(lines.slice(0, 3), ["0", String(MANY + 1), "a 0 1"]);
  assert.ok(time.most > 0 && time.most <= MOST, `${time.most} logs in one turn`);
  // Two passes for each of two files: the topic ids are saved before the high watermarks.
  assert.ok(time.all <= 4 * MANY, `${time.all} looks at ${MANY} logs for three who ask`);
});

Deno.test("recreating many logs at once causes a bounded number of checkpoint rewrites, not one per log", async () => {
  const { time, disk, manager, createAll } = await openMany();
  await manager.checkpoint("highWatermarks");
  for (let index = 0; index < MANY; index++) manager.delete("a", index);
  createAll();
  assert.equal(disk.exists("/data/a-0/.namesake"), true);
  time.all = time.most = 0;
  for (let turn = 0; turn < 50 * MANY; turn++) await Promise.resolve();
  for (const log of manager.logs()) assert.equal(disk.exists(`${log.directory}/.namesake`), false, log.name);
  assert.ok(time.most > 0 && time.most <= MOST, `${time.most} logs in one turn`);
  assert.ok(time.all <= 14 * MANY, `${time.all} looks at ${MANY} logs`);
});
