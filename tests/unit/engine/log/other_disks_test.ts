/** Logs on the disks of macOS and Windows, which ignore case. Windows also renames no directory with an open file. */

import assert from "node:assert/strict";
import type { Uuid } from "../../../../src/common/core/ids.ts";
import { LogManager } from "../../../../src/engine/log/log_manager.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { appendValues, manualPlatform, ManualTime, tinyConfig } from "../../../harness/log_world.ts";

const options = { topicId: "yZb7s2CqTLepIWqJH7Yd8w" as Uuid, config: tinyConfig };

async function withOrders(disk: CrashDisk) {
  const time = new ManualTime();
  const manager = await LogManager.open({
    platform: manualPlatform(disk, time),
    directories: ["/data"],
    configOf: () => tinyConfig,
    report: () => {},
  });
  const log = manager.getOrCreate("orders", 0, options);
  appendValues(log, 1);
  const folders = () => disk.list("/data").filter(({ isDirectory }) => isDirectory).map(({ name }) => name);
  return { manager, log, time, folders };
}

const settle = () => new Promise((resolve) => setTimeout(resolve));

Deno.test("on a case-insensitive file system, creating a log whose name differs only in case fails and keeps the existing log", async () => {
  class FoldingDisk extends CrashDisk {
    override exists = (path: string) => super.exists(path) || super.exists(path.toLowerCase());
  }
  const { manager, log, folders } = await withOrders(new FoldingDisk());
  assert.throws(
    () => manager.getOrCreate("Orders", 0, options),
    /ignores case, and orders-0 has that directory/,
  );
  manager.delete("Orders", 0);
  assert.deepEqual([folders(), log.logEndOffset, log.closed], [["orders-0"], 1, false]);
  await manager.close();
});

for (const flushMs of [0, 5_000]) {
  Deno.test(`the directory name of a log deleted during a flush of ${flushMs} ms becomes reusable only when the flush ends`, async () => {
    const disk = new CrashDisk();
    const { manager, log, time, folders } = await withOrders(disk);
    const slow = Promise.withResolvers<void>();
    // A first flush saves the topic id, which ends with a sync of the directory. The segment's sync then is slow.
    disk.onOperation = (operation) => {
      if (operation === "sync directory") disk.pause = () => slow.promise;
    };
    const flushed = log.flush();
    await settle();
    const freed: string[] = [];
    manager.unchecked.onSettled = ({ topic }) => freed.push(topic);
    manager.delete("orders", 0);
    time.advance(flushMs);
    await settle();
    assert.deepEqual([manager.isNameTaken("orders", 0), folders(), freed], [true, ["orders-0"], []]);

    slow.resolve();
    await Promise.all([flushed, settle()]);
    assert.deepEqual([manager.isNameTaken("orders", 0), freed], [false, ["orders"]]);
    assert.match(folders().join(), /^orders-0\.\w+-delete$/);
    assert.equal(manager.getOrCreate("orders", 0, options).logEndOffset, 0);
    await manager.close();
  });
}
