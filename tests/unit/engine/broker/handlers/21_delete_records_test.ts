/** What DeleteRecords answers (KIP-107). */

import assert from "node:assert/strict";
import type { BrokerContext } from "../../../../../src/engine/broker/context.ts";
import { deleteRecordsApi } from "../../../../../src/engine/broker/handlers/21_delete_records.ts";
import { nodeId } from "../../../../../src/common/core/ids.ts";
import { emptyImage } from "../../../../../src/common/metadata/image.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { DeleteRecordsResponse } from "../../../../../src/common/protocol/messages/21_delete_records.ts";
import { Plugins } from "../../../../../src/engine/broker/plugins.ts";
import { handlerOf } from "../../../../../src/engine/server/declaration.ts";
import { answerOf } from "../../../../harness/handler.ts";
import { batchOf } from "../../../../harness/log_world.ts";
import { appendTo, replicaOn, stateOf, type TestReplica } from "../../../../harness/replica.ts";

Deno.test("DeleteRecords returns the new low watermark even if a fenced replica that still has the records is unfenced just then", async () => {
  const leader = await setUp();
  const { partition, fenced } = leader;
  const answer = deleteBelow3(leader);
  await Promise.resolve();
  partition.update({ ...partition.state, logStart: { offset: 3, leaderEpoch: partition.leaderEpoch } });
  fetchOf(partition, 2, 3);
  fenced.delete(3);
  const { topics: [topic] } = await answer;
  assert.equal(partition.lowWatermark, 0);
  assert.deepEqual(topic!.partitions, [{ partitionIndex: 0, lowWatermark: 3, errorCode: 0 }]);
});

Deno.test("DeleteRecords succeeds with an empty cleanup.policy, and is refused with cleanup.policy=compact", async () => {
  for (const cleanupCompact of [false, true]) {
    const config = { cleanupDelete: false, cleanupCompact };
    const leader = await replicaOn(1, stateOf({ replicas: [1] }), { config });
    for (const _ of [1, 2, 3, 4]) leader.partition.append(batchOf(["v"], { key: "k" }));
    const { topics: [topic] } = await deleteBelow3(leader);
    const errorCode = cleanupCompact ? ErrorCode.POLICY_VIOLATION : ErrorCode.NONE;
    assert.equal(topic!.partitions[0]!.errorCode, errorCode);
    assert.equal(leader.log.logStartOffset, cleanupCompact ? 0 : 3);
  }
});

function deleteBelow3({ partition, time }: TestReplica): Promise<DeleteRecordsResponse> {
  const broker = {
    access: { allows: () => true },
    metadata: { image: emptyImage("c") },
    replicas: {
      leaderOf: () => partition,
      find: () => partition,
      saveLogStartOffsets: () => Promise.resolve(true),
    },
    platform: { timers: time },
    plugins: new Plugins(),
  } as unknown as BrokerContext;
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, offset: 3 }] }];
  return answerOf(handlerOf(deleteRecordsApi, broker), { topics, timeoutMs: 1000 }, {});
}

/** A leader of four records that followers 2 and 3 have; node 3 is gone. */
async function setUp() {
  const leader = await replicaOn(1, stateOf());
  appendTo(leader, 4);
  for (const id of [2, 3]) fetchOf(leader.partition, id, 0);
  leader.fenced.add(3);
  return leader;
}

function fetchOf(
  partition: Awaited<ReturnType<typeof replicaOn>>["partition"],
  id: number,
  logStartOffset: number,
): void {
  partition.onFollowerFetch({ replicaId: nodeId(id), brokerEpoch: -1, fetchOffset: 4, logStartOffset });
}
