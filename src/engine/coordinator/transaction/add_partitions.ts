/**
 * AddPartitionsToTxn and AddOffsetsToTxn: record a partition in the coordinator's log before the transaction writes to
 * it. This ensures that every partition gets a marker when the transaction ends. Adding the first partition begins the
 * transaction.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { TopicPartitions } from "./partition_set.ts";
import { settledState, type TransactionShardState } from "./shard_state.ts";
import { extended, isEnding } from "./transitions.ts";
import type { AddPartitionsRequest, Producer, TransactionState } from "./types.ts";

export function stepAddPartitions(state: TransactionShardState, request: AddPartitionsRequest): void {
  const transaction = state.transactions.get(request.transactionalId);
  if (transaction === undefined) return state.refuse(request, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  const current = settledState(transaction);
  if (current === null) return state.wait(transaction, request);
  const problem = checkProducer(current, request);
  if (problem !== ErrorCode.NONE) return state.refuse(request, problem);
  const { producerId, producerEpoch, partitions, transactionVersion } = request;
  if (current.status === "Ongoing" && current.partitions.hasAll(partitions)) {
    return state.reply(request, { errorCode: ErrorCode.NONE, producerId, producerEpoch });
  }
  const next = extended(current, partitions, { transactionVersion, nowMs: state.now.wallMs });
  state.changeFor(request, transaction, next);
}

/** Returns NONE if `producer` is the current producer of the transactional id; otherwise the error code. */
export function checkProducer(current: TransactionState, producer: Producer): number {
  if (current.producerId !== producer.producerId) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  return current.producerEpoch === producer.producerEpoch ? ErrorCode.NONE : ErrorCode.PRODUCER_FENCED;
}

/**
 * Checks whether partitions are in the open transaction of a producer (KIP-890): a transaction may write only to
 * partitions that will get its marker. Returns an error code for each partition, in order.
 */
export function verifyPartitions(
  current: TransactionState | null,
  producer: Producer,
  topics: readonly TopicPartitions[],
): readonly number[] {
  const all = (errorCode: number) => topics.flatMap(({ partitions }) => partitions.map(() => errorCode));
  if (current === null) return all(ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  const problem = checkProducer(current, producer);
  if (problem !== ErrorCode.NONE) return all(problem);
  if (isEnding(current)) return all(ErrorCode.CONCURRENT_TRANSACTIONS);
  return topics.flatMap(({ topic, partitions }) =>
    partitions.map((partition) =>
      current.partitions.has(topic, partition) ? ErrorCode.NONE : ErrorCode.TRANSACTION_ABORTABLE
    )
  );
}
