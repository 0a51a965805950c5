/** On the broker of their coordinator, transactions that are asked for or ended in one turn do not wait for each other. */

import assert from "node:assert/strict";
import {
  MarkerSender,
  type MarkerSenderParts,
} from "../../../../src/engine/broker/transactions/marker_sender.ts";
import { Verifier, type VerifierParts } from "../../../../src/engine/broker/transactions/verifier.ts";
import { nodeId } from "../../../../src/common/core/ids.ts";
import { silentLogger } from "../../../../src/common/core/logger.ts";
import { systemClock, systemTimers } from "../../../../src/common/platform/adapters/system_time.ts";
import { BrokerConfig } from "../../../../src/common/config/broker_config.ts";
import type { AddPartitionsToTxnRequest } from "../../../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import type { WriteTxnMarkersRequest } from "../../../../src/common/protocol/messages/27_write_txn_markers.ts";

const parts = { nodeId: nodeId(1), clock: systemClock, timers: systemTimers, logger: silentLogger };
const never = new Promise<never>(() => {});

Deno.test("transactions: a producer whose previous transaction cannot complete does not block other producers' transactions", async () => {
  const verifier = new Verifier({
    ...parts,
    config: BrokerConfig.of({}),
    leaderFor: () => nodeId(1),
    askLocally: ({ transactions = [] }: AddPartitionsToTxnRequest) => {
      if (transactions.some(({ transactionalId }) => transactionalId === "stuck")) return never;
      const resultsByTransaction = transactions.map(({ transactionalId, topics }) => ({
        transactionalId,
        topicResults: topics.map(({ name, partitions }) => ({
          name,
          resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode: 0 })),
        })),
      }));
      return Promise.resolve({ errorCode: 0, resultsByTransaction });
    },
  } as unknown as VerifierParts);
  const [, answer] = ["stuck", "free"].map((transactionalId, index) =>
    verifier.verify({
      transactionalId,
      producerId: index,
      producerEpoch: 0,
      topic: "t",
      partition: 0,
      adds: true,
    })
  );
  assert.equal(await answer, 0);
});

Deno.test("transactions: markers waiting for one partition's replication do not block another transaction from ending", async () => {
  const sender = new MarkerSender({
    ...parts,
    metadata: { topic: () => ({ partitions: [{ leader: nodeId(1) }] }) },
    writeLocally: ({ markers }: WriteTxnMarkersRequest) => {
      if (markers.some(({ topics }) => topics[0]!.name === "stuck")) return never;
      return Promise.resolve({
        markers: markers.map(({ producerId, topics }) => ({
          producerId,
          topics: topics.map(({ name, partitionIndexes }) => ({
            name,
            partitions: partitionIndexes.map((partitionIndex) => ({ partitionIndex, errorCode: 0 })),
          })),
        })),
      });
    },
  } as unknown as MarkerSenderParts);
  const ended = await new Promise((resolve) => {
    for (const [producerId, topic] of ["stuck", "free"].entries()) {
      sender.send({
        markers: {
          transactionalId: topic,
          producer: { producerId, producerEpoch: 0 },
          isCommit: true,
          partitions: [{ topic, partition: 0 }],
          transactionVersion: 2,
        },
        coordinatorEpoch: () => 0,
        onWritten: resolve,
      });
    }
  });
  assert.deepEqual(ended, [{ topic: "free", partition: 0 }]);
});
