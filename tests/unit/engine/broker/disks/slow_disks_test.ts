/** Disks that take very long are noticed by what is synced anyway. */

import assert from "node:assert/strict";
import { SlowDisks } from "../../../../../src/engine/broker/disks/slow_disks.ts";
import { BrokerConfig } from "../../../../../src/common/config/broker_config.ts";
import { silentLogger } from "../../../../../src/common/core/logger.ts";
import { DiskLatency } from "../../../../../src/engine/log/files/disk_latency.ts";
import { ManualTime } from "../../../../harness/log_world.ts";
import { PauseClock } from "../../../../../src/common/platform/time/pauses.ts";

function watchDisks() {
  const time = new ManualTime();
  const config = BrokerConfig.of({ "log.dir.slow.ms": 2000 });
  const latency = new DiskLatency(time.clock);
  const seen: string[] = [];
  const disks: SlowDisks = new SlowDisks({
    directories: [{ path: "/a", latency }, { path: "/b", latency: new DiskLatency(time.clock) }],
    clock: time.clock,
    pauses: new PauseClock({ clock: time.clock, timers: time }),
    logger: silentLogger,
    slowMs: () => config.get("log.dir.slow.ms"),
    onChange: () => seen.push(disks.paths.join()),
  });
  const pass = (ms: number) => {
    for (let passed = 0; passed < ms; passed += 500) time.advance(500);
  };
  return { time, latency, disks, seen, pass };
}

Deno.test("a disk counts as slow while a sync takes too long, and recovers after a period of fast syncs", async () => {
  const { time, latency, disks, seen, pass } = watchDisks();
  const sync = latency.time(time.sleep(10_000));
  pass(1500);
  assert.deepEqual(seen, []);
  pass(500);
  assert.deepEqual(seen, ["/a"], "nobody waits for the end of it");
  pass(8000);
  await sync;
  pass(29_000);
  assert.deepEqual(disks.paths, ["/a"]);
  pass(3000);
  assert.deepEqual(seen, ["/a", ""]);
  disks.stop();
});

Deno.test("a pause of the process does not count as disk latency", async () => {
  const { time, latency, disks, seen, pass } = watchDisks();
  const ended = latency.time(time.sleep(100));
  time.advance(6000);
  await ended;
  void latency.time(time.sleep(60_000));
  for (let count = 0; count < 10; count++) time.advance(800);
  pass(1500);
  assert.deepEqual(seen, []);
  pass(500);
  assert.deepEqual(seen, ["/a"]);
  disks.stop();
});
