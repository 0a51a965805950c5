/** The plans for two logs, which are written as the leader epoch of each offset (KIP-101). */

import assert from "node:assert/strict";
import {
  commonEnd,
  historyOf,
  type LocalReplica,
  planEndCopy,
  planEndCut,
  planFollowing,
  type ReplicaResponse,
} from "../../../../../src/engine/broker/repair/log_comparison.ts";
import { nodeId } from "../../../../../src/common/core/ids.ts";
import { LeaderEpochCache } from "../../../../../src/engine/log/files/leader_epoch_cache.ts";
import { stateOf } from "../../../../harness/replica.ts";

const compaction = { compactedTo: 0, deletionsEnd: 0, replacementsEnd: 0, replacementsEpoch: -1 };

function logOf(records: string, highWatermark = 0): LocalReplica["log"] {
  const epochs = new LeaderEpochCache();
  [...records].forEach((epoch, offset) =>
    epoch === records[offset - 1] || epochs.assign(Number(epoch), offset)
  );
  const integrity = { expectedEnd: 0, formerEpochs: [] };
  return {
    epochs,
    logStartOffset: 0,
    logEndOffset: records.length,
    highWatermark,
    isShort: false,
    compaction,
    integrity,
  };
}

function responseOf(records: string): ReplicaResponse {
  const history = historyOf({ log: logOf(records) });
  return {
    ...history,
    id: nodeId(2),
    logStartOffset: 0,
    highWatermark: 0,
    missingTo: -1,
    batches: new Uint8Array(0),
  };
}

function electedWith(log: LocalReplica["log"], role: Partial<LocalReplica["role"]> = {}): LocalReplica {
  const usual = { predecessor: null, checksRestoredReplica: false, repeatsEndCheck: false };
  return {
    log,
    leaderEpoch: 4,
    state: stateOf({ leaderEpoch: 4, isr: [1, 2] }),
    role: { ...usual, ...role },
  };
}

Deno.test("an elected replica copies a longer or newer log from the first offset that differs, and no other", () => {
  // The leader of epoch 2 has missed a record of epoch 1, and the leader of epoch 3 has missed epoch 2.
  const logs = ["01111", "011222", "01113"]
    .flatMap((log) => [...log].map((_, index) => log.slice(0, index + 1)));
  for (const own of logs) {
    for (const other of logs) {
      let common = 0;
      while (common < own.length && own[common] === other[common]) common++;
      assert.equal(commonEnd(responseOf(own), responseOf(other)), common);
      const isBetter = other.at(-1)! > own.at(-1)! ||
        other.at(-1) === own.at(-1) && other.length > own.length;
      const plan = planEndCopy(electedWith(logOf(own)), responseOf(other));
      assert.equal(
        plan.action === "copy" ? plan.from : null,
        isBetter ? common : null,
        `${own} and ${other}`,
      );
    }
  }
});

Deno.test("a replica that has already led keeps its committed records", () => {
  const planFor = (highWatermark: number) =>
    planEndCopy(electedWith(logOf("0111", highWatermark), { repeatsEndCheck: true }), responseOf("0122"));
  assert.deepEqual(planFor(2), { action: "copy", from: 2, mayBeForked: true, kind: "repaired" });
  assert.deepEqual(planFor(3), { action: "keep" });
});

Deno.test("a handover is a repair only if it replaces records", () => {
  const local = electedWith(logOf("011"), { predecessor: { id: nodeId(2) } });
  assert.deepEqual(planEndCopy(local, responseOf("0113")), {
    action: "copy",
    from: 3,
    mayBeForked: false,
    kind: "handover",
  });
  assert.deepEqual(planEndCopy(local, responseOf("0133")), {
    action: "copy",
    from: 2,
    mayBeForked: true,
    kind: "repaired",
  });
});

Deno.test("the records before a copy stay, unless the other replica has deleted them or their tombstones", () => {
  const cutFor = (more: Partial<ReplicaResponse>) =>
    planEndCut(logOf("0111"), { other: { ...responseOf("0122"), ...more }, from: 2 });
  assert.deepEqual([{}, { logStartOffset: 2 }, { deletionsEnd: 3 }].map(cutFor), [
    "truncate",
    "restart",
    "copy all",
  ]);
});

Deno.test("a follower restarts after a fork only if the epochs do not explain the difference", () => {
  const actionFor = (leader: string, isForked: boolean) =>
    planFollowing(logOf("011"), {
      leader: responseOf(leader),
      isForked,
      isAccepted: false,
      lastFetchedEpoch: 1,
      compaction,
    }).action;
  assert.equal(actionFor("0112", false), "follow");
  assert.equal(actionFor("0112", true), "restart");
  assert.equal(actionFor("0122", true), "fetch first");
});
