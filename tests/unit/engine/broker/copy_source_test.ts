/** Which replica's batches may fill a gap, and when records count as lost. */

import assert from "node:assert/strict";
import { findCopy } from "../../../../src/engine/broker/repair/copy_source.ts";
import { commonEnd, type ReplicaResponse } from "../../../../src/engine/broker/repair/log_comparison.ts";
import { type LeaderEpoch, nodeId } from "../../../../src/common/core/ids.ts";
import { placeholderFor } from "../../../../src/engine/log/corruption/placeholder.ts";
import { batchAt } from "../../../harness/log_world.ts";
import { replicaOn, stateOf } from "../../../harness/replica.ts";

const range = { from: 2, to: 4 };

/** What replica 1 finds for offsets 2 and 3 of epoch 5, when replicas 2 and 3 answer like this. */
async function found(leader: number, answers: readonly (Partial<ReplicaResponse> | null)[]) {
  const { partition, log } = await replicaOn(1, {
    ...stateOf({ replicas: [1, 2, 3] }),
    leader: nodeId(leader),
    leaderEpoch: 5 as LeaderEpoch,
  });
  log.appendAsFollower(batchAt([0, 9, 5]));
  const whole = {
    logStartOffset: 0,
    logEndOffset: 10,
    highWatermark: 10,
    missingTo: -1,
    batches: new Uint8Array(0),
  };
  const { kind, to } = await findCopy(
    {
      of: () => [nodeId(2), nodeId(3)],
      ask: (_, id) => {
        const answer = answers[id - 2]!;
        return Promise.resolve(answer && { ...whole, id, epochs: [{ epoch: 5, startOffset: 0 }], ...answer });
      },
    },
    partition,
    range,
  );
  return `${kind} ${to}`;
}

const corrupt = { missingTo: 4 };

Deno.test("a repair copies missing records from another replica, skipping replicas that are corrupt or offline", async () => {
  assert.equal(await found(1, [corrupt, { batches: batchAt([2, 3, 5]) }]), "found 4");
  assert.equal(await found(2, [null, { batches: batchAt([2, 2, 5]) }]), "found 3");
});

Deno.test("a repair does not copy records from a replica that has a different leader epoch at the same offsets", async () => {
  const other = { epochs: [{ epoch: 4, startOffset: 0 }], batches: batchAt([2, 3, 4]) };
  assert.equal(await found(1, [other, corrupt]), "lost 4");
});

Deno.test("records are declared lost only by the leader, and only after every replica has responded that it lacks them", async () => {
  assert.equal(await found(1, [corrupt, null]), "unknown 4");
  assert.equal(await found(2, [corrupt, corrupt]), "unknown 4");
  assert.equal(await found(1, [corrupt, { missingTo: 3 }]), "lost 3");
  assert.equal(await found(2, [{ batches: placeholderFor(range, 5) }, null]), "lost 4");
});

Deno.test("a deposed leader declares no loss of records that its successor has trimmed or moved to tiered storage (seed 187)", async () => {
  const trimmed = { logStartOffset: 8 };
  const epochs = [{ epoch: 5, startOffset: 8 }, { epoch: 6, startOffset: 10 }];
  assert.equal(await found(1, [{ ...trimmed, epochs }, trimmed]), "unknown 4");
  assert.equal(await found(1, [trimmed, trimmed]), "lost 4");
});

Deno.test("the common prefix of two logs ends at the smaller end offset of their last shared leader epoch", () => {
  const history = (logEndOffset: number, ...entries: [number, number][]) => ({
    logEndOffset,
    epochs: entries.map(([epoch, startOffset]) => ({ epoch, startOffset })),
  });
  assert.equal(commonEnd(history(30, [1, 0], [3, 20]), history(25, [1, 0], [2, 15])), 15);
  assert.equal(commonEnd(history(30, [1, 0], [3, 20]), history(25, [1, 0], [3, 20])), 25);
  assert.equal(commonEnd(history(10, [1, 0]), history(25, [1, 12])), 0);
});
