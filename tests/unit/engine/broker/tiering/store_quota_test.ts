/** How long transfers wait for the quotas of remote storage (KIP-956). */

import assert from "node:assert/strict";
import { StoreQuota } from "../../../../../src/engine/broker/tiering/store_limits.ts";
import { ManualTime } from "../../../../harness/log_world.ts";

Deno.test("tier: a transfer waits until the rate is below the limit, or earlier transfers have left the window", () => {
  const time = new ManualTime();
  let limit = 100;
  const quota = new StoreQuota({ clock: time.clock, timers: time }, { count: 11, sizeMs: 1000 }, () => limit);
  assert.equal(quota.waitMs, 0);
  quota.record(500);
  // 500 bytes take five seconds, of which the first window is one.
  assert.equal(quota.waitMs, 4000);
  time.advance(3000);
  assert.equal(quota.waitMs, 2000);
  limit = 200;
  assert.equal(quota.waitMs, 0);
  quota.record(100_000);
  assert.ok(quota.waitMs > 400_000);
  time.advance(11_000);
  assert.equal(quota.waitMs, 0);
});

Deno.test("tier: a transfer that waits for the quota continues when the quota is raised", async () => {
  const time = new ManualTime();
  let limit = 1;
  const quota = new StoreQuota(
    { clock: time.clock, timers: time },
    { count: 1, sizeMs: 60_000 },
    () => limit,
  );
  await quota.take(1_000_000);
  let isTaken = false;
  const next = quota.take(5).then(() => isTaken = true);
  time.advance(1_000);
  await Promise.resolve();
  assert.equal(isTaken, false);
  limit = 1_000_000;
  time.advance(1_000);
  await next;
});
