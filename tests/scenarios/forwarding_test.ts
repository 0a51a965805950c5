/** Forwarding at moments that random seeds rarely meet. */

import assert from "node:assert/strict";
import { alterPartitionReassignments } from "../../src/common/protocol/messages/45_alter_partition_reassignments.ts";
import { batch } from "../harness/batches.ts";
import { StagedCluster } from "./staged_cluster.ts";

const BROKERS = [["broker"], ["broker"], ["broker"], ["controller"]] as const;

/** Broker 1 leads the topic "t", and has forwarded its last records to brokers 2 and 3. */
async function forwarding(configs: Record<string, string> = {}): Promise<StagedCluster> {
  const staged = new StagedCluster(BROKERS);
  await staged.start();
  await staged.createTopic("t", [1, 2, 3], configs);
  for (let count = 0; count < 8; count++) await staged.write("t", [{ key: "fill", value: "x" }]);
  return staged;
}

function cut(staged: StagedCluster, from: number, to: number): void {
  staged.world.fabric.link(`10.0.0.${from}`, `10.0.0.${to}`).cut = true;
}

/** Appends on broker 1, and gives the record time to reach the followers. */
async function append(staged: StagedCluster): Promise<void> {
  assert.equal(staged.replica(1, "t")!.append(batch([{ key: "k", value: "v", timestamp: 1 }])).error, null);
  await staged.wait(50);
}

for (const configs of [{}, { "flush.messages": "1" }]) {
  Deno.test(`a leader pushes new records to a follower whose fetch requests cannot reach it, with ${JSON.stringify(configs)}`, async () => {
    const staged = await forwarding(configs);
    cut(staged, 2, 1);
    for (let count = 0; count < 3; count++) await append(staged);
    assert.equal(staged.replica(2, "t")!.log.logEndOffset, 11);
    assert.equal(staged.replica(1, "t")!.highWatermark, 8);
  });
}

Deno.test("a follower that knows a newer leader epoch refuses batches pushed by the old leader", async () => {
  const staged = await forwarding();
  // This topic keeps broker 2 connected to broker 1.
  await staged.createTopic("other", [1, 2]);
  await staged.write("other", [{ key: "k", value: "v" }]);
  for (const informed of [3, 4]) cut(staged, informed, 1);
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [3, 2] }] }];
  await staged.send(3, alterPartitionReassignments, { timeoutMs: 5000, topics });
  const follower = staged.replica(2, "t")!;
  await staged.reach(() => follower.state.leader === 3);
  await append(staged);
  assert.equal(follower.log.logEndOffset, 8);
});

Deno.test("a new partition is replicated without waiting for the follower's pending fetch of idle partitions", async () => {
  const staged = new StagedCluster(BROKERS, { "replica.fetch.wait.max.ms": 2500 });
  await staged.start();
  for (const topic of ["idle", "other", "t"]) {
    await staged.createTopic(topic, [1, 2]);
    await staged.leaderOf(topic);
    await staged.wait(100);
  }
  await append(staged);
  assert.equal(staged.replica(1, "t")!.highWatermark, 1);
});
