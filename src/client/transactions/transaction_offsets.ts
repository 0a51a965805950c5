/**
 * Commits the offsets of a consumer group within a transaction: they take effect when the transaction commits. KIP-98,
 * KIP-447.
 */

import { ErrorCode } from "../../protocol/error_codes.ts";
import {
  txnOffsetCommit,
  type TxnOffsetCommitResponse,
} from "../../protocol/messages/28_txn_offset_commit.ts";
import { BrokerError } from "../errors.ts";
import type { CoordinatorClient } from "../group/coordinator_client.ts";
import { type Committer, type OffsetToCommit, topicsOf } from "../group/group_offsets.ts";
import type { ProducerIdentity } from "../producer/queue.ts";
import { askForTransaction } from "./transactional_id.ts";

/**
 * Maps the version of the transaction protocol (1 or 2) to the TxnOffsetCommit version. With TxnOffsetCommit v5, the
 * broker itself adds the group to the transaction (KIP-890).
 */
const VERSIONS = { 1: 4, 2: 5 } as const;
/**
 * The commit is retried after an unknown-topic error. A member may already be reading a new topic before the group's
 * coordinator has learned about that topic.
 */
const MISSING_TOPIC_ERRORS: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);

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
export async function commitInTransaction(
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
    lane: "offsets",
    errorOf: (response) => refusalIn(response)?.errorCode ?? ErrorCode.NONE,
    passing: MISSING_TOPIC_ERRORS,
    version: VERSIONS[protocol],
  });
  const refusal = refusalIn(response);
  if (refusal === undefined) return;
  const { name, partitionIndex, errorCode } = refusal;
  throw new BrokerError(
    `cannot commit the offset of ${name}-${partitionIndex} for group "${groupId}" in transaction "${id}"`,
    errorCode,
  );
}

/**
 * Returns the first partition with a permanent error, or else the first with a retriable error; undefined if all
 * succeeded.
 */
function refusalIn({ topics }: TxnOffsetCommitResponse) {
  const refused = topics.flatMap(({ name, partitions }) => partitions.map((one) => ({ ...one, name })))
    .filter(({ errorCode }) => errorCode !== ErrorCode.NONE);
  return refused.find(({ errorCode }) => !MISSING_TOPIC_ERRORS.has(errorCode)) ?? refused[0];
}
