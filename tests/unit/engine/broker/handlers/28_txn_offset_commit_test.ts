/** What a client is told when the transaction's coordinator cannot say whether offsets may be committed (KIP-890). */

import assert from "node:assert/strict";
import type { BrokerContext } from "../../../../../src/engine/broker/context.ts";
import { txnOffsetCommitApi } from "../../../../../src/engine/broker/handlers/28_txn_offset_commit.ts";
import { ErrorCode } from "../../../../../src/common/protocol/error_codes.ts";
import type { TxnOffsetCommitResponse } from "../../../../../src/common/protocol/messages/28_txn_offset_commit.ts";
import { Plugins } from "../../../../../src/engine/broker/plugins.ts";
import { handlerOf } from "../../../../../src/engine/server/declaration.ts";
import { openAccess } from "../../../../harness/access.ts";
import { answerOf } from "../../../../harness/handler.ts";

async function codeFor(refusal: number, apiVersion: number): Promise<number> {
  const log = { startVerification: () => ({}) };
  const runner = { isLoaded: true, partition: { topic: "__consumer_offsets", index: 0, log } };
  const broker = {
    access: openAccess,
    metadata: { topic: (name: string) => ({ name, id: "", partitions: [{}] }) },
    groups: { shards: { shardOf: () => runner } },
    transactions: { verify: () => Promise.resolve(refusal) },
    plugins: new Plugins(),
  } as unknown as BrokerContext;
  const topics = [{ name: "t", topicId: "", partitions: [{ partitionIndex: 0 }] }];
  const request = { transactionalId: "x", groupId: "g", producerId: 1, producerEpoch: 0, topics };
  const response: TxnOffsetCommitResponse = await answerOf(handlerOf(txnOffsetCommitApi, broker), request, {
    apiVersion,
  });
  return response.topics[0]!.partitions[0]!.errorCode;
}

Deno.test("txn offset commit: an unreachable transaction coordinator maps to COORDINATOR_LOAD_IN_PROGRESS or COORDINATOR_NOT_AVAILABLE", async () => {
  const { NETWORK_EXCEPTION, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE } = ErrorCode;
  assert.equal(await codeFor(NETWORK_EXCEPTION, 3), COORDINATOR_LOAD_IN_PROGRESS);
  assert.equal(await codeFor(NETWORK_EXCEPTION, 1), COORDINATOR_NOT_AVAILABLE);
  assert.equal(await codeFor(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 3), COORDINATOR_NOT_AVAILABLE);
});
