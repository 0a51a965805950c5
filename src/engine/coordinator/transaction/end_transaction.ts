/**
 * EndTxn: commits or aborts a transaction at the client's request. This file also handles aborts that the coordinator
 * starts itself.
 *
 * The response is sent once the decision is committed to the transaction log, before the partitions get their markers.
 * With transaction version 2 (KIP-890), the response contains the producer epoch for the next transaction.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { checkProducer } from "./add_partitions.ts";
import { type OnSettled, settledState, type Transaction, type TransactionShardState } from "./shard_state.ts";
import { completed, decided, fenced, hasOwnEpoch, isExhausted } from "./transitions.ts";
import type { EndTransactionRequest, TransactionState } from "./types.ts";

/**
 * The value "end" means that the transaction must be ended now. Any other value is an error code. The code is NONE if
 * the transaction has already ended with the same outcome.
 */
type Verdict = number | "end";

export function stepEndTransaction(state: TransactionShardState, request: EndTransactionRequest): void {
  const transaction = state.transactions.get(request.transactionalId);
  if (transaction === undefined) return state.refuse(request, ErrorCode.INVALID_PRODUCER_ID_MAPPING);
  const current = settledState(transaction);
  if (current === null) return state.wait(transaction, request);
  const bumpsEpoch = hasOwnEpoch(request.transactionVersion);
  const verdict = bumpsEpoch ? validateWithEpochs(current, request) : validate(current, request);
  if (verdict === ErrorCode.NONE) {
    const { producerId, producerEpoch } = bumpsEpoch ? current : { producerId: -1, producerEpoch: -1 };
    return state.reply(request, { errorCode: verdict, producerId, producerEpoch });
  }
  if (verdict !== "end") return state.refuse(request, verdict);
  end(state, transaction, current, request);
}

/**
 * Validates an EndTxn request of the protocol before KIP-890. In that protocol, all transactions of a producer have the
 * same epoch.
 */
function validate(current: TransactionState, request: EndTransactionRequest): Verdict {
  const problem = checkProducer(current, request);
  if (problem !== ErrorCode.NONE) return problem;
  if (current.status === "Ongoing") return "end";
  const isRepeated = current.status !== "Empty" && isCommitted(current) === request.isCommit;
  return isRepeated ? ErrorCode.NONE : ErrorCode.INVALID_TXN_STATE;
}

/**
 * Validates an EndTxn request under transaction version 2 (KIP-890). Each transaction has its own producer epoch, so
 * the epoch shows whether the request is a retry for the previous transaction.
 */
function validateWithEpochs(current: TransactionState, request: EndTransactionRequest): Verdict {
  const { producerId, producerEpoch, isCommit } = request;
  // Detects a retried EndTxn whose first attempt used up the last producer epoch. That attempt ended the transaction
  // and assigned a new producer id, but the client did not get the response.
  const isAfterLastEpoch = current.previousProducerId === producerId && isExhausted(producerEpoch) &&
    current.producerEpoch === 0;
  if (current.producerId !== producerId && !isAfterLastEpoch) return ErrorCode.INVALID_PRODUCER_ID_MAPPING;
  const isRepeated = current.producerEpoch === producerEpoch + 1 || isAfterLastEpoch;
  const isCurrent = current.producerEpoch === producerEpoch && current.producerId === producerId;
  if (current.status === "Ongoing") return isCurrent ? "end" : ErrorCode.PRODUCER_FENCED;
  if (isRepeated && current.status !== "Empty") {
    if (isCommitted(current) === isCommit) return ErrorCode.NONE;
    // A commit finds its transaction aborted if the coordinator was first, as after a timeout. Clients recover from
    // PRODUCER_FENCED, but INVALID_TXN_STATE is fatal for them (KAFKA-20785).
    return isCommit ? ErrorCode.PRODUCER_FENCED : ErrorCode.INVALID_TXN_STATE;
  }
  if (!isCurrent) return ErrorCode.PRODUCER_FENCED;
  // No transaction is open. An abort is still allowed, because the client may not know whether its last requests opened
  // a transaction. Like any abort, it gives the client a new producer epoch.
  return isCommit ? ErrorCode.INVALID_TXN_STATE : "end";
}

function isCommitted({ status }: TransactionState): boolean {
  return status === "CompleteCommit";
}

function end(
  state: TransactionShardState,
  transaction: Transaction,
  current: TransactionState,
  request: EndTransactionRequest,
): void {
  const { isCommit, transactionVersion } = request;
  const nextProducerId = successorId(state, current, transactionVersion);
  if (nextProducerId === null) return state.refuse(request, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  const { wallMs } = state.now;
  const next = decided(current, { isCommit, transactionVersion, nextProducerId }, wallMs);
  const reason =
    "its producer requested that; only consumers with isolation.level=read_committed skip its records";
  const report = !isCommit && current.status === "Ongoing" &&
    { onSettled: state.reporting(transaction, { kind: "aborted", reason }) };
  state.changeFor(request, transaction, next, { producer: completed(next, wallMs), ...report });
}

/**
 * Aborts an open transaction whose client is gone or has been replaced. Returns an error code if the abort cannot
 * start. If it starts, `onSettled` later gets the error code of the log append.
 */
export function abort(
  state: TransactionShardState,
  transaction: Transaction,
  current: TransactionState,
  onSettled: OnSettled = () => {},
): number {
  const ofCluster = state.sources.transactionVersion();
  const transactionVersion = hasOwnEpoch(ofCluster) ? ofCluster : 0;
  const nextProducerId = successorId(state, current, transactionVersion);
  if (nextProducerId === null) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  const next = fenced(current, { transactionVersion, nextProducerId }, state.now.wallMs);
  state.change(transaction, next, onSettled);
  return ErrorCode.NONE;
}

/**
 * Returns a new producer id if the current one has exhausted its epochs. Returns -1 if no new id is needed, and null if
 * none is available.
 */
function successorId(
  { sources }: TransactionShardState,
  current: TransactionState,
  transactionVersion: number,
): number | null {
  return hasOwnEpoch(transactionVersion) && isExhausted(current.producerEpoch) ? sources.newProducerId() : -1;
}
