/** A disk that gets more than it can write slows its producers, and costs the cluster nothing else. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { produce } from "../../src/common/protocol/messages/00_produce.ts";
import { batch } from "../harness/batches.ts";
import { StagedCluster } from "./staged_cluster.ts";

const BYTES_PER_SECOND = 20_000;
const [BATCHES, BATCH_BYTES] = [100, 2000];

/** Produces as fast as the leader allows, and returns how many seconds that took. */
async function produceAll(slowId: number, isEnabled: boolean, acks = -1): Promise<number> {
  const staged = new StagedCluster([["broker"], ["broker"], ["controller"]], {
    "log.write.back.enable": isEnabled,
    "replica.lag.time.max.ms": 4000,
    "replica.fetch.max.bytes": 2 * BATCH_BYTES,
  });
  staged.node(slowId).machine.faults.bytesPerSecond = BYTES_PER_SECOND;
  await staged.start();
  await staged.createTopic("t", [1, 2], {});
  const { topicId, state } = await staged.leaderOf("t");
  const { scheduler } = staged.world;
  const sinceUs = scheduler.nowUs;
  for (let count = 0; count < BATCHES; count++) {
    const partitionData = [{ index: 0, records: batch([{ value: "x".repeat(BATCH_BYTES), timestamp: 1 }]) }];
    const request = { acks, timeoutMs: 30_000, topicData: [{ name: "t", topicId, partitionData }] };
    const { responses } = await staged.send(1, produce, request);
    assert.equal(responses[0]!.partitionResponses[0]!.errorCode, ErrorCode.NONE);
    // The follower needs time to notice its disk, and a real link gives it that.
    if (acks === 1) await staged.wait(20);
  }
  const seconds = (scheduler.nowUs - sinceUs) / 1e6;
  const { writeBack } = staged.replica(slowId, "t")!.log.context;
  assert.deepEqual([writeBack!.isSaturated, writeBack!.backlogBytes > 0], [isEnabled, isEnabled]);
  await staged.wait(10_000);
  assert.equal(
    staged.cluster.partition(topicId, 0)!.partitionEpoch,
    state.partitionEpoch,
    "the leader and the ISR stay",
  );
  return seconds;
}

for (const [whose, slowId] of [["leader", 1], ["follower", 2]] as const) {
  Deno.test(`a producer's throughput is limited to the write rate of the ${whose}'s disk, unless background write-back is disabled`, async () => {
    const diskSeconds = BATCHES * BATCH_BYTES / BYTES_PER_SECOND;
    const seconds = await produceAll(slowId, true);
    assert(
      seconds > 0.7 * diskSeconds && seconds < 1.2 * diskSeconds,
      `${seconds} s instead of ${diskSeconds} s`,
    );
    assert(await produceAll(slowId, false) < 0.1 * diskSeconds);
  });
}

Deno.test("the throughput of an acks=1 producer is limited by the slow disk of an in-sync follower", async () => {
  assert(await produceAll(2, true, 1) > 0.5 * BATCHES * BATCH_BYTES / BYTES_PER_SECOND);
});

Deno.test("a large closed segment being flushed in the background does not trigger slow disk detection (log.dir.slow.ms)", async () => {
  const staged = new StagedCluster([["broker"], ["broker"], ["controller"]], { "log.dir.slow.ms": 3000 });
  staged.node(1).machine.faults.bytesPerSecond = BYTES_PER_SECOND;
  await staged.start();
  await staged.createTopic("t", [1, 2], { "segment.ms": "500" });
  const { topicId, state } = await staged.leaderOf("t");
  await staged.write("t", [{ key: "k", value: "x".repeat(8 * BYTES_PER_SECOND) }]);
  await staged.wait(15_000);
  assert.equal(staged.replica(1, "t")!.log.segments.list.length, 2);
  assert.equal(staged.cluster.partition(topicId, 0)!.partitionEpoch, state.partitionEpoch);
});
