/** The bucket of the replication quota, and which replicas it is for (KIP-73). */

import assert from "node:assert/strict";
import { throttledSides } from "../../../../../src/engine/broker/replication/replication_quota.ts";
import { ByteQuota } from "../../../../../src/common/core/work/byte_quota.ts";
import type { TopicConfig } from "../../../../../src/common/config/table.ts";
import { ManualTime } from "../../../../harness/log_world.ts";

function quotaOf(rate: number) {
  const time = new ManualTime();
  const limit = { rate };
  return { time, limit, quota: new ByteQuota(time.clock, () => limit.rate) };
}

Deno.test("replication is not throttled while the throttle rate has its unlimited default", () => {
  const { quota } = quotaOf(9223372036854775807);
  quota.record(1e12);
  assert.equal(quota.isExceeded, false);
});

Deno.test("replication throughput over a minute stays at the throttle rate, even if each read exceeds one second's quota", () => {
  const { time, quota } = quotaOf(1000);
  let passed = 0;
  for (let ms = 0; ms < 60_000; ms += 10) {
    if (!quota.isExceeded) {
      quota.record(5000);
      passed += 5000;
    }
    time.advance(10);
  }
  assert.ok(passed <= 60_000 + 5000 + 1000, `${passed}`);
  assert.ok(passed >= 55_000, `${passed}`);
});

Deno.test("the quota is no longer exceeded once the waitMs that it returned has passed", () => {
  const { time, quota } = quotaOf(1000);
  time.advance(100);
  quota.record(400);
  assert.equal(quota.waitMs, 301);
  time.advance(quota.waitMs);
  assert.equal(quota.isExceeded, false);
});

Deno.test("an idle period accumulates at most one second's worth of replication quota", () => {
  const { time, quota } = quotaOf(1000);
  time.advance(3_600_000);
  quota.record(1000);
  assert.equal(quota.isExceeded, true);
});

Deno.test("resetting the throttle rate to unlimited immediately clears an exceeded replication quota", () => {
  const { quota, limit } = quotaOf(1000);
  quota.record(1e9);
  assert.equal(quota.isExceeded, true);
  limit.rate = 9223372036854775807;
  assert.equal(quota.isExceeded, false);
});

Deno.test("throttled.replicas configs match a replica by partition:broker or by the wildcard *", () => {
  const config = (leader: string[], follower: string[]) =>
    ({
      "leader.replication.throttled.replicas": leader,
      "follower.replication.throttled.replicas": follower,
    }) as unknown as TopicConfig;
  assert.deepEqual(throttledSides(config(["0:1", "1:2"], ["0:2"]), 0, 1), { leader: true, follower: false });
  assert.deepEqual(throttledSides(config(["0:1", "1:2"], ["0:2"]), 0, 2), { leader: false, follower: true });
  assert.deepEqual(throttledSides(config(["*"], []), 7, 9), { leader: true, follower: false });
});

Deno.test("a throttled.replicas list of 100,000 entries matches exactly the listed replicas", () => {
  const pairs = Array.from({ length: 100_000 }, (_, index) => `${index}:1`);
  const config = {
    "leader.replication.throttled.replicas": pairs,
    "follower.replication.throttled.replicas": [],
  } as unknown as TopicConfig;
  const throttled = pairs.filter((_, index) => throttledSides(config, index, 1).leader);
  assert.equal(throttled.length, pairs.length);
  assert.equal(throttledSides(config, pairs.length, 1).leader, false);
});
