/**
 * The state transitions of a transactional id: KIP-98, KIP-360 and KIP-890. With KIP-890 every transaction has its own
 * epoch, so that a late record cannot enter the next transaction.
 *
 * The functions only compute the next state; the coordinator writes it to `__transaction_state`.
 */

import { assert } from "../../../common/core/assert.ts";
import { PartitionSet, type TopicPartitions } from "./partition_set.ts";
import type { TransactionState, TransactionStatus } from "./types.ts";

/** The highest producer epoch that a client can get. The next higher epoch is reserved for fencing that client. */
const LAST_EPOCH = 32_766;
/** The first `transaction.version` in which each transaction has its own epoch. */
export const EPOCH_PER_TRANSACTION = 2;

const NONE = new PartitionSet();

/** Whether no further epoch can be given to this producer id. */
export function isExhausted(producerEpoch: number): boolean {
  return producerEpoch >= LAST_EPOCH;
}

/** Returns whether this `transaction.version` changes the epoch at the end of each transaction. */
export function hasOwnEpoch(transactionVersion: number): boolean {
  return transactionVersion >= EPOCH_PER_TRANSACTION;
}

/**
 * Returns whether the transaction is in PrepareCommit or PrepareAbort. In these states its markers are still being
 * written.
 */
export function isEnding({ status }: TransactionState): boolean {
  return status === "PrepareCommit" || status === "PrepareAbort";
}

/** Returns whether a transaction is ongoing, or has ended but still lacks some markers. */
export function isOpen(state: TransactionState): boolean {
  return state.status === "Ongoing" || isEnding(state);
}

const BETWEEN_TRANSACTIONS = ["Empty", "Ongoing", "PrepareAbort", "removed"] as const;

/** The states that may follow each state. Once the outcome is decided, it never changes. */
const NEXT: Readonly<Record<TransactionStatus | "new", readonly (TransactionStatus | "removed")[]>> = {
  new: ["Empty"],
  Empty: BETWEEN_TRANSACTIONS,
  Ongoing: ["Ongoing", "PrepareCommit", "PrepareAbort"],
  PrepareCommit: ["CompleteCommit"],
  PrepareAbort: ["CompleteAbort"],
  CompleteCommit: BETWEEN_TRANSACTIONS,
  CompleteAbort: BETWEEN_TRANSACTIONS,
};

/** Asserts the rules for a change that this coordinator makes. States that are loaded from the log are not checked. */
export function assertTransition(state: TransactionState | null, next: TransactionState | null): void {
  const [from, to] = [state?.status ?? "new", next?.status ?? "removed"] as const;
  assert(NEXT[from].includes(to), () => `a transaction does not go from ${from} to ${to}`);
  if (state === null || next === null) return;
  const mayChangeId = isEnding(state) || (!isOpen(next) && isExhausted(state.producerEpoch));
  if (!mayChangeId) {
    assert(next.producerId === state.producerId, "a producer id changes only between transactions");
    assert(next.producerEpoch >= state.producerEpoch, "a producer epoch never goes back");
  }
  if (from === "Ongoing") {
    assert(
      next.partitions.size >= state.partitions.size,
      "a transaction keeps its partitions until they have markers",
    );
  }
}

/** Returns the initial state of a new transactional id. */
export function created(producerId: number, timeoutMs: number, nowMs: number): TransactionState {
  return {
    status: "Empty",
    producerId,
    previousProducerId: -1,
    nextProducerId: -1,
    producerEpoch: 0,
    lastProducerEpoch: -1,
    timeoutMs,
    partitions: NONE,
    startMs: -1,
    updatedMs: nowMs,
    transactionVersion: 0,
  };
}

/**
 * Returns the state after a producer has called InitProducerId, at its start or after an error. The new epoch fences
 * the producer that used the transactional id before.
 */
export function renewed(
  state: TransactionState,
  next: {
    readonly producerId: number;
    readonly producerEpoch: number;
    readonly lastProducerEpoch: number;
    readonly timeoutMs: number;
  },
  nowMs: number,
): TransactionState {
  return {
    ...state,
    ...next,
    status: "Empty",
    previousProducerId: state.producerId,
    partitions: NONE,
    startMs: -1,
    updatedMs: nowMs,
  };
}

/** Returns the state after partitions are added to a transaction. Starts the transaction if none is open. */
export function extended(
  state: TransactionState,
  topics: readonly TopicPartitions[],
  { transactionVersion, nowMs }: { readonly transactionVersion: number; readonly nowMs: number },
): TransactionState {
  const partitions = new PartitionSet(state.partitions.byTopic());
  partitions.add(topics);
  return {
    ...state,
    status: "Ongoing",
    previousProducerId: state.producerId,
    partitions,
    startMs: state.status === "Ongoing" ? state.startMs : nowMs,
    updatedMs: nowMs,
    transactionVersion,
  };
}

/**
 * Returns the state after the outcome of the transaction is decided. If the epochs of the producer id are exhausted,
 * `nextProducerId` is its replacement. In all other cases `nextProducerId` is -1.
 */
export function decided(
  state: TransactionState,
  end: { readonly isCommit: boolean; readonly transactionVersion: number; readonly nextProducerId: number },
  nowMs: number,
): TransactionState {
  const { isCommit, transactionVersion, nextProducerId } = end;
  const epochs = hasOwnEpoch(transactionVersion) ? nextEpoch(state) : {};
  return {
    ...state,
    ...epochs,
    status: isCommit ? "PrepareCommit" : "PrepareAbort",
    previousProducerId: state.producerId,
    nextProducerId,
    startMs: state.status === "Ongoing" ? state.startMs : nowMs,
    updatedMs: nowMs,
    transactionVersion,
  };
}

/** Returns the state after the coordinator aborts a transaction. The epoch is bumped to fence the producer. */
export function fenced(
  state: TransactionState,
  { transactionVersion, nextProducerId }: {
    readonly transactionVersion: number;
    readonly nextProducerId: number;
  },
  nowMs: number,
): TransactionState {
  const aborted = decided(state, { isCommit: false, transactionVersion, nextProducerId }, nowMs);
  // With transaction version 2, the call to `decided` has already bumped the epoch. Older versions bump it here, and
  // also clear `lastProducerEpoch` so that the fenced producer cannot resume with its old epoch.
  return hasOwnEpoch(transactionVersion)
    ? aborted
    : { ...aborted, ...nextEpoch(state), lastProducerEpoch: -1 };
}

function nextEpoch({ producerEpoch }: TransactionState) {
  return { producerEpoch: producerEpoch + 1, lastProducerEpoch: producerEpoch };
}

/** Returns the state after all partitions have received the transaction's marker. */
export function completed(state: TransactionState, nowMs: number): TransactionState {
  const { producerId, producerEpoch, nextProducerId } = state;
  const isRotated = hasOwnEpoch(state.transactionVersion) && nextProducerId >= 0;
  return {
    ...state,
    status: state.status === "PrepareCommit" ? "CompleteCommit" : "CompleteAbort",
    producerId: isRotated ? nextProducerId : producerId,
    producerEpoch: isRotated ? 0 : producerEpoch,
    previousProducerId: producerId,
    nextProducerId: -1,
    partitions: NONE,
    updatedMs: nowMs,
  };
}
