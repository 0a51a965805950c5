/** The first transaction with offsets creates `__consumer_offsets`. kafkajs does not retry the request that does so. */

import assert from "node:assert/strict";
import { ErrorCode } from "../../src/common/protocol/error_codes.ts";
import { findCoordinator } from "../../src/common/protocol/messages/10_find_coordinator.ts";
import { initProducerId } from "../../src/common/protocol/messages/22_init_producer_id.ts";
import { addOffsetsToTxn } from "../../src/common/protocol/messages/25_add_offsets_to_txn.ts";
import { StagedCluster } from "./staged_cluster.ts";

Deno.test("AddOffsetsToTxn waits for a slow controller to create the offsets topic", async () => {
  const staged = new StagedCluster([["broker"], ["controller"]]);
  await staged.start();
  const transactionalId = "first";
  await staged.send(1, findCoordinator, { keyType: 1, coordinatorKeys: [transactionalId] });
  await staged.wait(1000);
  const { producerId, producerEpoch } = await staged.send(1, initProducerId, {
    transactionalId,
    transactionTimeoutMs: 60_000,
  });
  staged.pause(2, 1000);
  const { errorCode } = await staged.send(1, addOffsetsToTxn, {
    transactionalId,
    producerId,
    producerEpoch,
    groupId: "g",
  });
  assert.equal(errorCode, ErrorCode.NONE);
});
