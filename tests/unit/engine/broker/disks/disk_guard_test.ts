/** Producers are refused before the disk is full, and admitted when there is space again (issue: full disks). */

import assert from "node:assert/strict";
import { DiskGuard } from "../../../../../src/engine/broker/disks/disk_guard.ts";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import type { Timers } from "../../../../../src/common/platform/platform.ts";
import { ManualTime } from "../../../../harness/log_world.ts";

const MiB = 1024 * 1024;

/** A guard over a disk whose free space the test sets; `look` is what the timer does. */
function guardOver(disk: { totalBytes: number; freeBytes: number }, reserved: number | (() => number)) {
  let task = () => {};
  let looks = 0;
  const timers: Timers = {
    after(_delayMs, next) {
      task = next;
      return { cancel: () => task = () => {} };
    },
    sleep: () => Promise.resolve(),
    yield: () => Promise.resolve(),
  };
  const space = () => {
    looks++;
    return { ...disk };
  };
  const reservedBytes = typeof reserved === "number" ? () => reserved : reserved;
  const parts = {
    disk: { space },
    clock: new ManualTime().clock,
    timers,
    logger: silentLogger,
    reservedBytes,
  };
  const guard = new DiskGuard(parts, ["/data"]);
  return { guard, look: () => task(), looks: () => looks };
}

Deno.test("writes are refused when free space falls below the reserve, and accepted again only well above the reserve", () => {
  const disk = { totalBytes: 10_000 * MiB, freeBytes: 500 * MiB };
  const { guard, look } = guardOver(disk, 64 * MiB);
  assert.equal(guard.admits("/data", 100), true);
  disk.freeBytes = 63 * MiB;
  look();
  assert.equal(guard.admits("/data", 100), false);
  disk.freeBytes = 70 * MiB;
  look();
  assert.equal(guard.admits("/data", 100), false, "just above the mark is not enough to go on");
  disk.freeBytes = 81 * MiB;
  look();
  assert.equal(guard.admits("/data", 100), true);
});

Deno.test("a fast producer's writes are refused before they use up the disk reserve, even between two periodic checks", () => {
  const disk = { totalBytes: 10_000 * MiB, freeBytes: 500 * MiB };
  const { guard } = guardOver(disk, 64 * MiB);
  let refused = false;
  for (let count = 0; count < 1000 && !refused; count++) {
    refused = !guard.admits("/data", MiB);
    if (!refused) disk.freeBytes -= MiB;
  }
  assert.equal(refused, true);
  assert.ok(disk.freeBytes > 40 * MiB, `${disk.freeBytes / MiB} MiB were left of a reserve of 64`);
});

Deno.test("the disk reserve is capped at 5% of a small disk, and a reserve of 0 never refuses a write", () => {
  const small = guardOver({ totalBytes: 64 * MiB, freeBytes: 4 * MiB }, 64 * MiB);
  assert.equal(small.guard.admits("/data", 100), true);
  const off = guardOver({ totalBytes: 64 * MiB, freeBytes: 0 }, 0);
  assert.equal(off.guard.admits("/data", 100), true);
});

Deno.test("with plenty of free space, 1,000 writes query the disk usage fewer than 10 times", () => {
  const { guard, looks } = guardOver({ totalBytes: 10_000 * MiB, freeBytes: 5_000 * MiB }, 64 * MiB);
  for (let count = 0; count < 1000; count++) guard.admits("/data", MiB);
  assert.ok(looks() < 10, `the disk was asked ${looks()} times`);
});

Deno.test("raising log.reserved.disk.bytes above the free space at runtime makes the broker refuse writes", () => {
  const config = new BrokerConfig();
  const disk = { totalBytes: 10_000 * MiB, freeBytes: 100 * MiB };
  const { guard, look } = guardOver(disk, () => config.get("log.reserved.disk.bytes"));
  look();
  assert.equal(guard.admits("/data", 100), true);
  config.setClusterDefaults(new Map([["log.reserved.disk.bytes", String(200 * MiB)]]));
  look();
  assert.equal(guard.admits("/data", 100), false);
});

Deno.test("a failure to read the disk usage logs one warning per period of failures", () => {
  const timers = new ManualTime();
  let fails = true;
  let warnings = 0;
  const space = () => {
    if (fails) throw new Error("I/O error");
    return { totalBytes: MiB, freeBytes: MiB };
  };
  const logger = { ...silentLogger, warn: () => void warnings++ };
  const guard = new DiskGuard({
    disk: { space },
    clock: timers.clock,
    timers,
    logger,
    reservedBytes: () => 0,
  }, ["/data"]);
  for (fails of [true, true, false, true, true]) timers.advance(250);
  guard.stop();
  assert.equal(warnings, 2);
});
