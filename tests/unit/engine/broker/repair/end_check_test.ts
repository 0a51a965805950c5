/** The end check that a leader repeats for a follower that was down during the election. */

import assert from "node:assert/strict";
import { checkEnd } from "../../../../../src/engine/broker/repair/end_check.ts";
import type { ReplicaResponse } from "../../../../../src/engine/broker/repair/log_comparison.ts";
import { nodeId } from "../../../../../src/common/core/ids.ts";
import { setPartitionLeaderEpoch } from "../../../../../src/common/records/batch.ts";
import { batchOf } from "../../../../harness/log_world.ts";
import { appendTo, fetchFrom, replicaOn, stateOf } from "../../../../harness/replica.ts";

/** Broker 2 led epoch 1, and wrote two records at offset 2. */
function answerOfFormerLeader(): ReplicaResponse {
  const batches = batchOf(["a", "b"], { baseOffset: 2 });
  setPartitionLeaderEpoch(batches, 0, 1);
  const epochs = [{ epoch: 0, startOffset: 0 }, { epoch: 1, startOffset: 2 }];
  return {
    id: nodeId(2),
    epochs,
    logStartOffset: 0,
    logEndOffset: 4,
    highWatermark: 2,
    missingTo: -1,
    batches,
  };
}

const cases = [
  ["replaces a record that it has not committed", 2, [4, 1]],
  ["keeps a record that it has committed (seed 457005)", 3, [3, 0]],
] as const;

for (const [name, committed, expected] of cases) {
  Deno.test(`a leader that meets a follower with a later epoch ${name}`, async () => {
    const replica = await replicaOn(1, stateOf({ leaderEpoch: 0 }));
    const { partition, log } = replica;
    appendTo(replica, 3);
    partition.update(stateOf({ leader: 2, leaderEpoch: 1, partitionEpoch: 1 }));
    log.repair.onEndLost();
    partition.update(stateOf({ leaderEpoch: 2, partitionEpoch: 2, isr: [1, 3] }));
    partition.onEndChecked([nodeId(3)]);
    fetchFrom(replica, 3, committed);
    assert.equal(log.highWatermark, committed);

    assert.equal(partition.role.onFollowerAhead(nodeId(2)), true);
    await checkEnd({ of: () => [nodeId(2)], ask: () => Promise.resolve(answerOfFormerLeader()) }, partition);
    assert.deepEqual([log.logEndOffset, log.epochs.epochAt(2)], expected);
    assert.equal(partition.role.awaitsEndCheck, false);
  });
}
