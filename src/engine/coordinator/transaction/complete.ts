/**
 * Completes a decided transaction: has the broker send commit or abort markers to its partitions, and appends
 * CompleteCommit or CompleteAbort once all markers are reported as written.
 */

import { assert } from "../../../common/core/assert.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { PartitionSet } from "./partition_set.ts";
import type { Transaction, TransactionShardState } from "./shard_state.ts";
import { completed, isEnding } from "./transitions.ts";
import type { MarkersWritten } from "./types.ts";

/** How long to wait before appending a transaction's completion record again, after the log has rejected the record. */
const RETRY_MS = 1_000;

/**
 * Called when a transaction's state was committed or loaded from the log. Sends the markers if the state is
 * PrepareCommit or PrepareAbort.
 */
export function onCommitted(state: TransactionShardState, transaction: Transaction): void {
  const { state: current, id: transactionalId } = transaction;
  transaction.unmarked = null;
  if (current === null || !isEnding(current)) return;
  if (current.partitions.size === 0) return complete(state, transaction);
  transaction.unmarked = new PartitionSet(current.partitions.byTopic());
  const { producerId, producerEpoch, status, transactionVersion } = current;
  state.sendMarkers({
    transactionalId,
    producer: { producerId, producerEpoch },
    isCommit: status === "PrepareCommit",
    partitions: [...current.partitions],
    transactionVersion,
    isStale: state.stale.has(transaction),
  });
}

export function stepMarkersWritten(state: TransactionShardState, event: MarkersWritten): void {
  const transaction = state.transactions.get(event.transactionalId);
  const unmarked = transaction?.unmarked;
  if (transaction === undefined || !unmarked) return;
  const { producerId, producerEpoch } = event.producer;
  if (transaction.state?.producerId !== producerId || transaction.state.producerEpoch !== producerEpoch) {
    return;
  }
  for (const partition of event.partitions) unmarked.delete(partition);
  if (unmarked.size === 0) complete(state, transaction);
}

/** Retries the completion of each transaction whose completion record was rejected by the log. */
export function completeOverdue(state: TransactionShardState): void {
  for (const [transaction, dueMs] of state.incomplete) {
    if (dueMs > state.now.monotonicMs) return;
    state.incomplete.delete(transaction);
    complete(state, transaction);
  }
}

function complete(state: TransactionShardState, transaction: Transaction): void {
  const current = transaction.state;
  if (current === null || transaction.isChanging || !isEnding(current)) return;
  assert(
    (transaction.unmarked?.size ?? 0) === 0,
    "a transaction is complete only when all markers are written",
  );
  state.incomplete.delete(transaction);
  state.change(transaction, completed(current, state.now.wallMs), (errorCode) => {
    // Does not retry after a timeout, because the completion record is still being replicated and may yet be committed.
    if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.REQUEST_TIMED_OUT) return;
    state.incomplete.set(transaction, state.now.monotonicMs + RETRY_MS);
  });
}
