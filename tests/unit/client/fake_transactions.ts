/** A coordinator of transactions for the fake brokers: it takes every partition unless a test says otherwise. */

import { ErrorCode } from "../../../src/common/protocol/error_codes.ts";
import { findCoordinator } from "../../../src/common/protocol/messages/10_find_coordinator.ts";
import { initProducerId } from "../../../src/common/protocol/messages/22_init_producer_id.ts";
import { addPartitionsToTxn } from "../../../src/common/protocol/messages/24_add_partitions_to_txn.ts";
import { addOffsetsToTxn } from "../../../src/common/protocol/messages/25_add_offsets_to_txn.ts";
import { endTxn } from "../../../src/common/protocol/messages/26_end_txn.ts";
import { txnOffsetCommit } from "../../../src/common/protocol/messages/28_txn_offset_commit.ts";
import type { FakeCluster } from "./fake_cluster.ts";

export class FakeTransactions {
  /** How transactions ended, oldest first. */
  readonly ends: ("commit" | "abort")[] = [];
  /** The timeouts that producers asked for, oldest first. */
  readonly timeoutsMs: number[] = [];
  maxTimeoutMs = 900_000;
  /** The error code with which a topic is refused. */
  onAdd: (topic: string) => number = () => ErrorCode.NONE;

  /** The error code with which the offset of a topic is refused. */
  onCommit: (topic: string) => number = () => ErrorCode.NONE;

  constructor(fake: FakeCluster) {
    const { host, port } = fake.addresses[0]!;
    fake.handle(findCoordinator, ({ coordinatorKeys = [] }) => ({
      coordinators: coordinatorKeys.map((key) => ({
        key,
        nodeId: 0,
        host,
        port,
        errorCode: ErrorCode.NONE,
        errorMessage: null,
      })),
    }));
    fake.handle(initProducerId, ({ transactionTimeoutMs }) => {
      this.timeoutsMs.push(transactionTimeoutMs);
      return transactionTimeoutMs > this.maxTimeoutMs
        ? { errorCode: ErrorCode.INVALID_TRANSACTION_TIMEOUT, producerEpoch: -1 }
        : { errorCode: ErrorCode.NONE, producerId: fake.nextProducerId++, producerEpoch: 0 };
    });
    fake.handle(addPartitionsToTxn, ({ v3AndBelowTopics = [] }) => ({
      resultsByTopicV3AndBelow: v3AndBelowTopics.map(({ name, partitions }) => {
        const partitionErrorCode = this.onAdd(name);
        return {
          name,
          resultsByPartition: partitions.map((partitionIndex) => ({ partitionIndex, partitionErrorCode })),
        };
      }),
    }));
    fake.handle(addOffsetsToTxn, () => ({ errorCode: ErrorCode.NONE }));
    fake.handle(txnOffsetCommit, ({ topics }) => ({
      topics: topics.map(({ name, partitions }) => {
        const errorCode = this.onCommit(name);
        return { name, partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })) };
      }),
    }));
    fake.handle(endTxn, ({ committed }) => {
      this.ends.push(committed ? "commit" : "abort");
      return { errorCode: ErrorCode.NONE };
    });
  }
}
