/** The input and output of a transaction shard, which is the coordinator for one `__transaction_state` partition. */

import type { Moment, ShardAppend, ShardEffects, ShardNotice, ShardReply, Token } from "../shard.ts";
import type { PartitionSet, TopicPartition, TopicPartitions } from "./partition_set.ts";

export type { Moment, Token };

/** The configuration of the transaction coordinator; each field matches the Kafka config of the same name. */
export interface TransactionConfig {
  readonly maxTimeoutMs: number;
  readonly idExpirationMs: number;
  /** `transaction.abort.timed.out.transaction.cleanup.interval.ms`. */
  readonly abortIntervalMs: number;
  /** `transaction.remove.expired.transaction.cleanup.interval.ms`. */
  readonly removeIntervalMs: number;
  /**
   * How long a request may wait for its log append to be committed. Kafka uses the maximum transaction timeout for
   * this.
   */
  readonly appendTimeoutMs: number;
  /**
   * How long a request waits while an earlier change to its transaction is being written. After this time the request
   * gets CONCURRENT_TRANSACTIONS.
   *
   * Kafka does not wait, so its clients must retry, which costs 20 to 100 ms per transaction.
   */
  readonly conflictWaitMs: number;
}

/** The services that a shard needs during a step. */
export interface TransactionSources {
  /** An unused producer id, or null when none is available and the client must retry. */
  readonly newProducerId: () => number | null;
  /** The cluster's `transaction.version`. In version 2 and later, every transaction has its own epoch (KIP-890). */
  readonly transactionVersion: () => number;
}

/** The transaction states, with the names that DescribeTransactions and ListTransactions show. */
export type TransactionStatus =
  | "Empty"
  | "Ongoing"
  | "PrepareCommit"
  | "PrepareAbort"
  | "CompleteCommit"
  | "CompleteAbort";

/** The state of a transactional id in the log. */
export interface TransactionState {
  readonly status: TransactionStatus;
  readonly producerId: number;
  /** The producer id before the last state change; -1 when there was none. */
  readonly previousProducerId: number;
  /**
   * The new producer id to use after this transaction, if the current id has reached its maximum epoch; otherwise -1.
   */
  readonly nextProducerId: number;
  readonly producerEpoch: number;
  /**
   * The previous producer epoch, used to recognize a retry by the same producer (KIP-360); -1 after the producer
   * restarts.
   */
  readonly lastProducerEpoch: number;
  readonly timeoutMs: number;
  readonly partitions: PartitionSet;
  /** The start time of the transaction, in milliseconds since 1970; -1 if there has been none since InitProducerId. */
  readonly startMs: number;
  readonly updatedMs: number;
  /** The `transaction.version` that the client used in the last transaction. */
  readonly transactionVersion: number;
}

/** The producer that a request comes from. */
export interface Producer {
  readonly producerId: number;
  readonly producerEpoch: number;
}

interface OfTransaction {
  readonly token: Token;
  readonly transactionalId: string;
}

export interface InitProducerIdRequest extends OfTransaction {
  readonly type: "initProducerId";
  readonly timeoutMs: number;
  /**
   * The current producer id and epoch of a client that is recovering from an error (KIP-360); null for a newly started
   * client.
   */
  readonly expected: Producer | null;
  /** The client id and host of the sender, for the log. */
  readonly client?: string;
}

export interface AddPartitionsRequest extends OfTransaction, Producer {
  readonly type: "addPartitions";
  readonly partitions: readonly TopicPartitions[];
  /** The `transaction.version` that the client uses. */
  readonly transactionVersion: number;
}

export interface EndTransactionRequest extends OfTransaction, Producer {
  readonly type: "endTransaction";
  readonly isCommit: boolean;
  readonly transactionVersion: number;
}

export type TransactionRequest = InitProducerIdRequest | AddPartitionsRequest | EndTransactionRequest;

/**
 * The response to every type of request: the producer id and epoch that the client must use from now on. Both are -1 on
 * an error.
 */
export interface TransactionResponse extends Producer {
  readonly errorCode: number;
}

export type TransactionEvent =
  | TransactionRequest
  | ShardNotice
  | MarkersWritten
  /** Aborts the open transaction of an id, as its timeout would. It does nothing while the id is changing state. */
  | { readonly type: "abort"; readonly transactionalId: string; readonly reason: string }
  /** Removes an id before its time. It does nothing while the id has an open transaction or is changing state. */
  | { readonly type: "expire"; readonly transactionalId: string; readonly reason: string };

/**
 * An event that lists the partitions that need no further marker. Each has received the transaction's marker or no
 * longer exists.
 */
export interface MarkersWritten extends Pick<Markers, "transactionalId" | "producer" | "partitions"> {
  readonly type: "markersWritten";
}

export type TransactionReply = ShardReply<TransactionResponse>;

/** A record of the transaction log: the new state of one transactional id. A null state deletes the id. */
export interface TransactionRecord {
  readonly transactionalId: string;
  readonly state: TransactionState | null;
}

export type TransactionAppend = ShardAppend<TransactionRecord>;

/**
 * The markers to write for a transaction whose outcome is decided. They are retried until every partition has its
 * marker.
 */
export interface Markers {
  readonly transactionalId: string;
  readonly producer: Producer;
  readonly isCommit: boolean;
  readonly partitions: readonly TopicPartition[];
  readonly transactionVersion: number;
  /** True after an unclean election. A partition that knows a later producer epoch then needs no marker. */
  readonly isStale?: boolean;
}

/** A committed decision that is logged: an abort, a takeover or an expiry. */
export interface TransactionDecision {
  readonly kind: "aborted" | "fenced" | "expired";
  readonly transactionalId: string;
  /** The state before the decision. */
  readonly state: TransactionState;
  /** The affected client; unknown if it initialized the id at another coordinator. */
  readonly client: string | undefined;
  readonly reason: string;
}

/** The output of one step of the shard: the actions that its caller must carry out. */
export interface TransactionEffects extends ShardEffects<TransactionRecord, TransactionResponse> {
  readonly markers: readonly Markers[];
  readonly decisions: readonly TransactionDecision[];
}
