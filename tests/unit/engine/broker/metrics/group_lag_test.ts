/** A coordinator that follows a tiered partition takes the offsets from the leader, and the age from the best source. */

import assert from "node:assert/strict";
import {
  BrokerMetrics,
  type MeasuredParts,
} from "../../../../../src/engine/broker/metrics/broker_metrics.ts";
import { Plugins } from "../../../../../src/engine/broker/plugins.ts";
import { LogActivity } from "../../../../../src/engine/log/log_context.ts";

Deno.test("a group's time lag does not decrease when a follower's segments move to remote storage", () => {
  const startMs = Date.UTC(2026, 0);
  let nowMs = startMs;
  const follower = {
    highWatermark: 0,
    startOffset: 0,
    reportedStartOffset: 0,
    log: { logStartOffset: 0, segments: { list: [], indexOf: () => -1 } },
    state: { leader: 2, isr: [1, 2] },
  };
  const offsets = new Map([["t", new Map([[0, { offset: 0 }]])]]);
  const summaries = () => [{ group: { groupId: "g", members: new Map() }, offsets, assigned: [] }];
  const activity = new LogActivity();
  const metrics = new BrokerMetrics({
    plugins: new Plugins(),
    nodeId: 1,
    platform: { clock: { wallMs: () => nowMs } },
    metadata: { topic: () => ({ partitions: [follower.state] }) },
    replicas: { find: () => follower, partitions: () => [follower], logs: { context: { activity } } },
    groups: { shards: [{ isLoaded: true, shard: { summaries } }] },
  } as unknown as MeasuredParts);
  const lag = () =>
    [...metrics.groups()].flatMap((one) => one?.partitions ?? []).map((one) => [one.lag, one.lagSeconds]);
  metrics.look();
  [nowMs, follower.highWatermark] = [startMs + 1_000, 100];
  activity.highWatermarkChanges++;
  metrics.look();
  nowMs = startMs + 400_000;
  assert.deepEqual(lag(), [[100, 400]]);

  // The leader is first queried now, so it proves only that the record exists now.
  [follower.startOffset, follower.log.logStartOffset, follower.reportedStartOffset] = [100, 100, -1];
  metrics.remoteEnd = () => ({
    startOffset: 0,
    highWatermark: 100,
    readableSince: () => nowMs,
    predatesHistory: () => true,
  });
  assert.deepEqual(lag(), [[100, -1]], "unknown until the record has been read");
  metrics.nextTimestamp = () => startMs;
  assert.deepEqual(lag(), [[100, 400]]);
});
