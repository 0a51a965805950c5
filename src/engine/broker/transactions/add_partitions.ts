/**
 * Handles AddPartitionsToTxn for one transaction. The request comes from a client, or from a broker that receives the
 * transaction's records.
 */

import { ErrorCode, errorInfo } from "../../../common/protocol/error_codes.ts";
import type {
  AddPartitionsToTxnRequest,
  AddPartitionsToTxnResponse,
} from "../../../common/protocol/messages/24_add_partitions_to_txn.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { TransactionCoordinator } from "./transaction_coordinator.ts";

interface AddPartitionsParts {
  readonly metadata: MetadataCache;
  readonly transactions: TransactionCoordinator;
  readonly hasLease: () => boolean;
}

type Transaction = NonNullable<AddPartitionsToTxnRequest["transactions"]>[number];
type Result = NonNullable<AddPartitionsToTxnResponse["resultsByTransaction"]>[number];

/** Gives the error code of a partition. */
type ErrorOf = (topic: string, partition: number) => number;

/**
 * Adds partitions to a transaction, or checks whether they are in it. `transactionVersion` is the client's
 * `transaction.version`. All partitions are added, or none.
 */
export async function addPartitions(
  broker: AddPartitionsParts,
  transaction: Transaction,
  transactionVersion: number,
): Promise<Result> {
  const exists: ErrorOf = (topic, partition) =>
    broker.metadata.topic(topic)?.partitions[partition] === undefined
      ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      : ErrorCode.NONE;
  const hasUnknown = transaction.topics.some(({ name, partitions }) =>
    partitions.some((partition) => exists(name, partition) !== ErrorCode.NONE)
  );
  if (hasUnknown) {
    return resultOf(
      transaction,
      (topic, partition) => exists(topic, partition) || ErrorCode.OPERATION_NOT_ATTEMPTED,
    );
  }
  const { transactionalId, producerEpoch, verifyOnly } = transaction;
  const producerId = Number(transaction.producerId);
  const partitions = transaction.topics.map(({ name, partitions }) => ({ topic: name, partitions }));
  if (verifyOnly) {
    const codes = broker.transactions.look(transactionalId, { producerId, producerEpoch }, partitions);
    let next = 0;
    return resultOf(transaction, () => unlessStale(broker, codes[next++]!));
  }
  const { errorCode } = await broker.transactions.ask({
    type: "addPartitions",
    transactionalId,
    producerId,
    producerEpoch,
    partitions,
    transactionVersion,
  });
  return resultOf(transaction, () => errorCode);
}

/**
 * A coordinator that has been replaced does not know what the producer has told its successor. Its refusal would be
 * fatal for the producer, so without a lease it gives a retriable error instead.
 */
function unlessStale({ hasLease }: AddPartitionsParts, errorCode: number): number {
  const isFinal = errorCode !== ErrorCode.NONE && !errorInfo(errorCode).retriable;
  return isFinal && !hasLease() ? ErrorCode.COORDINATOR_NOT_AVAILABLE : errorCode;
}

/** Builds the result for one transaction: an error code for each partition, in the order of the request. */
export function resultOf({ transactionalId, topics }: Transaction, errorOf: ErrorOf): Result {
  return {
    transactionalId,
    topicResults: topics.map(({ name, partitions }) => ({
      name,
      resultsByPartition: partitions.map((partitionIndex) => ({
        partitionIndex,
        partitionErrorCode: errorOf(name, partitionIndex),
      })),
    })),
  };
}
