/**
 * Handles InitProducerId with a transactional id. Aborts the open transaction of that id, and returns a producer id and
 * epoch that fence all earlier producers.
 *
 * A client that recovers from an error sends its previous producer id and epoch (KIP-360). Its request succeeds only if
 * no other producer has taken over the transactional id in the meantime.
 *
 * If a transaction is open, the request waits for the abort and is then processed again. If that takes too long, the
 * client gets CONCURRENT_TRANSACTIONS and retries.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { appendErrorToResponse } from "../append_error.ts";
import { abort } from "./end_transaction.ts";
import { settledState, type Transaction, type TransactionShardState } from "./shard_state.ts";
import { created, isExhausted, renewed } from "./transitions.ts";
import type { InitProducerIdRequest, Producer, TransactionState } from "./types.ts";

export function stepInitProducerId(state: TransactionShardState, request: InitProducerIdRequest): void {
  const { transactionalId, timeoutMs, expected } = request;
  if (timeoutMs <= 0 || timeoutMs > state.config.maxTimeoutMs) {
    return state.refuse(request, ErrorCode.INVALID_TRANSACTION_TIMEOUT);
  }
  const transaction = state.open(transactionalId);
  if (transaction.state === null && !transaction.isChanging) return create(state, transaction, request);
  const current = settledState(transaction);
  if (current === null) return state.wait(transaction, request);
  if (expected !== null && !isKnown(expected, current)) {
    return state.refuse(request, ErrorCode.PRODUCER_FENCED);
  }
  if (current.status === "Ongoing") {
    const report = state.reporting(transaction, { kind: "aborted", reason: takeoverReason(request) });
    const errorCode = abort(state, transaction, current, (errorCode) => {
      report(errorCode);
      // If the abort could not be written, fails the waiting request, because an immediate retry would fail too.
      if (errorCode !== ErrorCode.NONE) {
        state.refuseWaiting(transaction, request, appendErrorToResponse(errorCode));
      }
    });
    return errorCode === ErrorCode.NONE ? state.wait(transaction, request) : state.refuse(request, errorCode);
  }
  const next = successor(state, current, request);
  if (typeof next === "number") return state.refuse(request, next);
  const report = state.reporting(transaction, { kind: "fenced", reason: takeoverReason(request) });
  const onSettled = (errorCode: number) => {
    // A producer that sends its own id recovers from an error, and fences no other producer.
    if (expected === null) report(errorCode);
    if (errorCode === ErrorCode.NONE) transaction.client = request.client;
  };
  state.changeFor(request, transaction, next, { onSettled });
}

function takeoverReason({ client = "a client", expected }: InitProducerIdRequest): string {
  return expected === null
    ? `${client} initialized this transactional.id`
    : `${client} recovers from an error`;
}

function create(
  state: TransactionShardState,
  transaction: Transaction,
  request: InitProducerIdRequest,
): void {
  const producerId = state.sources.newProducerId();
  if (producerId === null) {
    state.transactions.delete(transaction.id);
    return state.refuse(request, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  }
  transaction.client = request.client;
  state.changeFor(request, transaction, created(producerId, request.timeoutMs, state.now.wallMs));
}

/**
 * Returns whether the producer id that the client sent (`expected`) is valid. Two ids are valid:
 * - the current producer id of the transactional id;
 * - the previous producer id, if it was replaced because it reached its maximum epoch.
 *
 * The epoch is normally checked later, by the function `successor`. If a transaction is open, the epoch is checked
 * here, because only the current producer may abort that transaction.
 */
function isKnown(expected: Producer, current: TransactionState): boolean {
  if (current.status === "Ongoing" && expected.producerEpoch !== current.producerEpoch) return false;
  return expected.producerId === current.producerId ||
    expected.producerId === current.previousProducerId && isExhausted(expected.producerEpoch);
}

/** Computes the state of the transactional id after InitProducerId, or returns an error code. */
function successor(
  { sources, now }: TransactionShardState,
  current: TransactionState,
  { expected, timeoutMs }: InitProducerIdRequest,
): TransactionState | number {
  const { producerId, producerEpoch, lastProducerEpoch } = current;
  if (expected !== null && expected.producerEpoch !== producerEpoch) {
    // The client did not send the current epoch. If it sent the previous epoch, it is retrying after a lost response,
    // and gets that response again. Any other epoch is rejected.
    if (expected.producerEpoch !== lastProducerEpoch) return ErrorCode.PRODUCER_FENCED;
    return renewed(current, { producerId, producerEpoch, lastProducerEpoch, timeoutMs }, now.wallMs);
  }
  const next = isExhausted(producerEpoch)
    ? { producerId: sources.newProducerId(), producerEpoch: 0 }
    : { producerId, producerEpoch: producerEpoch + 1 };
  if (next.producerId === null) return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  const last = expected === null ? -1 : producerEpoch;
  const producer = { ...next, producerId: next.producerId, lastProducerEpoch: last, timeoutMs };
  return renewed(current, producer, now.wallMs);
}
