/** Classifies errors by whether a transactional producer can continue after them, as Kafka's Java client does. */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { BrokerError } from "../errors.ts";

/**
 * The classes of errors for a transactional producer, and what the caller must do for each:
 * - `fenced`: The producer's epoch is stale. Either the transaction has timed out or was aborted, or another producer has
 *   taken over the transactional id (Java's ProducerFencedException). Close the producer unless it can renew its epoch.
 * - `not a member`: Abort, and continue with the new assignment. The group has rebalanced, so other members may own the
 *   partitions (CommitFailedException, FencedInstanceIdException).
 * - `fatal`: Close the producer. It cannot continue, for example because it may not use the transactional id.
 * - `abortable`: Abort the transaction, and try again.
 */
export type TransactionFault = "fenced" | "not a member" | "fatal" | "abortable";

const faults: ReadonlyMap<number, TransactionFault> = new Map<number, TransactionFault>([
  [ErrorCode.PRODUCER_FENCED, "fenced"],
  [ErrorCode.INVALID_PRODUCER_EPOCH, "fenced"],
  [ErrorCode.ILLEGAL_GENERATION, "not a member"],
  [ErrorCode.UNKNOWN_MEMBER_ID, "not a member"],
  [ErrorCode.STALE_MEMBER_EPOCH, "not a member"],
  [ErrorCode.FENCED_INSTANCE_ID, "not a member"],
  [ErrorCode.REBALANCE_IN_PROGRESS, "not a member"],
  [ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "fatal"],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "fatal"],
  [ErrorCode.INVALID_TXN_STATE, "fatal"],
  [ErrorCode.UNSUPPORTED_VERSION, "fatal"],
  [ErrorCode.UNSUPPORTED_FOR_MESSAGE_FORMAT, "fatal"],
]);

/** Classifies an error of a transaction, which tells the caller whether to abort or to close the producer. */
export function faultOf(error: unknown): TransactionFault {
  return error instanceof BrokerError ? faults.get(error.code) ?? "abortable" : "abortable";
}
