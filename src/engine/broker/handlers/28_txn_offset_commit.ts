/**
 * TxnOffsetCommit (28): stores a group's offsets. They take effect when the transaction commits (KIP-98).
 * - v3+: the client commits as a member of the group (KIP-447).
 * - v5+: the broker adds the group's `__consumer_offsets` partition to the transaction (KIP-890). In earlier versions,
 *   the partition must already be in the transaction.
 * - v6+: topics are identified by id (KIP-1319).
 */

import { appendErrorToResponse } from "../../coordinator/in_flight.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import {
  txnOffsetCommit,
  type TxnOffsetCommitRequest,
  type TxnOffsetCommitResponse,
} from "../../../common/protocol/messages/28_txn_offset_commit.ts";
import { TransactionPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { eachPartition } from "../../server/refusals.ts";
import type { BrokerContext } from "../context.ts";
import type { GroupRunner } from "../groups/group_runner.ts";
import { groupRequestContext } from "../groups/member_request.ts";
import { COMMIT_PERMISSIONS, merge, refuseTopic, splitTopics } from "../groups/requested_topics.ts";
import { admission } from "../transactions/produce_gate.ts";
import { brokerApi } from "./declaration.ts";

type Topics = TxnOffsetCommitRequest["topics"];

const FIRST_ADDING_VERSION = 5;
/** The first version whose clients know TRANSACTION_ABORTABLE (KIP-1050). */
const FIRST_ABORTABLE_VERSION = 4;
const FIRST_TOPIC_ID_VERSION = 6;
/** The first version whose clients know COORDINATOR_LOAD_IN_PROGRESS. */
const FIRST_LOADING_VERSION = 2;

const PERMISSIONS = { ...COMMIT_PERMISSIONS, transactionalId: TransactionPermission.WRITE };

export const txnOffsetCommitApi = brokerApi(txnOffsetCommit, {
  refusal: ({ topics }, error) => ({ topics: eachPartition(topics, error) }),
  permissions: PERMISSIONS,
  serve: (broker) => async (request, context) => {
    const { access } = broker;
    if (!access.allows(context, PERMISSIONS.transactionalId, request.transactionalId)) {
      return refuse(request.topics, ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, context);
    }
    if (!access.allows(context, PERMISSIONS.group, request.groupId)) {
      return refuse(request.topics, ErrorCode.GROUP_AUTHORIZATION_FAILED, context);
    }
    const byTopicId = context.apiVersion >= FIRST_TOPIC_ID_VERSION;
    const { known, refused } = splitTopics(broker, request, { context, byTopicId });
    if (known.length === 0) return { topics: refused };
    const { topics } = await commit(broker, { ...request, topics: known }, context);
    return { topics: refused.length === 0 ? topics : merge(topics, refused) };
  },
});

async function commit(
  broker: BrokerContext,
  request: TxnOffsetCommitRequest,
  context: RequestContext,
): Promise<TxnOffsetCommitResponse> {
  const { groupId, topics } = request;
  if (groupId === "") return refuse(topics, ErrorCode.INVALID_GROUP_ID, context);
  const runner = broker.groups.shards.shardOf(groupId);
  if (runner === undefined) return refuse(topics, ErrorCode.NOT_COORDINATOR, context);
  if (!runner.isLoaded) return refuse(topics, ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, context);
  const admission = await admit(broker, runner, request, context);
  if (typeof admission === "number") return refuse(topics, admission, context);
  const { producerId, producerEpoch } = request;
  return await runner.request({
    type: "txnOffsetCommit",
    context: groupRequestContext(context),
    request,
    transaction: { producerId, producerEpoch, guard: admission },
  }) as TxnOffsetCommitResponse;
}

/**
 * Verifies that the group's `__consumer_offsets` partition belongs to the transaction. Otherwise the partition would
 * never get the transaction's commit or abort marker.
 *
 * Returns the verification guard for the append, null if the append needs no guard, or an error code.
 */
async function admit(
  broker: BrokerContext,
  { partition }: GroupRunner,
  request: TxnOffsetCommitRequest,
  { apiVersion }: RequestContext,
): Promise<object | null | number> {
  const { transactionalId, producerId, producerEpoch } = request;
  const adds = apiVersion >= FIRST_ADDING_VERSION;
  const options = { transactionVersion: adds ? 2 : 0 } as const;
  const start = () => partition.log.startVerification(producerId, producerEpoch, options);
  const guard = start();
  if (guard === null) return null;
  const { topic, index } = partition;
  const question = { transactionalId, producerId, producerEpoch, topic, partition: index, adds };
  const result = await admission(guard, start, () => broker.transactions.verify(question));
  return typeof result === "number" ? toClient(result, apiVersion) : result;
}

/**
 * Maps an error from the transaction coordinator to one that the client's version understands. Older clients give up on
 * an unknown error code.
 */
function toClient(errorCode: number, apiVersion: number): number {
  switch (errorCode) {
    case ErrorCode.PRODUCER_FENCED:
      return ErrorCode.INVALID_PRODUCER_EPOCH;
    case ErrorCode.TRANSACTION_ABORTABLE:
      return apiVersion >= FIRST_ABORTABLE_VERSION ? errorCode : ErrorCode.INVALID_TXN_STATE;
    case ErrorCode.NETWORK_EXCEPTION:
      return ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
    default:
      return appendErrorToResponse(errorCode);
  }
}

function refuse(topics: Topics, errorCode: number, { apiVersion }: RequestContext): TxnOffsetCommitResponse {
  const isUnknown = errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS &&
    apiVersion < FIRST_LOADING_VERSION;
  const told = isUnknown ? ErrorCode.COORDINATOR_NOT_AVAILABLE : errorCode;
  return { topics: topics.map((topic) => refuseTopic(topic, told)) };
}
