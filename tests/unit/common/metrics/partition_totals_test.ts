/** The sums over partitions are of every one that was added. */

import assert from "node:assert/strict";
import { PartitionTotals } from "../../../../src/common/metrics/partition_totals.ts";
import { partitionOf } from "../../tools/http/fake_context.ts";

Deno.test("partition metrics count leaders, under-replicated partitions and offline replicas, and sum sizes per log directory", () => {
  const totals = new PartitionTotals();
  const lags = [{ brokerId: 2, lag: 7 }, { brokerId: 3, lag: 40 }];
  totals.add({ ...partitionOf("a", 0), sizeBytes: 10, isUnderReplicated: true, followerLags: lags });
  totals.add({ ...partitionOf("a", 1), sizeBytes: 5, isLeader: false, isOffline: true });
  totals.add({ ...partitionOf("b", 0), sizeBytes: 1, directory: "/other", hasLateTransaction: true });
  const { partitions, leaders, underReplicated, offlineReplicas, maxLag, withLateTransaction } = totals;
  assert.deepEqual(
    { partitions, leaders, underReplicated, offlineReplicas, maxLag, withLateTransaction },
    { partitions: 3, leaders: 2, underReplicated: 1, offlineReplicas: 1, maxLag: 40, withLateTransaction: 1 },
  );
  assert.deepEqual([...totals.logBytes], [["/data", 15], ["/other", 1]]);
});
