/** Who may write for a transaction is asked again while the transaction before it ends (KIP-890). */

import assert from "node:assert/strict";
import { Verifier, type VerifierParts } from "../../../../src/engine/broker/transactions/verifier.ts";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import { nodeId } from "../../../../src/common/core/ids.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { ErrorCode } from "../../../../src/common/protocol/error_codes.ts";
import type { AddPartitionsToTxnRequest } from "../../../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { ManualTime } from "../../../harness/log_world.ts";

Deno.test("verification retries every add.partitions.to.txn.retry.backoff.ms until add.partitions.to.txn.retry.backoff.max.ms passes", async () => {
  const time = new ManualTime();
  const config = BrokerConfig.of({
    "add.partitions.to.txn.retry.backoff.ms": 40,
    "add.partitions.to.txn.retry.backoff.max.ms": 100,
  });
  const askedMs: number[] = [];
  const errorCode = ErrorCode.CONCURRENT_TRANSACTIONS;
  const verifier = new Verifier({
    nodeId: nodeId(1),
    config,
    clock: time.clock,
    timers: time,
    logger: silentLogger,
    leaderFor: () => nodeId(1),
    askLocally: ({ transactions }: AddPartitionsToTxnRequest) => {
      askedMs.push(time.nowMs);
      const topics = transactions![0]!.topics.map(({ name, partitions }) => ({
        name,
        resultsByPartition: partitions.map((partitionIndex) => ({
          partitionIndex,
          partitionErrorCode: errorCode,
        })),
      }));
      const resultsByTransaction = [{ transactionalId: "x", topicResults: topics }];
      return Promise.resolve({
        throttleTimeMs: 0,
        errorCode: 0,
        resultsByTransaction,
        resultsByTopicV3AndBelow: [],
      });
    },
  } as unknown as VerifierParts);
  const startMs = time.nowMs;
  const question = {
    transactionalId: "x",
    producerId: 1,
    producerEpoch: 0,
    topic: "t",
    partition: 0,
    adds: true,
  };
  let answer: number | undefined;
  void verifier.verify(question).then((code) => answer = code);
  for (let passedMs = 0; passedMs < 300 && answer === undefined; passedMs += 10) {
    for (let turn = 0; turn < 20; turn++) await Promise.resolve();
    await new Promise((resolve) => setTimeout(resolve, 0));
    time.advance(10);
  }
  assert.equal(answer, errorCode);
  assert.deepEqual(askedMs.map((one) => Math.round((one - startMs) / 40)), [0, 1, 2, 3]);
});
