/**
 * Commits the offsets of a consumer group within a transaction: they take effect when the transaction commits. KIP-98,
 * KIP-447.
 */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { txnOffsetCommit } from "../../common/protocol/messages/28_txn_offset_commit.ts";
import type { Decoded } from "../../common/protocol/schema.ts";
import { BrokerError } from "../errors.ts";
import type { CoordinatorClient } from "../group/coordinator_client.ts";
import {
  type Committer,
  hasTopicIds,
  type OffsetToCommit,
  resultsIn,
  topicsOf,
} from "../group/group_offsets.ts";
import type { ProducerIdentity } from "../producer/queue.ts";
import { askForTransaction } from "./transactional_id.ts";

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
