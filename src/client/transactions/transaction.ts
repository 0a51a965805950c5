/**
 * Runs the transactions of one producer, one after another (KIP-98). The same object is reused for each transaction,
 * until one fails: `failure` is never cleared, so the caller then needs a new object from `begin`. This class sends no
 * records.
 *
 * - In transaction protocol 1, the client asks the coordinator to add each partition before the first write to it.
 * - In protocol 2 (KIP-890), the brokers add the partitions. Each transaction also has its own producer epoch, so a
 *   late batch cannot become part of the next transaction.
 */

import { getOrCreate } from "../../common/core/collections/maps.ts";
import { asError } from "../../common/core/errors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { addPartitionsToTxn } from "../../common/protocol/messages/24_add_partitions_to_txn.ts";
import { addOffsetsToTxn } from "../../common/protocol/messages/25_add_offsets_to_txn.ts";
import { endTxn } from "../../common/protocol/messages/26_end_txn.ts";
import type { Decoded } from "../../common/protocol/schema.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, mustSucceed } from "../errors.ts";
import { CoordinatorClient } from "../group/coordinator_client.ts";
import {
  type Committer,
  hasTopicIds,
  type OffsetToCommit,
  resultsIn,
  topicsOf,
} from "../group/group_offsets.ts";
import { keyOf } from "../group/topic_partitions.ts";
import { requestTopics, type TopicPartition } from "../leaders.ts";
import type { ProducerIdentity } from "../producer/queue.ts";
import {
  askForTransaction,
  type TakenId,
  takeTransactionalId,
  type TransactionOptions,
} from "./transactional_id.ts";
import { txnOffsetCommit } from "../../common/protocol/messages/28_txn_offset_commit.ts";

/** The last request versions that belong to transaction protocol 1. */
const LAST_VERSION = { addPartitions: 3, addOffsets: 3, end: 4 } as const;
/** The EndTxn version for transaction protocol 2 (KIP-890). */
const END_VERSION = 5;
/**
 * AddPartitionsToTxn and TxnOffsetCommit are retried after an unknown-topic error. The client is already writing or
 * reading the topic, so the coordinator will learn about it soon.
 */
const MISSING_TOPIC_ERRORS: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
/**
 * AddPartitionsToTxn error codes that say little about the cause of a failure. The list starts with the least useful
 * code. A code in this list is reported only if the response has no more useful code.
 */
const WEAKER_REASONS = [
  ErrorCode.NONE,
  ErrorCode.OPERATION_NOT_ATTEMPTED,
  ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
] as const;

export class Transaction {
  readonly id: string;
  readonly protocol: 1 | 2;
  /**
   * The producer id and epoch. In transaction protocol 2 they change at the end of each transaction, so later records
   * need a new `Producer`.
   */
  identity: ProducerIdentity;
  /** The transaction timeout after which the coordinator aborts, in milliseconds. */
  readonly timeoutMs: number;
  readonly #cluster: Cluster;
  readonly #coordinator: CoordinatorClient;
  readonly #onUnknownPartition: TransactionOptions["onUnknownPartition"];
  readonly #entered = new Set<string>();
  /** The groups whose offsets are part of the transaction. */
  readonly #groups = new Set<string>();
  readonly #groupCoordinators = new Map<string, CoordinatorClient>();
  /** The first error of the transaction, or null. After an error the transaction can only be aborted. */
  failure: Error | null = null;

  private constructor(
    { transactionalId, protocol = 1, onUnknownPartition }: TransactionOptions,
    { identity, timeoutMs }: TakenId,
    parts: { readonly cluster: Cluster; readonly coordinator: CoordinatorClient },
  ) {
    this.id = transactionalId;
    this.protocol = protocol;
    this.identity = identity;
    this.timeoutMs = timeoutMs;
    this.#coordinator = parts.coordinator;
    this.#cluster = parts.cluster;
    this.#onUnknownPartition = onUnknownPartition;
  }

  /** Initializes a transactional id. Throws {@link BrokerError} or `UnreachableError`. */
  static async begin(cluster: Cluster, options: TransactionOptions): Promise<Transaction> {
    const { transactionalId } = options;
    const coordinator = new CoordinatorClient(cluster, transactionalId, {
      shared: true,
      kind: "transaction",
    });
    const taken = await takeTransactionalId(cluster, coordinator, { ...options, action: "begin" });
    return new Transaction(options, taken, { cluster, coordinator });
  }

  /** Whether a partition is part of the transaction. */
  has(place: TopicPartition): boolean {
    return this.#entered.has(keyOf(place));
  }

  /** Adds partitions to the transaction. Does not throw: an error is stored in {@link failure}. */
  async enter(places: readonly TopicPartition[]): Promise<void> {
    try {
      if (this.protocol === 1) await this.#addPartitions(places);
      for (const place of places) this.#entered.add(keyOf(place));
    } catch (error) {
      this.failure ??= asError(error);
    }
  }

  async #addPartitions(places: readonly TopicPartition[]): Promise<void> {
    const response = await askForTransaction(this.#coordinator, addPartitionsToTxn, {
      v3AndBelowTransactionalId: this.id,
      v3AndBelowProducerId: this.identity.id,
      v3AndBelowProducerEpoch: this.identity.epoch,
      v3AndBelowTopics: requestTopics(places, ({ partition }) => partition),
    }, {
      errorOf: reasonIn,
      passing: MISSING_TOPIC_ERRORS,
      onPassing: this.#onUnknownPartition,
      version: LAST_VERSION.addPartitions,
    });
    mustSucceed(`cannot continue transaction "${this.id}"`, { errorCode: reasonIn(response) });
  }

  /**
   * Commits offsets of a consumer group with the transaction (KIP-447). Throws {@link BrokerError}, for example
   * ILLEGAL_GENERATION if the group has rebalanced. After an error, the transaction can only be aborted.
   */
  async commitOffsets(committer: Committer, offsets: readonly OffsetToCommit[]): Promise<void> {
    if (offsets.length === 0) return;
    const { groupId } = committer;
    try {
      if (this.protocol === 1 && !this.#groups.has(groupId)) await this.#addGroup(groupId);
      this.#groups.add(groupId);
      const coordinator = getOrCreate(
        this.#groupCoordinators,
        groupId,
        () => new CoordinatorClient(this.#cluster, groupId, { shared: true }),
      );
      await commitInTransaction(coordinator, this, committer, offsets);
    } catch (error) {
      this.failure ??= asError(error);
      throw error;
    }
  }

  async #addGroup(groupId: string): Promise<void> {
    const response = await askForTransaction(
      this.#coordinator,
      addOffsetsToTxn,
      { transactionalId: this.id, producerId: this.identity.id, producerEpoch: this.identity.epoch, groupId },
      { version: LAST_VERSION.addOffsets },
    );
    mustSucceed(`cannot add offsets of group "${groupId}" to transaction "${this.id}"`, response);
  }

  /**
   * Commits the transaction; the caller must flush its records first. Throws {@link failure} if it is set, and
   * `BrokerError` if the coordinator returns an error. After `UnreachableError`, the outcome is unknown.
   */
  async commit(): Promise<void> {
    if (this.failure !== null) throw this.failure;
    await this.#end(true);
  }

  /**
   * Aborts the transaction. Throws {@link BrokerError} on failure; the coordinator then aborts the transaction when it
   * times out.
   */
  async abort(): Promise<void> {
    await this.#end(false);
  }

  async #end(committed: boolean): Promise<void> {
    // An empty transaction does not need to be ended.
    if (this.#entered.size > 0 || this.#groups.size > 0) {
      const response = await askForTransaction(
        this.#coordinator,
        endTxn,
        {
          transactionalId: this.id,
          producerId: this.identity.id,
          producerEpoch: this.identity.epoch,
          committed,
        },
        { version: this.protocol === 1 ? LAST_VERSION.end : END_VERSION },
      );
      mustSucceed(`cannot ${committed ? "commit" : "abort"} transaction "${this.id}"`, response);
      if (this.protocol === 2) this.identity = { id: response.producerId, epoch: response.producerEpoch };
      this.#entered.clear();
      this.#groups.clear();
    }
  }
}

/**
 * Returns the most informative error code of an AddPartitionsToTxn response, or NONE. For example, if one partition
 * fails authorization, the other partitions get OPERATION_NOT_ATTEMPTED, and the result is the authorization error.
 */
function reasonIn({ resultsByTopicV3AndBelow = [] }: Decoded<typeof addPartitionsToTxn.response>): number {
  const codes = new Set(
    resultsByTopicV3AndBelow.flatMap((one) => one.resultsByPartition.map((each) => each.partitionErrorCode)),
  );
  for (const weaker of WEAKER_REASONS) {
    if (codes.size > 1) codes.delete(weaker);
  }
  return [...codes][0] ?? ErrorCode.NONE;
}

// Commits the offsets of a consumer group within a transaction: they take effect when the transaction commits. KIP-98,
// KIP-447.

/**
 * Maps the version of the transaction protocol (1 or 2) to the TxnOffsetCommit version. With TxnOffsetCommit v5, the
 * broker itself adds the group to the transaction (KIP-890).
 */
const VERSIONS = { 1: 4, 2: 5 } as const;
/** The version that identifies topics by id (KIP-1319). Like v5, it needs the second protocol. */
const BY_ID_VERSION = 6;
/** The errors that only v6 tells apart. Callers get ILLEGAL_GENERATION for them, as from earlier versions. */
const GENERATION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.STALE_MEMBER_EPOCH,
  ErrorCode.GROUP_ID_NOT_FOUND,
]);

/** Identifies the open transaction to which the group's offsets are added. */
interface OpenTransaction {
  readonly id: string;
  readonly identity: ProducerIdentity;
  readonly protocol: 1 | 2;
}

/**
 * Sends offsets to the coordinator of their group, which checks the member and its generation. Throws {@link
 * BrokerError} for an offset that is refused.
 */
async function commitInTransaction(
  coordinator: CoordinatorClient,
  { id, identity, protocol }: OpenTransaction,
  { groupId, memberId, generationId, groupInstanceId }: Committer,
  offsets: readonly OffsetToCommit[],
): Promise<void> {
  const response = await askForTransaction(coordinator, txnOffsetCommit, {
    transactionalId: id,
    groupId,
    producerId: identity.id,
    producerEpoch: identity.epoch,
    generationIdOrMemberEpoch: generationId,
    memberId,
    groupInstanceId,
    topics: topicsOf(offsets),
  }, {
    channel: "offsets",
    errorOf: (response) => refusalIn(response, offsets)?.errorCode ?? ErrorCode.NONE,
    passing: MISSING_TOPIC_ERRORS,
    version: protocol === 2 && hasTopicIds(offsets) ? BY_ID_VERSION : VERSIONS[protocol],
  });
  const refusal = refusalIn(response, offsets);
  if (refusal === undefined) return;
  const { topic, partition, errorCode } = refusal;
  throw new BrokerError(
    `cannot commit the offset of ${topic}-${partition} for group "${groupId}" in transaction "${id}"`,
    GENERATION_ERRORS.has(errorCode) ? ErrorCode.ILLEGAL_GENERATION : errorCode,
  );
}

/** Returns the first partition with an error, preferring any error to an unknown topic; undefined if all succeeded. */
function refusalIn(response: Decoded<typeof txnOffsetCommit.response>, offsets: readonly OffsetToCommit[]) {
  const refused = resultsIn(response, offsets).filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
  return refused.find(({ errorCode }) => !MISSING_TOPIC_ERRORS.has(errorCode)) ?? refused[0];
}
