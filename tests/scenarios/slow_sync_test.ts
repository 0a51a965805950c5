/** A record that waits for its sync is neither timed out nor overlooked. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { produce } from "../../src/common/protocol/messages/00_produce.ts";
import { offsetCommit } from "../../src/common/protocol/messages/08_offset_commit.ts";
import { findCoordinator } from "../../src/common/protocol/messages/10_find_coordinator.ts";
import { batch } from "../harness/batches.ts";
import { soundDisk } from "../simulator/disk/disk_faults.ts";
import { BOTH, StagedCluster } from "./staged_cluster.ts";

function slowSyncs(staged: StagedCluster): void {
  staged.node(1).machine.faults.conduct = { ...soundDisk, syncUs: [200_000, 300_000] };
}

async function produceWithin(staged: StagedCluster, timeoutMs: number): Promise<number> {
  const { topicId } = staged.replica(1, "t")!;
  const records = batch([{ value: "v", timestamp: 1 }]);
  const topicData = [{ name: "t", topicId, partitionData: [{ index: 0, records }] }];
  const { responses } = await staged.send(1, produce, { acks: -1, timeoutMs, topicData });
  return responses[0]!.partitionResponses[0]!.errorCode;
}

for (const replicas of [[1], [1, 2]]) {
  Deno.test(`the timeout of a produce does not apply to the sync of a leader that is alone in sync, of ${replicas.length} replicas`, async () => {
    const staged = new StagedCluster([BOTH, ["broker"]]);
    await staged.start();
    await staged.createTopic("t", replicas);
    const leader = await staged.leaderOf("t");
    await staged.stop(2);
    await staged.reach(() => leader.state.isr.length === 1);
    slowSyncs(staged);
    assert.equal(await produceWithin(staged, 1), ErrorCode.NONE);
  });
}

Deno.test("the timeout of a produce applies to a follower, also while the leader syncs", async () => {
  const staged = new StagedCluster([BOTH, ["broker"]]);
  await staged.start();
  await staged.createTopic("t", [1, 2], { "flush.messages": "1" });
  await staged.leaderOf("t");
  slowSyncs(staged);
  staged.pause(2, 1500);
  assert.equal(await produceWithin(staged, 1), ErrorCode.REQUEST_TIMED_OUT);
});

Deno.test("the backup in tiered storage gets an offset whose commit was waiting for its sync at the last backup", async () => {
  const staged = new StagedCluster([BOTH], {
    "remote.storage.url": "file:///store",
    "remote.storage.backup.interval.ms": 20,
    "offsets.topic.num.partitions": 1,
  });
  await staged.start();
  await staged.createTopic("t", [1]);
  await staged.send(1, findCoordinator, { keyType: 0, coordinatorKeys: ["billing"] });
  await staged.leaderOf("__consumer_offsets");
  await staged.wait(1000);
  slowSyncs(staged);
  const partitions = [{ partitionIndex: 0, committedOffset: 17, committedMetadata: null }];
  const topics = [{ name: "t", topicId: staged.replica(1, "t")!.topicId, partitions }];
  const committed = await staged.send(1, offsetCommit, { groupId: "billing", memberId: "", topics });
  assert.equal(committed.topics[0]!.partitions[0]!.errorCode, ErrorCode.NONE);
  await staged.reach(() =>
    staged.cluster.bucket!.objects.entries().some(([key, { bytes }]) =>
      key.includes("/positions/") && new TextDecoder().decode(bytes).includes("billing")
    )
  );
});
