/** A leader that does not know of its successor yet must not make consumers reset their offsets. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { fetch } from "../../../src/common/protocol/messages/01_fetch.ts";
import { BOTH, StagedCluster } from "../staged_cluster.ts";
import { fill } from "../two_replicas.ts";

/** Fetches without a leader epoch, as kafkajs and librdkafka before 2.1 do. */
async function fetchError(staged: StagedCluster, id: number, fetchOffset: number): Promise<number> {
  const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 1 }];
  const topics = [{ topic: "t", topicId: staged.replica(id, "t")!.topicId, partitions }];
  const { responses } = await staged.send(id, fetch, { maxWaitMs: 0, minBytes: 0, topics });
  return responses[0]!.partitions[0]!.errorCode;
}

Deno.test("a deposed leader that resumes from a pause answers a fetch beyond its log end with NOT_LEADER_OR_FOLLOWER", async () => {
  const staged = new StagedCluster([BOTH, BOTH, BOTH]);
  await staged.start();
  const { id } = staged.cluster.activeController!.plan;
  const successor = id % 3 + 1;
  await staged.createTopic("t", [id, successor]);
  await fill(staged, 3);
  staged.pause(id, 9000);
  await staged.reach(() => staged.replica(successor, "t")!.isLeader);
  await fill(staged, 3);
  // The node must sync its new quorum state before it fetches.
  const { faults } = staged.node(id).machine;
  faults.conduct = { ...faults.conduct, syncUs: [200_000, 200_000] };
  do {
    assert.equal(await fetchError(staged, id, 6), ErrorCode.NOT_LEADER_OR_FOLLOWER);
    await staged.wait(10);
  } while (staged.replica(id, "t")!.isLeader);
  await staged.reach(() => staged.cluster.isWhole);
  await staged.wait(1000);
  assert.equal(await fetchError(staged, successor, 7), ErrorCode.OFFSET_OUT_OF_RANGE);
});
