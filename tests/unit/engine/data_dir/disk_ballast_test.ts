import assert from "node:assert/strict";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { DiskBallast } from "../../../../src/engine/data_dir/disk_ballast.ts";
import { CrashDisk } from "../../../harness/crash_disk.ts";
import { ManualTime } from "../../../harness/log_world.ts";

const MIB = 1024 * 1024;

Deno.test("the ballast file is synced after each step of its growth, so that it leaves no dirty pages", async () => {
  const disk = new CrashDisk();
  const timers = new ManualTime();
  disk.makeDirectory("/data");
  const operations: string[] = [];
  disk.onOperation = (operation) => void (operation !== "open" && operations.push(operation));
  const ballast = new DiskBallast(
    { disk, clock: timers.clock, timers, logger: silentLogger, reservedBytes: () => 32 * MIB },
    "/data",
  );
  for (let check = 0; check < 4; check++) {
    timers.advance(500);
    await new Promise((resolve) => setTimeout(resolve, 0));
  }
  ballast.stop();
  assert.deepEqual(operations, ["write", "sync", "write", "sync"]);
  assert.equal(disk.fileSize("/data/.sluice_ballast"), 2 * MIB);
});
